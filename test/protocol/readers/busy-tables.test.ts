import { describe, expect, it } from 'vitest';
import { collectGarbage } from '../../../src/app/gc/collect-garbage.js';
import { changeLifeMs } from '../../../src/core/layout/change-layout.js';
import type { StoreCall } from '../../support/memory-daemon/faulty-store.js';
import { bucket, staging } from '../../support/memory-daemon/index.js';
import { append, replace } from '../../support/memory-daemon/shared-table.js';
import {
  advance,
  aheadMs,
  commit,
  isOfRecord,
  keysBelow,
  listed,
  memory,
  put,
  reader,
  records,
  table,
  uri,
  useReader,
} from './reader.js';

useReader();

describe('a listing of a busy table', () => {
  const isOfTable = ({ op, key }: StoreCall): boolean => op === 'list' && key === 't/';

  it('is made once although each job removes the files of the one before', async () => {
    await put('t/p=0/quiet', 't/p=1/old');
    const overwrite = async (): Promise<void> => {
      for (const name of 'abc') await commit([name], replace, { below: 'p=1' });
    };
    reader.faults.watch((call) => (isOfTable(call) ? { hold: 'after', until: overwrite() } : undefined));
    expect(await listed()).toEqual(['p=0/quiet', 'p=1/c']);
    expect(reader.faults.calls.filter(isOfTable)).toHaveLength(1);
  });

  it('does not lose a name that one job removes and the next adds again', async () => {
    await put('t/a');
    let rewritten: Promise<unknown> | undefined;
    reader.faults.watch((call) => {
      if (!isOfTable(call)) return undefined;
      rewritten ??= commit(['b'], replace).then(() => commit(['a'], append));
      return { hold: 'after', until: rewritten };
    });
    expect(await listed()).toEqual(['a', 'b']);
  });

  it('ends although each pass over the records meets a new job', async () => {
    const on = await commit(['0'], append);
    const names = ['0'];
    const appendNext = async (): Promise<void> => {
      advance(1_000);
      const name = String(names.length);
      await commit([name], append, { on });
      names.push(name);
    };
    reader.faults.watch((call) =>
      call.op === 'list' && isOfRecord(call) && names.length < 10
        ? { hold: 'before', until: appendNext() }
        : undefined,
    );
    const found = await listed();
    expect(names).toHaveLength(6);
    expect(found).toEqual(names.slice(0, 5));
  });

  it('is not repeated for a job that is rolled back in another partition', async () => {
    await put('t/p=0/a');
    const { job, daemon } = await table.job(['p=1/a'], append);
    daemon.faults.watch(({ op }) => (op === 'complete' ? { fail: 'before' } : undefined));
    const isOfPartition = ({ key }: StoreCall): boolean => key === 't/p=0/';
    const rollBack = (): Promise<unknown> => job.commit().catch(() => job.abort());
    reader.faults.watch((call) => (isOfPartition(call) ? { hold: 'after', until: rollBack() } : undefined));
    expect(await listed(`${uri}/p=0`)).toEqual(['a']);
    expect([records().length, reader.faults.calls.filter(isOfPartition).length]).toEqual([1, 1]);
  });
});

describe('the files of another program', () => {
  it('are listed under the names that a dead job was to add', async () => {
    await (await table.job(['a', 'b'], append)).dieHalfway();
    await put('t/b');
    expect(await listed()).toEqual(['b']);
    await put('t/a');
    expect(await listed()).toEqual(['a', 'b']);
  });

  it("are not told from a dead job's own if they have its sizes, and the store shows no metadata", async () => {
    await (await table.job(['a', 'b'], append)).dieHalfway();
    const { body } = (await memory.get({ bucket, key: 't/a' }))!;
    await memory.put({ bucket, key: 't/a' }, body, {});
    await expect(listed()).rejects.toMatchObject({ reason: 'CONCURRENT_OPERATION' });
  });

  it('are listed under the names that a dead job was to delete', async () => {
    await put('t/old');
    await (await table.job(['a'], replace)).dieAt(({ op }) => op === 'delete' || op === 'sendDeleteMany');
    expect(await listed()).toEqual(['a']);
    advance(10_000);
    await memory.deleteMany(bucket, keysBelow('t/'));
    await put('t/old');
    expect(await listed()).toEqual(['old']);
  });
});

it('a file that a dead job was to delete is left out although its date is in the future', async () => {
  advance(86_400_000);
  await put('t/old');
  advance(-86_400_000);
  await (await table.job(['a'], replace)).dieAt(({ op }) => op === 'delete' || op === 'sendDeleteMany');
  expect(await listed()).toEqual(['a']);
});

describe('a caller that has its own listing', () => {
  const ask = async (request: object, directory = uri) =>
    (await reader.client.listCommittedFiles({ directories: [directory], ...request }))[0]!;
  const isUnchanged = async (listingAgeMillis: number): Promise<boolean> =>
    (await ask({ listingAgeMillis })).unchanged;

  it('learns in one round that no job has changed it, unless it is ten minutes old', async () => {
    await put('t/a');
    expect(await ask({ listingAgeMillis: 1_000 })).toMatchObject({
      unchanged: true,
      files: [],
      stagingRoots: [{ root: `s3://${bucket}`, uri: `s3://${bucket}/${staging}` }],
    });
    expect(reader.faults.calls.map(({ op }) => op)).toEqual(['list', 'list']);
    expect(await ask({ listingAgeMillis: 600_000 })).toMatchObject({ files: [{ path: 'a' }] });
  });

  it('gets the files until a job is known to have ended before that listing', async () => {
    await commit(['a'], append);
    expect(await isUnchanged(1)).toBe(false);
    advance(60_000);
    expect([await isUnchanged(1), await isUnchanged(60_000)]).toEqual([true, false]);
    await (await table.job(['b', 'c'], append)).dieHalfway();
    expect(await isUnchanged(1)).toBe(false);
    advance(60_000);
    expect(await isUnchanged(1)).toBe(false);
  });

  it('notices a long commit that has just ended', async () => {
    const finish = await (await table.job(['a', 'b'], append)).commitHalf();
    advance(changeLifeMs);
    await finish();
    await expect.poll(() => table.queued()).toEqual([]);
    await collectGarbage(reader.app.context, { olderThanMs: 86_400_000, ttlMs: 86_400_000, dryRun: false });
    expect(await isUnchanged(1_000)).toBe(false);
  });

  it('learns in which directories an unfinished job is partly visible', async () => {
    await put('t/p=0/old', 't/p=1/old', 't/p=2/old');
    const partitions = { ...replace, conflictScope: 'CONFLICT_SCOPE_PARTITIONS' } as const;
    await (await table.job(['p=1/a', 'p=2/a'], partitions, { token: 'dead' })).dieHalfway();
    const jobsIn = async (partition: string) =>
      (await ask({ onlyUnfinishedJobs: true }, `${uri}/${partition}`)).unfinishedJobs;
    expect(await jobsIn('p=0')).toEqual([]);
    expect(reader.faults.calls.filter(({ key }) => key.startsWith('t/'))).toEqual([]);
    expect(await jobsIn('p=1')).toMatchObject([{ token: 'dead', partlyVisible: true, deletesFiles: true }]);
    expect(await jobsIn('p=2')).toMatchObject([{ partlyVisible: false, deletesFiles: true }]);
  });

  it('may leave out the subdirectories of a directory, and their jobs', async () => {
    await put('t/a', 't/p=0/b', 't/p=1/c', 't/p=1/d');
    await (await table.job(['p=1/c', 'p=1/d'], append)).dieHalfway();
    const { files } = await ask({ directories: [uri, `${uri}/p=0`], shallowDirectories: [uri] });
    expect(files.map(({ directory, path }) => `${directory} ${path}`).sort()).toEqual(['0 a', '1 b']);
  });

  it('need not wait for a job that overwrites files of the same name', async () => {
    await put('t/a', 't/b');
    await (await table.job(['a', 'b'], append)).dieHalfway();
    await expect(ask({ failFast: true })).rejects.toMatchObject({ reason: 'CONCURRENT_OPERATION' });
    expect(aheadMs).toBeLessThan(1_000);
  });
});
