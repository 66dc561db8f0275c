import { afterEach, expect, it } from 'vitest';
import { deletesInBatches } from '../../../src/ports/object-store.js';
import { closeAllDaemons, startMemoryDaemon, TestJob } from '../../support/memory-daemon/index.js';

afterEach(closeAllDaemons);

const oldFiles = 300;

async function overwrite() {
  const daemon = await startMemoryDaemon();
  const job = new TestJob(daemon.client, daemon.memory);
  const put = (name: string, text: string) => {
    const { host: bucket, pathname } = new URL(`${job.destination}/${name}`);
    return daemon.memory.put({ bucket, key: pathname.slice(1) }, Buffer.from(text), {});
  };
  for (let index = 0; index < oldFiles; index++) await put(`old-${index}`, 'old');
  await job.setup({ conflictMode: 'CONFLICT_MODE_REPLACE' });
  await job.runTask(0, { a: 'a' });
  return { daemon, job, put };
}

it('an overwrite uses batch deletes only if the store checks the ETags in a batch', async () => {
  const { daemon, job } = await overwrite();
  daemon.faults.watch();
  await job.commit();
  const { calls } = daemon.faults;
  const batches = calls.filter(({ op }) => op === 'sendDeleteMany').length;
  const singles = calls.filter(({ op, key }) => op === 'delete' && key.includes('/old-')).length;
  expect([batches, singles]).toEqual(deletesInBatches(daemon.memory.capabilities) ? [2, 0] : [0, oldFiles]);
  expect(job.visible()).toEqual({ a: 'a' });
});

it.each([
  ['before', 'access-denied'],
  ['before', 'unsupported'],
  ['after', 'unavailable'],
] as const)('an overwrite finishes if its batch deletes fail %s taking effect (%s)', async (fail, kind) => {
  const { daemon, job } = await overwrite();
  daemon.faults.watch(({ op }) => (op === 'sendDeleteMany' ? { fail, kind } : undefined));
  await job.commit();
  expect(job.visible()).toEqual({ a: 'a' });
});

it('a batch delete during an overwrite skips a file that another writer has changed', async () => {
  const { daemon, job, put } = await overwrite();
  daemon.faults.watch(({ op }) =>
    op === 'complete' ? { hold: 'before', until: put('old-7', 'theirs') } : undefined,
  );
  await job.commit();
  expect(job.visible()).toEqual({ a: 'a', 'old-7': 'theirs' });
});
