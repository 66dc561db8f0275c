import { afterEach, expect, it } from 'vitest';
import { JobWatch } from '../../../src/app/operator/job-watch.js';
import { renderPage } from '../../../src/page/render.js';
import { bucket, closeAllDaemons, startMemoryDaemon, TestJob } from '../../support/memory-daemon/index.js';
import { viewWith } from '../../unit/page/view-scene.js';
import { S3Scene, startDouble, written } from '../s3-scene.js';

afterEach(closeAllDaemons);

const keyed = { idempotencyKey: 'monday' };
const destination = `s3a://${bucket}/t`;

/** One run fails and one is published. One more learns at its commit that it is repeated, and the others at their setup. */
async function runAll(jobOf: (token: string) => TestJob, others: number): Promise<void> {
  await (await written(jobOf('failed'), { a: 'a' }, keyed)).abort();
  const overlapping = await written(jobOf('overlapping'), { b: 'b' }, keyed);
  await (await written(jobOf('first'), { c: 'c' }, keyed)).commit();
  await overlapping.commit();
  for (let run = 0; run < others; run++) {
    const job = jobOf(`later-${run}`);
    await job.setup(keyed);
    await job.abort();
  }
}

it('the page keeps a failure after many repeated runs, and the audit line tells them apart', async () => {
  const { client, memory, app, logs } = await startMemoryDaemon();
  await runAll((token) => new TestJob(client, memory, { token, destination }), 100);
  const watch = new JobWatch(app.context);
  await watch.look();
  const view = viewWith(watch.seen()[0]!.jobs);
  expect(view.jobs.find(({ standing }) => standing === 'failed')?.jobs).toMatchObject([{ token: 'failed' }]);
  expect(renderPage(view, false)).toContain('>repeated<');

  const ends = logs.flatMap(({ message, fields }) => (message === 'job ended' ? [fields] : []));
  const repeated = { result: 'aborted', repeated: true, committed_by: 'first' };
  expect(ends.slice(2, 4)).toMatchObject([repeated, repeated]);
  expect(ends[0]).not.toHaveProperty('repeated');
});

it('`jobs` shows people the state "repeated", and keeps "aborted" for programs', async () => {
  const scene = new S3Scene(await startDouble());
  const jobOf = await scene.serve();
  await runAll((token) => jobOf({ token, destination }), 1);
  const jobs = async (...args: string[]): Promise<string> => (await scene.run('jobs', ...args)).stdout;
  expect((await jobs('list')).match(/^\S+(?= +0 +repeated)/gm)?.sort()).toEqual(['later-0', 'overlapping']);
  expect(await jobs('show', 'later-0')).toMatch(/^state +repeated$/m);
  expect((await jobs('list', '--json', '--state=aborted')).match(/"state":"aborted"/g)).toHaveLength(3);
  expect((await jobs('list', '--json', '--state=repeated')).match(/"state":"aborted"/g)).toHaveLength(2);
});
