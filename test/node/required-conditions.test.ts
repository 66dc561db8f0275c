import { writeFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { requireIfMatchOnDeletes, requireIfNoneMatch } from '../support/aws-rules/index.js';
import { startCommandLake } from '../support/daemon/command-lake.js';
import { bucket } from '../support/memory-daemon/index.js';
import type { S3Double } from '../support/s3-double/index.js';
import { replace, S3Scene, startDouble, written } from '../protocol/s3-scene.js';

const keysIn = ({ memory }: S3Double, prefix: string): string[] =>
  memory.objects('lake').flatMap(({ key }) => (key.startsWith(prefix) ? key : []));

it('under a policy that requires If-None-Match, a job that reuses a name is rolled back', async () => {
  const double = await startDouble({ before: requireIfNoneMatch('t/') });
  const newJob = await new S3Scene(double).serve();
  const write = (files: Record<string, string>, options = {}) =>
    written(newJob({ destination: `s3a://${bucket}/t` }), files, options);
  const first = await write({ same: 'old' });
  await first.commit();
  expect(first.marker()).toBeDefined();

  const job = await write({ added: 'new', same: 'new' }, replace);
  await expect(job.commit()).rejects.toThrow(/was rolled back.*If-None-Match/);
  expect([job.visible(), job.openUploads()]).toEqual([{ same: 'old' }, []]);

  await (await write({ next: 'new' }, replace)).commit();
  expect(job.visible()).toEqual({ next: 'new' });
});

it('under that policy, publish rolls back small files too', async () => {
  const { s3, source, run } = await startCommandLake();
  await s3.memory.put({ bucket: 'lake', key: 't/new' }, Buffer.from('old'), {});
  s3.options.before = requireIfNoneMatch('t/');
  writeFileSync(`${source}/added`, 'new');
  const { stderr } = await run(`publish ${source} s3://lake/t`);
  expect(stderr).toMatch(/If-None-Match.*STORE_ACCESS_DENIED\). Nothing was published/);
  expect(keysIn(s3, 't/')).toEqual(['t/new']);
});

it.each([
  ['the table', 't/', 0, /^warn .*file of a job: .*denies overwrites.*If-None-Match/m],
  ['the bucket', '', 1, /^failed .*a policy requires If-None-Match on writes to s3:\/\/lake\/.commitbridge/m],
])('check names a policy that requires If-None-Match in %s', async (_, prefix, code, finding) => {
  const { s3, run } = await startCommandLake();
  s3.options.before = requireIfNoneMatch(prefix);
  const result = await run('check s3://lake/t');
  expect(result).toMatchObject({ code, stdout: expect.stringMatching(finding) as unknown });
  expect([result.stdout.includes('rejected the credentials'), keysIn(s3, '')]).toEqual([false, []]);
});

it('under a policy that requires If-Match on deletes, check and an overwrite leave nothing behind', async () => {
  const { s3, source, run } = await startCommandLake();
  s3.options.before = requireIfMatchOnDeletes;
  expect(await run('check s3://lake/t')).toMatchObject({ code: 0 });
  expect(keysIn(s3, '.commitbridge/jobs/.commitbridge-check')).toEqual([]);
  await s3.memory.put({ bucket: 'lake', key: 't/old' }, Buffer.from('old'), {});
  expect(await run(`publish ${source} s3://lake/t --mode overwrite`)).toMatchObject({ code: 0 });
  expect(keysIn(s3, 't/')).toEqual(['t/_SUCCESS', 't/new']);
  expect(keysIn(s3, '').filter((key) => /-check-|\.queue\/publish/.test(key))).toEqual([]);
});
