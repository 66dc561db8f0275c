import { randomUUID } from 'node:crypto';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { day, GcScene } from '../../support/gc-scene.js';
import {
  bucket,
  closeAllDaemons,
  expectError,
  staging,
  type TestJob,
} from '../../support/memory-daemon/index.js';

const replace = { conflictMode: 'CONFLICT_MODE_REPLACE' } as const;

let scene: GcScene;
beforeEach(async () => {
  scene = await GcScene.start();
});
afterEach(closeAllDaemons);

describe('gc of an abandoned job', () => {
  it('gc aborts an abandoned job that never began to commit, and removes its uploads, task records and ledger', async () => {
    const job = scene.newJob();
    await job.setup();
    await job.runTask(0, { a: 'a', b: 'b' });
    await job.attempt(1).open('never closed');
    await scene.daemon.close();
    expect(job.recordsLeft()).toHaveLength(2);

    scene.later(8 * day);
    expect((await scene.gc()).jobs).toEqual([
      {
        token: job.token,
        staging: `${bucket}/${staging}`,
        destination: job.destination.replace('s3a', 's3'),
        jobAttempts: [0],
        state: 'undecided',
        ending: 'abort',
        late: { records: 1, ledgerSegments: 1, closedFiles: 0, claims: 0, uploads: 3 },
      },
    ]);
    expect(job.openUploads()).toEqual([]);
    expect(job.visible()).toEqual({});
    expect(job.staged()).toEqual(['0/decision.json', '0/job.json']);
    expect(job.fact('decision.json')).toMatchObject({
      decision: 'abort',
      reason: expect.stringMatching(/gc/),
    });
    await expectError(job.through(scene.operator.client).commit(), 'JOB_ABORTED', /gc/);
  });

  it('gc skips a job while any of its job attempts has a recently written state file', async () => {
    const job = scene.newJob();
    await job.setup();
    await job.runTask(0, { a: 'a' });
    scene.later(8 * day);
    const second = job.nextAttempt();
    await second.setup();
    scene.later(6 * day);
    expect(await scene.gc()).toMatchObject({ seen: 1, jobs: [] });
    expect(job.fact('decision.json')).toMatchObject({ decision: 'superseded' });
    await second.runTask(1, { b: 'b' });
    scene.later(2 * day);
    expect((await scene.gc()).jobs).toEqual([]);
    scene.later(6 * day);
    expect((await scene.gc()).jobs).toMatchObject([{ ending: 'abort', jobAttempts: [0, 1] }]);
    expect(job.openUploads()).toEqual([]);
  });

  it('gc rolls back a half-published job and keeps the files of its rerun', async () => {
    const old = scene.newJob();
    await old.setup();
    await old.runTask(0, { 'day 0': 'old' });
    await old.commit();
    scene.later(1_000);
    const job = scene.newJob({ destination: old.destination });
    await job.setup(replace);
    await job.runTask(0, { a: 'a', b: 'b' });
    await scene.dieAt(
      () => job.commit(),
      (key, op) => op === 'complete' && key.endsWith('/b'),
    );
    expect(job.visible()).toEqual({ 'day 0': 'old', a: 'a' });
    await scene.emptyQueue();
    const again = scene.newJob({ destination: old.destination });
    await again.setup(replace);
    await again.runTask(0, { c: 'a', d: 'b' });
    await again.commit();

    expect((await scene.gc()).jobs).toEqual([]);
    scene.later(8 * day);
    expect((await scene.gc()).jobs).toContainEqual(
      expect.objectContaining({ token: job.token, state: 'publishing', ending: 'roll-back' }),
    );
    expect(job.visible()).toEqual({ c: 'a', d: 'b' });
    expect(job.openUploads()).toEqual([]);
    expect(job.recordsLeft()).toEqual([]);
  });

  /** Runs a job that overwrites `a` and creates `b`. Its daemon dies before it publishes a key with that ending. */
  async function runAndDie(ending = ''): Promise<TestJob> {
    const job = scene.newJob();
    await scene.put(job, 'a', 'before');
    scene.later(1_000);
    await job.setup();
    await job.runTask(0, { a: 'a', b: 'b' });
    await scene.dieAt(
      () => job.commit(),
      (key, op) => op === 'complete' && key.endsWith(ending),
    );
    scene.later(1_000);
    return job;
  }

  it('gc finishes the commit of an abandoned job that has only overwrites left', async () => {
    const job = await runAndDie('/a');
    scene.later(8 * day);
    expect((await scene.gc()).jobs).toMatchObject([{ state: 'publishing', ending: 'finish' }]);
    expect(job.visible()).toEqual({ a: 'a', b: 'b' });
    expect(job.marker()).toBeDefined();
  });

  it.each([
    ['the key to overwrite was rewritten', { a: 'again' }],
    ['another writer created one of its new keys', { a: 'before', b: 'again' }],
    ['the key to overwrite was deleted', {}],
  ])('gc ends an overwriting job without changing the table if %s', async (_, since) => {
    const job = await runAndDie();
    if (!('a' in since)) await scene.remove(job, 'a');
    for (const [name, content] of Object.entries(since)) {
      if (content === 'again') await scene.put(job, name, content);
    }

    scene.later(8 * day);
    const { jobs } = await scene.gc();
    expect(jobs).toMatchObject([{ ending: 'leave' }]);
    expect(job.fact('outcome.json')).toMatchObject({
      reason: expect.stringMatching(/another writer has changed or deleted/),
    });
    expect([job.visible(), job.marker()]).toEqual([since, undefined]);
    expect(job.openUploads()).toEqual([]);
  });

  it('gc does not roll back a job that `jobs commit` is publishing', async () => {
    const job = scene.newJob();
    await job.setup();
    await job.runTask(0, { a: 'a', b: 'b' });
    const complete = (_: string, op: string): boolean => op === 'complete';
    await scene.dieAt(() => job.commit(), complete);
    scene.later(8 * day);
    await scene.dieAt(() => scene.daemon.app.admin.commit(job.token), complete);
    expect((await scene.gc()).jobs).toEqual([]);
    await scene.operator.app.admin.commit(job.token);
    expect(job.visible()).toEqual({ a: 'a', b: 'b' });
  });

  it('gc ends a published overwrite without deleting identical files that a later job wrote', async () => {
    const old = scene.newJob();
    const rows = { a: '0', b: '1', c: '2' };
    await old.setup();
    await old.runTask(0, rows);
    await old.commit();
    scene.later(1_000);
    const job = scene.newJob({ destination: old.destination });
    await job.setup(replace);
    await job.runTask(0, { x: 'x' });
    await scene.dieAt(
      () => job.commit(),
      (key, op) => /delete/i.test(op) && key.endsWith('/a'),
    );
    expect(job.fact('outcome.json')).toMatchObject({ outcome: 'published' });
    scene.later(1_000);
    await scene.emptyQueue();
    const again = scene.newJob({ destination: old.destination });
    await again.setup(replace);
    await again.runTask(0, rows);
    await again.commit();
    expect(again.visible()).toEqual(rows);

    scene.later(8 * day);
    const { jobs } = await scene.gc();
    expect(jobs.find(({ token }) => token === job.token)).toMatchObject({ ending: 'leave' });
    expect(again.visible()).toEqual(rows);
  });

  it('gc finishes a published job by writing _SUCCESS and aborting the uploads of losing attempts', async () => {
    const job = scene.newJob();
    await job.setup();
    await job.runTask(0, { a: 'old attempt' });
    await job.runTask(0, { a: 'a' }, 1);
    // The commit aborts the loser concurrently with the marker's PUT, so either may come first.
    await scene.dieAt(
      () => job.commit(),
      (key, op) => op === 'abort' || (op === 'sendPut' && key.endsWith('_SUCCESS')),
    );
    expect(job.openUploads()).toEqual(['a']);

    scene.later(8 * day);
    expect((await scene.gc()).jobs).toMatchObject([{ state: 'published', ending: 'finish' }]);
    expect(job.visible()).toEqual({ a: 'a' });
    expect(job.marker()).toBeDefined();
    expect(job.openUploads()).toEqual([]);
    expect(job.recordsLeft()).toEqual([]);
  });

  it('gc keeps the success marker of a job that was published later', async () => {
    const job = scene.newJob();
    await job.setup();
    await job.runTask(0, { a: 'a' });
    await scene.dieAt(
      () => job.commit(),
      (key, op) => op === 'sendPut' && key.endsWith('_SUCCESS'),
    );
    scene.later(1_000);
    await scene.emptyQueue();
    const later = scene.newJob({ destination: job.destination });
    await later.setup();
    await later.runTask(0, { b: 'b' });
    await later.commit();

    scene.later(8 * day);
    const { jobs } = await scene.gc();
    expect(jobs.find(({ token }) => token === job.token)).toMatchObject({ ending: 'finish' });
    expect(job.marker()).toContain(later.token);
  });

  it('gc finishes a rollback that was interrupted', async () => {
    const job = scene.newJob();
    await job.setup();
    await job.runTask(0, { a: 'a', b: 'b' });
    await scene.dieAt(
      () => job.commit(),
      (key, op) => op === 'complete' && key.endsWith('/b'),
    );
    const again = job.through(scene.daemon.client);
    await scene.dieAt(
      () => again.abort(),
      (_, op) => op === 'abort',
    );
    expect(job.visible()).toEqual({ a: 'a' });

    scene.later(8 * day);
    expect((await scene.gc()).jobs).toMatchObject([{ state: 'rolling-back', ending: 'roll-back' }]);
    expect(job.visible()).toEqual({});
    expect(job.openUploads()).toEqual([]);
    expect(job.fact('outcome.json')).toMatchObject({ outcome: 'rolled-back' });
  });

  it('gc rolls a job back if an upload was aborted externally and nothing was overwritten', async () => {
    const job = scene.newJob();
    await job.setup();
    await job.runTask(0, { a: 'a', b: 'b', c: 'c' });
    await scene.dieAt(
      () => job.commit(),
      (key, op) => op === 'complete' && key.endsWith('/b'),
      'after',
    );
    await scene.destroyUpload('c');

    scene.later(8 * day);
    expect((await scene.gc()).jobs).toMatchObject([{ state: 'publishing', ending: 'roll-back' }]);
    expect(job.visible()).toEqual({});
    expect(job.openUploads()).toEqual([]);
    expect(job.fact('outcome.json')).toMatchObject({
      outcome: 'rolled-back',
      reason: expect.stringMatching(/gc/),
    });
  });

  it.each(['CONFLICT_MODE_APPEND', 'CONFLICT_MODE_FAIL'] as const)(
    'gc rolls a job back if another writer has created one of the job’s keys (%s)',
    async (conflictMode) => {
      const job = scene.newJob();
      await job.setup({ conflictMode });
      await job.runTask(0, { a: 'a', b: 'b' });
      await scene.dieAt(
        () => job.commit(),
        (_, op) => op === 'complete',
      );
      await scene.put(job, 'b', 'foreign');

      scene.later(8 * day);
      expect((await scene.gc()).jobs).toMatchObject([{ ending: 'roll-back' }]);
      expect(job.visible()).toEqual({ b: 'foreign' });
      expect(job.openUploads()).toEqual([]);
    },
  );

  it('gc ends an overwriting job that cannot be finished, and continues with other jobs', async () => {
    const stuck = scene.newJob({ token: 'a-stuck' });
    await scene.put(stuck, 'a', 'before');
    await stuck.setup();
    await stuck.runTask(0, { a: 'a', b: 'b' });
    await scene.dieAt(
      () => stuck.commit(),
      (key, op) => op === 'complete' && key.endsWith('/a'),
    );
    await scene.destroyUpload('a');
    const other = scene.newJob({ token: 'b-other' });
    await other.setup();

    scene.later(8 * day);
    const report = await scene.gc();
    expect(report.jobs).toMatchObject([
      { token: 'a-stuck', ending: 'roll-back' },
      { token: 'b-other', ending: 'abort' },
    ]);
    expect(stuck.visible()).toEqual({ a: 'before' });
    expect(stuck.fact('outcome.json')).toMatchObject({ outcome: 'rolled-back' });
  });

  it('gc aborts an abandoned job whose next job attempt died before writing job.json', async () => {
    const job = scene.newJob();
    await job.setup();
    await job.runTask(0, { a: 'a' });
    const second = job.nextAttempt();
    await scene.dieAt(
      () => second.setup(),
      (key) => key.endsWith('1/job.json'),
    );
    expect(job.fact('decision.json')).toMatchObject({ decision: 'superseded', by: 1 });

    scene.later(8 * day);
    expect((await scene.gc()).jobs).toMatchObject([{ state: 'undecided', ending: 'abort' }]);
    expect(job.openUploads()).toEqual([]);
    expect(job.recordsLeft()).toEqual([]);
    expect(second.fact('decision.json')).toMatchObject({ decision: 'abort' });
    await expectError(second.through(scene.daemon.client).setup(), 'JOB_ABORTED');
  });

  it('gc rolls back a commit that a later job attempt took over, and aborts that attempt’s uploads', async () => {
    const job = scene.newJob();
    await job.setup();
    await job.runTask(0, { a: 'a' });
    await scene.dieAt(
      () => job.commit(),
      (_, op) => op === 'complete',
    );
    const second = job.through(scene.daemon.client, { jobAttempt: 1, setupId: randomUUID() });
    await second.setup();
    await second.runTask(0, { a: 'rerun' }, 1);

    scene.later(8 * day);
    expect((await scene.gc()).jobs).toMatchObject([{ state: 'publishing', ending: 'roll-back' }]);
    expect(job.visible()).toEqual({});
    expect(job.openUploads()).toEqual([]);
    expect(job.recordsLeft()).toEqual([]);
    await expectError(second.commit(), 'JOB_ABORTED', /gc/);
  });

  it('a gc dry run changes nothing and reports the same as a real run', async () => {
    const job = scene.newJob();
    await job.setup();
    await job.runTask(0, { a: 'a' });
    const done = scene.newJob();
    await done.setup();
    await done.commit();
    await scene.daemon.idle();
    scene.later(8 * day);
    const before = scene.everything();
    const dry = await scene.gc({ dryRun: true });
    expect(scene.everything()).toEqual(before);
    expect(dry.jobs).toHaveLength(2);
    expect(await scene.gc()).toEqual({ ...dry, dryRun: false });
  });
});
