import type * as zlib from 'node:zlib';
import { expect, it, vi } from 'vitest';
import { MemoryObjectStore } from '../../../src/adapters/memory/memory-object-store.js';
import { SystemClock } from '../../../src/adapters/system/clock.js';
import type { AppContext } from '../../../src/app/app.js';
import { JobAttempt } from '../../../src/app/records/job-attempt.js';
import type { Job } from '../../../src/app/records/job.js';
import { Roots, type Root } from '../../../src/app/records/roots.js';
import type { JobToken, TaskName } from '../../../src/core/ids.js';
import type { PendingSet } from '../../../src/core/records/attempt-record.js';

const packing = vi.hoisted(() => ({ inFlight: 0, most: 0 }));

vi.mock('node:zlib', async (original) => {
  const actual = await original<typeof zlib>();
  const deflateRaw = (
    text: string,
    options: zlib.ZlibOptions,
    done: (error: Error | null, packed: Buffer) => void,
  ): void => {
    packing.most = Math.max(packing.most, ++packing.inFlight);
    actual.deflateRaw(text, options, (error, packed) => {
      packing.inFlight--;
      done(error, packed);
    });
  };
  return { ...actual, deflateRaw };
});

it('findWinners compresses the file keys that the driver sends one block at a time', async () => {
  // Reload the module, because other test files may have loaded it with the real zlib.
  vi.resetModules();
  const { findWinners } = await import('../../../src/app/decision/find-winners.js');
  const store = new MemoryObjectStore({ buckets: ['b'] });
  const uri = { scheme: 's3', bucket: 'b', key: '' };
  const root: Root = {
    uri,
    storeName: 'memory',
    store,
    staging: { bucket: 'b', key: 'st' },
    principals: undefined,
  };
  const token = 'job' as JobToken;
  const submitted = Array.from({ length: 16 }, (_, task) => {
    const files = Array.from({ length: 4_096 }, (_, file) => ({
      scheme: 's3',
      bucket: 'b',
      key: `t/${task}-${file}`,
      commitbridgeId: 'c',
      uploadId: 'u',
      lengthBytes: 1,
      etags: ['e'],
    }));
    const attempt = { task: `m-${task}` as TaskName, number: 0, id: 'a' };
    const set: PendingSet = { kind: 'pendingset', token, attempt, root: 's3://b', files, inline: [] };
    return { attempt, set, record: Buffer.from(`${task}\n`) };
  });
  const options = { recordConcurrency: 4, heldBytes: 0 };
  const ctx = {
    roots: new Roots([root]),
    options,
    clock: new SystemClock(),
  } as unknown as AppContext;
  const job = Object.assign(new JobAttempt(root, token, 0), {
    record: { options: { taskRecords: 'driver' } },
  });
  const { list } = await findWinners(ctx, job as unknown as Job, { submitted });
  expect(list.length).toBe(16);
  // Each run of 4,096 keys is compressed block by block, and never concurrently with another run.
  expect(packing.most).toBe(1);
});
