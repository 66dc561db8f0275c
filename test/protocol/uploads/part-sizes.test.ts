import { afterEach, expect, it } from 'vitest';
import {
  closeAllDaemons,
  expectError,
  startMemoryDaemon,
  TestJob,
} from '../../support/memory-daemon/index.js';
import { S3Scene, startDouble } from '../s3-scene.js';

const mebibyte = 1024 * 1024;

afterEach(closeAllDaemons);

/** Returns the sizes of a file's first five parts: two from OpenFile and three from SignParts. */
async function sizesOf(partBytes: number, capabilities = {}): Promise<number[]> {
  const { client, memory } = await startMemoryDaemon({ capabilities });
  const job = new TestJob(client, memory);
  await job.setup();
  const ids = { job: job.ref, attempt: job.attempt(0).ref };
  const uri = `${job.destination}/a`;
  const { file, signedParts } = await client.openFile({ ...ids, uri, partsToSign: 2, partBytes });
  const more = await client.signParts({ ...ids, file, firstPartNumber: 3, count: 3 });
  return [...signedParts, ...more.signedParts].map(({ sizeBytes }) => Number(sizeBytes));
}

it('part sizes grow by default, and are equal if the store requires equal parts', async () => {
  expect(await sizesOf(0)).toEqual([16, 32, 64, 128, 128]);
  expect(await sizesOf(0, { equalParts: true })).toEqual([128, 128, 128, 128, 128]);
});

it.each([{}, { equalParts: true }])('part sizes follow part_bytes of OpenFile: %o', async (capabilities) => {
  expect(await sizesOf(48, capabilities)).toEqual([48, 48, 48, 48, 48]);
});

it('part sizes are clamped to the store’s limits', async () => {
  const limits = { minPartBytes: 20, maxPartBytes: 50 };
  expect(await sizesOf(1, limits)).toEqual([20, 20, 20, 20, 20]);
  expect(await sizesOf(1_000, limits)).toEqual([50, 50, 50, 50, 50]);
  await expectError(sizesOf(-1), 'INVALID_FIELD', /part_bytes/);
});

it.each([
  [{ parallelParts: true }, true, [8, 8, 8, 8, 8, 8]],
  [{ parallelParts: false }, false, [8, 16, 32, 64, 64, 64]],
  [{ parallelParts: true, partBytes: 5 * mebibyte }, false, [5, 5, 5, 5, 5, 5]],
  [{ parallelParts: true, dataPlanes: ['DATA_PLANE_STREAM' as const] }, false, [8, 8, 8, 8, 8, 8]],
])('with the default sizes, OpenFile reports whether it follows %o', async (wishes, isParallel, sizes) => {
  const job = (await new S3Scene(await startDouble()).serve())();
  await job.setup();
  const ids = { job: job.ref, attempt: job.attempt(0).ref };
  const opened = await job.client.openFile({
    ...ids,
    uri: `${job.destination}/a`,
    partsToSign: 2,
    ...wishes,
  });
  const more = await job.client.signParts({ ...ids, file: opened.file, firstPartNumber: 3, count: 4 });
  expect(opened.file!.parallelParts).toBe(isParallel);
  expect(
    [...opened.signedParts, ...more.signedParts].map((part) => Number(part.sizeBytes) / mebibyte),
  ).toEqual(sizes);
});

it('SignParts beyond the last allowed part fails with an error that names part_bytes', async () => {
  const { client, memory } = await startMemoryDaemon({ capabilities: { maxParts: 4 } });
  const job = new TestJob(client, memory);
  await job.setup();
  const ids = { job: job.ref, attempt: job.attempt(0).ref };
  const { file } = await client.openFile({ ...ids, uri: `${job.destination}/a`, partBytes: 48 });
  const signing = client.signParts({ ...ids, file, firstPartNumber: 5, count: 1 });
  await expectError(signing, 'INVALID_FIELD', /4 parts.*48 bytes.*part_bytes/);
});
