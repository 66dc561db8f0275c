import { expect, it } from 'vitest';
import { MemoryObjectStore } from '../../../src/adapters/memory/memory-object-store.js';
import { heldBytesOf } from '../../../src/app/records/files-of.js';
import { JobAttempt } from '../../../src/app/records/job-attempt.js';
import type { Root } from '../../../src/app/records/roots.js';
import { WrittenRecords } from '../../../src/app/records/written-records.js';
import type { JobToken, TaskName } from '../../../src/core/ids.js';
import { pendingSetDigest, type PendingSet } from '../../../src/core/records/attempt-record.js';

const token = 'job' as JobToken;
const root: Root = {
  uri: { scheme: 's3', bucket: 'b', key: '' },
  storeName: 'memory',
  principals: undefined,
  store: new MemoryObjectStore({ buckets: ['b'] }),
  staging: { bucket: 'b', key: 'st' },
};
const job = new JobAttempt(root, token, 0);

function setOf(task: number): PendingSet {
  const name = `m-${task}` as TaskName;
  return {
    kind: 'pendingset',
    token,
    root: 's3://b',
    files: [],
    inline: [],
    attempt: { task: name, number: 0, id: `attempt_${name}` },
  };
}

function listed(task: number, etag: string) {
  const name = `m-${task}` as TaskName;
  return { key: job.layout.record(name, 0), etag, task: name, attemptNumber: 0 };
}

it('WrittenRecords.take() returns a cached task record only once, and only if its ETag matches', () => {
  const written = new WrittenRecords(10_000);
  for (const task of [0, 1, 2]) written.add(job, setOf(task), `"${task}"`);
  // The ETag matches with or without quotes, because stores differ in how they list it.
  expect(written.take(job, listed(0, '0'))).toEqual({
    set: setOf(0),
    digest: pendingSetDigest(setOf(0)),
    etag: '"0"',
  });
  expect(written.take(job, listed(0, '0'))).toBeUndefined();
  expect(written.take(job, listed(1, 'of a tombstone'))).toBeUndefined();
  expect(written.take(job.at(1), listed(2, '2'))?.set).toEqual(setOf(2));
  const elsewhere = new JobAttempt({ ...root, storeName: 'other' }, token, 0);
  written.add(job, setOf(3), '3');
  expect(written.take(elsewhere, listed(3, '3'))).toBeUndefined();
});

it('WrittenRecords keeps the newest records that fit in its byte limit', () => {
  const written = new WrittenRecords(2 * 3 * heldBytesOf(setOf(0)));
  for (const task of [0, 1, 2, 3, 4]) written.add(job, setOf(task), 'e');
  const held = [0, 1, 2, 3, 4].filter((task) => written.take(job, listed(task, 'e')) !== undefined);
  expect(held).toEqual([2, 3, 4]);
  const none = new WrittenRecords(0);
  none.add(job, setOf(0), 'e');
  expect(none.take(job, listed(0, 'e'))).toBeUndefined();
});

it('WrittenRecords drops part ETags from cached uploads, because its byte limit does not count them', () => {
  const written = new WrittenRecords(10_000);
  const upload = { scheme: 's3', bucket: 'b', key: 'k', uploadId: 'u', commitbridgeId: 'id' };
  const file = { ...upload, lengthBytes: 500, etags: Array<string>(500).fill('"e"') };
  written.addSegment(job, 'opened/0', [file]);
  expect(written.takeUploads(job, 'opened/0')).toEqual([upload]);
});

it('WrittenRecords returns each cached list of uploads only once, and never evicts a task record to cache one', () => {
  const written = new WrittenRecords(10_000);
  written.add(job, setOf(0), 'e');
  const upload = { scheme: 's3', bucket: 'b', key: 'k', uploadId: 'u', commitbridgeId: 'id' };
  for (let segment = 0; segment < 100; segment++) written.addSegment(job, `opened/${segment}`, [upload]);
  expect(written.takeUploads(job, 'opened/0')).toBeUndefined();
  expect(written.takeUploads(job, 'opened/99')).toEqual([upload]);
  expect(written.takeUploads(job, 'opened/99')).toBeUndefined();
  expect(written.take(job, listed(0, 'e'))?.set).toEqual(setOf(0));
});
