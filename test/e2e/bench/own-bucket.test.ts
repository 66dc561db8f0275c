import { afterEach, expect, it, vi } from 'vitest';
import { OwnBucket } from '../../../bench/spark/own-bucket.js';
import { startUsersBucket } from './users-bucket.js';

afterEach(() => vi.unstubAllEnvs());

async function start() {
  const bucket = await startUsersBucket();
  for (const [name, value] of Object.entries(bucket.env)) vi.stubEnv(name, value);
  return bucket;
}

it.each(['s3://lake/team/tmp', 's3a://lake/team/tmp/', 's3://lake'])(
  'the benchmark deletes its new prefix below %s, and nothing else',
  async (uri) => {
    const { reader, contents } = await start();
    const before = await contents();
    const store = await OwnBucket.below(uri);
    const prefix = store.uri.replace('s3a://lake/', '');
    expect(prefix).toMatch(
      uri === 's3://lake' ? /^commitbridge-bench-\w{16}$/ : /^team\/tmp\/commitbridge-bench-\w{16}$/,
    );
    for (const key of ['table-1/part-0', 'table-10/part-0', '.commitbridge/jobs/a'])
      await reader.putObject(`${prefix}/${key}`);
    await reader.openUpload(`${prefix}/table-2/part-0`);

    await store.discard('table-1');
    expect([await store.keys('table-1'), await store.keys('table-10')]).toEqual([
      [],
      [`${prefix}/table-10/part-0`],
    ]);
    await store.stop();
    expect(await contents()).toEqual(before);
  },
);

it('the benchmark says why it cannot use a bucket', async () => {
  await start();
  await expect(OwnBucket.below('lake/tmp')).rejects.toThrow('takes a URI such as s3://my-bucket/tmp');
  await expect(OwnBucket.below('s3://missing/tmp')).rejects.toThrow(
    /Cannot list s3a:\/\/missing\/tmp\/.*NoSuchBucket/,
  );
});
