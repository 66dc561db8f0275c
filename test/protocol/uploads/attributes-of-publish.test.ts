import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, it, onTestFinished } from 'vitest';
import type { JobOptions } from '../../../src/client/api.js';
import { runJob } from '../../../src/index.js';
import { runInProcess } from '../../support/daemon/command.js';
import { bucket, closeAllDaemons, startMemoryDaemon } from '../../support/memory-daemon/index.js';
import { S3Scene, startDouble } from '../s3-scene.js';

afterEach(closeAllDaemons);

const table = `s3://${bucket}/t`;
const flags = [
  '--content-type',
  'text/csv',
  '--content-encoding',
  'gzip',
  '--cache-control',
  'no-cache',
  '--tag',
  'b=1=2',
  '--tag',
  'A=',
  '--metadata',
  'run=1, 2',
];
const expected = {
  attributes: {
    contentType: 'text/csv',
    contentEncoding: 'gzip',
    cacheControl: 'no-cache',
    tags: [
      { key: 'A', value: '' },
      { key: 'b', value: '1=2' },
    ],
  },
  metadata: { run: '1, 2' },
};

function source(): string {
  const directory = mkdtempSync(join(tmpdir(), 'commitbridge-source-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  writeFileSync(join(directory, 'a'), 'rows');
  return directory;
}

it('`publish` without a daemon applies the object attributes given as flags', async () => {
  const double = await startDouble();
  const result = await new S3Scene(double).run('publish', source(), table, ...flags);
  expect(result.code, result.stderr).toBe(0);
  expect(double.memory.peek({ bucket, key: 't/a' })).toMatchObject(expected);
});

it('`publish` through a daemon applies the object attributes given as flags', async () => {
  const { address, memory } = await startMemoryDaemon();
  const result = await runInProcess(['publish', source(), table, '--daemon', address, ...flags], {});
  expect(result.code, result.stderr).toBe(0);
  expect(memory.peek({ bucket, key: 't/a' })).toMatchObject(expected);
});

it.each([
  [['--tag', 'a'], '--tag takes KEY=VALUE'],
  [['--tag', 'a=1', '--tag', 'a=2'], 'twice'],
  [['--content-type', 'a\r\nb', '--dry-run'], 'U+000D'],
])('`publish` rejects the flags %j', async (given, message) => {
  const result = await new S3Scene(await startDouble()).run('publish', source(), table, ...given);
  expect([result.code, result.stderr]).toEqual([2, expect.stringContaining(message)]);
});

it.each<[object, string]>([
  [{ tags: new Map([['a', 'b']]) }, 'tags must be a plain object'],
  [{ metadata: { run: 7 } }, 'metadata.run must be a string'],
])('runJob rejects the options %o', async (options, message) => {
  const { address: daemon } = await startMemoryDaemon();
  const job = runJob(table, { daemon, ...(options as JobOptions) }, () => Promise.resolve());
  await expect(job).rejects.toThrow(message);
});
