import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { bundleJar } from '../../support/java/bundle-jar.js';
import { startCommand } from '../../node/lakes.js';
import { prefixPolicy, type AwsSettings } from '../../support/aws-rules/index.js';
import { errorBody, Observer, StoreReader } from '../../support/observer/index.js';
import { freePort, listens, repoRoot, startS3Proxy, type S3Server } from '../../support/servers/index.js';
import { defaultSpark, installHadoopCloudJar, SparkRun } from '../../support/spark/index.js';
import { bindings } from '../spark-matrix/bindings.js';
import { Gate } from './gate.js';

const bucket = 'lake';
const aws: AwsSettings = {};
const write = { do: 'write', format: 'parquet', rows: 60, tasks: 2 } as const;
const protocol = 'spark.sql.sources.commitProtocolClass';
const replacing = {
  'fs.s3a.committer.name': 'partitioned',
  'fs.s3a.committer.staging.conflict-mode': 'replace',
};

describe('a Spark application with BridgePlugin and rights on one prefix', () => {
  let server: S3Server;
  let observer: Observer;
  let reader: StoreReader;
  let spark: SparkRun;
  let port: number;
  beforeAll(async () => {
    server = await startS3Proxy({ aws });
    observer = await Observer.start({ endpoint: server.endpoint });
    reader = new StoreReader(server, bucket);
    await reader.createBucket();
    aws.policy = prefixPolicy(bucket, 'team/');
    port = await freePort();
    spark = await SparkRun.start({
      steps: [],
      follow: true,
      s3: { ...server, endpoint: observer.endpoint },
      bundleJar,
      jars: [await installHadoopCloudJar(defaultSpark)],
      conf: {
        'spark.plugins': 'io.commitbridge.spark.BridgePlugin',
        // The job passes all its settings to the session's builder.
        [protocol]: 'org.apache.spark.internal.io.cloud.PathOutputCommitProtocol',
        'spark.hadoop.commitbridge.daemon.roots': `s3a://${bucket}/team/`,
        'spark.hadoop.commitbridge.daemon.executable': join(repoRoot, 'dist/main.js'),
        'spark.hadoop.commitbridge.daemon.port': String(port),
        'spark.hadoop.commitbridge.inline-limit': '0',
      },
    });
  });
  afterAll(async () => {
    spark.kill();
    await spark.result;
    reader.close();
    await observer.stop();
    await server.stop();
  });

  it('BridgePlugin starts a daemon for the Spark application and commits the output through that daemon', async () => {
    const written = await spark.step({ ...write, path: `s3a://${bucket}/team/a` });
    expect(written.error, spark.log).toBeUndefined();
    const read = await spark.step({ do: 'read', path: `s3a://${bucket}/team/a`, format: 'parquet' });
    expect(read, read.error).toMatchObject({ rows: 60, distinct_ids: 60, wrong_values: 0 });
    expect(observer.counts({ kind: 'copy' })).toEqual({});
    expect(await listens(port)).toBe(true);
  });

  it.each(['saveAsTextFile', 'saveAsNewAPIHadoopFile'] as const)(
    '%s publishes all its files or none',
    async (call) => {
      const save = (name: string) =>
        spark.step({ do: 'rdd', call, path: `s3a://${bucket}/team/${call}/${name}`, lines: 4, tasks: 2 });
      expect((await save('whole')).error).toBeUndefined();
      expect(observer.counts({ kind: 'copy' })).toEqual({});

      observer.on({ key: new RegExp(`^team/${call}/refused/part-(r-)?00001`) }, () => ({
        do: 'respond',
        status: 403,
        body: errorBody('AccessDenied', 'by a test'),
      }));
      expect((await save('refused')).error).toBeDefined();
      const keys = (await reader.listObjects(`team/${call}/`)).map(({ key }) => key.replace('-r-', '-'));
      expect(keys).toEqual(
        ['_SUCCESS', 'part-00000', 'part-00001'].map((name) => `team/${call}/whole/${name}`),
      );
    },
  );

  it('an append is refused only if S3A’s partitioned committer would replace a partition', async () => {
    const night = (day: number, options = {}, path = `s3a://${bucket}/team/days`) =>
      spark.step({
        do: 'save',
        query: `SELECT id, ${day} AS day FROM range(0, 3, 1, 1)`,
        format: 'parquet',
        path,
        mode: 'append',
        partition_by: 'day',
        options: { ...replacing, ...options },
      });
    expect([(await night(1)).error, (await night(2)).error]).toEqual([undefined, undefined]);
    expect((await night(1)).error).toMatch(/was refused.*"partitionOverwriteMode", "dynamic"/);
    expect(await reader.parquetRows('team/days/')).toMatchObject({ rows: 6 });
    expect((await night(1, { 'commitbridge.conflict-mode': 'append' })).error).toBeUndefined();
    expect(await reader.parquetRows('team/days/')).toMatchObject({ rows: 9 });

    await reader.putObject('team/file');
    expect((await night(1, {}, `s3a://${bucket}/team/file`)).error).toContain('because it is a file');
  });

  it('a write with a misspelled key is refused before it starts', async () => {
    const path = `s3a://${bucket}/team/misspelled`;
    const options = { 'commitbridge.idempotency-key': 'monday' };
    const saved = await spark.step({
      do: 'save',
      query: 'SELECT 1',
      format: 'csv',
      path,
      mode: 'append',
      options,
    });
    expect(saved.error).toContain('Write commitbridge.job.idempotency-key');
    expect(await reader.listObjects('team/misspelled')).toEqual([]);
  });

  it('such an append is refused under the committer classes too', async () => {
    const append = {
      do: 'save',
      query: 'SELECT 1 AS id',
      format: 'parquet',
      path: `s3a://${bucket}/team/classes`,
      mode: 'append',
      conf: { ...bindings.committers, ...replacing },
    } as const;
    expect((await spark.step(append)).error).toBeUndefined();
    expect((await spark.step(append)).error).toMatch(/was refused.*"partitionOverwriteMode", "static"/);
  });

  it.each(['parquet', 'csv'] as const)(
    'a dynamic overwrite of %s replaces its partition on a scheme that has the manifest committer',
    async (format) => {
      const directory = await mkdtemp(join(tmpdir(), 'commitbridge-unbridged-'));
      onTestFinished(() => rm(directory, { recursive: true }));
      const table = { path: `file://${directory}/t`, format };
      const conf = {
        // As in a cluster that has named no protocol before.
        [protocol]: 'io.commitbridge.spark.BridgeCommitProtocol',
        'commitbridge.spark.other-protocol': '',
        'spark.sql.parquet.output.committer.class': 'org.apache.parquet.hadoop.ParquetOutputCommitter',
        'spark.sql.sources.partitionOverwriteMode': 'dynamic',
        'mapreduce.outputcommitter.factory.scheme.file':
          'org.apache.hadoop.mapreduce.lib.output.committer.manifest.ManifestCommitterFactory',
      };
      const save = { do: 'save', ...table, partition_by: 'p' } as const;
      for (const step of [
        { ...save, query: 'select id, id p from range(0, 2, 1, 1)' },
        { ...save, query: 'select 5L id, 1L p', mode: 'overwrite', conf } as const,
      ])
        expect((await spark.step(step)).error).toBeUndefined();
      const { texts } = await spark.step({ do: 'load', ...table, schema: 'id long, p long' });
      expect(texts).toEqual(['[0,0]', '[5,1]']);
    },
  );

  it('a session’s other protocol is refused, and S3A’s protocol stays if the session opts out', async () => {
    const path = `s3a://${bucket}/team/c`;
    const sparks = 'org.apache.spark.sql.execution.datasources.SQLHadoopMapReduceCommitProtocol';
    const refused = await spark.step({ ...write, path, conf: { [protocol]: sparks } });
    expect(refused.error).toContain('in its session, which overrides the plugin');
    const optedOut = await spark.step({
      ...write,
      path,
      conf: { 'spark.hadoop.commitbridge.spark.check': 'warn', 'fs.s3a.committer.name': 'none' },
    });
    // Only S3A's factory rejects that name.
    expect(optedOut.error).toContain('Unknown committer');
  });

  it('if the driver is killed, BridgePlugin’s daemon exits, no files are visible, and gc can abort the job', async () => {
    const gate = new Gate(observer, { kind: 'part', key: /^team\/b\// });
    const writing = spark.step({ ...write, path: `s3a://${bucket}/team/b` });
    writing.catch(() => undefined);
    await gate.reached;
    spark.kill();
    gate.open();
    await spark.result;
    await expect.poll(() => listens(port)).toBe(false);
    expect(await reader.listObjects('team/b/')).toEqual([]);

    const { code, stderr } = await startCommand(
      ['gc', `s3://${bucket}/team`, '--older-than', '0s', '--yes'],
      {
        AWS_ENDPOINT_URL: server.endpoint,
        AWS_REGION: server.region,
        AWS_ACCESS_KEY_ID: server.accessKey,
        AWS_SECRET_ACCESS_KEY: server.secretKey,
        AWS_EC2_METADATA_DISABLED: 'true',
      },
    ).result;
    expect(code, stderr).toBe(0);
    aws.policy = undefined;
    expect(await reader.listUploads()).toEqual([]);
    expect(await reader.listObjects('team/b/')).toEqual([]);
  });
});
