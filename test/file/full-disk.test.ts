import { lstatSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { Disk } from '../../src/adapters/file/disk.js';
import type { MemoryObjectStore } from '../../src/adapters/memory/memory-object-store.js';
import { collectGarbage } from '../../src/app/gc/collect-garbage.js';
import {
  bucket,
  closeAllDaemons,
  expectError,
  startMemoryDaemon,
  TestJob,
  type MemoryDaemon,
} from '../support/memory-daemon/index.js';
import { adapterAt, newDirectory, removeDirectory, stagingKey } from './adapter-at.js';

let top: string;
beforeEach(() => {
  top = newDirectory();
});
afterEach(async () => {
  vi.restoreAllMocks();
  await closeAllDaemons();
  removeDirectory(top);
});

/** Simulates a disk that is full until the files at the top of the staging root shrink. A real one needs a mount. */
function fillDisk(): void {
  const staging = join(top, stagingKey);
  const usedBytes = (): number =>
    readdirSync(staging)
      .map((name) => lstatSync(join(staging, name), { throwIfNoEntry: false }))
      .reduce((sum, stats) => sum + (stats?.isFile() === true ? stats.size : 0), 0);
  const capacity = usedBytes();
  const disk = new Disk(false);
  const write = disk.write.bind(disk);
  vi.spyOn(Disk.prototype, 'write').mockImplementation((...request) =>
    usedBytes() < capacity
      ? write(...request)
      : Promise.reject(Object.assign(new Error('no space left on device'), { code: 'ENOSPC' })),
  );
}

it.each<[string, (job: TestJob, daemon: MemoryDaemon) => Promise<unknown>]>([
  ['AbortJob', (job) => job.abort()],
  [
    'gc',
    (_, { app }) => collectGarbage(app.context, { olderThanMs: -60_000, ttlMs: Infinity, dryRun: false }),
  ],
])('a task reports a full disk, and %s frees the space of its job', async (_name, end) => {
  const roots = [{ location: { bucket, key: '' }, staging: { bucket, key: stagingKey } }];
  const memory = adapterAt(top, { roots, fsync: false }) as unknown as MemoryObjectStore;
  const daemon = await startMemoryDaemon({ memory, ledgerIntervalMs: 10 });
  const job = new TestJob(daemon.client, memory);
  await job.setup();
  const open = (name: string): Promise<unknown> =>
    daemon.client.openFile({
      job: job.ref,
      attempt: job.attempt(0).ref,
      uri: `${job.destination}/${name}`,
      dataPlanes: ['DATA_PLANE_STREAM'],
    });
  await open('a');
  await expect.poll(() => readdirSync(join(top, stagingKey, job.token, '0/opened'))).toHaveLength(1);
  const uploads = join(top, stagingKey, '.uploads');
  expect(readdirSync(uploads)).toHaveLength(1);
  fillDisk();
  await expectError(open('b'), 'LIMIT_EXCEEDED', /the disk is full/);
  await end(job, daemon);
  await daemon.idle();
  expect(readdirSync(uploads)).toEqual([]);
});
