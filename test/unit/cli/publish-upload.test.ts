import { mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { Inventory, sourceFiles } from '../../../src/cli/publish/source.js';
import { uploadSource } from '../../../src/cli/publish/upload.js';
import type { Connection } from '../../../src/client/connection.js';
import { failure } from '../../../src/client/errors.js';
import { runJobOn } from '../../../src/client/job.js';
import { parseUri } from '../../../src/core/uri.js';
import { isLazy, type PartBody } from '../../../src/ports/part-body.js';

const mebibyte = 1024 * 1024;
const destination = 's3://bucket/table';

interface Sent {
  readonly partNumber: number;
  readonly body: PartBody;
  readonly onRepeat: () => void;
  readonly end: (error?: Error) => void;
}

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['performance'] });
});
afterEach(() => {
  vi.useRealTimers();
});

/** Publishes sparse files to a fake connection, whose parts stay in flight until the test ends them. */
function publish(mebibytesOfFiles: readonly number[], takesLazyParts = true) {
  const directory = mkdtempSync(join(tmpdir(), 'commitbridge-publish-upload-'));
  for (const [index, mebibytes] of mebibytesOfFiles.entries()) {
    writeFileSync(join(directory, `${index}`), '');
    truncateSync(join(directory, `${index}`), mebibytes * mebibyte);
  }
  const source = { directory, destination: parseUri(destination, 'destination'), skipsHidden: false };
  const scanned = new Inventory();
  for (const file of sourceFiles(source)) scanned.add(file);

  const inFlight = new Set<Sent>();
  const sendPart = (
    partNumber: number,
    body: PartBody,
    _signal: unknown,
    onRepeat: () => void,
  ): Promise<string> =>
    new Promise((resolve, reject) => {
      const end = (error?: Error): void => {
        inFlight.delete(sent);
        if (error === undefined) resolve('etag');
        else reject(error);
      };
      const sent = { partNumber, body, onRepeat, end };
      inFlight.add(sent);
    });
  const connection = {
    limits: async () => ({ maxParts: 10_000, maxInlineBytes: 0, maxInlineBytesPerAttempt: 0 }),
    setupJob: async () => ({ warnings: [] }),
    setupTask: async () => undefined,
    openFile: async () => ({ file: {}, partBytes: 8 * mebibyte, takesLazyParts, sendPart }),
    abortTask: async () => undefined,
    abortJob: async () => false,
  } as unknown as Connection;
  const stop = new AbortController();
  const listener = { onBytes: () => undefined, onFile: () => undefined };
  const job = runJobOn(
    connection,
    { destination, client: 'test', options: { signal: stop.signal } },
    (writer) => uploadSource(writer, source, scanned, listener),
  );
  onTestFinished(async () => {
    stop.abort(new Error('the test has ended'));
    for (const { end } of inFlight) end();
    await expect(job).rejects.toThrow('the test has ended');
    rmSync(directory, { recursive: true });
  });

  return {
    /** Waits for `count` parts, and returns all that are in flight once no more can start. */
    async parts(count: number): Promise<Sent[]> {
      await expect.poll(() => inFlight.size).toBeGreaterThanOrEqual(count);
      await nextTurn();
      return [...inFlight];
    },
  };
}

const sizesOf = (parts: readonly Sent[]) => parts.map(({ body }) => body.byteLength / mebibyte);
const partsOf8MiB = (count: number) => Array<number>(count).fill(8);

function endAll(parts: readonly Sent[], error?: Error): void {
  for (const { end } of parts) end(error);
}

it('a large file starts with 8 parts in flight, has 32 after a fast one, and holds none in memory', async () => {
  const upload = publish([1_024]);
  const first = await upload.parts(8);
  expect(sizesOf(first)).toEqual(partsOf8MiB(8));

  endAll(first);
  // The part that was waiting has queued at its full weight.
  (await upload.parts(1))[0]!.end();

  const later = await upload.parts(32);
  expect(sizesOf(later)).toEqual(partsOf8MiB(32));
  expect([...first, ...later].every(({ body }) => isLazy(body))).toBe(true);
});

it('on a slow link, no more than 8 parts are in flight', async () => {
  const upload = publish([1_024]);
  for (let round = 0; round < 3; round++) {
    const parts = await upload.parts(8);
    expect(sizesOf(parts)).toEqual(partsOf8MiB(8));
    vi.advanceTimersByTime(5_000);
    endAll(parts);
  }
});

it('parts that fail together on a fast link are retried 8 at a time, before any further part', async () => {
  const upload = publish([1_024]);
  endAll(await upload.parts(8));
  (await upload.parts(1))[0]!.end();
  const failed = await upload.parts(32);

  endAll(failed, failure('STORE_UNAVAILABLE', 'SlowDown'));
  // One more part was waiting for its first try.
  (await upload.parts(1))[0]!.end();

  const numbersOf = (parts: readonly Sent[]) => parts.map(({ partNumber }) => partNumber);
  for (let start = 0; start < failed.length; start += 8) {
    const retried = await upload.parts(8);
    expect(numbersOf(retried)).toEqual(numbersOf(failed.slice(start, start + 8)));
    endAll(retried);
  }
});

it('while the engine retries a part, no more than 8 parts are in flight', async () => {
  const upload = publish([1_024]);
  const [retried, ...others] = await upload.parts(8);
  retried!.onRepeat();
  endAll(others);
  for (let round = 0; round < 3; round++) {
    const parts = await upload.parts(8);
    expect(parts).toHaveLength(8);
    endAll(parts.filter((part) => part !== retried));
  }
});

it('files of a single part also fill the link', async () => {
  const upload = publish(Array<number>(100).fill(8));
  const first = await upload.parts(8);
  expect(first).toHaveLength(8);
  endAll(first);
  // The parts that were waiting have queued at their full weight.
  endAll(await upload.parts(1));

  expect(sizesOf(await upload.parts(32))).toEqual(partsOf8MiB(32));
});

it('if the upload needs its parts in memory, 8 parts stay in flight on a fast link', async () => {
  const upload = publish([256], false);
  for (let round = 0; round < 2; round++) {
    const parts = await upload.parts(8);
    expect(sizesOf(parts)).toEqual(partsOf8MiB(8));
    expect(parts.some(({ body }) => isLazy(body))).toBe(false);
    endAll(parts);
  }
});
