import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import {
  bucket,
  closeAllDaemons,
  expectEnd,
  expectError,
  newDestination,
  startMemoryDaemon,
  TestJob,
  type MemoryDaemon,
} from '../../support/memory-daemon/index.js';

const guarded = { refuseOverlappingRuns: true };
const absent = { ...guarded, destinationWasAbsent: true };

let daemon: MemoryDaemon;
let destination: string;
beforeEach(async () => {
  daemon = await startMemoryDaemon();
  destination = newDestination();
});
afterEach(closeAllDaemons);

async function start(files: Record<string, string>, request = guarded, on = daemon): Promise<TestJob> {
  const job = new TestJob(on.client, daemon.memory, { destination, jobAttempt: 1 });
  await job.setup({}, request);
  await job.runTask(0, files);
  return job;
}

async function publish(files: Record<string, string>): Promise<TestJob> {
  const job = await start(files);
  await job.commit();
  return job;
}

async function expectRefusal(job: TestJob, winner: TestJob, files: Record<string, string>): Promise<void> {
  await expectError(job.commit(), 'DESTINATION_EXISTS', /submitted twice/);
  await job.abort();
  await expectEnd(daemon, job, files);
  expect(job.marker()).toContain(winner.token);
}

describe('a job whose destination was new', () => {
  it('is refused if another run has published one of its file names', async () => {
    const late = await start({ p0: 'late', p1: 'late' });
    await expectRefusal(late, await publish({ p0: 'early' }), { p0: 'early' });
  });

  it('is refused if it was submitted before the other run committed, but is set up afterwards', async () => {
    const winner = await publish({ p0: 'early' });
    await expectRefusal(await start({ p0: 'late', p1: 'late' }, absent), winner, { p0: 'early' });
  });

  it('is refused in a later job attempt too', async () => {
    const late = (await start({ p0: 'late' })).nextAttempt();
    const winner = await publish({ p0: 'early' });
    await late.setup({}, guarded);
    await late.runTask(0, { p0: 'late' }, 1_000);
    await expectRefusal(late, winner, { p0: 'early' });
  });

  it('is refused although the directory had a marker and hidden files at its setup', async () => {
    const key = destination.replace(`s3a://${bucket}/`, '');
    for (const name of ['', '_partition.lst', '_temporary/1/file'])
      await daemon.memory.put({ bucket, key: `${key}/${name}` }, new Uint8Array(), {});
    const late = await start({ p0: 'late' });
    await publish({ p0: 'early' });
    await expectError(late.commit(), 'DESTINATION_EXISTS', /submitted twice/);
  });

  it('publishes all files or none if two daemons commit two runs at once', async () => {
    const outputs = [
      { p0: 'a', p1: 'a', p2: 'a' },
      { p0: 'b', q1: 'b' },
    ] as const;
    const other = await startMemoryDaemon({ memory: daemon.memory });
    const jobs = [await start(outputs[0]), await start(outputs[1], guarded, other)] as const;
    const results = await Promise.allSettled(jobs.map(async (job) => job.commit()));
    await other.idle();
    const published = outputs.filter((_, index) => results[index]?.status === 'fulfilled');
    expect([jobs[0].visible()]).toEqual(published);
    // The refusal precedes the decision, so no reader has seen a file of the refused run.
    const decisions = jobs.map((job) => String(job.fact('decision.json')?.['decision']));
    expect(decisions.sort()).toEqual(['abort', 'commit']);
  });

  it('commits next to a job with other file names, and overwrites that job’s hidden files', async () => {
    const late = await start({ b: 'b', 'nested/a': 'b', _index: 'b' });
    await publish({ a: 'a', _index: 'a' });
    await late.commit();
    await expectEnd(daemon, late, { a: 'a', b: 'b', 'nested/a': 'b', _index: 'b' });
  });

  it('commits next to a job with other partitions if both have an empty part file', async () => {
    const late = await start({ 'day=2/a': 'late', p0: '' });
    await publish({ 'day=1/a': 'early', p0: '' });
    await late.commit();
    await expectEnd(daemon, late, { 'day=1/a': 'early', 'day=2/a': 'late', p0: '' });
  });

  it.each([
    ['', 'early'],
    ['late', ''],
  ])('is refused if it would write "%s" over "%s"', async (own, other) => {
    const late = await start({ p0: '', p1: own });
    await expectRefusal(late, await publish({ p0: '', p1: other }), { p0: '', p1: other });
  });

  it('commits after a run that was aborted, and after one that was never ended', async () => {
    await (await start({ p0: 'aborted' })).abort();
    await start({ p0: 'killed' });
    expect((await publish({ p0: 'retry' })).visible()).toEqual({ p0: 'retry' });
  });

  it('succeeds in a job attempt that follows its own commit', async () => {
    const next = (await publish({ p0: 'first' })).nextAttempt();
    await next.setup({}, absent);
    await next.commit();
    await expectEnd(daemon, next, { p0: 'first' });
  });
});

describe('a job whose destination was absent', () => {
  const keyOf = (name: string) => ({ bucket, key: `${destination.replace(`s3a://${bucket}/`, '')}/${name}` });

  it('is refused if another run has published other file names', async () => {
    const late = await start({ 'p0.gz': 'late' }, absent);
    await expectRefusal(late, await publish({ p0: 'early' }), { p0: 'early' });
  });

  it('is refused if another run has published only its marker', async () => {
    const late = await start({ p0: 'late' }, absent);
    await expectRefusal(late, await publish({}), {});
  });

  it.each(['p0', 'day=1/hour=2/p0', 'day=2/hour=1/p0'])(
    'is refused if a run without a marker has published %s',
    async (name) => {
      const late = await start({ 'day=1/hour=2/q0': 'late' }, absent);
      const early = new TestJob(daemon.client, daemon.memory, { destination });
      await early.setup({ skipSuccessMarker: true }, absent);
      await early.runTask(0, { [name]: 'early' });
      await early.commit();
      await expectError(late.commit(), 'DESTINATION_EXISTS', /submitted twice/);
      expect(late.visible()).toEqual({ [name]: 'early' });
    },
  );

  it('commits next to files that its tasks wrote themselves, and to another job’s subdirectory', async () => {
    const job = await start({ p0: 'own' }, absent);
    for (const name of ['', 'model', 'side/file']) await daemon.memory.put(keyOf(name), new Uint8Array(), {});
    const nested = new TestJob(daemon.client, daemon.memory, { destination: `${destination}/rejects` });
    await nested.setup({ skipSuccessMarker: true });
    await nested.runTask(0, { p0: 'nested' });
    await nested.commit();
    await job.commit();
    expect(job.visible()).toMatchObject({ p0: 'own', model: '', 'rejects/p0': 'nested' });
  });

  it('commits after a run that was aborted, and after one that was never ended', async () => {
    await (await start({ a: 'aborted' }, absent)).abort();
    await start({ b: 'killed' }, absent);
    const retry = await start({ c: 'retry' }, absent);
    await retry.commit();
    expect(retry.visible()).toEqual({ c: 'retry' });
  });
});

describe('a job whose destination had output', () => {
  it.each(['p0', 'day=1/p0'])('overwrites %s, as an append does', async (name) => {
    const first = new TestJob(daemon.client, daemon.memory, { destination });
    await first.setup({ skipSuccessMarker: true });
    await first.runTask(0, { [name]: 'old' });
    await first.commit();
    await expectEnd(daemon, await publish({ [name]: 'new' }), { [name]: 'new' });
  });
});
