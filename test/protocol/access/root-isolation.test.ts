import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { Refusal, type KnownCall } from '../../support/aws-rules/index.js';
import { runInProcess } from '../../support/daemon/command.js';
import { expectError } from '../../support/memory-daemon/index.js';
import { replace, S3Scene, startDouble, written } from '../s3-scene.js';

const inBuckets = [{ uri: 's3://ads/tables' }, { uri: 's3://lake/tables' }];
const inPrefixes = ['tables', 'ads'].map((team) => ({
  uri: `s3://lake/${team}`,
  staging: `s3://lake/${team}/.state`,
}));

/** Two teams on one store. `breakAds` applies a fault to every request for the first one. */
async function twoTeams(roots: readonly object[]) {
  const double = await startDouble({ buckets: ['ads', 'lake'] });
  const scene = new S3Scene(
    double,
    {},
    {
      COMMITBRIDGE_ROOTS: JSON.stringify(roots.map((root) => ({ ...root, store: 'main' }))),
      COMMITBRIDGE_RETRY_ATTEMPTS: '1',
    },
  );
  const breakAds = (fault: (call: KnownCall) => unknown): void => {
    double.options.before = (call) =>
      call.bucket === 'ads' || call.key.startsWith('ads/') ? fault(call) : undefined;
  };
  return { scene, breakAds };
}

const refuse = (status: number, code: string) => (): never => {
  throw new Refusal(status, code);
};

it('a team whose prefix is denied at startup does not stop the other team in its bucket', async () => {
  const { scene, breakAds } = await twoTeams(inPrefixes);
  breakAds(refuse(403, 'AccessDenied'));
  const newJob = await scene.serve();
  await expectError(newJob({ destination: 's3://lake/ads/t' }).setup(), 'STORE_ACCESS_DENIED');
  const job = await written(newJob(), { a: 'a' });
  await job.commit();
  expect(job.visible()).toEqual({ a: 'a' });
});

it('a bucket without a conditional PUT fails only its own jobs', async () => {
  const { scene, breakAds } = await twoTeams(inBuckets);
  breakAds(({ headers }) => 'if-none-match' in headers && refuse(501, 'NotImplemented')());
  const newJob = await scene.serve();
  await expectError(newJob({ destination: 's3://ads/tables/t' }).setup(), 'UNSUPPORTED');
  const job = await written(newJob(), { a: 'a' });
  await job.commit();
  expect(job.visible()).toEqual({ a: 'a' });
});

it('a job sends no request to the bucket of another root, which might hang', async () => {
  const { scene } = await twoTeams(inBuckets);
  await (await written((await scene.serve())(), { a: 'a' })).commit();
  expect(scene.double.log.filter(({ bucket }) => bucket === 'ads')).toHaveLength(0);
});

it.each([
  [403, 'AccessDenied', 1],
  [503, 'ServiceUnavailable', 4],
])(
  'jobs and gc work in the other roots of a bucket that returns %i, and report it',
  async (status, name, code) => {
    const { scene, breakAds } = await twoTeams(inBuckets.map((root) => ({ ...root, staging: 'auto' })));
    const { token } = await written((await scene.serve())(), { a: 'a' });
    breakAds(refuse(status, name));
    const incomplete = {
      code,
      stderr: expect.stringMatching(/staging root \S*ads\S+ was skipped/) as unknown,
    };

    const listed = await scene.run('jobs', 'list');
    expect(listed).toMatchObject(incomplete);
    expect(listed.stdout).toContain(token);
    const collected = await scene.run('gc', '--yes', '--json');
    expect(collected).toMatchObject(incomplete);
    expect(JSON.parse(collected.stdout)).toMatchObject({ seen: 1 });
    expect(await scene.run('jobs', 'show', 'unknown-job')).toMatchObject(incomplete);
    expect(await scene.run('jobs', 'abort', token)).toMatchObject({ code: 0 });
    expect(scene.double.memory.uploads()).toEqual([]);
  },
);

it('a missing directory does not keep the uploads of another root on the disk from being listed', async () => {
  const home = mkdtempSync(join(tmpdir(), 'commitbridge-roots-'));
  onTestFinished(() => rmSync(home, { recursive: true }));
  mkdirSync(join(home, 'lake'));
  const roots = ['lake', 'unmounted'].map((name) => ({ uri: `file://${home}/${name}`, store: 'disk' }));
  const env = { COMMITBRIDGE_STORES_DISK_TYPE: 'file', COMMITBRIDGE_ROOTS: JSON.stringify(roots) };
  expect(await runInProcess(['uploads', 'list', '--prefix', `file://${home}/lake`], env)).toMatchObject({
    code: 0,
  });
});

it.each([
  ['an unrelated root', 0, inBuckets],
  [
    'an inner root',
    1,
    [{ uri: 's3://lake/tables' }, { uri: 's3://lake/tables/in', staging: 's3://ads/state' }],
  ],
  ['an outer root', 1, [{ uri: 's3://lake/tables' }, { uri: 's3://lake', staging: 's3://ads/state' }]],
  ['earlier jobs', 1, [{ uri: 's3://lake/tables', formerStaging: ['s3://ads/state'] }]],
  ['a root that may have been removed', 1, [{ uri: 's3://lake/other' }, { uri: 's3://ads' }]],
])('if the staging root of %s is denied, --prefix exits with %i', async (_name, code, roots) => {
  const { scene, breakAds } = await twoTeams(roots);
  breakAds(refuse(403, 'AccessDenied'));
  expect(await scene.run('jobs', 'list', '--prefix', 's3://lake/tables')).toMatchObject({ code });
  expect(await scene.run('gc', '--yes', '--prefix', 's3://lake/tables')).toMatchObject({ code });
});

it('gc --prefix keeps an upload whose owner may be in a denied staging root', async () => {
  const { scene, breakAds } = await twoTeams(inBuckets);
  const { memory } = scene.double;
  await written((await scene.serve())(), { a: 'a' });
  await memory.deleteMany(
    'lake',
    memory.objects('lake').map(({ key }) => key),
  );
  const gc = () => scene.run('gc', '--yes', '--older-than', '0s', '--prefix', 's3://lake/tables');
  breakAds(refuse(403, 'AccessDenied'));
  expect(await gc()).toMatchObject({ code: 1, stderr: expect.stringContaining('was skipped') as unknown });
  expect(memory.uploads()).toHaveLength(1);
  breakAds(() => undefined);
  expect(await gc()).toMatchObject({ code: 0 });
  expect(memory.uploads()).toEqual([]);
});

it('a root whose search was denied at startup refuses to overwrite beside a nearer staging root until a restart', async () => {
  const { scene, breakAds } = await twoTeams(inBuckets.map((root) => ({ ...root, staging: 'auto' })));
  const marker = { bucket: 'ads', key: 'tables/.commitbridge/jobs/.staging-root' };
  await scene.double.memory.put(marker, new Uint8Array(), {});
  breakAds(refuse(403, 'AccessDenied'));
  const newJob = await scene.serve();
  breakAds(() => undefined);
  const table = { destination: 's3://ads/tables/t' };
  await expectError(newJob(table).setup(replace), 'UNSUPPORTED');
  await (await scene.serve())(table).setup(replace);
});
