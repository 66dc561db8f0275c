import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import {
  bucket,
  closeAllDaemons,
  expectError,
  newDestination,
  staging,
  startMemoryDaemon,
  type MemoryDaemon,
  type StoreCall,
} from '../../support/memory-daemon/index.js';
import { append, fail, replace, SharedTable } from '../../support/memory-daemon/shared-table.js';

/** Several jobs commit to one table, each on a daemon of its own. */

let first: MemoryDaemon;
let table: SharedTable;

beforeEach(async () => {
  first = await startMemoryDaemon();
  table = new SharedTable(first.memory, newDestination());
});
afterEach(closeAllDaemons);

const partitions = { ...replace, conflictScope: 'CONFLICT_SCOPE_PARTITIONS' } as const;
const isDecision = ({ op, key }: StoreCall): boolean => op === 'put' && key.endsWith('/decision.json');

describe('commits that conflict', () => {
  it('two concurrent overwrites leave the files of exactly one job', async () => {
    const [a, b] = [await table.job(['a1', 'a2'], replace), await table.job(['b1', 'b2'], replace)];
    const resume = await a.commitUntil(isDecision);
    const second = await b.commitUntilWaiting();
    await resume();
    await second.done;
    expect(table.names()).toEqual(['b1', 'b2']);
  });

  it('an overwrite deletes all files of an append that was half published when the overwrite began', async () => {
    const [a, b] = [await table.job(['a1', 'a2'], append), await table.job(['b'], replace)];
    const resume = await a.commitHalf();
    const overwrite = await b.commitUntilWaiting();
    await resume();
    await overwrite.done;
    expect(table.names()).toEqual(['b']);
  });

  it('of two concurrent jobs in conflict mode "fail", the second is rejected and the first keeps its _SUCCESS', async () => {
    const [a, b] = [await table.job(['a'], fail), await table.job(['b'], fail)];
    const resume = await a.commitUntil(isDecision);
    const second = await b.commitUntilWaiting();
    await resume();
    await expectError(second.done, 'DESTINATION_EXISTS');
    expect(table.names()).toEqual(['a']);
    expect(a.job.marker()).toContain(a.job.token);
  });

  it('an overwrite of a table waits for a commit into one of the table’s partitions', async () => {
    const inner = await table.job(['a1', 'a2'], append, { below: 'day=1' });
    const outer = await table.job(['day=2/b'], replace);
    const resume = await inner.commitHalf();
    const overwrite = await outer.commitUntilWaiting();
    await resume();
    await overwrite.done;
    expect(table.names()).toEqual(['day=2/b']);
  });

  it('an append that removes a directory waits for a commit into that directory, even if its daemon has cached the job', async () => {
    const a = await table.job(['day=1/a1', 'day=1/a2'], append);
    const b = await table.job(['day=2/b'], append);
    await first.client.addRemovals({ job: b.job.ref, directories: ['day=1'] });
    const resume = await a.commitHalf();
    const removal = await b.commitUntilWaiting();
    await resume();
    await removal.done;
    expect(table.names()).toEqual(['day=2/b']);
  });

  it('the manifest matches the table after a concurrent overwrite and append', async () => {
    const a = await table.job(['a1', 'a2'], { ...append, publishManifest: true });
    const b = await table.job(['b'], { ...replace, publishManifest: true });
    const resume = await a.commitUntil(({ op, key }) => op === 'put' && key.endsWith('/outcome.json'));
    let release = (): void => undefined;
    const held = new Promise<void>((resolve) => (release = resolve));
    b.daemon.faults.watch(({ op }) => (op === 'delete' ? { hold: 'before', until: held } : undefined));
    const overwrite = await b.commitUntilWaiting(({ op }) => op === 'delete');
    await resume();
    release();
    await overwrite.done;
    expect([table.names(), table.manifest()]).toEqual([['b'], [`${table.destination}/b`]]);
  });

  it('an append without files waits for a running overwrite, so that it does not delete the overwrite’s _SUCCESS', async () => {
    const [a, empty] = [await table.job(['a1', 'a2'], replace), await table.job([], append)];
    const resume = await a.commitHalf();
    const second = await empty.commitUntilWaiting();
    await resume();
    await second.done;
    expect(a.job.marker()).toContain(empty.job.token);
  });

  it('conflicting jobs commit in the order in which they arrive', async () => {
    const resume = await (await table.job(['a1', 'a2'], replace)).commitHalf();
    const waiting = [];
    for (const name of ['z', 'y', 'x'])
      waiting.push(await (await table.job([name], replace, { token: name })).commitUntilWaiting());
    await resume();
    await Promise.all(waiting.map(({ done }) => done));
    expect(table.names()).toEqual(['x']);
  });
});

describe('a half-published job does not delay', () => {
  it.each([
    ['another append', append, append],
    ['an overwrite of another partition', append, partitions],
    ['an overwrite of another partition, if it is an overwrite itself', partitions, partitions],
    ['an append to another partition, if it is an overwrite itself', partitions, append],
  ])('a half-published job does not delay %s', async (_, slowOptions, options) => {
    const slow = await table.job(['day=1/a1', 'day=1/a2'], { ...slowOptions, allowOtherLocations: true });
    const other = await table.job(['day=2/b'], { ...options, allowOtherLocations: true });
    const resume = await slow.commitHalf();
    await other.job.commit();
    expect(table.names()).toEqual(['day=1/a1', 'day=2/b']);
    await resume();
    expect(table.names()).toEqual(['day=1/a1', 'day=1/a2', 'day=2/b']);
  });

  it('a half-published job does not delay an overwrite of another table with the same name prefix', async () => {
    const resume = await (await table.job(['a1', 'a2'], replace)).commitHalf();
    const other = new SharedTable(first.memory, `${table.destination}-copy`);
    await (await other.job(['b'], replace)).job.commit();
    expect(other.names()).toEqual(['b']);
    await resume();
  });
});

describe('the success marker', () => {
  it('a commit removes another job’s _SUCCESS before its first file appears, even if that marker was written after SetupJob', async () => {
    const [a, b] = [await table.job(['a'], append), await table.job(['b1', 'b2'], append)];
    await a.job.commit();
    expect(a.job.marker()).toContain(a.job.token);
    const resume = await b.commitHalf();
    expect(a.job.marker()).toBeUndefined();
    await resume();
    expect(a.job.marker()).toContain(b.job.token);
  });

  it('_SUCCESS is not written while another append is still publishing', async () => {
    const [a, b] = [await table.job(['a'], append), await table.job(['b1', 'b2'], append)];
    const resume = await b.commitHalf();
    await a.job.commit();
    expect(a.job.marker()).toBeUndefined();
    await resume();
    expect(a.job.marker()).toContain(b.job.token);
  });

  it('_SUCCESS is written even if twenty appends finish at the same time', async () => {
    const jobs = [];
    for (let index = 0; index < 20; index++)
      jobs.push(await table.job([`part-${index}`], append, { on: first }));
    await Promise.all(jobs.map(({ job }) => job.commit()));
    expect(table.names()).toHaveLength(20);
    expect(jobs[0]!.job.marker()).toBeDefined();
  });
});

describe('a waiting commit', () => {
  it('GetCommitStatus, the log and `jobs show` name the job that blocks a waiting commit', async () => {
    const [a, b] = [await table.job(['a1', 'a2'], replace), await table.job(['b'], replace)];
    const resume = await a.commitHalf();
    const overwrite = await b.commitUntilWaiting();
    const status = (): Promise<unknown> => b.daemon.client.getCommitStatus({ job: b.job.ref });
    const explanation = `Waiting for job ${a.job.token}, which commits to the same place and came first. The wait ends with that commit.`;
    expect(await status()).toMatchObject({
      waitsFor: a.job.token,
      explanation,
      progress: { step: 'COMMIT_STEP_WAITING' },
    });
    expect(b.daemon.logs.map(({ fields }) => fields)).toContainEqual({
      job: b.job.token,
      waits_for: a.job.token,
      why: explanation,
    });
    expect(await first.app.admin.show(b.job.token)).toMatchObject({
      state: 'undecided',
      waitsFor: a.job.token,
    });
    expect(await first.app.admin.show(a.job.token)).not.toHaveProperty('waitsFor');
    await resume();
    await overwrite.done;
    expect(await status()).toEqual({ waitsFor: '', explanation: '', progress: null });
  });

  it('a waiting commit ends if its job is aborted, and leaves the queue', async () => {
    const [a, b] = [await table.job(['a1', 'a2'], replace), await table.job(['b'], replace)];
    const resume = await a.commitHalf();
    const overwrite = await b.commitUntilWaiting();
    await b.job.through(first.client).abort();
    await expectError(overwrite.done, 'JOB_ABORTED');
    await resume();
    await expect.poll(() => table.queued()).toEqual([]);
    expect(table.names()).toEqual(['a1', 'a2']);
  });

  it('a waiting commit keeps its queue position if its daemon shuts down and the driver retries on another daemon', async () => {
    const resume = await (await table.job(['a1', 'a2'], replace)).commitHalf();
    const [b, c] = [await table.job(['b'], replace), await table.job(['c'], replace)];
    const interrupted = await b.commitUntilWaiting();
    const last = await c.commitUntilWaiting();
    await b.daemon.app.close();
    await expectError(interrupted.done, 'DRAINING');
    await resume();
    await Promise.all([b.job.through(first.client).commit(), last.done]);
    expect(table.names()).toEqual(['c']);
  });

  it('a queued commit is aborted if a retry adds files in a directory that it did not queue for', async () => {
    const { job, daemon } = await table.job(['day=1/a'], partitions);
    daemon.faults.watch(({ key }) => (key.endsWith('.ticket') ? { fail: 'after' } : undefined));
    await expectError(job.commit(), 'STORE_UNAVAILABLE');
    daemon.faults.watch();
    await job.runTask(1, { 'day=2/a': 'a' });
    await expectError(job.commit(), 'JOB_ABORTED', /a different set of directories/);
    expect(table.names()).toEqual([]);
  });
});

it('a commit that names an uncommitted attempt leaves the queue, so it blocks no other job', async () => {
  const { job } = await table.job(['a'], replace);
  await expectError(job.commit([job.attempt(7)]), 'WINNER_NOT_COMMITTED');
  await expect.poll(() => table.queued()).toEqual([]);
  await (await table.job(['b'], replace)).job.commit();
  await job.commit();
  expect(table.names()).toEqual(['a']);
});

it('a commit fails before its decision if the queue listing omits the entry that it has just written', async () => {
  const { job, daemon } = await table.job(['a'], replace);
  daemon.faults.watch(({ op, key }) => {
    if (op !== 'list' || key !== `${staging}/.queue/`) return undefined;
    return { hold: 'before', until: first.memory.deleteMany(bucket, table.queued()) };
  });
  await expectError(job.commit(), 'STORE_UNAVAILABLE', /lacks an object that the daemon has just written/);
  expect([job.fact('decision.json'), table.names()]).toEqual([undefined, []]);
});

describe('a repeated CommitJob', () => {
  it.each([
    ['one more attempt', [0, 1, 2], /without task attempt/],
    ['one attempt fewer', [0], /which this call does not name/],
  ])('a CommitJob retry is rejected if it names %s', async (_, tasks, message) => {
    const { job } = await table.job(['a'], append);
    const attempts = [
      await job.runTask(3, { b: 'b' }),
      await job.runTask(4, { c: 'c' }),
      await job.runTask(5, { d: 'd' }),
    ];
    await job.commit(attempts.slice(0, 2));
    await expectError(job.commit(tasks.map((index) => attempts[index]!)), 'JOB_COMMITTED', message);
    await job.commit(attempts.slice(0, 2));
    expect(table.names()).toEqual(['b', 'c']);
  });
});
