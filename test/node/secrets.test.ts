import { inspect } from 'node:util';
import { expect, it } from 'vitest';
import { runJob } from '../../src/index.js';

it.each([
  ['s3:/key:hunter2/a@b@lake/t', {}, '"s3:/…@lake/t" looks like a mistyped URI'],
  ['https:/127.0.0.1/t?sig=hunter2', {}, '"https:/127.0.0.1/t?…" looks like a mistyped URI'],
  ['s3://lake/t', { daemon: 'http://user:hunter2@127.0.0.1:1' }, '"http://…@127.0.0.1:1" is not a daemon'],
])('runJob rejects %s with %j, and its error shows no secret', async (destination, options, message) => {
  const error = await runJob(destination, options, () => undefined).catch((thrown: unknown) => thrown);
  expect(String(error)).toContain(message);
  expect(inspect(error, { depth: null })).not.toContain('hunter2');
});
