import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { SystemClock } from '../../../src/adapters/system/clock.js';
import { CrashedTable } from '../../support/memory-daemon/crashed-table.js';
import { bucket, closeAllDaemons, expectError, TestJob } from '../../support/memory-daemon/index.js';
import { append, replace } from '../../support/memory-daemon/shared-table.js';
import type { JobOptions } from '../../support/memory-daemon/wire.js';

const hour = 3_600_000;
const anHourAgo = { millis: hour };

let table: CrashedTable;
/** The daemon's wait for the margin moves the store's clock instead of taking time. */
class SkippingClock extends SystemClock {
  override async sleep(...[ms, signal]: Parameters<SystemClock['sleep']>): Promise<void> {
    if (ms > 2_000 && ms <= 6_500) table.aheadMs += ms;
    else await super.sleep(ms, signal);
  }
}
beforeEach(async () => {
  table = new CrashedTable();
  await table.start({ clock: new SkippingClock(), recovery: { afterMs: hour } });
});
afterEach(closeAllDaemons);

function newJob(destination = table.uri): TestJob {
  return new TestJob(table.daemon.client, table.memory, { destination });
}

/** Each file holds one row, which is the first letter of its name. */
const rowsOf = (names: readonly string[]): string[] => names.map((name) => name.charAt(0));

/** Reads the table, and writes the rows that `query` computes from it. */
async function program(
  options: JobOptions,
  query: (rows: string[]) => string[],
  consistent = false,
): Promise<void> {
  const startMs = Date.now();
  const age = (): object => ({ millis: Date.now() - startMs, consistent });
  const rows = query(rowsOf(consistent ? await table.listed() : table.shared.names()));
  const job = newJob();
  await job.setup(options, { readAge: age() });
  await job.runTask(0, Object.fromEntries(rows.map((row, index) => [`${row}-${index}-${job.token}`, row])));
  await job.client.commitJob({ job: job.ref, readAge: age() });
}

const loadMissing = (consistent?: boolean): Promise<void> =>
  program(append, (rows) => ['a', 'b'].filter((row) => !rows.includes(row)), consistent);
const compact = (consistent?: boolean): Promise<void> => program(replace, (rows) => rows, consistent);

const halfAnAppend = (): Promise<TestJob> => table.crash(['a1', 'b1'], append);

async function halfACompaction(): Promise<void> {
  await table.put('a0', 'b0');
  const dead = await table.shared.job(['a1', 'b1'], replace, { token: 'dead' });
  await dead.dieAt(() => dead.job.fact('outcome.json') !== undefined);
  table.aheadMs = 0;
}

async function unpublishedAppend(): Promise<void> {
  const dead = await table.shared.job(['a1', 'b1'], append, { token: 'dead' });
  await dead.dieAt(({ op, key }) => op === 'put' && key.endsWith('/outcome.json'));
  table.aheadMs = 0;
}

describe('a program that reads its destination after a crash', () => {
  it.each([
    ['an incremental load', halfAnAppend, loadMissing, /job dead was rolled back.*Run the job again/],
    ['a compaction', halfACompaction, compact, /job dead was finished/],
    ['a load from a consistent listing', unpublishedAppend, () => loadMissing(true), /job dead was finished/],
  ])('fails once, and its rerun leaves the right rows: %s', async (_, crash, run, message) => {
    await crash();
    await expectError(run(), 'STALE_READ', message);
    await run();
    expect(rowsOf(table.shared.names())).toEqual(['a', 'b']);
  });

  it.each([
    ['an incremental load', halfAnAppend, loadMissing],
    ['a compaction', halfACompaction, compact],
  ])('does not fail if the repair cannot change its consistent listing: %s', async (_, crash, run) => {
    await crash();
    await run(true);
    expect(rowsOf(table.shared.names())).toEqual(['a', 'b']);
  });
});

describe('a commit with a read age', () => {
  it('waits for an earlier append to another partition, and fails if that is aborted', async () => {
    const first = await table.shared.job(['p=1/a', 'p=1/b'], append);
    const { job } = await table.shared.job(['p=2/c'], append, { on: table.daemon });
    const resume = await first.commitHalf();
    const refused = expectError(job.client.commitJob({ job: job.ref, readAge: anHourAgo }), 'STALE_READ');
    await expect
      .poll(() => job.client.getCommitStatus({ job: job.ref }))
      .toMatchObject({ waitsFor: first.job.token });
    await first.job.abort();
    await expectError(resume(), 'JOB_ABORTED');
    await refused;
    expect([table.shared.names(), job.fact('decision.json')]).toMatchObject([[], { decision: 'abort' }]);
  });

  it('is checked if the driver submits the pendingsets', async () => {
    const job = newJob();
    await job.setup({ taskRecords: 'TASK_RECORDS_DRIVER' });
    await halfAnAppend();
    const stream = job.client.commitJobStream();
    stream.send({ header: { job: job.ref, readAge: anHourAgo } });
    await expectError(stream.end(), 'STALE_READ');
  });

  it('ignores successful commits, and jobs that were aborted before their decision', async () => {
    await table.commit(['a']);
    await (await table.shared.job(['b'], append)).job.abort();
    await loadMissing();
    expect(table.keys('.repairs/')).toEqual([]);
  });
});

describe('a read above the destination', () => {
  it('fails the commit once if a dead job in another partition was read', async () => {
    await (await table.shared.job(['a', 'b'], append, { below: 'run=1' })).dieHalfway();
    table.aheadMs = 0;
    const load = async (below: string): Promise<unknown> => {
      const startMs = Date.now();
      const missing = ['a', 'b'].filter((row) => !table.shared.names().includes(`run=1/${row}`));
      const { job } = await table.shared.job(missing, append, { below, on: table.daemon });
      return job.client.commitJob({
        job: job.ref,
        readAge: { millis: Date.now() - startMs, levelsAbove: 1 },
      });
    };
    await expectError(load('run=2'), 'STALE_READ', /may have read \S+\/t before/);
    await load('run=3');
    expect(table.shared.names()).toEqual(['run=3/a', 'run=3/b']);
  });

  it('reveals nothing about the jobs of other roots', async () => {
    await (await halfAnAppend()).abort();
    const other = `s3a://${bucket}/other`;
    const setUp = (): Promise<unknown> =>
      newJob(`${other}/p=1`).setup(append, { readAge: { ...anHourAgo, levelsAbove: 2 ** 32 - 1 } });
    await expectError(setUp(), 'STALE_READ');
    await table.start({ roots: [{ uri: table.uri }, { uri: other }] });
    await setUp();
  });
});

describe('a note', () => {
  const setUpIn = (destination: string): Promise<unknown> =>
    newJob(destination).setup(append, { readAge: anHourAgo });

  it('concerns only the directories that the repaired job changed', async () => {
    await table.crash(['p=1/a', 'p=1/b'], append);
    await table.poll();
    for (const uri of [`s3a://${bucket}`, `${table.uri}/p=1`]) await expectError(setUpIn(uri), 'STALE_READ');
    for (const uri of [`${table.uri}2`, `${table.uri}/p=2`]) await setUpIn(uri);
  });

  it('does not fail a run whose key is already committed', async () => {
    const keyed = { idempotencyKey: 'monday' };
    await table.crash(['a'], keyed, '_SUCCESS');
    expect(await newJob().setup(keyed, { readAge: anHourAgo })).toMatchObject({ alreadyCommitted: true });
  });

  it.each(['before', 'after'] as const)('is not lost if its PUT fails %s its effect', async (fail) => {
    const dead = await halfAnAppend();
    table.daemon.faults.watch(({ op, key }) =>
      op === 'put' && key.includes('.repairs/') ? { fail } : undefined,
    );
    await expectError(dead.abort(), 'STORE_UNAVAILABLE');
    table.daemon.faults.watch();
    await dead.abort();
    expect(table.keys('.repairs/')).toHaveLength(1);
  });

  it('is written again for a reused token, and is kept for 30 days', async () => {
    for (const count of [1, 2]) {
      await (await halfAnAppend()).abort();
      await table.daemon.idle();
      table.aheadMs = 29 * 24 * hour;
      await table.gc();
      expect(table.keys('.repairs/')).toHaveLength(count);
      table.aheadMs = -24 * hour;
    }
    table.aheadMs = 31 * 24 * hour;
    await table.gc();
    expect(table.keys('.repairs/')).toEqual([]);
  });
});

it.each(['-1', '9223372036854775807'])('the read age %s is rejected', async (millis) => {
  await expectError(newJob().setup(append, { readAge: { millis } }), 'INVALID_FIELD', /read_age/);
});

it('RepairDestination ends a dead job for a writer of the root, and for no other caller', async () => {
  await halfAnAppend();
  const principals = ['writer', (await table.daemon.app.admin.show('dead')).principal];
  await table.start({
    roots: [{ uri: table.uri, principals, readers: ['reader'] }],
    tokens: { 'the-token-of-writer': 'writer', 'the-token-of-reader': 'reader' },
  });
  const repair = (name: string, destination = table.uri): Promise<unknown> =>
    table.daemon
      .connect(`the-token-of-${name}`)
      .repairDestination({ job: { tokens: ['next'], destination } });
  await expectError(repair('unknown'), 'UNAUTHENTICATED');
  await expectError(repair('reader'), 'PRINCIPAL_NOT_ALLOWED');
  await expectError(repair('writer', `s3a://${bucket}`), 'OUTSIDE_ROOTS');
  expect(table.shared.names()).toEqual(['a1']);
  await repair('writer');
  expect([table.shared.names(), table.keys('/next/')]).toEqual([[], []]);
});
