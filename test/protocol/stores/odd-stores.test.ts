import { afterEach, describe, expect, it } from 'vitest';
import { startServed, type Settings } from '../../support/daemon/served-daemon.js';
import { sendPartByFetch } from '../../conformance/put-by-fetch.js';
import {
  bucket,
  DaemonClient,
  expectError,
  TestJob,
  type TestJobOptions,
} from '../../support/memory-daemon/index.js';
import { S3Double, type Oddity, type S3DoubleOptions } from '../../support/s3-double/index.js';

const stops: (() => unknown)[] = [];
afterEach(async () => {
  for (const stop of stops.splice(0).reverse()) await stop();
});

interface Scene {
  readonly double: S3Double;
  readonly client: DaemonClient;
  /** Creates a job on a real `serve` daemon that has no capability overrides for the store. */
  job(options?: TestJobOptions): TestJob;
}

async function start({
  settings,
  ...options
}: Partial<S3DoubleOptions> & { readonly settings?: Settings }): Promise<Scene> {
  const double = await S3Double.start({ buckets: [bucket], ...options });
  stops.push(() => double.stop());
  const daemon = await startServed({
    COMMITBRIDGE_STORES_MAIN_TYPE: 's3',
    COMMITBRIDGE_STORES_MAIN_ENDPOINT: double.endpoint,
    COMMITBRIDGE_STORES_MAIN_CREDENTIALS_ACCESS_KEY_ID: double.accessKey,
    COMMITBRIDGE_STORES_MAIN_CREDENTIALS_SECRET_ACCESS_KEY: double.secretKey,
    COMMITBRIDGE_ROOTS: `[{uri: s3a://${bucket}/, store: main}]`,
    ...settings,
  });
  stops.push(() => daemon.stop());
  const client = new DaemonClient(daemon.address);
  stops.push(() => client.close());
  return {
    double,
    client,
    job: (more) => new TestJob(client, double.memory, { sendPart: sendPartByFetch, ...more }),
  };
}

const small = 'five!';
const large = '0123456789abcdef'.repeat((40 / 16) * 1024 * 1024);

describe.each<{ oddities: Oddity[]; settings?: Settings }>([
  { oddities: [] },
  { oddities: ['ignores-if-match-on-delete'] },
  { oddities: ['equal-parts'] },
  { oddities: ['object-lock'] },
  { oddities: ['archives'], settings: { COMMITBRIDGE_STORES_MAIN_STORAGE_CLASS: 'GLACIER' } },
  {
    oddities: ['wants-acl'],
    settings: { COMMITBRIDGE_STORES_MAIN_ACL: 'bucket-owner-full-control' },
  },
  { oddities: ['conflicts-once'] },
  { oddities: ['elsewhere'] },
  { oddities: ['requester-pays'], settings: { COMMITBRIDGE_STORES_MAIN_REQUESTER_PAYS: 'true' } },
])('a store with the oddities $oddities', (store) => {
  it('a job on a nonstandard store publishes a 5-byte and a 40 MiB file intact, and can overwrite the small file', async () => {
    const { job: newJob } = await start(store);
    const job = newJob();
    await job.setup();
    await job.runTask(0, { small, large });
    await job.commit();
    const visible = job.visible();
    expect(visible['small']).toBe(small);
    expect(visible['large'] === large).toBe(true);

    const next = newJob({ destination: job.destination });
    await next.setup();
    await next.runTask(0, { small: 'other' });
    await next.commit();
    expect(next.visible()['small']).toBe('other');
  });

  it('an overwrite keeps an object that another writer puts at an old key during the commit', async () => {
    let putForeign = (): unknown => undefined;
    const { double, job: newJob } = await start({
      ...store,
      before: ({ method, query }) => method === 'POST' && query.has('uploadId') && putForeign(),
    });
    const old = newJob();
    await old.setup();
    await old.runTask(0, { kept: 'old', gone: 'old' });
    await old.commit();

    const { destination } = old;
    const job = newJob({ destination });
    await job.setup({ conflictMode: 'CONFLICT_MODE_REPLACE' });
    await job.runTask(0, { new: 'new' });
    const key = `${destination.replace(`s3a://${bucket}/`, '')}/kept`;
    putForeign = () => double.memory.put({ bucket, key }, Buffer.from('foreign'), {});
    await job.commit();
    expect(job.visible()).toEqual({ kept: 'foreign', new: 'new' });
  });
});

it('if the store discards an upload after a 409, the commit fails with advice and can be rolled back', async () => {
  const { job: newJob } = await start({ oddities: ['gives-up-at-conflicts'] });
  const job = newJob();
  await job.setup();
  await job.runTask(0, { small });
  await expect(job.commit()).rejects.toMatchObject({
    reason: 'FOREIGN_OBJECT',
    message: expect.stringMatching(
      /discarded the upload .*, because another writer wrote.*run the job again/,
    ) as string,
  });
  await job.abort();
  expect(job.visible()).toEqual({});
});

it('SetupJob fails with the cause if the store rejects writes, and succeeds once that is fixed', async () => {
  const { double, job: newJob } = await start({ oddities: ['key-disabled'] });
  const job = newJob();
  await expectError(job.setup(), 'STORE_ACCESS_DENIED', /KMS key is not enabled.* stores\.main\.encryption/);
  double.become(['wants-acl']);
  await expectError(job.setup(), 'STORE_ACCESS_DENIED', /needs=s3:PutObject.* stores\.main\.acl/);
  expect([double.memory.uploads(), job.visible()]).toEqual([[], {}]);

  double.become([]);
  await job.setup();
  await job.runTask(0, { small });
  double.become(['key-disabled']);
  await expectError(job.commit(), 'STORE_ACCESS_DENIED', /KMS key is not enabled/);
  double.become([]);
  await job.commit();
  expect(job.visible()).toEqual({ small });
});

it('an overwrite fails if the daemon has no permission to delete the old files', async () => {
  const { double, job: newJob } = await start({});
  const old = newJob();
  await old.setup();
  await old.runTask(0, { old: 'old' });
  await old.commit();

  const { destination } = old;
  const replace = { conflictMode: 'CONFLICT_MODE_REPLACE' } as const;
  double.become(['keeps-files']);
  await expectError(newJob({ destination }).setup(replace), 'STORE_ACCESS_DENIED', /needs=s3:DeleteObject/);

  double.become([]);
  const job = newJob({ destination });
  await job.setup(replace, { replacesBlindly: true });
  await job.runTask(0, { new: 'new' });
  double.become(['keeps-files']);
  await expectError(
    job.commit(),
    'STORE_ACCESS_DENIED',
    /has published its files, but .* replaced file .*\/old:.* jobs repair /,
  );
  double.become([]);
  await job.commit();
  expect(job.visible()).toEqual({ new: 'new' });
});

it('GetServerInfo reports the probed capabilities of the store', async () => {
  const { client, job: newJob } = await start({ oddities: ['ignores-if-match-on-delete'] });
  const job = newJob();
  await job.setup();
  expect(await client.getServerInfo({ destination: job.destination })).toMatchObject({
    capabilities: { conditionalDelete: false, conditionalOverwrite: true, equalParts: false },
  });
  expect(await client.getServerInfo({})).toMatchObject({ capabilities: {} });
});
