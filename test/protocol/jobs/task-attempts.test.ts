import { connect } from 'node:http2';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { TaskCommit } from '../../../src/app/task/commit-task.js';
import { serviceDefinition } from '../../../src/rpc/proto.js';
import { commitReply } from '../../support/commit-reply.js';
import {
  closeAllDaemons,
  expectError,
  startMemoryDaemon,
  TestJob,
  type MemoryDaemon,
} from '../../support/memory-daemon/index.js';

let daemon: MemoryDaemon;
let job: TestJob;
beforeEach(async () => {
  daemon = await startMemoryDaemon();
  job = new TestJob(daemon.client, daemon.memory);
  await job.setup();
});
afterEach(closeAllDaemons);

async function expectEnd(visible: Record<string, string>): Promise<void> {
  await daemon.idle();
  expect(job.visible()).toEqual(visible);
  expect(job.openUploads()).toEqual([]);
  expect(job.recordsLeft()).toEqual([]);
}

describe('two attempts of one task', () => {
  it('if two attempts of a task commit, the later attempt is published and the earlier is aborted (HADOOP-17258)', async () => {
    await job.runTask(0, { 'part-0': 'earlier', extra: 'x' }, 0);
    await job.runTask(0, { 'part-0': 'later' }, 1);
    expect(await job.commit()).toEqual(commitReply({ files: 1, bytes: 5, tasks: 1 }));
    await expectEnd({ 'part-0': 'later' });
  });

  it('the task attempt with the higher number is published even if it commits first', async () => {
    await job.runTask(0, { 'part-0': 'later' }, 7);
    await job.runTask(0, { 'part-0': 'earlier' }, 3);
    await job.commit();
    await expectEnd({ 'part-0': 'later' });
  });

  it('task attempt numbers are compared numerically, not as text (stage attempts: SPARK-24589)', async () => {
    await job.runTask(0, { 'part-0': 'nine' }, 9);
    await job.runTask(0, { 'part-0': 'later' }, 65_536);
    await job.commit();
    await expectEnd({ 'part-0': 'later' });
  });

  it('a task publishes nothing if its later attempt committed no files', async () => {
    await job.runTask(0, { 'part-0': 'earlier' }, 0);
    await job.attempt(0, 1).commit();
    await job.commit();
    await expectEnd({});
  });

  it('the earlier task attempt is published if the later attempt was aborted', async () => {
    await job.runTask(0, { 'part-0': 'kept' }, 0);
    const later = await job.runTask(0, { 'part-0': 'given up' }, 1);
    await later.abort();
    await job.commit();
    await expectEnd({ 'part-0': 'kept' });
  });

  it('task attempts that differ in their job ids belong to the same task (SPARK-41448)', async () => {
    const one = job.attempt(0, 0, 'attempt_20240101_0001_m_000000_0');
    const two = job.attempt(0, 1, 'attempt_20240102_0099_m_000000_1');
    for (const attempt of [one, two]) {
      await attempt.write(`part-${attempt.number}`, 'x');
      await attempt.commit();
    }
    await job.commit();
    await expectEnd({ 'part-1': 'x' });
  });

  it('exactly one of two task attempts that commit concurrently is published', async () => {
    const attempts = await Promise.all(
      Array.from({ length: 10 }, async (_, number) => {
        const attempt = job.attempt(0, number);
        await attempt.write(`part-${number}`, `${number}`);
        return attempt;
      }),
    );
    await Promise.all(attempts.reverse().map((attempt) => attempt.commit()));
    await job.commit();
    await expectEnd({ 'part-9': '9' });
  });

  it('if two task attempts have the same number, the first to commit is published (SPARK-26682)', async () => {
    const first = job.attempt(0, 0, 'run-1');
    const second = job.attempt(0, 0, 'run-2');
    await first.write('part-0', 'first');
    await second.write('part-0', 'second');
    await first.commit();
    await expectError(second.commit(), 'ATTEMPT_EXISTS', /run-1/);
    await second.abort();
    await job.commit();
    expect(job.visible()).toEqual({ 'part-0': 'first' });
  });

  it('aborting a task attempt keeps the files of another attempt with the same number', async () => {
    const first = job.attempt(0, 0, 'run-1');
    const second = job.attempt(0, 0, 'run-2');
    await first.write('part-0', 'first');
    await first.commit();
    await second.abort([]);
    await job.commit();
    await expectEnd({ 'part-0': 'first' });
  });
});

describe('CommitTask', () => {
  it('a CommitTask retry with the same files succeeds, before and after the job commit', async () => {
    const attempt = await job.runTask(0, { a: 'a', b: 'b' });
    expect(await attempt.commit()).toMatchObject({ files: '2', bytes: '2' });
    await job.commit();
    await daemon.idle();
    expect(await attempt.commit()).toMatchObject({ files: '2', bytes: '2' });
    await daemon.idle();
    await expectEnd({ a: 'a', b: 'b' });
  });

  it('a CommitTask retry succeeds with the same files in a different order or in different batches', async () => {
    const attempt = await job.runTask(0, { a: 'a', b: 'b', c: 'c' });
    expect(await daemon.client.commitTask(attempt.header, [...attempt.files].reverse())).toMatchObject({
      files: '3',
      bytes: '3',
    });
  });

  it('CommitTask rejects a retry with different files and changes nothing', async () => {
    const attempt = await job.runTask(0, { a: 'a' });
    await attempt.write('b', 'b');
    await expectError(attempt.commit(), 'ATTEMPT_EXISTS', /other files/);
    await job.commit();
    expect(job.visible()).toEqual({ a: 'a' });
  });

  it('CommitTask returns the same response to concurrent duplicate calls', async () => {
    const attempt = job.attempt(0);
    await attempt.write('a', 'a');
    const replies = await Promise.all([attempt.commit(), attempt.commit(), attempt.commit()]);
    expect(new Set(replies.map((reply) => JSON.stringify(reply))).size).toBe(1);
    await job.commit();
    await expectEnd({ a: 'a' });
  });

  it('CommitTask after AbortTask is rejected, and its files never become visible (SPARK-19631)', async () => {
    const attempt = job.attempt(0);
    await attempt.write('a', 'a');
    await attempt.abort();
    expect(job.openUploads()).toEqual([]);
    await expectError(attempt.commit(), 'ATTEMPT_ABORTED');
    await job.commit();
    await expectEnd({});
  });

  it('CommitTask never publishes a file that was still open (HIVE-27899)', async () => {
    const attempt = job.attempt(0);
    await attempt.write('whole', 'x');
    const { file } = await attempt.open('half', 1);
    await attempt.commit();
    await attempt.abortFile(file!);
    await job.commit();
    await expectEnd({ whole: 'x' });
  });

  it('CommitTask writes no record if the connection is lost mid-stream', async () => {
    const attempt = job.attempt(0);
    await attempt.write('a', 'a');
    await attempt.write('b', 'b');
    const { requestSerialize, path } = serviceDefinition('commitbridge.v1.JobService')['CommitTask']!;
    const frame = (message: object): Buffer => {
      const body = requestSerialize(message);
      const head = Buffer.alloc(5);
      head.writeUInt32BE(body.length, 1);
      return Buffer.concat([head, body]);
    };
    const addFiles = vi.spyOn(TaskCommit.prototype, 'add');
    onTestFinished(() => addFiles.mockRestore());
    const session = connect(`http://${daemon.address}`);
    session.on('error', () => undefined);
    const stream = session.request({
      ':method': 'POST',
      ':path': path,
      'content-type': 'application/grpc',
      te: 'trailers',
    });
    stream.on('error', () => undefined);
    stream.write(frame({ header: attempt.header }));
    stream.write(frame({ files: { files: [attempt.files[0]!] } }));
    await expect.poll(() => addFiles).toHaveBeenCalled();
    session.destroy();
    await expect.poll(() => daemon.logs.some(({ fields }) => fields['rpc'] === 'CommitTask')).toBe(true);
    await daemon.faults.quiet();
    expect(job.recordsLeft()).toEqual([]);
    expect(daemon.logs.filter(({ level }) => level === 'error')).toEqual([]);
    expect(await attempt.commit()).toMatchObject({ files: '2' });
  });

  it('CommitTask rejects a stream whose number of files differs from its header', async () => {
    const attempt = job.attempt(0);
    await attempt.write('a', 'a');
    await attempt.write('b', 'b');
    for (const files of [[attempt.files[0]!], [...attempt.files, attempt.files[0]!], []]) {
      const stream = daemon.client.commitTaskStream();
      stream.send({ header: attempt.header });
      stream.send({ files: { files } });
      await expectError(stream.end(), 'INVALID_FIELD', /file_count is 2/);
    }
    expect(job.recordsLeft()).toEqual([]);
    expect(await attempt.commit()).toMatchObject({ files: '2' });
  });

  it('CommitTask validates all files before anything is written', async () => {
    const attempt = job.attempt(0);
    await attempt.write('good', 'x');
    const bad = { ...attempt.files[0]!, parts: [] };
    daemon.faults.watch();
    await expectError(daemon.client.commitTask(attempt.header, [attempt.files[0]!], [bad]), 'INVALID_PARTS');
    expect(daemon.faults.calls).toEqual([]);
    expect(await attempt.commit()).toMatchObject({ files: '1' });
  });

  it('CommitTask rejects two files with the same key', async () => {
    const attempt = job.attempt(0);
    await attempt.write('same', '1');
    await attempt.write('same', '2');
    await expectError(attempt.commit(), 'DUPLICATE_KEY', /same/);
    expect(job.recordsLeft()).toEqual([]);
    await attempt.abort();
    expect(job.openUploads()).toEqual([]);
  });

  it('CommitTask accepts a file with many parts, and rejects invalid part lists', async () => {
    const attempt = job.attempt(0);
    const { pending, parts } = await attempt.write('long', 'x'.repeat(3_000));
    expect(parts!.length).toBeGreaterThan(3);
    const commit = (changed: typeof parts) =>
      daemon.client.commitTask(attempt.header, [{ pending: pending!, parts: changed! }]);
    const [first, second, ...rest] = parts!;
    await expectError(commit([]), 'INVALID_PARTS', /no parts/);
    await expectError(commit([second!, first!, ...rest]), 'INVALID_PARTS', /order/);
    await expectError(commit([first!, ...rest]), 'INVALID_PARTS', /missing/);
    await expectError(commit([first!, first!, ...rest]), 'INVALID_PARTS');
    await expectError(commit([{ ...first!, sizeBytes: 3 }, second!]), 'INVALID_PARTS', /3 bytes/);
    await expectError(commit([{ ...first!, sizeBytes: -1 }]), 'INVALID_PARTS');
    await expectError(commit([{ ...first!, sizeBytes: '9223372036854775807' }]), 'INVALID_PARTS');
    await expectError(commit([{ ...first!, etag: '' }]), 'INVALID_PARTS', /ETag/);
    await expectError(commit([{ ...first!, etag: 'a\nb' }]), 'INVALID_PARTS', /ETag/);
    const many = Array.from({ length: 10_001 }, (_, i) => ({ partNumber: i + 1, etag: 'e', sizeBytes: 16 }));
    await expectError(commit(many), 'INVALID_PARTS', /10001/);
    expect(await commit(parts)).toMatchObject({ files: '1', bytes: '3000' });
  });
});

describe('a handle', () => {
  it('an upload handle is rejected if it or any field that it signs was changed', async () => {
    const attempt = job.attempt(0);
    const file = await attempt.write('a', 'a');
    const other = await job.attempt(0).write('b', 'b');
    const pending = file.pending!;
    const forged = [
      { ...pending, uri: `${job.destination}/elsewhere` },
      { ...pending, uploadId: other.pending!.uploadId! },
      { ...pending, commitbridgeId: other.pending!.commitbridgeId! },
      { ...pending, handle: other.pending!.handle! },
      { ...pending, handle: Buffer.alloc(0) },
      { ...pending, handle: Buffer.alloc(32) },
      { ...pending, handle: Buffer.concat([pending.handle as Buffer, Buffer.from([0])]) },
    ];
    for (const changed of forged) {
      await expectError(attempt.commit([{ ...file, pending: changed }]), 'FORGED_HANDLE');
      await expectError(attempt.abort([changed]), 'FORGED_HANDLE');
      await expectError(attempt.abortFile(changed), 'FORGED_HANDLE');
      const signing = { job: job.ref, attempt: attempt.ref, file: changed, firstPartNumber: 1, count: 1 };
      await expectError(daemon.client.signParts(signing), 'FORGED_HANDLE');
    }
    expect(job.openUploads().sort()).toEqual(['a', 'b']);
    expect(job.recordsLeft()).toEqual([]);
    expect(await attempt.commit()).toMatchObject({ files: '1' });
  });

  it('an upload handle from another task attempt, job or job attempt is rejected', async () => {
    const attempt = job.attempt(0);
    const file = await attempt.write('a', 'a');
    const sameIdOtherNumber = job.attempt(0, 1, attempt.id);
    await expectError(sameIdOtherNumber.commit([file]), 'FORGED_HANDLE');
    await expectError(job.attempt(1, 0, attempt.id).commit([file]), 'FORGED_HANDLE');
    const other = new TestJob(daemon.client, daemon.memory, { destination: job.destination });
    await other.setup();
    await expectError(other.attempt(0, 0, attempt.id).commit([file]), 'FORGED_HANDLE');
    const next = job.nextAttempt();
    await next.setup();
    await expectError(next.attempt(0, 0, attempt.id).commit([file]), 'FORGED_HANDLE');
  });
});

describe('AbortTask', () => {
  it('AbortTask succeeds when repeated, and for an unknown attempt', async () => {
    const attempt = job.attempt(0);
    await attempt.write('a', 'a');
    await attempt.abort();
    await attempt.abort();
    await job.attempt(5).abort();
    await job.commit();
    await expectEnd({});
  });

  it('AbortTask from a process that knows only the attempt’s id prevents the attempt from committing', async () => {
    const other = daemon.connect();
    const attempt = job.attempt(0);
    await attempt.write('a', 'a');
    const fromElsewhere = job.through(other).attempt(0, 0, attempt.id);
    await fromElsewhere.abort([]);
    await expectError(attempt.commit(), 'ATTEMPT_ABORTED');
    await attempt.abort();
    expect(job.openUploads()).toEqual([]);
    await job.commit();
    await expectEnd({});
  });

  it('AbortTask after CommitTask excludes the attempt from the job commit, and its uploads are aborted when the job ends', async () => {
    const attempt = await job.runTask(0, { a: 'a' });
    await attempt.abort();
    expect(job.openUploads()).toEqual(['a']);
    await job.runTask(0, { b: 'b' }, 1);
    await job.commit();
    await expectEnd({ b: 'b' });
  });

  it('AbortTask after the job commit keeps the attempt’s published files', async () => {
    const attempt = await job.runTask(0, { a: 'a' });
    await job.commit();
    await daemon.idle();
    await attempt.abort();
    await daemon.idle();
    expect(job.visible()).toEqual({ a: 'a' });
  });

  it('AbortTask can be called again with more files to abort', async () => {
    const attempt = job.attempt(0);
    await attempt.write('a', 'a');
    await attempt.write('b', 'b');
    const [a, b] = attempt.pending;
    await attempt.abort([a!]);
    expect(job.openUploads()).toEqual(['b']);
    await attempt.abort([b!]);
    expect(job.openUploads()).toEqual([]);
  });

  it('AbortTask succeeds after the job was aborted', async () => {
    const attempt = job.attempt(0);
    await attempt.write('a', 'a');
    await job.abort();
    await attempt.abort();
    expect(job.openUploads()).toEqual([]);
  });
});

describe('AbortFile', () => {
  it('AbortFile aborts one upload, is idempotent, and rejects a committed file', async () => {
    const attempt = job.attempt(0);
    const { file } = await attempt.open('deleted');
    const kept = await attempt.write('kept', 'k');
    await attempt.abortFile(file!);
    await attempt.abortFile(file!);
    expect(job.openUploads()).toEqual(['kept']);
    await attempt.commit();
    await expectError(attempt.abortFile(kept.pending!), 'JOB_COMMITTED', /abort the attempt/);
    await job.commit();
    await expectEnd({ kept: 'k' });
  });
});

describe('parts', () => {
  it('SignParts signs the requested part numbers, up to the store’s maximum', async () => {
    const attempt = job.attempt(0);
    const { file, signedParts } = await attempt.open('a', 3);
    expect(signedParts.map(({ partNumber }) => partNumber)).toEqual([1, 2, 3]);
    const sign = (firstPartNumber: number, count: number) =>
      daemon.client.signParts({ job: job.ref, attempt: attempt.ref, file: file!, firstPartNumber, count });
    expect((await sign(2, 2)).signedParts.map(({ partNumber }) => partNumber)).toEqual([2, 3]);
    expect((await sign(9_999, 10)).signedParts.map(({ partNumber }) => partNumber)).toEqual([9_999, 10_000]);
    await expectError(sign(10_001, 1), 'INVALID_FIELD', /10000 parts/);
    for (const [first, count] of [
      [0, 1],
      [-1, 1],
      [1, 0],
      [1, -5],
      [1, 1_001],
    ] as const) {
      await expectError(sign(first, count), 'INVALID_FIELD');
    }
    await expectError(attempt.open('b', 1_001), 'INVALID_FIELD');
    await expectError(attempt.open('b', -1), 'INVALID_FIELD');
  });

  it('the store rejects parts for an upload that has ended', async () => {
    const attempt = job.attempt(0);
    const { signedParts } = await attempt.open('a', 1);
    await attempt.abort();
    await expect(daemon.memory.putSigned(signedParts[0]!.url, Buffer.from('x'))).rejects.toMatchObject({
      kind: 'no-such-upload',
    });
  });

  it('parts with wrong ETags fail CommitJob, and the job can then be aborted', async () => {
    const attempt = job.attempt(0);
    const file = await attempt.write('a', 'a');
    await attempt.commit([
      { ...file, parts: [{ ...file.parts![0]!, etag: '"00000000000000000000000000000000"' }] },
    ]);
    await job.runTask(1, { b: 'b' });
    await expectError(job.commit(), 'FOREIGN_OBJECT', /store refuses|ETag/);
    expect(await job.abort()).toEqual({ published: false });
    await expectEnd({});
  });
});
