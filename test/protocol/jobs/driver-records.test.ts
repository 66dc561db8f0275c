import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { pendingsetsReply } from '../../support/commit-reply.js';
import {
  closeAllDaemons,
  expectError,
  startMemoryDaemon,
  TestJob,
  type MemoryDaemon,
  type TestAttempt,
} from '../../support/memory-daemon/index.js';
import { clockWaitingFor, gate } from '../gates.js';

const options = { taskRecords: 'TASK_RECORDS_DRIVER' } as const;

let daemon: MemoryDaemon;
let job: TestJob;
beforeEach(async () => {
  // Flush the ledger quickly, so that it lists the uploads that are in no record.
  daemon = await startMemoryDaemon({ ledgerIntervalMs: 10 });
  job = new TestJob(daemon.client, daemon.memory);
  await job.setup(options);
});
afterEach(closeAllDaemons);

/** Starts the job on a daemon whose uploads no other daemon can find in the ledger until the gate opens. */
async function startWithHeldLedger(): Promise<{ open(): void }> {
  const flushes = gate();
  const ledgerIntervalMs = 11;
  daemon = await startMemoryDaemon({
    ledgerIntervalMs,
    clock: clockWaitingFor(flushes.opened, ledgerIntervalMs),
  });
  job = new TestJob(daemon.client, daemon.memory);
  await job.setup(options);
  return flushes;
}

async function driverHeld(attempt: TestAttempt): Promise<Buffer> {
  return (await attempt.commit()).pendingset;
}

async function driverHeldTask(
  task: number,
  files: Readonly<Record<string, string>>,
  number = 0,
): Promise<Buffer> {
  const attempt = job.attempt(task, number);
  for (const [name, content] of Object.entries(files)) await attempt.write(name, content);
  return driverHeld(attempt);
}

/** Records the operation and the key of each store request. */
function watchRequests(): { op: string; key: string }[] {
  const seen: { op: string; key: string }[] = [];
  daemon.faults.watch(({ op, key }) => {
    seen.push({ op, key });
    return undefined;
  });
  return seen;
}

async function expectEnd(visible: Record<string, string>): Promise<void> {
  await expect
    .poll(async () => {
      await daemon.idle();
      return [job.visible(), job.openUploads(), job.recordsLeft()];
    })
    .toEqual([visible, [], []]);
}

describe('CommitTask in a job with TASK_RECORDS_DRIVER', () => {
  it('with TASK_RECORDS_DRIVER, CommitTask sends no store request and returns identical bytes on every retry', async () => {
    // Use the default ledger interval, so that no ledger flush is counted as a request.
    daemon = await startMemoryDaemon();
    job = new TestJob(daemon.client, daemon.memory);
    await job.setup(options);
    const attempt = job.attempt(0);
    await attempt.write('b', 'bb');
    await attempt.write('a', 'a');
    const other = await startMemoryDaemon({ memory: daemon.memory });
    const first = await attempt.commit();
    expect(first).toMatchObject({ files: '2', bytes: '3' });
    const seen = watchRequests();
    const again = await attempt.commit([...attempt.files].reverse());
    expect(seen).toEqual([]);
    expect(again.pendingset.equals(first.pendingset)).toBe(true);
    const through = await other.client.commitTask(attempt.header, attempt.files);
    expect(through.pendingset.equals(first.pendingset)).toBe(true);
    expect(job.staged().filter((name) => /\/(tasks|claims)\//.test(name))).toEqual([]);
  });

  it('CommitTask rejects forged upload handles and duplicate keys', async () => {
    const attempt = job.attempt(0);
    const file = await attempt.write('a', 'a');
    const forged = { ...file, pending: { ...file.pending!, uploadId: 'of another' } };
    await expectError(attempt.commit([forged]), 'FORGED_HANDLE');
    await expectError(attempt.commit([file, file]), 'DUPLICATE_KEY');
  });

  it('CommitTask stores a pendingset that exceeds the message limit and returns a reference to it', async () => {
    daemon = await startMemoryDaemon({ maxMessageBytes: 64 * 1024 });
    job = new TestJob(daemon.client, daemon.memory);
    await job.setup(options);
    const large = job.attempt(0);
    const content = Buffer.alloc(10 * 1024);
    for (let file = 0; file < 4; file++)
      large.files.push({ inline: { uri: `${job.destination}/${file}`, content, contentType: '' } });
    await large.write('upload', 'u');
    const loser = job.attempt(1, 0);
    loser.files.push(...large.files.filter(({ inline }) => inline !== undefined));
    await loser.write('loser', 'l');
    const sets = [
      await driverHeld(large),
      await driverHeld(loser),
      await driverHeldTask(1, { small: 's' }, 1),
    ];
    expect(sets.map((set) => set.length < 1_000)).toEqual([true, true, true]);
    expect(job.staged().filter((name) => name.includes('/claims/'))).toHaveLength(2);
    expect(await job.submit(sets[0]!, sets[2]!)).toMatchObject({ files: '6', tasks: '2' });
    const inline = Object.fromEntries([0, 1, 2, 3].map((file) => [file, content.toString()]));
    await expectEnd({ ...inline, upload: 'u', small: 's' });
  });

  it('CommitTask writes a heartbeat if all files are inline, so that gc does not treat the job as abandoned', async () => {
    const attempt = job.attempt(0);
    const content = Buffer.from('a');
    attempt.files.push({ inline: { uri: `${job.destination}/a`, content, contentType: '' } });
    const set = await driverHeld(attempt);
    await attempt.commit();
    expect(job.staged().filter((name) => name.includes('/opened/'))).toHaveLength(1);
    await job.submit(set);
    await expectEnd({ a: 'a' });
  });

  it('CommitTask returns no pendingset if the job does not use TASK_RECORDS_DRIVER', async () => {
    const plain = new TestJob(daemon.client, daemon.memory);
    await plain.setup();
    const attempt = plain.attempt(0);
    await attempt.write('a', 'a');
    expect((await attempt.commit()).pendingset).toHaveLength(0);
  });
});

describe('CommitJobWithPendingsets', () => {
  it('CommitJobWithPendingsets publishes with one request per file plus a constant number', async () => {
    const sets: Buffer[] = [];
    const expected: Record<string, string> = {};
    for (let task = 0; task < 10; task++) {
      const files = { [`${task}-a`]: 'a', [`${task}-b`]: 'bb' };
      Object.assign(expected, files);
      sets.push(await driverHeldTask(task, files));
    }
    sets.push(await driverHeldTask(10, {}));
    const seen = watchRequests();
    expect(await job.submit(...sets)).toEqual(pendingsetsReply({ files: 20, bytes: 30, tasks: 11 }));
    await expectEnd(expected);
    const claims = seen.filter(({ key }) => key.includes('/claims/'));
    expect(claims.map(({ op }) => op).filter((op) => op === 'put')).toEqual(['put']);
    expect(seen.filter(({ key }) => key.includes('/tasks/')).every(({ op }) => op === 'list')).toBe(true);
    expect(seen.filter(({ op }) => op === 'complete')).toHaveLength(20);
    expect(seen.filter(({ op }) => op === 'abort')).toEqual([]);
    expect(JSON.parse(job.marker() ?? '')).toMatchObject({ metrics: { files: 20, tasks: 11 } });
  });

  it('CommitJobWithPendingsets can be retried on any daemon, before and after cleanup', async () => {
    const set = await driverHeldTask(0, { a: 'a' });
    const other = await startMemoryDaemon({ memory: daemon.memory });
    const answers = await Promise.all([job.submit(set), job.through(other.client).submit(set)]);
    const totals = { files: 1, bytes: 1, tasks: 1 };
    expect(answers).toEqual([pendingsetsReply(totals), pendingsetsReply(totals)]);
    await expectEnd({ a: 'a' });
    expect(await job.submit(set)).toEqual(pendingsetsReply(totals));
    expect(await job.commit()).toEqual({
      ...pendingsetsReply(totals),
      publishedPaths: null,
      publishedPartitions: null,
    });
    await expectEnd({ a: 'a' });
  });

  it('CommitJobWithPendingsets publishes inline files from their pendingsets', async () => {
    const attempt = job.attempt(0);
    for (const [name, content] of Object.entries({ i: 'inline', e: '' })) {
      const uri = `${job.destination}/${name}`;
      attempt.files.push({ inline: { uri, content: Buffer.from(content), contentType: '' } });
    }
    await attempt.write('u', 'upload');
    await job.submit(await driverHeld(attempt));
    await expectEnd({ i: 'inline', e: '', u: 'upload' });
  });

  it('CommitJobWithPendingsets aborts the uploads of attempts that the driver did not submit', async () => {
    await driverHeldTask(0, { loser: 'x' }, 0);
    await job.submit(await driverHeldTask(0, { winner: 'y' }, 1));
    await expectEnd({ winner: 'y' });
  });

  it('CommitJobWithPendingsets rejects a pendingset that is altered, truncated, empty or from another job', async () => {
    const set = await driverHeldTask(0, { a: 'a' });
    const other = new TestJob(daemon.client, daemon.memory);
    await other.setup(options);
    const theirs = await driverHeld(other.attempt(0));
    const flipped = Buffer.from(set);
    flipped[flipped.length - 5]! ^= 1;
    for (const bad of [flipped, set.subarray(0, -1), set.subarray(32), theirs, Buffer.alloc(0)])
      await expectError(job.submit(set, bad), 'FORGED_HANDLE', /Submit the bytes that CommitTask returned/);
    expect(job.staged().filter((name) => name.includes('/claims/'))).toEqual([]);
    await job.submit(set);
    await expectEnd({ a: 'a' });
  });

  it('CommitJobWithPendingsets rejects two pendingsets of one task, a wrong count and a malformed stream', async () => {
    const sets = [await driverHeldTask(0, { a: 'a' }, 0), await driverHeldTask(0, { b: 'b' }, 1)];
    await expectError(job.submit(...sets), 'INVALID_FIELD', /two attempts of task m-000000/);
    sets[1] = await driverHeldTask(1, { c: 'c' });
    await expectError(
      daemon.client.commitJobWithPendingsets(job.ref, [sets], 3),
      'INVALID_FIELD',
      /is 3, .* received 2 /,
    );
    await expectError(
      daemon.client.commitJobWithPendingsets(job.ref, [sets], 1),
      'INVALID_FIELD',
      /is 1, .* received 2 /,
    );
    await expectError(
      daemon.client.commitJobWithPendingsets(job.ref, [], -1),
      'INVALID_FIELD',
      /pendingset_count/,
    );
    await expectError(
      daemon.client.commitJobWithPendingsets(job.ref, [], 1_000_001),
      'LIMIT_EXCEEDED',
      /at most 1000000/,
    );
    const stream = daemon.client.commitJobStream();
    stream.send({ batch: { pendingsets: sets } });
    await expectError(stream.end(), 'INVALID_FIELD', /must be its header/);
    const twice = daemon.client.commitJobStream();
    twice.send({ header: { job: job.ref, pendingsetCount: 0 } });
    twice.send({ header: { job: job.ref, pendingsetCount: 0 } });
    await expectError(twice.end(), 'INVALID_FIELD', /must contain a batch/);
    await expectError(daemon.client.commitJobStream().end(), 'INVALID_FIELD', /without any message/);
    expect(job.visible()).toEqual({});
  });

  it('CommitJobWithPendingsets rejects an aborted task attempt and writes no commit decision', async () => {
    const attempt = job.attempt(0, 0);
    await attempt.write('a', 'a');
    const set = await driverHeld(attempt);
    await attempt.abort();
    await expectError(job.submit(set), 'WINNER_NOT_COMMITTED', /it was aborted/);
    expect(job.fact('decision.json')).toBeUndefined();
    await job.submit(await driverHeldTask(0, { b: 'b' }, 1));
    await expectEnd({ b: 'b' });
  });

  it('if a task attempt is aborted after the driver submitted it for commit, its uploads are kept until the job ends', async () => {
    const aborted = job.attempt(0, 0);
    await aborted.write('a', 'a');
    const dead = job.attempt(1, 0);
    await dead.write('b', 'b');
    const sets = [await driverHeld(aborted), await driverHeld(dead)];
    await dead.abort([]);
    // This call stores a claim for both attempts, then fails before it writes a decision.
    await expectError(job.submit(...sets), 'WINNER_NOT_COMMITTED');
    await aborted.abort();
    expect(job.openUploads().sort()).toEqual(['a', 'b']);
    await job.abort();
    await expectEnd({});
  });

  it('the job commit rejects a task attempt if another attempt with the same number was aborted', async () => {
    const [x, y] = [job.attempt(0, 0), job.attempt(0, 0)];
    await x.write('x', 'x');
    const set = await driverHeld(x);
    await y.abort();
    await x.abort();
    await expectError(job.submit(set), 'WINNER_NOT_COMMITTED', /its attempt number was also used by/);
    expect(job.fact('decision.json')).toBeUndefined();
    await job.abort();
    await expectEnd({});
  });

  it('AbortFile fails for a file that the driver has already submitted for commit', async () => {
    const attempt = job.attempt(0);
    const [file] = [await attempt.write('a', 'a'), await attempt.write('b', 'b')];
    const set = await driverHeld(attempt);
    daemon.faults.watch(({ key }) => (key.includes('/plan-') ? { fail: 'before' } : undefined));
    await expectError(job.submit(set), 'STORE_UNAVAILABLE');
    daemon.faults.watch(() => undefined);
    await expectError(attempt.abortFile(file.pending!), 'JOB_COMMITTED', /has already committed/);
    await job.attempt(0, 1).write('c', 'c');
    const rerun = job.attempt(0, 2);
    await rerun.abortFile((await rerun.open('d')).file!);
    await job.submit(set);
    await expectEnd({ a: 'a', b: 'b' });
  });

  it('CommitJobWithPendingsets rejects a duplicate pendingset before it checks the count', async () => {
    const set = await driverHeldTask(0, { a: 'a' });
    const stream = daemon.client.commitJobStream();
    stream.send({ header: { job: job.ref, pendingsetCount: 1_000_000 } });
    stream.send({ batch: { pendingsets: [set, set] } });
    await expectError(stream.end(), 'INVALID_FIELD', /two attempts of task m-000000/);
  });

  it('if an attempt called CommitTask twice, the job commit aborts the uploads that the driver did not submit', async () => {
    const flushes = await startWithHeldLedger();
    const attempt = job.attempt(0);
    const [first, second] = [await attempt.write('a', 'a'), await attempt.write('b', 'b')];
    await attempt.commit([first]);
    // The ledger has not been flushed yet, so only this daemon knows about the upload of `a`.
    await job.submit((await attempt.commit([second])).pendingset);
    flushes.open();
    await expectEnd({ b: 'b' });
  });

  it('CommitJobWithPendingsets fails with JOB_COMMITTED if a retry submits different attempts', async () => {
    const [first, second] = [await driverHeldTask(0, { a: 'a' }, 0), await driverHeldTask(0, { b: 'b' }, 1)];
    const common = await driverHeldTask(1, { c: 'c' });
    await job.submit(first, common);
    await expectError(job.submit(second, common), 'JOB_COMMITTED', /without task attempt/);
    await expectError(job.submit(first), 'JOB_COMMITTED', /which this call does not name/);
    await expectEnd({ a: 'a', c: 'c' });
  });

  it('CommitJobWithPendingsets fails with JOB_ABORTED after AbortJob', async () => {
    const set = await driverHeldTask(0, { a: 'a' });
    await job.abort();
    await expectError(job.submit(set), 'JOB_ABORTED');
    await expectEnd({});
  });

  it('CommitJobWithPendingsets is rejected in a job without TASK_RECORDS_DRIVER', async () => {
    const plain = new TestJob(daemon.client, daemon.memory);
    await plain.setup();
    await expectError(plain.submit(), 'UNSUPPORTED', /call CommitJob/);
  });
});

describe('a claim that is stored after the job has ended', () => {
  async function whileClaiming(
    set: Buffer,
    meanwhile: (other: MemoryDaemon) => Promise<unknown>,
  ): Promise<unknown> {
    const other = await startMemoryDaemon({ memory: daemon.memory });
    let goOn = (): void => undefined;
    const until = new Promise<void>((resolve) => (goOn = resolve));
    const isClaim = ({ op, key }: { op: string; key: string }): boolean =>
      op === 'put' && key.includes('/claims/');
    daemon.faults.watch((call) => (isClaim(call) ? { hold: 'before', until } : undefined));
    const commit = job.submit(set).catch((error: unknown) => error);
    await daemon.faults.reached(isClaim);
    await meanwhile(other);
    await other.idle();
    goOn();
    return commit;
  }

  it('pendingsets that are stored after AbortJob has listed the job’s state are still cleaned up', async () => {
    const flushes = await startWithHeldLedger();
    const set = await driverHeldTask(0, { a: 'a' });
    const commit = whileClaiming(set, (other) => job.through(other.client).abort());
    await expectError(rethrow(commit), 'JOB_ABORTED');
    flushes.open();
    await expectEnd({});
  });

  it('pendingsets that are stored after another call has committed different attempts are cleaned up', async () => {
    const flushes = await startWithHeldLedger();
    const [first, second] = [await driverHeldTask(0, { a: 'a' }, 0), await driverHeldTask(0, { b: 'b' }, 1)];
    const commit = whileClaiming(second, (other) => job.through(other.client).submit(first));
    await expectError(rethrow(commit), 'JOB_COMMITTED');
    flushes.open();
    await expectEnd({ a: 'a' });
  });

  async function rethrow(call: Promise<unknown>): Promise<unknown> {
    const answer = await call;
    if (answer instanceof Error) throw answer;
    return answer;
  }
});

describe('requests of the daemon for a whole job', () => {
  async function count(tasks: number, isInline: boolean): Promise<Record<string, number>> {
    // Avoid ledger flushes, because their number depends on time and not on the number of tasks.
    const quiet = await startMemoryDaemon();
    const own = new TestJob(quiet.client, quiet.memory);
    const counts: Record<string, number> = {};
    quiet.faults.watch(({ op }) => {
      counts[op] = (counts[op] ?? 0) + 1;
      return undefined;
    });
    await own.setup(options);
    const sets: Buffer[] = [];
    for (let task = 0; task < tasks; task++) {
      const attempt = own.attempt(task);
      await attempt.setup();
      const uri = `${own.destination}/${task}`;
      if (isInline) attempt.files.push({ inline: { uri, content: Buffer.from('i'), contentType: '' } });
      else await attempt.write(String(task), 'u');
      sets.push(await driverHeld(attempt));
    }
    await own.submit(...sets);
    await quiet.idle();
    expect(Object.keys(own.visible())).toHaveLength(tasks);
    return counts;
  }

  it.each<[string, boolean, Record<string, number>]>([
    ['an initiate and a complete per uploaded file', false, { initiate: 40, complete: 40 }],
    ['one PUT per inline file', true, { sendPut: 40 }],
  ])('as a job grows, the daemon’s store requests grow only by %s', async (_, isInline, expected) => {
    const [few, many] = [await count(10, isInline), await count(50, isInline)];
    const grown = Object.entries(many)
      .map(([op, number]) => [op, number - (few[op] ?? 0)] as const)
      .filter(([, number]) => number !== 0);
    expect(Object.fromEntries(grown)).toEqual(expected);
  });
});

describe('a job whose driver is gone', () => {
  it('only the driver can commit a TASK_RECORDS_DRIVER job; other callers are told to use `jobs abort`', async () => {
    await driverHeldTask(0, { a: 'a' });
    const message = /only the driver can commit it.*jobs repair/;
    await expectError(job.commit(), 'WINNER_NOT_COMMITTED', message);
    await expect(daemon.app.admin.commit(job.token)).rejects.toThrow(message);
    expect(job.fact('decision.json')).toBeUndefined();
  });

  it('an operator can abort a job whose driver died, including uploads listed only in the driver’s pendingsets', async () => {
    await driverHeldTask(0, { a: 'a' });
    await driverHeldTask(1, { b: 'b' });
    await expect.poll(() => job.staged().some((name) => name.includes('/opened/'))).toBe(true);
    const operator = await startMemoryDaemon({ memory: daemon.memory });
    expect((await operator.app.admin.abort(job.token, 'by hand')).published).toBe(false);
    await operator.idle();
    await expectEnd({});
  });

  it('an operator can finish a commit from the stored pendingsets if the driver dies after the commit decision', async () => {
    const attempt = job.attempt(0);
    await attempt.write('a', 'a');
    attempt.files.push({
      inline: { uri: `${job.destination}/i`, content: Buffer.from('inline'), contentType: '' },
    });
    const set = await driverHeld(attempt);
    daemon.faults.watch(({ op }) => (op === 'complete' ? { fail: 'before' } : undefined));
    await expectError(job.submit(set), 'STORE_UNAVAILABLE');
    daemon.faults.watch(() => undefined);
    const operator = await startMemoryDaemon({ memory: daemon.memory });
    expect(await operator.app.admin.show(job.token)).toMatchObject({ claims: 1, state: 'publishing' });
    expect(await operator.app.admin.commit(job.token)).toMatchObject({ files: 2 });
    await operator.idle();
    await expectEnd({ a: 'a', i: 'inline' });
  });
});

describe('a later job attempt', () => {
  it('a later job attempt cannot use TASK_RECORDS_DRIVER', async () => {
    await expectError(job.nextAttempt().setup(options), 'UNSUPPORTED', /commitbridge\.task-records/);
  });

  it('no task can be recovered from a job attempt with TASK_RECORDS_DRIVER, not even a task without files', async () => {
    const attempt = job.attempt(0);
    await attempt.commit();
    const next = job.nextAttempt();
    await next.setup();
    await expectError(next.recover(attempt, true), 'ATTEMPT_NOT_FOUND', /held the task records/);
    const third = next.nextAttempt();
    await third.setup();
    await expectError(third.recover(attempt, true), 'ATTEMPT_NOT_FOUND', /held the task records/);
  });
});
