import { afterAll, beforeEach, describe, expect, it } from 'vitest';
import { MemoryObjectStore } from '../../../src/adapters/memory/memory-object-store.js';
import {
  bucket,
  closeAllDaemons,
  smallParts,
  startMemoryDaemon,
  TestJob,
  type MemoryDaemon,
  type StoreOp,
} from '../../support/memory-daemon/index.js';

afterAll(closeAllDaemons);

let aheadMs: number;
let memory: MemoryObjectStore;
let daemon: MemoryDaemon;
let job: TestJob;
beforeEach(async () => {
  aheadMs = 0;
  memory = new MemoryObjectStore({
    buckets: [bucket],
    capabilities: smallParts,
    datesUploadsBy: 'initiate',
    clock: { nowMs: () => Date.now() + aheadMs },
  });
  daemon = await startMemoryDaemon({ memory });
  job = new TestJob(daemon.client, memory);
});

/** Starts another writer's upload. The returned function completes it. */
async function begin(name: string, content: string): Promise<() => Promise<unknown>> {
  const object = { bucket, key: `${job.destination.replace(`s3a://${bucket}/`, '')}/${name}` };
  const upload = { ...object, uploadId: await memory.initiate(object, {}) };
  const part = await memory.uploadPart(upload, 1, Buffer.from(content));
  return () => memory.complete(upload, [part], {});
}

/** Advances the store's clock. */
function later(): void {
  aheadMs += 5_000;
}

/** Commits the job on a daemon that is killed at the first request of the given type. */
async function dieAt(at: StoreOp): Promise<void> {
  const doomed = await startMemoryDaemon({ memory });
  let isDead = false;
  doomed.faults.watch(({ op }) => (op === at ? ((isDead = true), { kill: 'before' }) : undefined));
  job
    .through(doomed.client)
    .commit()
    .catch(() => undefined);
  await doomed.faults.reached(() => isDead);
  doomed.kill();
}

describe('an upload that began before a job was decided, and ended after it', () => {
  it('an overwrite does not delete an object whose upload finished after the commit decision, even with identical bytes', async () => {
    await (
      await begin('old', 'same')
    )();
    later();
    const end = await begin('old', 'same');
    later();
    await job.setup({ conflictMode: 'CONFLICT_MODE_REPLACE' });
    await job.runTask(0, { new: 'new' });
    await dieAt('delete');
    await end();
    await job.commit();
    expect(job.visible()).toEqual({ new: 'new', old: 'same' });
  });

  it('an overwrite reports a foreign object if another upload to one of its keys finished after the commit decision', async () => {
    await (
      await begin('a', 'before')
    )();
    later();
    const end = await begin('a', 'again');
    later();
    await job.setup();
    await job.runTask(0, { a: 'ours' });
    await dieAt('complete');
    await end();
    expect(await daemon.app.admin.abort(job.token, 'by hand', true)).toMatchObject({
      published: false,
      keys: [{ fate: 'foreign', overwrote: true }],
    });
    expect(job.visible()).toEqual({ a: 'again' });
  });
});
