import { writeSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { bundleJar } from '../support/java/bundle-jar.js';
import { alignTable, Stack } from '../support/stack.js';
import type { RequestCounts } from '../support/observer/index.js';
import { OssDouble } from '../support/oss-double/index.js';
import { SparkRun, type SparkFormat, type SparkStep, type StepResult } from '../support/spark/index.js';

const bucket = 'spark';
const protocol = {
  'spark.sql.sources.commitProtocolClass': 'io.commitbridge.spark.BridgeCommitProtocol',
};

/** Lets a write bypass Commitbridge on purpose. The shim would otherwise reject it. */
const stock = { 'spark.hadoop.commitbridge.spark.check': 'warn' };

/** Spark writes through the shim and reads through hadoop-aliyun, which is independent of the fake server's code. */
describe('stock Spark on oss://', () => {
  let stack: Stack;
  let spark: SparkRun;
  beforeAll(async () => {
    stack = await Stack.start(bucket, 'oss');
    spark = await SparkRun.start({
      steps: [],
      follow: true,
      ...stack.sparkStore,
      bundleJar,
      conf: {
        'spark.hadoop.commitbridge.endpoints': stack.daemon.endpoint,
        // These tests are about multipart uploads, so prevent their small files from being sent inline.
        'spark.hadoop.commitbridge.inline-limit': '0',
        'spark.hadoop.mapreduce.outputcommitter.factory.scheme.oss': 'io.commitbridge.BridgeCommitterFactory',
        'spark.hadoop.mapred.output.committer.class': 'io.commitbridge.mapred.BridgeOutputCommitter',
        'spark.sql.sources.partitionOverwriteMode': 'static',
      },
    });
  });
  afterAll(async () => {
    spark.kill();
    await spark.result;
    await stack.stop();
  });

  async function succeed(step: SparkStep): Promise<StepResult> {
    const result = await spark.step(step);
    expect(result.error, stack.daemon.log.slice(-4_000)).toBeUndefined();
    return result;
  }

  async function expectRows(table: string, format: SparkFormat, first: number, rows: number): Promise<void> {
    const read = await succeed({ do: 'read', path: `${stack.uri}/${table}`, format });
    const sum = rows * first + (rows * (rows - 1)) / 2;
    expect(read).toMatchObject({ rows, distinct_ids: rows, sum_ids: sum, wrong_values: 0 });
  }

  it.each([
    ['parquet', 'spark.sql.parquet.output.committer.class', 'io.commitbridge.BridgeParquetOutputCommitter'],
    ['csv', 'spark.sql.sources.outputCommitterClass', 'io.commitbridge.BridgeOutputCommitter'],
    ['parquet', 'spark.sql.sources.commitProtocolClass', 'io.commitbridge.spark.BridgeCommitProtocol'],
  ] as const)(
    'Spark appends twice to a partitioned %s table on OSS and overwrites it, configured with %s',
    async (format, key, value) => {
      const table = `tables/${format}-${value.split('.').pop() ?? ''}`;
      const write = {
        do: 'write',
        path: `${stack.uri}/${table}`,
        format,
        tasks: 2,
        partition_by: 'p',
      } as const;
      const conf = { [key]: value };
      await succeed({ ...write, rows: 600, conf });
      await succeed({ ...write, first: 600, rows: 300, conf });
      await expectRows(table, format, 0, 900);
      await succeed({ ...write, first: 5_000, rows: 100, mode: 'overwrite', conf });
      await expectRows(table, format, 5_000, 100);
      await stack.cleanedUp();
      expect(await stack.records()).toEqual([]);
      expect(await stack.reader.listUploads()).toEqual([]);
      expect(stack.observer.counts({ kind: 'copy', key: new RegExp(table) })).toEqual({});
    },
  );

  it('dynamic partition overwrite with the commit protocol replaces only the partitions that it writes', async () => {
    const table = 'tables/dynamic';
    const path = `${stack.uri}/${table}`;
    const conf = { ...protocol, 'spark.sql.sources.partitionOverwriteMode': 'dynamic' };
    const write = { do: 'write', path, format: 'parquet', tasks: 2, partition_by: 'p', conf } as const;
    await succeed({ ...write, rows: 600, mode: 'overwrite' });
    const before = (await stack.reader.listObjects(`${table}/`)).map(({ key }) => key);
    // Write only the partition p=0.
    await succeed({ ...write, first: 9_000, rows: 100, partitions: 1, mode: 'overwrite' });
    const after = (await stack.reader.listObjects(`${table}/`)).map(({ key }) => key);
    const kept = before.filter((key) => /\/p=[12]\//.test(key));
    expect(kept.length).toBeGreaterThan(0);
    expect(after.filter((key) => /\/p=[12]\//.test(key))).toEqual(kept);
    expect(after.filter((key) => before.includes(key) && key.includes('/p=0/'))).toEqual([]);
    const read = await succeed({ do: 'read', path, format: 'parquet' });
    expect(read).toMatchObject({ rows: 500, distinct_ids: 500, wrong_values: 0 });
    expect(stack.observer.counts({ kind: 'copy', key: /tables\/dynamic/ })).toEqual({});
  });

  it('RDD writes with the old and the new Hadoop API publish their files without copies', async () => {
    const path = (name: string): string => `${stack.uri}/rdd/${name}`;
    await succeed({ do: 'rdd', call: 'saveAsTextFile', path: path('text'), lines: 20, tasks: 2 });
    await succeed({ do: 'rdd', call: 'saveAsNewAPIHadoopFile', path: path('new-api'), lines: 20, tasks: 2 });
    const keys = (await stack.reader.listObjects('rdd/')).map(({ key }) => key);
    expect(keys.filter((key) => key.includes('part-'))).toHaveLength(4);
    expect(keys.filter((key) => key.includes('_temporary'))).toEqual([]);
    expect(stack.observer.counts({ kind: 'copy', key: /^rdd/ })).toEqual({});
  });

  const overwrite = { do: 'write', format: 'parquet', rows: 7, tasks: 1, mode: 'overwrite' } as const;
  const uncached = { ...protocol, 'fs.oss.impl.disable.cache': 'true' };

  /** Returns the settings with which the connector uses a second server. */
  async function otherServer(): Promise<Record<string, string>> {
    const accessKey = { accessKeyId: stack.access.accessKey, accessKeySecret: stack.access.secretKey };
    const other = await OssDouble.start({ buckets: [bucket], accessKey });
    onTestFinished(() => other.stop());
    return { ...uncached, 'fs.oss.endpoint': new URL(other.endpoint).host };
  }

  it('the first write to a table is refused if the connector uses another store', async () => {
    const conf = await otherServer();
    const { error } = await spark.step({ ...overwrite, path: `${stack.uri}/elsewhere`, conf });
    expect(error).toMatch('use different stores');
    expect(await stack.reader.listObjects('elsewhere')).toEqual([]);
  });

  it('the store check passes if the connector may list the staging root, but not read it', async () => {
    const since = stack.observer.lastSeq;
    const isOfConnector = (): boolean => {
      // The connector asks for the name, for the name with a slash, and for a listing. The daemon's HEADs come later.
      const last = stack.observer.select({ key: /-witness/, kind: ['put', 'list'] }, since).at(-1);
      return last?.kind === 'put';
    };
    const denial = stack.observer.respond({ kind: 'head', key: /-witness/, where: isOfConnector }, 403);
    // A new endpoint setting makes the jar check again.
    const conf = { ...uncached, 'fs.oss.unused.endpoint': 'new' };
    await succeed({ ...overwrite, path: `${stack.uri}/listed`, conf });
    denial.remove();
    expect(denial.applied).toBe(4);
    expect(spark.log).not.toContain('Could not verify');
    await expectRows('listed', 'parquet', 0, 7);
  });

  it('an overwrite on OSS-HDFS is left to Spark, which then reads the new rows', async () => {
    const conf = {
      ...(await otherServer()),
      'fs.oss.impl': 'io.commitbridge.it.OtherOssConnector',
      // Only the jar reads this key. The second server stands for the namespace that it selects.
      [`fs.oss.bucket.${bucket}.endpoint`]: 'cn-hangzhou.oss-dls.invalid',
    };
    const path = `${stack.uri}/hdfs`;
    for (const rows of [7, 3]) await succeed({ ...overwrite, path, rows, conf });
    expect(await succeed({ do: 'read', path, format: 'parquet', conf })).toMatchObject({ rows: 3 });
    expect(await stack.reader.listObjects('hdfs')).toEqual([]);
  });

  it('Commitbridge copies no files, while FileOutputCommitter v1 copies each file twice and v2 once', async () => {
    const [files, rows] = [20, 2_000];
    const rowsOf: Record<string, { counts: RequestCounts; seconds: number }> = {};
    const runs: [name: string, conf: Record<string, string>][] = [
      ['Commitbridge', protocol],
      ['FileOutputCommitter v1', { ...stock, 'mapreduce.fileoutputcommitter.algorithm.version': '1' }],
      ['FileOutputCommitter v2', { ...stock, 'mapreduce.fileoutputcommitter.algorithm.version': '2' }],
    ];
    for (const [name, conf] of runs) {
      const table = `beside/${name.replaceAll(' ', '-')}`;
      await stack.cleanedUp();
      const since = stack.observer.lastSeq;
      const path = `${stack.uri}/${table}`;
      const { seconds } = await succeed({ do: 'write', path, format: 'parquet', rows, tasks: files, conf });
      await stack.cleanedUp();
      rowsOf[name] = { counts: stack.observer.counts({}, since), seconds };
      expect(await stack.reader.parquetRows(table)).toEqual({ files, rows });
      await expectRows(table, 'parquet', 0, rows);
    }
    print(comparisonTable(files, rowsOf));
    const { counts } = rowsOf['Commitbridge']!;
    expect(counts).toMatchObject({ initiate: files, part: files, complete: files });
    expect(counts).not.toHaveProperty('copy');
    expect(rowsOf['FileOutputCommitter v1']!.counts.copy).toBe(2 * files);
    expect(rowsOf['FileOutputCommitter v2']!.counts.copy).toBe(files);
  });
});

function comparisonTable(
  files: number,
  runs: Record<string, { counts: RequestCounts; seconds: number }>,
): string {
  const kinds = [
    'copy',
    'initiate',
    'part',
    'complete',
    'put',
    'get',
    'head',
    'list',
    'delete',
    'delete_many',
  ] as const;
  const rows = Object.entries(runs).map(([name, { counts, seconds }]) => {
    const all = Object.values(counts).reduce((sum, count) => sum + count, 0);
    return [
      name,
      (all / files).toFixed(1),
      String(all),
      ...kinds.map((kind) => String(counts[kind] ?? 0)),
      seconds.toFixed(1),
    ];
  });
  const header = [`${files} files on oss://`, 'a file', 'requests', ...kinds, 'seconds'];
  return `\n${alignTable([header, ...rows])}\n`;
}

/** Writes directly to stderr, because Vitest would add a heading to each console line. */
function print(text: string): void {
  writeSync(2, `${text}\n`);
}
