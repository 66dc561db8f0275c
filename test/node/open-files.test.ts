import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { startCommandLake } from '../support/daemon/command-lake.js';
import { mainFile } from './lakes.js';

it('publish stays within a low limit of open files', async () => {
  const { s3, source } = await startCommandLake();
  for (let index = 0; index < 200; index++) writeFileSync(`${source}/${index}`, Buffer.alloc(20_000));
  const publish = [process.execPath, mainFile, 'publish', source, 's3://lake/t', '--set', 'retry.attempts=1'];
  const limited = ['-c', 'ulimit -n 128 && exec "$@"', 'sh', ...publish];
  const { stdout, stderr } = await promisify(execFile)('sh', limited);
  expect([stdout, stderr]).toEqual([expect.stringContaining('Published 201 files'), '']);
  expect(s3.memory.objects('lake').filter(({ key }) => key.startsWith('t/'))).toHaveLength(202);
});
