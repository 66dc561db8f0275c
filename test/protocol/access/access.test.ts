import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { eventually } from '../../support/eventually.js';
import {
  closeAllDaemons,
  expectError,
  startMemoryDaemon,
  TestJob,
  type DaemonClient,
  type MemoryDaemon,
  type StoreCall,
} from '../../support/memory-daemon/index.js';

let daemon: MemoryDaemon;
let alice: DaemonClient;
let bob: DaemonClient;
beforeEach(async () => {
  daemon = await startMemoryDaemon({
    tokens: { 'token-of-alice-1': 'alice', 'token-of-bob-12345': 'bob' },
    roots: [{ uri: 's3a://lake/tables' }, { uri: 's3a://lake/private', principals: ['alice'] }],
  });
  alice = daemon.connect('token-of-alice-1');
  bob = daemon.connect('token-of-bob-12345');
});
afterEach(closeAllDaemons);

describe('a caller without a valid identity', () => {
  it('a caller without a valid identity is rejected on every RPC', async () => {
    for (const client of [daemon.client, daemon.connect('token-of-nobody-1')]) {
      const job = new TestJob(client, daemon.memory);
      await expectError(job.setup(), 'UNAUTHENTICATED');
      await expectError(job.abort(), 'UNAUTHENTICATED');
      await expectError(job.attempt(0).commit(), 'UNAUTHENTICATED');
      await expectError(client.getServerInfo({}), 'UNAUTHENTICATED');
    }
    expect(daemon.memory.objects()).toEqual([]);
  });
});

describe('AbortJob with the token of another principal', () => {
  const destination = 's3a://lake/private/salaries';

  it('AbortJob on another principal’s job does not reveal that job’s destination', async () => {
    const job = new TestJob(alice, daemon.memory, { destination });
    await job.setup();
    const abort = job.through(bob, { destination: 's3a://lake/tables/t' }).abort();
    expect((await expectError(abort, 'PRINCIPAL_NOT_ALLOWED')).message).not.toContain('salaries');
  });

  it('AbortJob before SetupJob blocks the job token only for the principal that called it', async () => {
    const job = new TestJob(alice, daemon.memory, { destination });
    await job.through(bob, { destination: 's3a://lake/tables/t' }).abort();
    await job.setup();
    await job.runTask(0, { a: 'a' });
    await job.commit();
    expect(job.visible()).toEqual({ a: 'a' });

    const overtaken = new TestJob(bob, daemon.memory);
    await overtaken.abort();
    await expectError(overtaken.setup(), 'JOB_ABORTED');
    await expectError(overtaken.commit(), 'JOB_ABORTED');
  });

  it.each(['before', 'after'] as const)(
    'AbortJob aborts the caller’s own job if a concurrent SetupJob runs %s the abort is stored',
    async (hold) => {
      const job = new TestJob(alice, daemon.memory, { destination });
      let release = (): void => undefined;
      const until = new Promise<void>((resolve) => (release = resolve));
      const isAbort = ({ op, key }: StoreCall): boolean => op === 'put' && /aborted-.*decision/.test(key);
      daemon.faults.watch((call) => (isAbort(call) ? { hold, until } : undefined));
      const aborting = job.abort();
      await daemon.faults.reached(isAbort);
      await job.setup().catch(() => undefined);
      release();
      await aborting;
      await expectError(job.commit(), 'JOB_ABORTED');
    },
  );
});

it('an abort under `listing: exclusive` spares the uploads in a nested root of another principal', async () => {
  const nested = await startMemoryDaemon({
    tokens: { 'token-of-alice-1': 'alice', 'token-of-bob-12345': 'bob' },
    roots: [
      { uri: 's3a://lake/tables', listing: 'exclusive' },
      { uri: 's3a://lake/tables/private', listing: 'exclusive', principals: ['alice'] },
    ],
  });
  const running = new TestJob(nested.connect('token-of-alice-1'), nested.memory, {
    destination: 's3a://lake/tables/private/t',
  });
  await running.setup();
  await running.runTask(0, { a: 'a' });
  const aborted = new TestJob(nested.connect('token-of-bob-12345'), nested.memory, {
    destination: 's3a://lake/tables',
  });
  await aborted.setup();
  await aborted.abort();
  await running.commit();
  expect(running.visible()).toEqual({ a: 'a' });
});

it.each([
  '.commitbridge/jobs/x/note.txt',
  'day=1/.commitbridge/jobs/.staging-root',
  '.CommitBridge/Jobs/x/0/job.json',
  '.commitbridge-1000/jobs/x/0/job.json',
  '.local/state/commitbridge/x',
])('a job cannot write or remove %s, where writers look for job state', async (path) => {
  const job = new TestJob(alice, daemon.memory);
  await job.setup();
  await expectError(job.attempt(0).open(path), 'OUTSIDE_ROOTS');
  await expectError(alice.addRemovals({ job: job.ref, files: [path] }), 'OUTSIDE_ROOTS');
  const inside = new TestJob(alice, daemon.memory, { destination: `${job.destination}/${path}` });
  await expectError(inside.setup(), 'OUTSIDE_ROOTS');
  const similar = { '.commitbridge/jobs.txt': 'a', 'x.commitbridge/jobs/b': 'b' };
  await job.runTask(0, similar);
  await job.commit();
  expect(job.visible()).toEqual(similar);
});

describe('a job of one principal', () => {
  it('a job rejects every call from another principal and keeps its files', async () => {
    const job = new TestJob(alice, daemon.memory, { jobAttempt: 1 });
    await job.setup();
    const done = await job.runTask(0, { a: 'a' });
    const stolen = job.through(bob);
    const attempt = stolen.attempt(0, 0, done.id);
    const calls = [
      stolen.setup(),
      attempt.setup(),
      attempt.open('x'),
      attempt.commit(done.files),
      attempt.abort(done.pending),
      attempt.abortFile(done.pending[0]!),
      stolen.commit(),
      stolen.abort(),
      stolen.recover(attempt),
    ];
    for (const call of calls) await expectError(call, 'PRINCIPAL_NOT_ALLOWED');
    await job.commit();
    expect(job.visible()).toEqual({ a: 'a' });
  });

  it('another principal cannot abort or supersede a job by posing as a later job attempt', async () => {
    const job = new TestJob(alice, daemon.memory, { jobAttempt: 1 });
    await job.setup();
    await job.runTask(0, { a: 'a' });
    const later = job.through(bob, { jobAttempt: 2, setupId: 'bob' });
    await expectError(later.abort(), 'PRINCIPAL_NOT_ALLOWED');
    await expectError(later.abort({ scope: 'ABORT_SCOPE_EARLIER_ATTEMPTS' }), 'PRINCIPAL_NOT_ALLOWED');
    await expectError(later.setup(), 'PRINCIPAL_NOT_ALLOWED');
    await job.commit();
    expect(job.visible()).toEqual({ a: 'a' });
  });
});

describe('a root of named principals', () => {
  it('a root that is restricted to named principals rejects jobs of other principals', async () => {
    const destination = 's3a://lake/private/t';
    await expectError(
      new TestJob(bob, daemon.memory, { destination }).setup(),
      'PRINCIPAL_NOT_ALLOWED',
      /roots\[\]/,
    );
    await new TestJob(alice, daemon.memory, { destination }).setup();
  });
});

describe('an overwrite of a directory that contains a nested root', () => {
  it('an overwrite keeps the files in a nested root that belongs to another principal', async () => {
    const nested = await startMemoryDaemon({
      tokens: { 'token-of-alice-1': 'alice', 'token-of-bob-12345': 'bob' },
      roots: [{ uri: 's3a://lake/' }, { uri: 's3a://lake/tables/private', principals: ['alice'] }],
    });
    for (const key of ['tables/old', 'tables/private/gold']) {
      await nested.memory.put({ bucket: 'lake', key }, Buffer.from(key), {});
    }
    const client = nested.connect('token-of-bob-12345');
    const job = new TestJob(client, nested.memory, { destination: 's3a://lake/tables' });
    await job.setup({ conflictMode: 'CONFLICT_MODE_REPLACE' });
    await job.runTask(0, { new: 'x' });
    await job.commit();
    const keys = nested.memory.objects('lake').map(({ key }) => key);
    expect(keys.filter((key) => key.startsWith('tables/')).sort()).toEqual([
      'tables/_SUCCESS',
      'tables/new',
      'tables/private/gold',
    ]);
  });
});

describe('a daemon that shuts down', () => {
  it('shutdown does not wait for calls that never reached a handler or whose client disconnected', async () => {
    const job = new TestJob(alice, daemon.memory);
    await job.setup();
    await expect(job.setup({}, { description: 'x'.repeat(17 * 1024 * 1024) })).rejects.toThrow();
    await job.runTask(0, { a: 'a' });
    let release: () => void = () => undefined;
    const until = new Promise<void>((resolve) => (release = resolve));
    daemon.faults.watch(({ op }) => (op === 'complete' ? { hold: 'before', until } : undefined));
    const given = job.commit();
    await daemon.faults.reached(({ op }) => op === 'complete');
    alice.cancelCalls();
    await expect(given).rejects.toThrow(/Cancelled/);
    await expect.poll(() => daemon.logs.some(({ fields }) => fields['code'] === 'CANCELLED')).toBe(true);
    release();
    await daemon.drain();
    expect(daemon.logs.map(({ message }) => message)).not.toContain('drain ended with calls still running');
  });

  it('shutdown waits for a commit whose client disconnected after sending the whole stream', async () => {
    const job = new TestJob(alice, daemon.memory);
    await job.setup({ taskRecords: 'TASK_RECORDS_DRIVER' });
    const { pendingset } = await (await job.runTask(0, { a: 'a' })).commit();
    let release: () => void = () => undefined;
    const until = new Promise<void>((resolve) => (release = resolve));
    daemon.faults.watch(({ op }) => (op === 'complete' ? { hold: 'before', until } : undefined));
    const stream = alice.commitJobStream();
    stream.send({ header: { job: job.ref, pendingsetCount: 1 } });
    stream.send({ batch: { pendingsets: [pendingset] } });
    stream.end().catch(() => undefined);
    await daemon.faults.reached(({ op }) => op === 'complete');
    stream.cancel();
    await expect.poll(() => daemon.logs.some(({ fields }) => fields['code'] === 'CANCELLED')).toBe(true);
    const visibleAtShutdown = daemon.drain().then(() => job.visible());
    expect(daemon.logs.at(-1)).toMatchObject({ message: 'drain begun', fields: { running_calls: 1 } });
    // The daemon takes no calls from the moment that it starts to wait for the running ones.
    await eventually(() => expect(job.attempt(1).setup()).rejects.toThrow(/ECONNREFUSED/));
    expect(daemon.logs.filter(({ message }) => message.startsWith('drain ended'))).toEqual([]);
    release();
    expect(await visibleAtShutdown).toEqual({ a: 'a' });
  });
});
