// An upgrade from the last release loses no job.
import { expect, it, onTestFinished } from 'vitest';
import { runJob } from '../../src/index.js';
import { sendPartByFetch } from '../conformance/put-by-fetch.js';
import { replace, S3Scene, startDouble, written } from '../protocol/s3-scene.js';
import { Daemon } from '../support/daemon/daemon.js';
import { buildRelease, lastRelease } from '../support/daemon/releases.js';
import { bucket, DaemonClient, expectError, TestJob } from '../support/memory-daemon/index.js';

const destination = `s3a://${bucket}/t`;

it('if the last release dies in a commit, this one rolls the job back, and honours the used keys', async () => {
  let isHolding = false;
  let completes = 0;
  const double = await startDouble({
    before: ({ kind }) =>
      isHolding && kind === 'complete' && ++completes > 1 ? new Promise<void>(() => undefined) : undefined,
  });
  const daemon = await Daemon.start({ store: double, bucket, main: await buildRelease(lastRelease) });
  const client = new DaemonClient(daemon.endpoint);
  onTestFinished(() => {
    client.close();
    return daemon.stop();
  });
  await expect(runJob(destination, { daemon: daemon.endpoint }, () => undefined)).rejects.toThrow(
    'upgrade the daemons first',
  );
  const oldJob = () => new TestJob(client, double.memory, { destination, sendPart: sendPartByFetch });
  const first = await written(oldJob(), { old: 'old' }, { idempotencyKey: 'sunday' });
  await first.commit();
  const keyed = { ...replace, idempotencyKey: 'monday' };
  const dead = await written(oldJob(), { a: 'a', b: 'b' }, keyed);
  isHolding = true;
  const cut = dead.commit().catch(() => 'cut');
  await expect.poll(() => Object.keys(dead.visible())).toHaveLength(2);
  await daemon.kill();
  expect(await cut).toBe('cut');
  isHolding = false;

  const scene = new S3Scene(double);
  expect(await scene.run('jobs', 'repair', dead.token)).toMatchObject({ code: 0 });
  expect([dead.visible(), dead.openUploads()]).toEqual([{ old: 'old' }, []]);
  const jobOf = await scene.serve();
  const repeated = await jobOf({ destination }).setup({ idempotencyKey: 'sunday' });
  expect(repeated).toMatchObject({ alreadyCommitted: true, committedBy: first.token });
  await (await written(jobOf({ destination }), { c: 'c' }, keyed)).commit();
  expect(dead.visible()).toEqual({ c: 'c' });
});

it('the last release refuses a job with named partitions, but finishes one that this release began', async () => {
  let isHolding = false;
  let isHeld = false;
  const double = await startDouble({
    before: ({ kind }) => {
      if (!isHolding || !kind.startsWith('delete')) return undefined;
      isHeld = true;
      return new Promise<void>(() => undefined);
    },
  });
  const start = async (main?: string): Promise<[Daemon, TestJob]> => {
    const daemon = await Daemon.start({ store: double, bucket, ...(main !== undefined && { main }) });
    const client = new DaemonClient(daemon.endpoint);
    onTestFinished(() => {
      client.close();
      return daemon.stop();
    });
    return [daemon, new TestJob(client, double.memory, { destination, sendPart: sendPartByFetch })];
  };
  const [[, ofOld], [daemon, job]] = [await start(await buildRelease(lastRelease)), await start()];
  const replacePartitions = ['day=1', 'day=2'];
  const named = { ...replace, conflictScope: 'CONFLICT_SCOPE_NAMED_PARTITIONS', replacePartitions } as const;
  await expectError(ofOld.setup(named), 'INVALID_FIELD', /conflict_scope/);
  for (const day of [1, 2, 3])
    await double.memory.put({ bucket, key: `t/day=${day}/old` }, Buffer.from('old'), {});
  await written(job, { 'day=1/new': 'new' }, named);
  isHolding = true;
  const cut = job.commit().catch(() => 'cut');
  await expect.poll(() => isHeld).toBe(true);
  await daemon.kill();
  expect(await cut).toBe('cut');
  isHolding = false;
  await job.through(ofOld.client).commit();
  expect(job.visible()).toEqual({ 'day=1/new': 'new', 'day=3/old': 'old' });
});
