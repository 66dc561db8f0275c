import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { byDepth } from '../../../scripts/lib/depth.mjs';
import { programNumbers } from './differential/generated-programs.js';
import { expectNoFault } from './histories/expect-no-fault.js';
import { generateAll } from './histories/generate.js';
import { judgeAll } from './histories/trial.js';
import { Notebook, withHive } from './pyspark/notebook.js';
import { pipVersions } from './versions.js';

describe('generated histories', { timeout: 3_000_000 }, () => {
  it.each([
    ['on a disk', { onS3: false, hasHive: false }, byDepth(60, 600)],
    ['on S3, with a Hive metastore', { onS3: true, hasHive: true }, byDepth(15, 150)],
  ])('have no fault %s', async (name, setup, count) => {
    const histories = generateAll(programNumbers(count, name), setup);
    expectNoFault(await judgeAll(histories, { ...setup, shrinks: true }));
  });
});

describe.each(pipVersions())('PySpark %s with a metastore and keys', (_name, version) => {
  const notebook = new Notebook();
  beforeAll(() => notebook.start(version, withHive));
  afterAll(() => notebook.stop());

  it.each(['stored as textfile', 'stored as parquet'])(
    'a key in WITH applies to a table that is %s',
    async (format) => {
      const table = format.replaceAll(' ', '_');
      await notebook.run(`spark.sql("create table ${table} (id int) ${format}")`);
      for (const id of [1, 2]) {
        const insert = `insert into ${table} with ('commitbridge.job.idempotency-key' = 'k') select ${id}`;
        await notebook.run(`spark.sql("${insert}")`);
      }
      await notebook.run(`spark.sql("insert into ${table} select 3")`);
      expect(await notebook.run(`ids(spark.table("${table}"))`)).toEqual([1, 3]);
    },
  );

  it('a key is in doubt after a partition of a Hive table is overwritten with itself', async () => {
    const append = "insert into itself partition (p = 1) select /*+ COMMITBRIDGE_KEY('k') */ 1";
    for (const statement of [
      'create table itself (id int) partitioned by (p int) stored as textfile',
      append,
      'insert overwrite itself partition (p = 1) select id from itself where p = 1',
    ])
      await notebook.run(`spark.sql("${statement}")`);
    await expect(notebook.run(`spark.sql("${append}")`)).rejects.toThrow('KEY_IN_DOUBT');
    expect(await notebook.run('ids(spark.table("itself"))')).toEqual([1]);
  });

  it.each([
    ['loaded', ["load data local inpath '{file}' overwrite into table loaded partition (p = 1)"]],
    [
      'left_to_hive',
      [
        'set `commitbridge.spark.hive-writes` = false',
        'insert overwrite left_to_hive partition (p = 1) select 2',
      ],
    ],
  ])('a key is in doubt after Hive has overwritten the table %s', async (table, statements) => {
    const append = `insert into ${table} partition (p = 1) select /*+ COMMITBRIDGE_KEY('k') */ 1`;
    await notebook.run(`
      file = "${notebook.disk}/${table}.txt"
      with open(file, "w") as rows_file: rows_file.write("2\\n")
      spark.sql("create table ${table} (id int) partitioned by (p int) stored as textfile")
      spark.sql("${append}")
      other = spark.newSession()`);
    for (const statement of statements) await notebook.run(`other.sql(f"${statement}").collect()`);
    await expect(notebook.run(`spark.sql("${append}")`)).rejects.toThrow('KEY_IN_DOUBT');
    expect(await notebook.run(`ids(other.table("${table}"))`)).toEqual([2]);
  });

  it('recording the drop of 20 partitions takes fewer than one call to the metastore each', async () => {
    const [recorded, plain] = (await notebook.run(`
        metrics = getattr(spark._jvm.org.apache.spark.metrics.source, "HiveCatalogMetrics$")
        counter = getattr(metrics, "MODULE$").METRIC_HIVE_CLIENT_CALLS()
        partitions = [f"partition (p = {p})" for p in range(20)]
        spark.sql("create table many (id int, p int) using csv partitioned by (p)")
        def calls(is_recorded):
            session = spark.newSession()
            session.conf.set("commitbridge.spark.own-deletions", is_recorded)
            session.sql("alter table many add " + " ".join(partitions))
            before = counter.getCount()
            session.sql("alter table many drop " + ", ".join(partitions))
            return counter.getCount() - before
        calls("true"), calls("false")`)) as [number, number];
    expect(plain).toBeGreaterThan(0);
    expect(recorded - plain).toBeLessThan(20);
  });

  it('a new driver creates the tables that a killed full refresh has dropped', async () => {
    const formats = { files: 'using csv', hive: 'stored as textfile' };
    const query = "select /*+ COMMITBRIDGE_KEY('day') */ 1 id";
    for (const [table, format] of Object.entries(formats)) {
      await notebook.run(`spark.sql("create table ${table} ${format} as ${query}")`);
      await notebook.run(`spark.sql("drop table ${table}")`);
    }
    await notebook.killDriver();
    for (const [table, format] of Object.entries(formats)) {
      await notebook.run(`spark.sql("create table ${table} ${format} as ${query}")`);
      await notebook.run(`spark.sql("insert into ${table} ${query}")`);
      expect(await notebook.run(`ids(spark.table("${table}"))`)).toEqual([1]);
    }
  });
});
