import { writeFileSync } from 'node:fs';
import { afterEach, expect, it, vi } from 'vitest';
import type { Statement } from '../../support/aws-rules/index.js';
import { startCommandLake } from '../../support/daemon/command-lake.js';
import { bucket, closeAllDaemons, staging, type TestJob } from '../../support/memory-daemon/index.js';
import { append, SharedTable } from '../../support/memory-daemon/shared-table.js';
import { Refusal, type S3Double } from '../../support/s3-double/index.js';
import { documentedPolicy } from './documented-policy.js';
import { replace, S3Scene, startDouble, written } from '../s3-scene.js';

afterEach(closeAllDaemons);

const uri = `s3a://${bucket}/tables`;
const everything: Statement = { Action: 's3:*', Resource: '*' };
const deny = (Action: string, key: string): Statement => ({
  Effect: 'Deny',
  Action,
  Resource: `arn:aws:s3:::${bucket}/${key}`,
});
const keysOf = ({ memory }: S3Double): string[] => memory.objects(bucket).map(({ key }) => key);

function without(...actions: string[]): Statement[] {
  return documentedPolicy().map((each) => ({
    ...each,
    Action: [each.Action].flat().filter((action) => !actions.includes(action)),
  }));
}

async function putOld({ memory }: S3Double, ...keys: string[]): Promise<void> {
  for (const key of keys) await memory.put({ bucket, key: `tables/${key}` }, Buffer.from('old'), {});
}

async function hoursAgo(work: () => Promise<void>): Promise<void> {
  vi.setSystemTime(Date.now() - 2 * 3_600_000);
  await work().finally(() => vi.useRealTimers());
}

/** Leaves an append that was killed after its first file. */
function killAppend({ memory }: S3Double, table: string): Promise<void> {
  return hoursAgo(async () => {
    const job = await new SharedTable(memory, `${uri}/${table}`).job(['x', 'y'], append, { token: 'dead' });
    await job.dieHalfway();
  });
}

const files = { a: 'a', b: 'b' };
const jobs: Record<string, (job: TestJob) => Promise<unknown>> = {
  append: (job) => written(job, files, append),
  overwrite: (job) => written(job, files, replace),
  async retry(job) {
    await job.setup(append);
    const failed = job.attempt(0);
    await failed.write('a', 'failed');
    await failed.abort();
    await job.runTask(0, { a: 'speculative' }, 1);
    await job.runTask(0, files, 2);
  },
  rerun: (job) => written(job, files, append),
};

/** The jobs that may fail without each action. All others must succeed. */
const needing: Record<string, readonly string[]> = {
  's3:ListBucket': Object.keys(jobs),
  's3:GetObject': Object.keys(jobs),
  's3:PutObject': Object.keys(jobs),
  's3:DeleteObject': ['overwrite', 'rerun'],
};

const actions = documentedPolicy().flatMap(({ Action }) => Action);
const optional = actions.filter((action) => !(action in needing));

it.each([...actions, optional.join()])(
  'without %s, each job is right, or names the action and is right once it is allowed',
  async (missing) => {
    const double = await startDouble({ policy: without(...missing.split(',')) });
    await putOld(double, ...Object.keys(jobs).map((name) => `${name}/old`));
    await killAppend(double, 'rerun');
    const newJob = await new S3Scene(double, { uri }).serve();
    const run = async (name: string): Promise<string | undefined> => {
      const job = newJob({ destination: `${uri}/${name}` });
      const before = job.visible();
      const error = await jobs[name]!(job)
        .then(() => job.commit())
        .then(() => undefined, String);
      const after = name === 'overwrite' ? files : { old: 'old', ...files };
      expect(job.visible(), name).toEqual(error === undefined ? after : before);
      expect(job.marker() !== undefined, name).toBe(error === undefined);
      return error;
    };
    const failed: string[] = [];
    for (const name of Object.keys(jobs)) {
      const error = await run(name);
      if (error === undefined) continue;
      failed.push(name);
      // Many stores do not name the action, so the daemon's own part of the message must.
      expect(error).toMatch(new RegExp(`needs=\\S*( \\(and )?${missing}\\b`));
    }
    expect(failed).toEqual(needing[missing] ?? []);
    double.options.policy = documentedPolicy();
    for (const name of failed) expect(await run(name)).toBeUndefined();
  },
);

it('each SetupJob warns of the missing permissions, until they are granted', async () => {
  const double = await startDouble({ policy: without('s3:AbortMultipartUpload', 's3:DeleteObject') });
  const newJob = await new S3Scene(double, { uri }).serve();
  const warnings = ['needs=s3:AbortMultipartUpload', 'needs=s3:DeleteObject'].map((text): unknown =>
    expect.stringContaining(text),
  );
  expect(await newJob().setup()).toMatchObject({ warnings });
  const uploads = double.memory.uploads(bucket).length;
  expect(await newJob().setup()).toMatchObject({ warnings });
  expect(double.memory.uploads(bucket)).toHaveLength(uploads);
  double.options.policy = documentedPolicy();
  expect(await newJob().setup()).toMatchObject({ warnings: [] });
});

it('an overwrite replaces files that it may delete but not read', async () => {
  const { s3, source, run } = await startCommandLake();
  const names = ['t/old', 't/new', 't/p=1/_SUCCESS', 'u/old', 'u/a'];
  await hoursAgo(() => putOld(s3, ...names));
  writeFileSync(`${source}/more`, 'more');
  s3.options.policy = [everything, ...names.map((name) => deny('s3:GetObject', `tables/${name}`))];
  expect(await run(`publish ${source} ${uri}/t --mode overwrite`)).toMatchObject({ code: 0 });
  const newJob = await new S3Scene(s3).serve();
  expect(newJob({ destination: `${uri}/t` }).visible()).toEqual({ new: 'new', more: 'more' });
  const job = await written(newJob({ destination: `${uri}/u` }), files, replace);
  await job.commit();
  expect(job.visible()).toEqual(files);
});

it('an append needs the permission to delete _SUCCESS, and no other file', async () => {
  const double = await startDouble();
  await putOld(double, 't/_SUCCESS', 'u/_SUCCESS');
  const newJob = await new S3Scene(double).serve();
  double.options.policy = [
    ...without('s3:DeleteObject'),
    {
      Action: 's3:*',
      Resource: [`${staging}/*`, 'tables/t*/_SUCCESS'].map((key) => `arn:aws:s3:::${bucket}/${key}`),
    },
  ];
  await (await written(newJob({ destination: `${uri}/t` }), files, append)).commit();
  await expect(newJob({ destination: `${uri}/u` }).setup(append)).rejects.toThrow(
    'must delete the old _SUCCESS',
  );
  expect(keysOf(double)).toEqual(expect.arrayContaining(['tables/t/a', 'tables/u/_SUCCESS']));
});

it('the search passes over new staging roots in which the writer may not delete', async () => {
  const { s3, source, run } = await startCommandLake();
  s3.options.policy = [everything, deny('s3:DeleteObject', '.*'), deny('s3:DeleteObject', 'tables/.*')];
  for (let round = 0; round < 2; round++) {
    expect(await run(`publish ${source} ${uri}/db/t --mode overwrite`)).toMatchObject({ code: 0 });
    expect(
      keysOf(s3)
        .filter((key) => !key.startsWith('tables/db/'))
        .map((key) => key.replace(/\w+$/, '')),
    ).toEqual([`${staging}/.commitbridge-check-`, `tables/${staging}/.commitbridge-check-`]);
  }
});

it('a writer that may not delete in the staging root of others stays in their queue, and delays nobody', async () => {
  const { s3, source, run } = await startCommandLake();
  const overwrite = `publish ${source} ${uri}/t --mode overwrite`;
  await run(overwrite);
  s3.options.policy = [everything, deny('s3:DeleteObject', '.*')];
  await run(overwrite);
  expect(await run(overwrite)).toMatchObject({ code: 0, stderr: expect.not.stringMatching(/wait/i) });
  expect(keysOf(s3).filter((key) => key.startsWith('tables/.'))).toEqual([]);
});

it('commands report the jobs whose records have another team’s key, and handle the others', async () => {
  const double = await startDouble();
  const scene = new S3Scene(double);
  const own = await written((await scene.serve())(), files);
  await killAppend(double, 'theirs');
  double.options.before = ({ kind, key }) => {
    if (kind === 'get' && key.includes('/dead/')) throw new Refusal(403, 'AccessDenied', 'no kms:Decrypt');
  };
  const { code, stdout } = await scene.run('jobs', 'list', '--json');
  expect(code).toBe(0);
  expect(
    stdout
      .trim()
      .split('\n')
      .map((line): unknown => JSON.parse(line)),
  ).toMatchObject([
    { token: own.token, state: 'undecided' },
    { token: 'dead', state: 'unreadable', description: expect.stringContaining('kms:Decrypt') },
  ]);
  expect(await scene.run('jobs', 'list', '--prefix', uri)).toMatchObject({
    code: 0,
    stderr: expect.stringMatching(/skipped \(1\). One is dead: .*kms:Decrypt/),
  });
  await own.commit();
  const theirs = (): string[] => keysOf(double).filter((key) => /dead|theirs/.test(key));
  const before = theirs();
  expect((await scene.run('gc', '--json')).stdout).toMatch(/"dead".*kms:Decrypt/s);
  expect((await scene.run('jobs', 'repair', 'dead')).stderr).toContain('kms:Decrypt');
  expect(theirs()).toEqual(before);
});
