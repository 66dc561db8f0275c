import { describe, expect, it } from 'vitest';
import { MemoryObjectStore } from '../../../src/adapters/memory/memory-object-store.js';
import type { AppContext } from '../../../src/app/app.js';
import { JobAttempt } from '../../../src/app/records/job-attempt.js';
import type { Root } from '../../../src/app/records/roots.js';
import { WinnerSets } from '../../../src/app/records/winner-sets.js';
import type { JobToken, TaskName } from '../../../src/core/ids.js';
import { pendingSetDigest, type PendingSet } from '../../../src/core/records/attempt-record.js';
import { WinnerList } from '../../../src/core/records/plan.js';
import type { ObjectRef } from '../../../src/ports/object-store.js';

class CountedReads extends MemoryObjectStore {
  reads = 0;

  override get(object: ObjectRef) {
    this.reads++;
    return super.get(object);
  }
}

const token = 'job' as JobToken;

function setOf(task: number, files: number): PendingSet {
  const name = `m-${String(task).padStart(6, '0')}`;
  return {
    kind: 'pendingset',
    token,
    root: 's3://b',
    inline: [],
    attempt: { task: name as TaskName, number: 0, id: `attempt_${name}` },
    files: Array.from({ length: files }, (_, file) => ({
      scheme: 's3',
      bucket: 'b',
      key: `t/${name}-${String(file).padStart(3, '0')}`,
      uploadId: `u-${file}`,
      commitbridgeId: 'id',
      lengthBytes: 1,
      etags: ['"e"'],
    })),
  };
}

/**
 * Stores and loads the records of tasks with these file counts, then iterates over their uploads as a
 * publication does.
 */
async function publish(filesOfTasks: readonly number[], heldBytes: number) {
  const store = new CountedReads({ buckets: ['b'] });
  const root: Root = {
    uri: { scheme: 's3', bucket: 'b', key: '' },
    storeName: 'memory',
    store,
    principals: undefined,
    staging: { bucket: 'b', key: 'st' },
  };
  const sets = filesOfTasks.map((files, task) => setOf(task, files));
  const winners = new WinnerList(
    sets.map((set) => ({
      jobAttempt: 0,
      attempt: set.attempt,
      files: set.files.length,
      bytes: set.files.length,
      digest: pendingSetDigest(set),
    })),
  );
  const job = new JobAttempt(root, token, 0);
  for (const set of sets) await job.createRecord(set);
  const ctx = {
    options: { heldBytes, recordConcurrency: 4 },
  } as AppContext;
  const loaded = await WinnerSets.load(ctx, job, winners);
  if (loaded === undefined) throw new Error('a record is gone');
  store.reads = 0;
  const completed: PendingSet[] = [];
  for await (const set of loaded.withUploads()) completed.push(set);
  expect(completed).toEqual(sets.filter(({ files }) => files.length > 0));
  const { uploads } = loaded;
  expect(sets.flatMap(({ files }) => files).filter((file) => !uploads.has(file))).toEqual([]);
  expect(setOf(sets.length, 1).files.some((file) => uploads.has(file))).toBe(false);
  return { reads: store.reads, names: loaded.firstKeys(100) };
}

describe('WinnerSets', () => {
  it('WinnerSets keeps the file lists of the winning task attempts in memory if they all fit', async () => {
    const { reads, names } = await publish([10, 0, 10, 10], 30_000);
    expect(reads).toBe(0);
    expect(names).toHaveLength(30);
  });

  it('WinnerSets rereads file lists that do not fit in memory in task order, but keeps the file names for _SUCCESS', async () => {
    const { reads, names } = await publish([60, 0, 60, 60, 60], 180_000);
    // Three pendingsets fit at first. Two of them stay in memory, because they have enough file names for the
    // marker.
    expect(reads).toBe(2);
    expect(names).toHaveLength(100);
    expect(names).toEqual([...names].sort());
  });

  it('WinnerSets provides file names for _SUCCESS even if the first task’s file list is too large to keep in memory', async () => {
    const { reads, names } = await publish([100, 2, 3], 30_000);
    expect(reads).toBe(1);
    expect(names).toHaveLength(5);
  });

  it('WinnerSets finds the file names for _SUCCESS without iterating over all winning task attempts', () => {
    let read = 0;
    const winners = {
      *[Symbol.iterator]() {
        for (let task = 0; task < 1_000; task++, read++)
          yield { jobAttempt: 0, attempt: setOf(task, 1).attempt, files: 1, bytes: 1, digest: '' };
      },
    };
    const sets = new WinnerSets(
      { options: { heldBytes: 200_000 } } as AppContext,
      {} as unknown as JobAttempt,
      winners,
    );
    for (let task = 0; task < 1_000; task++) sets.add(setOf(task, 1));
    expect(sets.firstKeys(100)).toHaveLength(100);
    expect(read).toBeLessThan(100);
    read = 0;
    expect(sets.firstKeys(1_000)).toHaveLength(100);
    expect(read).toBeLessThan(100);
  });

  it('WinnerSets counts part ETags against its memory budget', () => {
    const isHeld = (parts: number): boolean => {
      const ctx = { options: { heldBytes: 100_000 } } as AppContext;
      const sets = new WinnerSets(ctx, {} as unknown as JobAttempt, []);
      const set = setOf(0, 100);
      const etags = Array.from({ length: parts }, () => '"0123456789abcdef0123456789abcdef"');
      sets.add({ ...set, files: set.files.map((file) => ({ ...file, etags })) });
      return !(Symbol.asyncIterator in sets.withUploads());
    };
    expect([isHeld(1), isHeld(100)]).toEqual([true, false]);
  });
});
