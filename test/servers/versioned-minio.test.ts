// MinIO tells Spark that a directory is absent if it has only subdirectories, and its _SUCCESS is a delete marker.
import { PutBucketVersioningCommand, S3Client } from '@aws-sdk/client-s3';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { runJob } from '../../src/index.js';
import { Gate } from '../e2e/spark/gate.js';
import { Daemon } from '../support/daemon/daemon.js';
import { errorBody, Observer, StoreReader } from '../support/observer/index.js';
import { startMinioWithKms } from '../support/servers/minio.js';
import { SparkRun } from '../support/spark/index.js';

const bucket = 'versioned';
const undo: (() => unknown)[] = [];
let observer: Observer;
let daemon: Daemon;
let reader: StoreReader;
let stockSpark: SparkRun;

beforeAll(async () => {
  const minio = await startMinioWithKms('unused');
  undo.push(() => minio.stop());
  reader = new StoreReader(minio, bucket);
  undo.push(() => reader.close());
  await reader.createBucket();
  const { endpoint, region, accessKey, secretKey } = minio;
  const credentials = { accessKeyId: accessKey, secretAccessKey: secretKey };
  const client = new S3Client({ endpoint, region, credentials, forcePathStyle: true });
  undo.push(() => client.destroy());
  await client.send(
    new PutBucketVersioningCommand({ Bucket: bucket, VersioningConfiguration: { Status: 'Enabled' } }),
  );
  observer = await Observer.start({ endpoint });
  undo.push(() => observer.stop());
  daemon = await Daemon.start({
    store: { endpoint: observer.endpoint, region, accessKey, secretKey },
    bucket,
  });
  undo.push(() => daemon.stop());
  stockSpark = await SparkRun.start({ steps: [], follow: true, s3: minio, master: 'local[1]' });
  undo.push(async () => {
    stockSpark.kill();
    await stockSpark.result;
  });
});
afterAll(async () => {
  for (const stop of undo.reverse()) await stop();
});

function append(destination: string, name: string, id: number, error?: Error): Promise<unknown> {
  return runJob(`s3a://${bucket}/${destination}`, { daemon: daemon.endpoint }, async (job) => {
    await job.writeFile(name, `${id}\n`);
    if (error !== undefined) throw error;
  });
}

async function rowsOf(table: string): Promise<unknown> {
  const path = `s3a://${bucket}/${table}`;
  const { texts, error } = await stockSpark.step({ do: 'load', path, format: 'csv', schema: 'id long' });
  return error ?? texts;
}

it('stock Spark finds no table if another program has deleted its marker', async () => {
  await append('control', 'day=1/old.csv', 1);
  await reader.purge('control/_SUCCESS');
  expect(await rowsOf('control')).toContain('PATH_NOT_FOUND');
});

it('stock Spark reads a table after a failed append, during a commit, and after a rollback', async () => {
  onTestFinished(() => observer.clearRules());
  await append('t', 'day=1/old.csv', 1);
  await expect(append('t', 'day=1/failed.csv', 2, new Error('on purpose'))).rejects.toThrow('on purpose');
  expect(await rowsOf('t')).toEqual(['[1,1]']);

  const publishing = new Gate(observer, { kind: 'complete', key: /held\.csv$/ }, { sameKey: true });
  const held = append('t', 'day=2/held.csv', 3);
  await publishing.reached;
  expect(await reader.getObject('t/_SUCCESS')).toBeUndefined();
  expect(await rowsOf('t')).toEqual(['[1,1]']);
  publishing.open();
  await held;

  const denial = {
    do: 'respond',
    status: 403,
    body: errorBody('AccessDenied', 'refused by the test'),
  } as const;
  observer.on({ kind: 'complete', key: /refused\.csv$/ }, () => denial);
  await expect(append('t', 'day=2/refused.csv', 4)).rejects.toThrow('refused by the test');
  expect(await reader.getObject('t/_SUCCESS')).toBeUndefined();
  expect(await rowsOf('t')).toEqual(['[1,1]', '[3,2]']);
});

it('stock Spark reads a table during a commit whose destination is its only partition', async () => {
  onTestFinished(() => observer.clearRules());
  await append('u/day=1', 'hour=1/old.csv', 1);
  const publishing = new Gate(observer, { kind: 'complete', key: /held\.csv$/ }, { sameKey: true });
  const held = append('u/day=1', 'hour=2/held.csv', 2);
  await publishing.reached;
  expect(await rowsOf('u')).toEqual(['[1,1,1]']);
  publishing.open();
  await held;
});
