import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { runJob, type JobOptions } from '../../../src/index.js';
import { Daemon } from '../../support/daemon/daemon.js';
import { s3Lake } from './lakes.js';

let lake: Awaited<ReturnType<typeof s3Lake>>;
let daemon: Daemon;

beforeAll(async () => {
  lake = await s3Lake();
  daemon = await Daemon.serve(lake.keys);
});

afterAll(async () => {
  await daemon.stop();
  await lake.stop();
});

/** versitygw's DELETE removes the file and then its metadata, which may by then belong to a concurrent PUT. */
function loseEtag(key: string): Promise<void> {
  return rm(join(lake.serverDirectory, 'metadata/lake', key), { recursive: true });
}

function write(
  directory: string,
  path: string,
  options: JobOptions = {},
  beforeCommit?: () => Promise<void>,
) {
  return runJob(`${lake.uri}/${directory}`, { daemon: daemon.endpoint, ...options }, async (job) => {
    await job.writeFile(path, path);
    await beforeCommit?.();
  });
}

async function namesIn(table: string): Promise<string[]> {
  return (await lake.list(table)).map((key) => key.slice(table.length + 1));
}

const jobs: [string, JobOptions, string[]][] = [
  ['append', {}, ['_SUCCESS', 'p=0/new', 'p=0/old']],
  ['keyed-append', { idempotencyKey: 'key' }, ['_SUCCESS', 'p=0/new', 'p=0/old']],
  ['overwrite', { conflictMode: 'replace' }, ['_SUCCESS', 'p=0/new']],
  ['partition-overwrite', { conflictMode: 'replace', conflictScope: 'partitions' }, ['_SUCCESS', 'p=0/new']],
  ['append-without-marker', { successMarker: false }, ['p=0/new', 'p=0/old']],
];

it.each(jobs)(
  '%s commits if the success marker has lost its ETag before the setup',
  async (name, options, names) => {
    const table = `before/${name}`;
    await write(table, 'p=0/old');
    await loseEtag(`${table}/_SUCCESS`);
    await write(table, 'p=0/new', options);
    expect(await namesIn(table)).toEqual(names);
  },
);

it.each(jobs)(
  '%s commits if another job leaves a marker without an ETag meanwhile',
  async (name, options, names) => {
    const table = `during/${name}`;
    await write(table, 'p=0/new', options, async () => {
      await write(table, 'p=0/old');
      await loseEtag(`${table}/_SUCCESS`);
    });
    expect(await namesIn(table)).toEqual(names);
  },
);

it("an overwrite deletes a partition's marker that has no ETag", async () => {
  await write('nested/p=0', 'old');
  await loseEtag('nested/p=0/_SUCCESS');
  await write('nested', 'p=1/new', { conflictMode: 'replace' });
  expect(await namesIn('nested')).toEqual(['_SUCCESS', 'p=1/new']);
});
