import { setImmediate as turn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { SystemRandom } from '../../../src/adapters/system/random.js';
import type { Job } from '../../../src/app/records/job.js';
import { RecordGroups } from '../../../src/app/task-records/record-groups.js';
import type { PendingSet } from '../../../src/core/records/attempt-record.js';
import type { Clock } from '../../../src/ports/clock.js';

function setUp() {
  const timers = new Set<() => void>();
  const after = (_ms: number, run: () => void) => {
    timers.add(run);
    return () => void timers.delete(run);
  };
  const puts: { records: number; resolve: (key: string) => void; reject: (error: Error) => void }[] = [];
  const writeRecordGroup: Job['writeRecordGroup'] = (_start, _sequence, { pendingsets }) =>
    new Promise((resolve, reject) => puts.push({ records: pendingsets.length, resolve, reject }));
  const groups = new RecordGroups({ after } as unknown as Clock, new SystemRandom(), () => undefined);
  const answers: string[] = [];
  const write = (task: string, { bytes = 1, name = 'job', files = [{}] } = {}) => {
    groups
      .write({ name, writeRecordGroup } as Job, { files } as unknown as PendingSet, new Uint8Array(bytes))
      .then(
        () => answers.push(task),
        () => answers.push(`${task} failed`),
      );
  };
  return { write, puts, answers, timers, sizes: () => puts.map(({ records }) => records) };
}

it('the first task record is written immediately, and records that arrive during that PUT share the next PUT', async () => {
  const { write, puts, answers, timers, sizes } = setUp();
  for (const task of ['a', 'b', 'c']) write(task);
  await turn();
  expect([sizes(), answers]).toEqual([[1], []]);
  puts[0]!.resolve('first');
  await turn();
  expect([sizes(), answers]).toEqual([[1, 2], ['a']]);
  write('d');
  puts[1]!.reject(new Error('refused'));
  await turn();
  puts[2]!.resolve('third');
  await turn();
  expect(answers).toEqual(['a', 'b failed', 'c failed', 'd']);
  expect(timers.size).toBe(0);
});

it('records of tasks without uploads start a second concurrent PUT once three are queued, and a third once five are', async () => {
  const { write, puts, answers, sizes } = setUp();
  for (const task of 'abcdefghij') write(task, { files: [] });
  expect(sizes()).toEqual([1, 3, 5]);
  puts[1]!.resolve('second');
  await turn();
  expect([sizes(), answers.join('')]).toEqual([[1, 3, 5, 1], 'bcd']);
});

it('records of tasks with uploads never start an extra concurrent PUT, but join one that other tasks start', () => {
  const { write, sizes } = setUp();
  for (const task of 'abcdefghij') write(task);
  for (const task of 'kl') write(task, { files: [] });
  expect(sizes()).toEqual([1]);
  write('m', { files: [] });
  expect(sizes()).toEqual([1, 12]);
});

it('a hanging PUT of task records delays only partial batches of the same job, and only until a timeout', () => {
  const { write, timers, sizes } = setUp();
  write('hangs');
  write('a', { name: 'other' });
  write('b');
  write('c', { bytes: 256 * 1024 });
  write('d');
  expect(sizes()).toEqual([1, 1, 2]);
  for (const run of timers) run();
  expect(sizes()).toEqual([1, 1, 2, 1]);
});
