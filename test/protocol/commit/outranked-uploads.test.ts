import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { MemoryObjectStore } from '../../../src/adapters/memory/memory-object-store.js';
import type { MemoryStoreOptions } from '../../../src/adapters/memory/memory-options.js';
import { SystemClock } from '../../../src/adapters/system/clock.js';
import {
  bucket,
  closeAllDaemons,
  expectError,
  smallParts,
  startMemoryDaemon,
} from '../../support/memory-daemon/index.js';
import { append, replace, SharedTable, type ReadyJob } from '../../support/memory-daemon/shared-table.js';

afterEach(closeAllDaemons);

let nowMs: number;
let memory: MemoryObjectStore;
let table: SharedTable;

class TestClock extends SystemClock {
  constructor(private readonly aheadMs: number) {
    super();
  }

  override nowMs(): number {
    return nowMs + this.aheadMs;
  }
}

/** Creates a table with `part-0` to `part-2`, on a store that dates and ranks uploads as S3 does. */
async function createTable(options: Partial<MemoryStoreOptions> = {}): Promise<void> {
  nowMs = Date.UTC(2026, 0, 1);
  memory = new MemoryObjectStore({
    buckets: [bucket],
    startOrder: 'unversioned',
    datesUploadsBy: 'initiate',
    clock: { nowMs: () => nowMs - (nowMs % 1_000) },
    ...options,
    capabilities: { ...smallParts, ...options.capabilities },
  });
  table = new SharedTable(memory, `s3a://${bucket}/t`);
  await (await upload('old', 3)).job.commit();
}

const parts = (count: number): string[] => Array.from({ length: count }, (_, index) => `part-${index}`);
const filesOf = (token: string, count: number): Record<string, string> =>
  Object.fromEntries(parts(count).map((name) => [name, token]));

async function upload(
  token: string,
  count: number,
  { aheadMs = 0, isAppend = false } = {},
): Promise<ReadyJob> {
  nowMs += 200;
  const on = await startMemoryDaemon({ memory, clock: new TestClock(aheadMs), completeConcurrency: 1 });
  return table.job(parts(count), isAppend ? append : replace, { token, on });
}

async function putForeign(name: string): Promise<void> {
  nowMs += 2_000;
  await memory.put({ bucket, key: `t/${name}` }, Buffer.from('foreign'), {});
}

async function expectRerunToSucceed(): Promise<void> {
  const { job } = await upload('rerun', 3);
  await job.commit();
  expect(job.visible()).toEqual(filesOf('rerun', 3));
}

describe('an upload whose key was deleted after the upload began', () => {
  it.each([
    ['a conditional Complete', {}],
    ['no conditional Complete', { conditionalComplete: false }],
    [
      'an expensive conditional Complete, and an order that the probe missed',
      { dearConditionalComplete: true, ranksUploadsByStart: false },
    ],
  ])('rolls an overwrite back on a store with %s', async (_, capabilities) => {
    await createTable({ capabilities });
    const [a, b] = [await upload('a', 2), await upload('b', 3)];
    await a.job.commit();
    await expectError(b.job.commit(), 'DESTINATION_EXISTS', /rolled back: .*deleted s3a:\/\/lake\/t\/part-2/);
    expect([b.job.visible(), b.job.openUploads()]).toEqual([filesOf('a', 2), []]);
    expect(b.job.marker()).toContain('"a"');
    await expectRerunToSucceed();
  });

  it('rolls an append back if the key has only a delete marker', async () => {
    await createTable({ startOrder: 'versioned', capabilities: { conditionalComplete: false } });
    const { job } = await table.job(['x', 'y'], append);
    await memory.delete({ bucket, key: 't/y' }, {});
    await expectError(job.commit(), 'DESTINATION_EXISTS', /rolled back/);
    expect(job.visible()).toEqual(filesOf('old', 3));
  });

  it('rolls an overwrite back if the store has discarded the upload, as Azure does', async () => {
    await createTable({ startOrder: undefined });
    const { job } = await upload('a', 5);
    await memory.abort(memory.uploads().at(-1)!);
    await expectError(job.commit(), 'FOREIGN_OBJECT', /rolled back: .*part-4 is gone/);
    expect(job.visible()).toEqual(filesOf('old', 3));
    await expectRerunToSucceed();
  });

  it('is rolled back by a repair if the daemon dies before it begins the rollback', async () => {
    await createTable({ capabilities: { conditionalComplete: false } });
    const a = await upload('a', 5);
    await putForeign('part-4');
    await memory.delete({ bucket, key: 't/part-4' }, {});
    await a.dieAt(({ op, key }) => op === 'put' && key.endsWith('/outcome.json'));
    expect(table.names()).toEqual(parts(4));
    await (await startMemoryDaemon({ memory })).app.admin.repair('a', 'by the operator');
    expect(a.job.visible()).toEqual(filesOf('old', 3));
  });

  it('fails the commit but deletes nothing if the job has already overwritten a file', async () => {
    await createTable();
    const a = await upload('a', 3);
    const finish = await a.commitHalf();
    await memory.delete({ bucket, key: 't/part-2' }, {});
    await expectError(finish(), 'FOREIGN_OBJECT', /deleted s3a:\/\/lake\/t\/part-2/);
    expect([a.job.visible(), a.job.marker()]).toEqual([filesOf('a', 2), undefined]);
  });
});

describe('an upload whose key was written after the upload began', () => {
  beforeEach(() => createTable());

  it('is refused before the decision, even if both jobs began within one second', async () => {
    const [a, b] = [await upload('a', 4), await upload('b', 3)];
    await b.job.commit();
    await expectError(a.job.commit(), 'DESTINATION_EXISTS', /keeps the write that began last/);
    expect(a.job.fact('decision.json')).toMatchObject({ decision: 'abort' });
    expect(a.job.visible()).toEqual(filesOf('b', 3));
    expect(a.job.marker()).toContain('"b"');
    await expectRerunToSucceed();
  });

  it.each([
    ['abort', 0],
    ['commit', 60_000],
  ])(
    'overwrites nothing if only the last file is affected (decision %s, clock %d ms ahead)',
    async (decision, aheadMs) => {
      const { job } = await upload('a', 4, { aheadMs });
      await putForeign('part-2');
      await expectError(job.commit(), 'DESTINATION_EXISTS', /part-2/);
      expect(job.fact('decision.json')).toMatchObject({ decision });
      expect(job.visible()).toEqual({ ...filesOf('old', 2), 'part-2': 'foreign' });
    },
  );

  it('lets the later file win if two appends overwrite the same files at once', async () => {
    const [a, b] = [await upload('a', 3, { isAppend: true }), await upload('b', 3, { isAppend: true })];
    const finish = await a.commitHalf();
    await b.job.commit();
    await finish();
    expect(a.job.visible()).toEqual(filesOf('b', 3));
    expect(a.job.marker()).toBeDefined();
  });
});

describe('an overwrite that the store accepts is not refused', () => {
  it('if the clocks of the daemons are minutes ahead or behind', async () => {
    await createTable();
    for (const [token, aheadMs] of [
      ['ahead', 300_000],
      ['right', 0],
      ['behind', -300_000],
    ] as const) {
      nowMs += 2_000;
      const { job } = await upload(token, 3, { aheadMs });
      await job.commit();
      expect(job.visible()).toEqual(filesOf(token, 3));
    }
  });

  it('if the store keeps the upload that was completed last', async () => {
    await createTable({ startOrder: undefined });
    const [a, b] = [await upload('a', 4), await upload('b', 3)];
    await b.job.commit();
    await a.job.commit();
    expect(a.job.visible()).toEqual(filesOf('a', 4));
  });
});
