import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { MemoryObjectStore } from '../../../src/adapters/memory/memory-object-store.js';
import { failNth } from '../../support/memory-daemon/faulty-store.js';
import {
  bucket,
  closeAllDaemons,
  expectError,
  smallParts,
  staging,
  startMemoryDaemon,
  TestJob,
  type MemoryDaemon,
} from '../../support/memory-daemon/index.js';
import { replace, SharedTable } from '../../support/memory-daemon/shared-table.js';

let daemon: MemoryDaemon;
beforeEach(async () => {
  daemon = await startMemoryDaemon();
});
afterEach(closeAllDaemons);

const readOld = { extent: 'READ_EXTENT_TREE' as const, files: [{ name: 'old', sizeBytes: 3 }] };

async function overwriteOf(...oldFiles: string[]) {
  const old = new TestJob(daemon.client, daemon.memory);
  await old.setup();
  await old.runTask(0, Object.fromEntries(oldFiles.map((name) => [name, 'old'])));
  await old.commit();
  await daemon.idle();
  const job = new TestJob(daemon.client, daemon.memory, { destination: old.destination });
  await job.setup(replace);
  const attempts = [await job.runTask(0, { 'p=1/a': 'a', 'p=2/q=3/b': 'b', 'p=4/_hidden': '' })];
  return { job, attempts };
}

describe('CheckCommit', () => {
  it('names the directories with data, changes no file, and makes no other job wait', async () => {
    const { job, attempts } = await overwriteOf('old');
    expect(await job.checkCommit(attempts, [readOld])).toEqual(['p=1', 'p=2/q=3']);
    expect(job.visible()).toEqual({ old: 'old' });
    expect(job.marker()).toBeDefined();
    expect(new SharedTable(daemon.memory, job.destination).queued()).toEqual([]);
    await job.commit(attempts);
    expect(Object.keys(job.visible())).toEqual(['p=1/a', 'p=2/q=3/b', 'p=4/_hidden']);
  });

  it('checks every committed task if it names none', async () => {
    const { job } = await overwriteOf('old');
    expect(await job.checkCommit([])).toEqual(['p=1', 'p=2/q=3']);
  });

  it('refuses a lost update, and leaves the job undecided', async () => {
    const { job, attempts } = await overwriteOf('old', 'unread');
    await expectError(job.checkCommit(attempts, [readOld]), 'STALE_READ', /unread has appeared/);
    expect(job.fact('decision.json')).toBeUndefined();
  });

  it('refuses two tasks with one file name', async () => {
    const { job, attempts } = await overwriteOf('old');
    const second = await job.runTask(1, { 'p=1/a': 'again' });
    await expectError(job.checkCommit([...attempts, second]), 'DUPLICATE_KEY');
  });

  it('refuses a job that has been aborted', async () => {
    const { job, attempts } = await overwriteOf('old');
    await job.abort();
    await expectError(job.checkCommit(attempts), 'JOB_ABORTED');
  });

  it.each(['before', 'after'] as const)('fails if any store request fails %s its effect', async (when) => {
    const { job, attempts } = await overwriteOf('old');
    daemon.faults.watch();
    await job.checkCommit(attempts);
    const requests = daemon.faults.calls.length;
    expect(requests).toBeGreaterThan(3);
    for (let nth = 1; nth <= requests; nth++) {
      daemon.faults.watch(failNth(nth, when));
      await expectError(job.checkCommit(attempts), 'STORE_UNAVAILABLE');
    }
    daemon.faults.watch();
    expect(await job.commit(attempts)).toMatchObject({ files: '3' });
  });
});

describe('GetServerInfo', () => {
  const harms = async (on: MemoryDaemon, key: string): Promise<boolean> => {
    const request = {
      destination: `s3a://${bucket}/tables/t`,
      deletedDirectories: [`s3a://${bucket}/${key}`],
    };
    return (await on.client.getServerInfo(request)).deletionHarmsJob;
  };

  it('says that deleting the staging root harms a job, and deleting its table does not', async () => {
    expect(await harms(daemon, staging.split('/')[0]!)).toBe(true);
    expect(await harms(daemon, 'tables/t')).toBe(false);
  });

  it('says that deleting the table harms a job if the parts of uploads are in its directory', async () => {
    const capabilities = { ...smallParts, partsAtFinalName: true, realDirectories: 'always' } as const;
    const adls = await startMemoryDaemon({
      memory: new MemoryObjectStore({ buckets: [bucket], capabilities }),
    });
    expect([await harms(adls, 'tables/t'), await harms(adls, 'tables/u')]).toEqual([true, false]);
  });
});
