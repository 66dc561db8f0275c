import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { StoreCall } from '../../support/memory-daemon/faulty-store.js';
import {
  bucket,
  closeAllDaemons,
  expectEnd,
  expectError,
  startMemoryDaemon,
  TestJob,
  type MemoryDaemon,
} from '../../support/memory-daemon/index.js';
import { append, replace } from '../../support/memory-daemon/shared-table.js';
import type { JobOptions } from '../../support/memory-daemon/wire.js';

const partitions = { conflictScope: 'CONFLICT_SCOPE_PARTITIONS' } as const;
const dynamicOverwrite = { ...replace, ...partitions };
const newPartitions = { conflictMode: 'CONFLICT_MODE_FAIL', ...partitions } as const;
const modes: [string, JobOptions][] = [
  ['an append', append],
  ['an overwrite of partitions', dynamicOverwrite],
  ['a write of new partitions', newPartitions],
];
const files = { 'day=1/a': 'a' };

let daemon: MemoryDaemon;
let job: TestJob;
let key: string;
beforeEach(async () => {
  daemon = await startMemoryDaemon();
  job = new TestJob(daemon.client, daemon.memory, { jobAttempt: 1 });
  key = job.destination.replace(`s3a://${bucket}/`, '');
});
afterEach(closeAllDaemons);

const putFile = (content = 'copy') => daemon.memory.put({ bucket, key }, Buffer.from(content), {});
const hasFile = () => daemon.memory.objects(bucket).some((object) => object.key === key);
const isCheck = (call: StoreCall) => call.op === 'head' && call.key === key;

async function write(options: JobOptions): Promise<void> {
  await job.setup(options);
  await job.runTask(0, files);
}

async function expectRefusal(refused = job): Promise<void> {
  await expectError(refused.commit(), 'DESTINATION_EXISTS', /a file of that name has appeared/);
  await refused.abort();
  expect(refused.visible()).toEqual({});
  expect(hasFile()).toBe(true);
}

describe.each(modes)('%s', (_, options) => {
  it.each(['copy', ''])('is refused if a file with "%s" has taken the destination’s name', async (text) => {
    await write(options);
    await putFile(text);
    await expectRefusal();
  });

  it('is refused if the file appeared during an earlier job attempt', async () => {
    await write(options);
    await putFile();
    const next = job.nextAttempt();
    await next.setup(options);
    await next.runTask(0, files, 1_000);
    await expectRefusal(next);
  });

  it.each(['access-denied', 'invalid'] as const)('commits if the check gets the error %s', async (kind) => {
    await write(options);
    daemon.faults.watch((call) => (isCheck(call) ? { fail: 'before', kind } : undefined));
    await job.commit();
    expect(daemon.faults.calls.filter(isCheck)).toHaveLength(1);
    await expectEnd(daemon, job, files);
  });

  it.each(['before', 'after'] as const)('repeats a check that failed %s its effect', async (fail) => {
    await write(options);
    await putFile();
    daemon.faults.watch((call) => (isCheck(call) ? { fail } : undefined));
    await expectError(job.commit(), 'STORE_UNAVAILABLE');
    daemon.faults.watch();
    await expectRefusal();
  });
});

it.each(modes.slice(1))('%s still commits if the file was there at its setup', async (_, options) => {
  await putFile();
  await write(options);
  await job.commit();
  expect(job.visible()).toEqual(files);
  expect(hasFile()).toBe(true);
});

it('a job without files is refused too', async () => {
  await job.setup();
  await putFile();
  await expectRefusal();
});

it.each(['destination', 'paths'])('an overwrite with the scope %s deletes the file', async (scope) => {
  const paths = { conflictScope: 'CONFLICT_SCOPE_PATHS', conflictPaths: [job.destination] } as JobOptions;
  await write({ ...replace, ...(scope === 'paths' && paths) });
  await putFile();
  await job.commit();
  expect(hasFile()).toBe(false);
  expect(job.visible()).toEqual(files);
});

it('an object that only the HEAD shows is a server’s real directory, and refuses nothing', async () => {
  await write(append);
  await putFile('');
  const isListing = (call: StoreCall) => call.op === 'list' && call.key === key;
  daemon.faults.watch((call) =>
    isListing(call) ? { hold: 'before', until: daemon.memory.delete({ bucket, key }, {}) } : undefined,
  );
  await job.commit();
  expect(daemon.faults.calls.filter(isListing)).toHaveLength(1);
  await expectEnd(daemon, job, files);
});
