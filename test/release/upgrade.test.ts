// An upgrade from the last release loses no job.
import { expect, it, onTestFinished } from 'vitest';
import { runJob } from '../../src/index.js';
import { sendPartByFetch } from '../conformance/put-by-fetch.js';
import { replace, S3Scene, startDouble, written } from '../protocol/s3-scene.js';
import { Daemon } from '../support/daemon/daemon.js';
import { buildRelease, lastRelease } from '../support/daemon/releases.js';
import { bucket, DaemonClient, TestJob } from '../support/memory-daemon/index.js';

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
