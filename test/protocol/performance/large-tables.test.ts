import { afterEach, expect, it } from 'vitest';
import {
  bucket,
  closeAllDaemons,
  startMemoryDaemon,
  TestJob,
  type wire,
} from '../../support/memory-daemon/index.js';
import { countRounds, type Cost } from '../../support/memory-daemon/rounds.js';

afterEach(closeAllDaemons);

const times = (count: number, name: (number: string) => string): string[] =>
  Array.from({ length: count }, (_, index) => name(String(index).padStart(5, '0')));

/** Commits a job, and also counts the data files in the table afterwards. */
async function costOf(
  old: readonly string[],
  written: readonly string[],
  options: wire.JobOptions,
  pageSize = 1_000,
): Promise<Cost & { files: number }> {
  const daemon = await startMemoryDaemon({ completeConcurrency: 256 });
  const { memory, faults } = daemon;
  const list = memory.list.bind(memory);
  memory.list = (name, prefix, page) => list(name, prefix, { maxKeys: pageSize, ...page });
  for (const name of old) await memory.put({ bucket, key: `t/${name}` }, new Uint8Array(), {});
  const job = new TestJob(daemon.client, memory, { destination: `s3a://${bucket}/t` });
  await job.setup(options);
  const attempt = job.attempt(0);
  for (let start = 0; start < written.length; start += 50)
    await Promise.all(written.slice(start, start + 50).map((name) => attempt.write(name, 'new')));
  await job.client.commitTask(attempt.header, attempt.files);

  const cost = await countRounds(faults, () => job.commit());
  return { ...cost, files: Object.keys(job.visible()).length };
}

it.each([100, 1_000])('an overwrite of %d partitions takes at most 40 rounds', async (count) => {
  const cost = await costOf(
    times(2 * count, (day) => `day=${day}/old`),
    times(count, (day) => `day=${day}/new`),
    {
      conflictMode: 'CONFLICT_MODE_REPLACE',
      conflictScope: 'CONFLICT_SCOPE_PARTITIONS',
    },
  );
  expect(cost.files).toBe(2 * count);
  expect(cost.rounds).toBeLessThanOrEqual(40);
  expect(cost.requests).toBeLessThanOrEqual(3 * count + 30);
});

// With pages of 10 keys, these tables have as many pages as tables of 100,000 and 1,000,000 files on S3.
it.each([
  ['a flat table', 1_000, '-'],
  ['a flat table', 10_000, '-'],
  ['200 partitions', 1_000, '/'],
  ['200 partitions', 10_000, '/'],
])('an append of 200 files to %s with %d files takes at most 25 rounds', async (_, count, separator) => {
  const starts = times(200, (task) => `part-${task}${separator}`);
  const old = starts.flatMap((start) => times(count / 200, (run) => start + run));
  const cost = await costOf(
    old,
    starts.map((start) => `${start}new`),
    {},
    10,
  );
  expect(cost.files).toBe(count + 200);
  expect(cost.rounds).toBeLessThanOrEqual(25);
  expect(cost.requests).toBeLessThanOrEqual(2 * 200 + 30);
});
