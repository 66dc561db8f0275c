import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import {
  bucket,
  closeAllDaemons,
  expectError,
  startMemoryDaemon,
  TestJob,
  type MemoryDaemon,
} from '../../support/memory-daemon/index.js';

/**
 * Regression tests for bugs reported against other committers, if no other test covers them. The full list is in
 * test/bugs-of-others.md.
 */
let daemon: MemoryDaemon;
beforeEach(async () => {
  daemon = await startMemoryDaemon();
});
afterEach(closeAllDaemons);

const newJob = (options = {}) => new TestJob(daemon.client, daemon.memory, options);

/** Lists every key under the destination, including the success marker and hidden files. */
function everythingBelow(job: TestJob): string[] {
  const prefix = job.destination.replace(`s3a://${bucket}/`, '');
  return daemon.memory
    .objects(bucket)
    .filter(({ key }) => key === prefix || key.startsWith(`${prefix}/`))
    .map(({ key }) => key.slice(prefix.length + 1));
}

describe('identity', () => {
  it('SPARK-33230: a task is rejected if no driver set up its job, and so is a job without a token', async () => {
    const job = newJob();
    await expectError(job.attempt(0).setup(), 'JOB_NOT_FOUND', /SetupJob/);
    await expectError(job.attempt(0).commit(), 'JOB_NOT_FOUND', /commitbridge\.job\.token/);
    await expectError(newJob({ tokens: [] }).setup(), 'INVALID_FIELD', /job\.tokens/);
    expect(daemon.memory.objects()).toEqual([]);
  });

  it('SPARK-24238: two concurrent inserts into different partitions of a table both publish all their files', async () => {
    const jobs = [newJob(), newJob()];
    const destination = jobs[0]!.destination;
    const inserts = jobs.map((job) => job.through(daemon.client, { destination }));
    await Promise.all(
      inserts.map(async (insert, i) => {
        await insert.setup();
        await Promise.all([0, 1, 2].map((task) => insert.runTask(task, { [`p=${i}/part-${task}`]: 'row' })));
        await insert.commit();
      }),
    );
    const parts = [0, 1].flatMap((p) => [0, 1, 2].map((task) => `p=${p}/part-${task}`));
    expect(Object.keys(inserts[0]!.visible())).toEqual(parts);
  });
});

describe('task commit', () => {
  it('SPARK-39195: if an executor dies between task commit and reporting success, the retry’s output is published', async () => {
    const job = newJob();
    await job.setup();
    const executor = daemon.connect();
    const first = job.through(executor).attempt(0, 0);
    await first.write('part-0-of-a', 'rows');
    await first.commit();
    executor.close();
    await job.runTask(0, { 'part-0-of-b': 'rows' }, 1);
    await job.commit();
    expect([job.visible(), job.openUploads()]).toEqual([{ 'part-0-of-b': 'rows' }, []]);
  });

  it('SPARK-24589: if two stage attempts commit a task concurrently, exactly one is published', async () => {
    const job = newJob();
    await job.setup();
    const tasks = Array.from({ length: 30 }, (_, task) => task);
    await Promise.all(
      tasks.flatMap((task) =>
        [0, 65_536].map((number) => job.runTask(task, { [`part-${task}`]: `stage ${number}` }, number)),
      ),
    );
    expect(await job.commit()).toMatchObject({ tasks: '30', files: '30' });
    expect(new Set(Object.values(job.visible()))).toEqual(new Set(['stage 65536']));
    expect(job.openUploads()).toEqual([]);
  });

  it('SPARK-10063: no object appears under the destination before commitJob', async () => {
    const job = newJob();
    const seen: string[][] = [];
    const look = () => seen.push(everythingBelow(job));
    await job.setup();
    look();
    for (const number of [0, 1]) {
      const attempt = job.attempt(0, number);
      await attempt.setup();
      look();
      await attempt.open('never-closed');
      look();
      await attempt.write('part-0', 'rows');
      look();
      if (number === 0) await attempt.abort();
      else await attempt.commit();
      look();
    }
    expect(seen).toEqual(Array.from({ length: 9 }, () => []));
    await job.commit();
    expect(everythingBelow(job)).toEqual(['_SUCCESS', 'part-0']);
  });

  it('SPARK-36147: the job commits whether or not a task without output calls commitTask', async () => {
    const job = newJob();
    await job.setup();
    const silent = job.attempt(0);
    expect(await daemon.client.needsTaskCommit(silent.header)).toEqual({ needsTaskCommit: true });
    expect(await silent.commit()).toMatchObject({ files: '0', bytes: '0' });
    await job.attempt(1).setup();
    expect(await job.commit()).toMatchObject({ files: '0' });
    expect(everythingBelow(job)).toEqual(['_SUCCESS']);
  });

  it('HADOOP-19047: a task attempt can be aborted by a process that wrote none of its files', async () => {
    const job = newJob();
    await job.setup();
    const writer = job.attempt(0);
    await writer.write('part-0', 'rows');
    const master = await startMemoryDaemon({ memory: daemon.memory });
    await job.through(master.client).attempt(0, 0, writer.id).abort([]);
    await expectError(writer.commit(), 'ATTEMPT_ABORTED');
    await daemon.app.close();
    await job.through(master.client).commit();
    expect([job.visible(), job.openUploads()]).toEqual([{}, []]);
  });
});

describe('job commit', () => {
  it('SPARK-35279: a dynamic partition overwrite writes _SUCCESS at the destination', async () => {
    const job = newJob();
    await job.setup();
    await job.runTask(0, { 'p=1/old': 'old', 'p=2/old': 'old' });
    await job.commit();
    const dynamic = newJob({ destination: job.destination });
    await dynamic.setup({
      conflictMode: 'CONFLICT_MODE_REPLACE',
      conflictScope: 'CONFLICT_SCOPE_PARTITIONS',
    });
    await dynamic.runTask(0, { 'p=1/new': 'new' });
    await dynamic.commit();
    expect(dynamic.visible()).toEqual({ 'p=1/new': 'new', 'p=2/old': 'old' });
    expect(dynamic.marker()).toContain(dynamic.token);
  });

  it('HADOOP-18568: commitJob returns without waiting for cleanup', async () => {
    const job = newJob();
    await job.setup();
    for (const task of [0, 1, 2]) await job.runTask(task, { [`part-${task}`]: 'rows' });
    let release: () => void = () => undefined;
    const until = new Promise<void>((resolve) => (release = resolve));
    daemon.faults.watch(({ op }) => (op === 'deleteMany' ? { hold: 'before', until } : undefined));
    expect(await job.commit()).toMatchObject({ files: '3' });
    await daemon.faults.reached(({ op }) => op === 'deleteMany');
    expect(job.recordsLeft()).toHaveLength(3);
    release();
    await daemon.idle();
    expect(job.recordsLeft()).toEqual([]);
  });

  it.each(['commit', 'abort'] as const)('HADOOP-18793: no pending state is left after %sJob', async (end) => {
    const job = newJob();
    await job.setup();
    await job.runTask(0, { a: 'a' });
    await job.runTask(0, { b: 'b' }, 1);
    await job.attempt(1).open('never-closed');
    await job[end]();
    // Only the ledger knows the open file. Its next flush finds that the job has ended.
    await daemon.app.context.ledger.close();
    await daemon.idle();
    expect([job.recordsLeft(), job.openUploads()]).toEqual([[], []]);
  });

  it('hadoop-tos: abortJob aborts the open multipart uploads of committed tasks', async () => {
    const job = newJob();
    await job.setup();
    await job.runTask(0, { 'deep/er/part-0': 'rows' });
    expect(job.openUploads()).toEqual(['deep/er/part-0']);
    await job.abort();
    expect(job.openUploads()).toEqual([]);
  });
});

describe('the destination', () => {
  it('a failed job leaves no object under the destination, not even a hidden one', async () => {
    const job = newJob();
    await job.setup();
    await job.runTask(0, { a: 'a' });
    await job.attempt(1).write('b', 'b');
    await job.abort({ reason: 'a task failed' });
    expect(everythingBelow(job)).toEqual([]);
  });

  it('versioned buckets: each file and _SUCCESS are written once, and no data file is deleted', async () => {
    const job = newJob();
    daemon.faults.watch();
    await job.setup();
    for (const task of [0, 1]) await job.runTask(task, { [`part-${task}`]: 'rows' });
    await job.runTask(0, { 'part-0': 'rows' }, 1);
    await job.commit();
    await daemon.idle();
    const path = job.destination.replace(`s3a://${bucket}/`, '');
    const changes = daemon.faults.calls.filter(
      ({ op, key }) =>
        key.startsWith(`${path}/`) && ['put', 'sendPut', 'complete', 'delete', 'sendDelete'].includes(op),
    );
    expect(changes.map(({ op, key }) => `${op} ${key.slice(path.length + 1)}`).sort()).toEqual([
      'complete part-0',
      'complete part-1',
      'sendPut _SUCCESS',
    ]);
    const deleted = daemon.faults.calls.filter(({ op }) => op === 'deleteMany').map(({ key }) => key);
    expect(deleted.filter((keys) => keys.includes(`${path}/`))).toEqual([]);
    // The job's records were batch-deleted, which proves that the check above sees batch deletes.
    expect(deleted.join()).toContain('/tasks/');
  });
});
