import { afterEach, describe, expect, it } from 'vitest';
import { abortOpenUploads, listOpenUploads } from '../../../src/app/uploads/open-uploads.js';
import { day, GcScene } from '../../support/gc-scene.js';
import { bucket, closeAllDaemons, expectError, staging } from '../../support/memory-daemon/index.js';

let scene: GcScene;
afterEach(closeAllDaemons);

const reasonOf = (call: Promise<unknown>) =>
  call.then(
    () => 'OK',
    (error: unknown) => `${(error as { reason: string }).reason}: ${(error as Error).message}`,
  );

describe('jobs abort --force', () => {
  /** Runs a job that overwrites `a` and `b`. Its daemon dies after it has published `a`. */
  async function stuckJob() {
    scene = await GcScene.start();
    const job = scene.newJob();
    await scene.put(job, 'a', 'before');
    await scene.put(job, 'b', 'before');
    await job.setup();
    await job.runTask(0, { a: 'a', b: 'b', c: 'c' });
    await scene.dieAt(
      () => job.commit(),
      (key, op) => op === 'complete' && key.endsWith('/b'),
    );
    return job;
  }
  const force = (token: string) => scene.operator.app.admin.abort(token, 'by hand', true);
  const uri = (job: { destination: string }, name: string) => `${job.destination}/${name}`;

  it('`jobs abort --force` ends a job with a lost upload, deletes the job’s own objects and reports every key', async () => {
    const job = await stuckJob();
    await scene.destroyUpload('b');
    expect(await reasonOf(scene.operator.app.admin.commit(job.token))).toMatch(/^FOREIGN_OBJECT/);
    expect(await reasonOf(scene.operator.app.admin.abort(job.token, 'by hand'))).toMatch(
      /^OVERWROTE_OBJECTS.*jobs repair/,
    );
    expect(await force(job.token)).toEqual({
      removedFiles: [],
      unreadable: [],
      refused: [],
      published: false,
      keys: [
        { uri: uri(job, 'a'), fate: 'removed', overwrote: true },
        { uri: uri(job, 'b'), fate: 'foreign', overwrote: true },
        { uri: uri(job, 'c'), fate: 'removed', overwrote: false },
      ],
    });
    expect(job.visible()).toEqual({ b: 'before' });
    expect(job.openUploads()).toEqual([]);
    await scene.operator.idle();
    expect(job.recordsLeft()).toEqual([]);

    expect(job.fact('outcome.json')).toMatchObject({
      outcome: 'rolled-back',
      cause: 'force',
      // Earlier releases need these words.
      reason: expect.stringContaining(', by force: '),
    });
    const late = job.through(scene.daemon.client);
    await expectError(late.commit(), 'JOB_ABORTED', /by force/);
    expect(await late.abort()).toEqual({ published: false });
    await expectError(late.setup(), 'JOB_ABORTED');
    expect(await force(job.token)).toEqual({
      published: false,
      keys: [],
      removedFiles: [],
      unreadable: [],
      refused: [],
    });
    scene.later(8 * day);
    // The job's state explains the damage, so it stays as long as that does.
    expect((await scene.gc()).jobs).toEqual([]);
    await scene.operator.app.admin.accept(job.token);
    // The job is an append to a taken key, so it has two plans.
    expect((await scene.gc()).jobs).toMatchObject([{ state: 'rolled-back', collected: 5 }]);
  });

  it('`jobs abort --force` ends a job in which another writer replaced a file, and deletes nothing', async () => {
    const job = await stuckJob();
    await scene.put(job, 'a', 'foreign');
    const { keys } = await force(job.token);
    expect(keys[2]).toEqual({ uri: uri(job, 'c'), fate: 'kept', overwrote: false });
    expect(keys[0]).toEqual({ uri: uri(job, 'a'), fate: 'foreign', overwrote: true });
    expect(job.visible()).toEqual({ a: 'foreign', b: 'before', c: 'c' });
  });

  it('`jobs abort --force` rejects a job that `jobs commit` can still finish', async () => {
    const job = await stuckJob();
    expect(await reasonOf(force(job.token))).toMatch(/^OVERWROTE_OBJECTS.*jobs repair/);
    expect(job.fact('outcome.json')).toBeUndefined();
    await scene.operator.app.admin.commit(job.token);
    expect(job.visible()).toEqual({ a: 'a', b: 'b', c: 'c' });
  });

  it('an interrupted `jobs abort --force` is finished by the next abort', async () => {
    const job = await stuckJob();
    await scene.destroyUpload('b');
    scene.operator.faults.watch(({ op, key }) =>
      op === 'delete' && key.endsWith('/a') ? { fail: 'before' } : undefined,
    );
    expect(await reasonOf(force(job.token))).toMatch(/fault/);
    scene.operator.faults.watch();
    expect(job.fact('outcome.json')).toMatchObject({ outcome: 'rollback' });
    expect(await job.through(scene.daemon.client).abort()).toEqual({ published: false });
    expect(job.visible()).toEqual({ b: 'before' });
  });

  it('`jobs abort --force` behaves like an ordinary abort if no force is needed', async () => {
    scene = await GcScene.start();
    const job = scene.newJob();
    await job.setup();
    await job.runTask(0, { a: 'a' });
    expect(await force(job.token)).toEqual({
      published: false,
      keys: [],
      removedFiles: [],
      unreadable: [],
      refused: [],
    });
    expect(job.fact('decision.json')).toMatchObject({ decision: 'abort' });
    expect(job.openUploads()).toEqual([]);
  });
});

describe('open uploads by prefix', () => {
  it('open uploads are listed with their age and the job that owns them', async () => {
    scene = await GcScene.start();
    const job = scene.newJob({ destination: `s3a://${bucket}/u/t1` });
    await job.setup();
    await job.runTask(0, { recorded: 'x' });
    await scene.memory.initiate({ bucket, key: 'u/t1/stranger' }, {});
    await job.attempt(1).open('in ledger');
    await scene.daemon.close();
    const dead = await scene.startDaemon();
    const zombie = job.through(dead.client).attempt(2);
    await zombie.open('unknown');
    dead.kill();
    scene.later(3_600_000);
    const query = { prefix: `s3n://${bucket}/u/t1`, olderThanMs: 0 };
    const { context } = scene.operator.app;
    const shown = (await listOpenUploads(context, query)).map(({ uri, ageMs, token, isOfRunningJob }) => [
      uri.slice(`s3://${bucket}/u/t1/`.length),
      ageMs,
      token,
      isOfRunningJob,
    ]);
    expect(shown).toEqual([
      ['in ledger', 3_600_000, job.token, true],
      ['recorded', 3_600_000, job.token, true],
      ['stranger', 3_600_000, undefined, false],
      ['unknown', 3_600_000, undefined, false],
    ]);
    expect(await listOpenUploads(context, { ...query, olderThanMs: 3_600_001 })).toEqual([]);

    const { aborted, kept } = await abortOpenUploads(context, query, false);
    expect([aborted.length, kept.length]).toEqual([2, 2]);
    expect(job.openUploads()).toEqual(['in ledger', 'recorded']);
  });

  it('aborting uploads by prefix includes the uploads of jobs that have ended', async () => {
    scene = await GcScene.start();
    const job = scene.newJob();
    await job.setup();
    await job.runTask(0, { late: 'x' });
    scene.operator.faults.watch(({ op }) => (op === 'abort' ? { fail: 'before' } : undefined));
    await reasonOf(scene.operator.app.admin.abort(job.token, 'by hand'));
    scene.operator.faults.watch();
    const query = { prefix: job.destination, olderThanMs: 0 };
    expect(await listOpenUploads(scene.operator.app.context, query)).toMatchObject([
      { token: job.token, isOfRunningJob: false },
    ]);
    await abortOpenUploads(scene.operator.app.context, query, false);
    expect(job.openUploads()).toEqual([]);
  });

  it('open uploads are not aborted if an unreadable task record might list them', async () => {
    scene = await GcScene.start();
    const job = scene.newJob();
    await job.setup();
    const key = `${staging}/${job.token}/0/tasks/m-000001/0`;
    await scene.memory.put({ bucket, key }, Buffer.from('{'), {});
    await scene.memory.initiate({ bucket, key: 'u/t2/x' }, {});
    const query = { prefix: `s3a://${bucket}/u/t2`, olderThanMs: 0 };
    const { context } = scene.operator.app;
    expect(await listOpenUploads(context, query)).toHaveLength(1);
    expect(await reasonOf(abortOpenUploads(context, query, false))).toMatch(
      /^RECORD_UNREADABLE.*cannot be identified/,
    );
    expect(scene.memory.uploads(bucket)).toHaveLength(1);
  });

  it('open uploads cannot be listed outside the configured roots, or on a store that lists them only by exact key', async () => {
    scene = await GcScene.start({ listUploadsByPrefix: false });
    const list = (prefix: string) =>
      reasonOf(listOpenUploads(scene.operator.app.context, { prefix, olderThanMs: 0 }));
    expect(await list('s3a://elsewhere/t')).toMatch(/^OUTSIDE_ROOTS/);
    expect(await list(`s3a://${bucket}/t`)).toMatch(/^UNSUPPORTED.*capabilities.listUploadsByPrefix/);
  });
});

describe('cleanup.listing: exclusive', () => {
  const roots = [
    { uri: `s3a://${bucket}`, listing: 'exclusive' },
    { uri: `s3a://${bucket}/shared` },
  ] as const;

  it('with cleanup.listing=exclusive, AbortJob aborts every upload under the destination and none outside it', async () => {
    scene = await GcScene.start({}, { roots });
    const strangers = ['x/t1/1', 'x/t1/2', 'x/t1/3', 'x/t10/neighbour'];
    for (const key of strangers) await scene.memory.initiate({ bucket, key }, {});
    const job = scene.newJob({ destination: `s3a://${bucket}/x/t1` });
    await job.setup();
    await job.runTask(0, { a: 'a' });
    await job.abort();
    expect(scene.memory.uploads(bucket).map(({ key }) => key)).toEqual(['x/t10/neighbour']);
  });

  it('with cleanup.listing=exclusive, `jobs abort` aborts unrecorded uploads even if a later job attempt was never set up', async () => {
    scene = await GcScene.start({}, { roots });
    for (const isMarked of [false, true]) {
      const job = scene.newJob({ destination: `s3a://${bucket}/x/t2` });
      await job.setup();
      if (isMarked) await job.nextAttempt().abort({ scope: 'ABORT_SCOPE_EARLIER_ATTEMPTS' });
      if (isMarked) await job.nextAttempt().abort();
      await scene.memory.initiate({ bucket, key: 'x/t2/orphan' }, {});
      await scene.operator.app.admin.abort(job.token, 'by hand');
      expect(scene.memory.uploads(bucket)).toEqual([]);
    }
  });

  it('with cleanup.listing=exclusive, an abort keeps the uploads in a nested root that is not exclusive', async () => {
    scene = await GcScene.start({}, { roots });
    await scene.memory.initiate({ bucket, key: 'shared/theirs' }, {});
    await scene.memory.initiate({ bucket, key: 'orphan' }, {});
    const job = scene.newJob({ destination: `s3a://${bucket}` });
    await job.setup();
    await job.abort();
    expect(scene.memory.uploads(bucket).map(({ key }) => key)).toEqual(['shared/theirs']);
  });

  it('with cleanup.listing=exclusive, AbortJob keeps unrecorded uploads unless it aborts a whole running job', async () => {
    scene = await GcScene.start({}, { roots });
    const initiate = (key: string) => scene.memory.initiate({ bucket, key }, {});
    await initiate('x/t3/other');
    const unknown = scene.newJob({ destination: `s3a://${bucket}/x/t3` });
    await unknown.abort();
    const published = scene.newJob({ destination: `s3a://${bucket}/x/t3` });
    await published.setup();
    await published.commit();
    await published.abort();
    const first = scene.newJob({ destination: `s3a://${bucket}/x/t3` });
    await first.setup();
    await first.nextAttempt().abort({ scope: 'ABORT_SCOPE_EARLIER_ATTEMPTS' });
    expect(first.fact('decision.json')).toMatchObject({ decision: 'abort' });
    expect(scene.memory.uploads(bucket)).toHaveLength(1);
  });

  it('cleanup.listing is set per root, and an abort succeeds even if the store cannot list uploads by prefix', async () => {
    scene = await GcScene.start({}, { roots });
    await scene.memory.initiate({ bucket, key: 'shared/t/other' }, {});
    const job = scene.newJob({ destination: `s3a://${bucket}/shared/t` });
    await job.setup();
    await job.abort();
    expect(scene.memory.uploads(bucket)).toHaveLength(1);

    await closeAllDaemons();
    scene = await GcScene.start({ listUploadsByPrefix: false }, { roots });
    const plain = scene.newJob();
    await plain.setup();
    expect(await plain.abort()).toEqual({ published: false });
    expect(scene.daemon.logs.map(({ message }) => message).join()).toMatch(/cleanup.listing has no effect/);
  });
});
