import { mkdirSync, writeFileSync } from 'node:fs';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { StoreError } from '../../../src/ports/object-store.js';
import { startCommandLake } from '../../support/daemon/command-lake.js';
import {
  bucket,
  closeAllDaemons,
  expectError,
  startMemoryDaemon,
  TestJob,
  type MemoryDaemon,
  type wire,
} from '../../support/memory-daemon/index.js';

const partitions = {
  conflictMode: 'CONFLICT_MODE_REPLACE',
  conflictScope: 'CONFLICT_SCOPE_PARTITIONS',
} as const;

let daemon: MemoryDaemon;
beforeEach(async () => {
  daemon = await startMemoryDaemon();
});
afterEach(closeAllDaemons);

async function prepare(
  old: string[],
  written: string[],
  options: wire.JobOptions = partitions,
): Promise<TestJob> {
  const job = new TestJob(daemon.client, daemon.memory, { destination: `s3a://${bucket}/t` });
  for (const name of old) await daemon.memory.put({ bucket, key: `t/${name}` }, Buffer.from('old'), {});
  await job.setup(options);
  await job.runTask(0, Object.fromEntries(written.map((name) => [name, 'new'])));
  return job;
}

const names = (job: TestJob): string[] => Object.keys(job.visible()).sort();
const warningsOf = async (job: TestJob): Promise<readonly string[]> => (await job.commit()).warnings ?? [];

it.each([
  ['p=New York', 'p=New%20York'],
  ['p=Z%c3%bcrich', 'p=Zürich'],
  ['p=50%', 'p=50%25'],
  ['a b=x', 'a%20b=x'],
  ['p=a b/day=2026-01-02/q=c:d', 'p=a%20b/day=2026-01-02/q=c%3Ad'],
])('a table with %s refuses an overwrite of %s', async (old, own) => {
  const job = await prepare([`${old}/old`], [`${own}/new`]);
  await expect(job.commit()).rejects.toThrow(`"${old}" is another spelling`);
  expect(names(job)).toEqual([`${old}/old`]);
});

it.each([
  ['p=True', 'p=true'],
  ['p=1.0', 'p=1'],
  ['p=01', 'p=1'],
  ['p=1e-07', 'p=1.0E-7'],
  ['p=2026-01-02 03%3A04%3A05.6', 'p=2026-01-02%2003%3A04%3A05.600000'],
  ['p=2026-01-02 03:00:00+01:00', 'p=2026-01-02%2002%3A00%3A00.000000Z'],
])('a table keeps %s with a warning in an overwrite of %s', async (old, own) => {
  const job = await prepare([`${old}/old`], [`${own}/new`]);
  expect(await warningsOf(job)).toEqual([expect.stringContaining(`kept "${old}"`)]);
  expect(names(job)).toHaveLength(2);
});

it.each([
  ['p=10/old', 'p=1'],
  ['q=01/old', 'p=1'],
  ['p=0e1/old', 'p=0e2'],
  ['p=%E8/old', 'p=%E9'],
  ['p=a+b/old', 'p=a b'],
  ['p=9007199254740993/old', 'p=9007199254740992'],
  ['p=2026-01-02 03:04:05.000001/old', 'p=2026-01-02 03:04:05'],
  ['p=a b/q=x/old', 'p=a%20b/q=y'],
  ['p=a b/.old.crc', 'p=a%20b'],
])('the file %s does not concern an overwrite of %s', async (old, own) => {
  expect(await warningsOf(await prepare([old], [`${own}/new`]))).toEqual([]);
});

it('a job with a catalog gets only a warning, which counts the directories', async () => {
  const options = { ...partitions, allowOtherLocations: true };
  const job = await prepare(['p=a%20b/old', 'p=c%20d/old'], ['p=a b/new', 'p=c d/new'], options);
  expect(await warningsOf(job)).toEqual([expect.stringContaining('one of 2')]);
});

it('mode fail refuses a partition that exists in another spelling', async () => {
  const job = await prepare(['p=a b/old'], ['p=a%20b/new'], {
    ...partitions,
    conflictMode: 'CONFLICT_MODE_FAIL',
  });
  await expectError(job.commit(), 'DESTINATION_EXISTS');
});

it('a job that removes and rewrites a partition is checked like an overwrite', async () => {
  const job = await prepare(['p=a b/old'], ['p=a%20b/new'], {});
  await job.client.addRemovals({ job: job.ref, directories: ['p=a%20b'] });
  await expectError(job.commit(), 'DESTINATION_EXISTS');
});

it.each([{ directories: ['p=a b'] }, { files: ['p=a b/old'] }])(
  'a job that removes the other spelling with %j commits',
  async (removals) => {
    const job = await prepare(['p=a b/old'], ['p=a%20b/new']);
    await job.client.addRemovals({ job: job.ref, ...removals });
    expect([await warningsOf(job), names(job)]).toEqual([[], ['p=a%20b/new']]);
  },
);

it('a job may replace both spellings', async () => {
  const job = await prepare(['v=1.1/old', 'v=1.10/old'], ['v=1.1/new', 'v=1.10/new']);
  expect([await warningsOf(job), names(job)]).toEqual([[], ['v=1.1/new', 'v=1.10/new']]);
});

it.each([
  [0, ['day=2026-01-02/city=Oslo/new']],
  [1, ['day=1/new', 'day=2/new']],
])('the table is listed %d times for %j', async (count, written) => {
  const job = await prepare([], written);
  let listings = 0;
  daemon.faults.watch(({ op, key }) => {
    if (op === 'list' && key === 't/') listings++;
    return undefined;
  });
  await job.commit();
  expect(listings).toBe(count);
});

it.each([
  ['t/', 'before'],
  ['t/', 'after'],
  ['t/p=a b/', 'before'],
  ['t/p=a b/', 'after'],
] as const)('a listing of %s that fails %s its effect is repeated by the next call', async (prefix, when) => {
  const job = await prepare(['p=a b/old'], ['p=a%20b/new']);
  daemon.faults.watch(({ op, key }) => (op === 'list' && key === prefix ? { fail: when } : undefined));
  await expectError(job.commit(), 'STORE_UNAVAILABLE');
  daemon.faults.watch();
  await expectError(job.commit(), 'DESTINATION_EXISTS');
});

it('a writer that may list only its own partition commits', async () => {
  const job = await prepare(['p=1/old'], ['p=1/new']);
  const list = daemon.memory.list.bind(daemon.memory);
  daemon.memory.list = (name, prefix, page) =>
    prefix === 't/' ? Promise.reject(new StoreError('access-denied', 'denied')) : list(name, prefix, page);
  await job.commit();
  expect(names(job)).toEqual(['p=1/new']);
});

it.each(['p=New York', 'p=New%20York'])(
  'if both spellings have data, %s is replaced with a warning',
  async (own) => {
    const job = await prepare(['p=New York/old', 'p=New%20York/old'], [`${own}/new`]);
    expect(await warningsOf(job)).toEqual([expect.stringContaining('another spelling')]);
    expect(names(job).filter((name) => name.startsWith(own))).toEqual([`${own}/new`]);
  },
);

it.each([
  ['p=9.0', 'p=9'],
  ['p=9', 'p=9.00'],
  ['p=New%20York', 'p=New York'],
  ['p=Zürich', 'p=Z%C3%BCrich'],
  ['p=a b%3Aü', 'p=a%20b%3A%C3%BC'],
  ['p=a%20b,c', 'p=a b,c'],
  ['p=2026-01-02 03%3A04%3A05', 'p=2026-01-02%2003%3A04%3A05.000000'],
  ['ship city=Rome', 'ship%20city=Rome'],
  ['ship%20city=1', 'ship city=1'],
])('in a table of many pages, an overwrite finds %s for %s without listing them all', async (old, own) => {
  const others = Array.from({ length: 40 }, (_, index) => `p=${1_000 + index}/old`);
  // The other partitions of that day fill the first pages of its listing.
  for (const minute of [1, 2, 3, 4]) others.push(`p=2026-01-02 00%3A0${minute}%3A00/old`);
  const job = await prepare([...others, `${old}/old`], [`${own}/new`]);
  const list = daemon.memory.list.bind(daemon.memory);
  let listings = 0;
  daemon.memory.list = (name, prefix, page) => {
    if (prefix.startsWith('t/')) listings++;
    return list(name, prefix, { ...page, maxKeys: 2 });
  };
  expect(await warningsOf(job).then(String, String)).toContain(`"${old}"`);
  expect(listings).toBeLessThan(12);
});

it.each([
  ['another spelling', 'p=a%20b/old', '--mode overwrite --scope partitions'],
  ['unique file names', 'new', '--manifest'],
])('a dry run of publish fails like the run, which says "%s"', async (text, old, options) => {
  const { s3, source, run } = await startCommandLake();
  await s3.memory.put({ bucket: 'lake', key: `t/${old}` }, Buffer.from('old'), {});
  mkdirSync(`${source}/p=a b`);
  writeFileSync(`${source}/p=a b/new`, 'new');
  for (const more of [' --dry-run', '']) {
    const { code, stderr } = await run(`publish ${source} s3://lake/t ${options}${more}`);
    expect([code, stderr]).toEqual([3, expect.stringContaining(text)]);
  }
});
