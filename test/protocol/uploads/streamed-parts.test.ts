import { once } from 'node:events';
import { connect } from 'node:http2';
import { Readable } from 'node:stream';
import { crc32 } from 'node:zlib';
import { afterEach, expect, it } from 'vitest';
import { SystemClock } from '../../../src/adapters/system/clock.js';
import { readOneAhead } from '../../../src/rpc/server/flow-control.js';
import {
  closeAllDaemons,
  expectError,
  startMemoryDaemon,
  TestJob,
} from '../../support/memory-daemon/index.js';

afterEach(closeAllDaemons);

const largestPart = 64 * 1024 * 1024;
const both = ['DATA_PLANE_DIRECT', 'DATA_PLANE_STREAM'] as const;

async function scene(options: Parameters<typeof startMemoryDaemon>[0] = {}) {
  const daemon = await startMemoryDaemon({ capabilities: { presign: false }, ...options });
  const job = new TestJob(daemon.client, daemon.memory);
  await job.setup();
  const attempt = job.attempt(0);
  const names = { job: job.ref, attempt: attempt.ref };
  const open = (dataPlanes: readonly (typeof both)[number][] = both, partBytes = 0) =>
    daemon.client.openFile({
      ...names,
      uri: `${job.destination}/a`,
      partsToSign: 2,
      dataPlanes: [...dataPlanes],
      partBytes,
    });
  const { file, signedParts } = await open();
  const begin = (header: object, ...pieces: string[]) => {
    const stream = daemon.client.uploadPartStream();
    stream.send({ header: { ...names, file, partNumber: 1, sizeBytes: pieces.join('').length, ...header } });
    for (const piece of pieces) stream.send({ data: Buffer.from(piece) });
    return stream;
  };
  const send = async (header: object, ...pieces: string[]) => (await begin(header, ...pieces).end()).part!;
  const publish = async (...parts: Awaited<ReturnType<typeof send>>[]) => {
    await attempt.commit([{ pending: file, parts }]);
    await job.commit();
    return job.visible();
  };
  return { daemon, attempt, names, open, file: file!, signedParts, begin, send, publish };
}

it('without presigned URLs, parts are uploaded through the daemon and have a fixed size', async () => {
  const { daemon, names, file, signedParts, send, publish } = await scene();
  const more = await daemon.client.signParts({ ...names, file, firstPartNumber: 9, count: 1 });
  for (const part of [...signedParts, ...more.signedParts])
    expect(part).toMatchObject({ url: '', sizeBytes: '16' });
  const parts = await Promise.all([send({}, '01234567', '89abcdef'), send({ partNumber: 2 }, '!')]);
  expect(await publish(...parts)).toEqual({ a: '0123456789abcdef!' });
});

it('with presigned URLs, parts go through the daemon only on request, and its memory limit caps their size', async () => {
  const { file, open } = await scene({ capabilities: {} });
  expect(file.streamed).toBe(false);
  const opened = await open(['DATA_PLANE_STREAM'], 2 * largestPart);
  expect([opened.file?.streamed, opened.signedParts[0]?.sizeBytes]).toEqual([true, String(largestPart)]);
});

it('a part whose CRC-32 differs is not written, and can be sent again', async () => {
  const { daemon, send, publish } = await scene();
  const header = { crc32: crc32('01234567') };
  daemon.faults.watch(({ op }) => (op === 'uploadPart' ? { fail: 'before', kind: 'invalid' } : undefined));
  await expectError(send(header, '0123', '4566'), 'STORE_UNAVAILABLE', /damaged.*send it again/);
  daemon.faults.watch(() => undefined);
  expect(await publish(await send(header, '0123', '4567'))).toEqual({ a: '01234567' });
});

it('an empty file is uploaded as a stream with only a header', async () => {
  const { send, publish } = await scene();
  expect(await publish(await send({}))).toEqual({ a: '' });
});

it('UploadPart rejects an invalid stream without sending a store request', async () => {
  const { daemon, file, send } = await scene();
  daemon.faults.watch();
  await expectError(send({ sizeBytes: 3 }, 'ab'), 'INVALID_FIELD', /is 3, but the daemon received 2 bytes/);
  await expectError(
    send({ sizeBytes: 1 }, 'ab'),
    'INVALID_FIELD',
    /is 1, but the daemon received more bytes/,
  );
  await expectError(send({ sizeBytes: -1 }), 'INVALID_FIELD', /size_bytes/);
  await expectError(send({ partNumber: 0 }, 'a'), 'INVALID_FIELD', /part_number/);
  await expectError(send({}, 'a', ''), 'INVALID_FIELD', /bytes of data/);
  await expectError(send({ sizeBytes: largestPart + 1 }), 'LIMIT_EXCEEDED');
  await expectError(send({ file: { ...file, uploadId: 'other' } }, 'a'), 'FORGED_HANDLE');
  await expectError(daemon.client.uploadPartStream().end(), 'INVALID_FIELD', /header/);
  expect(daemon.faults.calls).toEqual([]);
});

it.each(['before', 'after'] as const)(
  'a part can be sent again if its store request fails %s taking effect',
  async (fail) => {
    const { daemon, send, publish } = await scene();
    daemon.faults.watch(() => ({ fail }));
    await expectError(send({}, 'rows'), 'STORE_UNAVAILABLE');
    daemon.faults.watch();
    expect(await publish(await send({}, 'rows'))).toEqual({ a: 'rows' });
  },
);

it('UploadPart fails with ATTEMPT_ABORTED after the attempt was aborted', async () => {
  const { attempt, file, send } = await scene();
  await attempt.abort([file]);
  await expectError(send({}, 'rows'), 'ATTEMPT_ABORTED');
});

it('parts queue for memory, excess parts are rejected, and a cancelled part frees its memory', async () => {
  const { daemon, begin, send } = await scene();
  const large = [1, 100].map((partNumber) => begin({ partNumber, sizeBytes: largestPart }, 'a'));
  await daemon.client.getServerInfo({});
  const waiting = Array.from({ length: 64 }, (_, index) => send({ partNumber: index + 2 }, 'b'));
  await expect.poll(() => daemon.app.context.partMemory.waiting).toBe(64);
  await expectError(send({}, 'c'), 'STORE_UNAVAILABLE', /more daemons/);
  for (const call of large) call.cancel();
  expect(await Promise.all(waiting)).toHaveLength(64);
});

it('a stalled UploadPart stream times out and frees its memory', async () => {
  const silences = new Set<() => void>();
  const clock = new SystemClock();
  const after = clock.after.bind(clock);
  clock.after = (ms, run) => {
    if (ms !== 30_000) return after(ms, run);
    silences.add(run);
    return () => void silences.delete(run);
  };
  const { begin, send } = await scene({ clock });
  const still = [1, 2].map((partNumber) => begin({ partNumber, sizeBytes: largestPart }));
  await expect.poll(() => silences.size).toBe(2);
  for (const run of silences) run();
  await send({}, 'rows');
  for (const call of still) await expectError(call.end(), 'STORE_UNAVAILABLE', /sent no data/);
});

it('the server has an 8 MiB connection window and buffers one message per unread call', async () => {
  const session = connect(`http://${(await startMemoryDaemon()).address}`);
  await once(session, 'remoteSettings');
  expect(session.remoteSettings.initialWindowSize).toBe(512 * 1024);
  await expect.poll(() => session.state.remoteWindowSize).toBe(8 * 1024 * 1024);
  session.close();
  const call = new Readable({ objectMode: true });
  readOneAhead(call);
  expect(call.readableHighWaterMark).toBe(1);
});
