import { randomUUID } from 'node:crypto';
import { mkdir, open, readdir, symlink, utimes, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { byDepth } from '../../../../scripts/lib/depth.mjs';
import { stock } from '../bindings.js';
import { pipVersions } from '../versions.js';
import { copiedRewrites } from './copied-rewrites.js';
import {
  interrupted,
  nextSecond,
  rewriteHelpers,
  twoPartitions,
  uncheckedWarnings,
  view,
} from './lost-updates.js';
import { Notebook } from './notebook.js';
import { refusedOverwrites } from './refused-overwrites.js';
import { rewriteHistory } from './rewrite-history.js';
import { uncheckedOverwrites } from './unchecked-overwrites.js';

/** A Python expression that overwrites the table `t`, which has the partitions 0 and 1, and the file that arrives meanwhile. */
type Race = [subject: string, write: string, lateFile: string];

const moved = (from: number, to: number): string => `.where("p = ${from}").selectExpr("id", "${to} p")`;
const withNewRow = '.union(spark.sql("select 7L, 7"))';
const reader = 'spark.read.schema("id long, p int")';
/** Overwrites partition 1 with a row that does not come from the table. */
const incremental = (condition: string, prefix = ''): string =>
  view(`${prefix} select * from values (5L, 1) source(id, p) where ${condition}`);

const refused: Race[] = [
  ['a partition', 'dynamic(parts(t).where("p = 1"), t)', 'p=1/late.csv'],
  ['a new partition', 'static(parts(t), t)', 'p=7/late.csv'],
  [
    'a new partition that the filter selects',
    `dynamic(parts(t).where("p > 0")${withNewRow}, t)`,
    'p=7/late.csv',
  ],
  [
    'a new partition, although the scan was empty',
    `dynamic(parts(t).where("p = 7").repartition(2)${withNewRow}, t)`,
    'p=7/late.csv',
  ],
  ['a partition of a named table', 'dynamic(spark.table(t), t)', 'p=1/late.csv'],
  [
    'a new partition of a named table',
    `dynamic(spark.table(t).where("p > 0")${withNewRow}, t)`,
    'p=7/late.csv',
  ],
  ['a directory below the read one', 'overwrite(parts(t).select("id"), t + "/p=1")', 'p=1/late.csv'],
  [
    'a listed directory',
    `dynamic(${reader}.option("basePath", uri(t)).csv([uri(t + "/p=0"), uri(t + "/p=1")]), t)`,
    'p=1/late.csv',
  ],
  [
    'a recursive read',
    'overwrite(spark.read.schema("id long").option("recursiveFileLookup", True).csv(uri(t)), t)',
    'x/late.csv',
  ],
  ['a cached DataFrame', 'dynamic(parts(t).cache(), t)', 'p=1/late.csv'],
  ['a subquery', view('select (select max(id) from v) id, 1 p'), 'p=1/late.csv'],
  ['NOT IN', incremental('id not in (select id from v)'), 'p=1/late.csv'],
  ['an uncorrelated EXISTS', incremental('not exists (select 1 from v where id = 5)'), 'p=1/late.csv'],
  [
    'a correlated scalar subquery',
    incremental('id > (select min(id) from v where v.p = source.p)'),
    'p=1/late.csv',
  ],
  [
    'a CTE that a scalar subquery uses too',
    view('with c as (select * from v) select * from c where p >= (select max(p) from c)'),
    'p=1/late.csv',
  ],
  ['a self-join', view('select a.* from v a join v b on a.p = b.p where b.id = 1 limit 5'), 'p=1/late.csv'],
  ['a consistent read', 'spark.conf.set(CONSISTENT, "true") or dynamic(parts(t), t)', 'p=1/late.csv'],
  [
    'DataSource V2',
    'spark.conf.set("spark.sql.sources.useV1SourceList", "") or dynamic(parts(t), t)',
    'p=1/late.csv',
  ],
  ['a glob of directories', 'static(globbed(t, "p=*"), t)', 'p=1/late.csv'],
  ['a new directory that a glob matches', 'static(globbed(t, "p={0,1,7}"), t)', 'p=7/late.csv'],
  ['a glob with groups of paths', 'static(globbed(t, "{p=0/a*,p=1/*}"), t)', 'p=1/late.csv'],
  [
    'modifiedAfter',
    `static(${reader}.option("modifiedAfter", "2000-01-01T00:00:00").csv(uri(t)), t)`,
    'p=1/late.csv',
  ],
  ['pathGlobFilter', `static(${reader}.option("pathGlobFilter", "*.csv").csv(uri(t)), t)`, 'p=1/late.csv'],
  ['a filter on _metadata', `static(parts(t).where("_metadata.file_size > 0"), t)`, 'p=1/late.csv'],
  ['rows in the driver', 'static(spark.createDataFrame(parts(t).collect()), t)', 'p=1/late.csv'],
  [
    'an RDD of its files',
    'static(spark.sparkContext.textFile(uri(t) + "/*/*.csv").map(lambda id: (id, 1)).toDF("id string, p int"), t)',
    'p=7/late.csv',
  ],
  ['a new partition of a compaction', 'static(parts(t), t, KEEP)', 'p=7/late.csv'],
];

const replaced: Race[] = [
  ['a pruned partition', `dynamic(parts(t)${moved(0, 1)}, t)`, 'p=1/late.csv'],
  ['a pruned partition, statically', 'static(parts(t).where("p = 0"), t)', 'p=1/late.csv'],
  ['a new partition that the filter rules out', `dynamic(parts(t)${moved(0, 7)}, t)`, 'p=7/late.csv'],
  ['a pruned partition of a named table', `dynamic(spark.table(t)${moved(0, 1)}, t)`, 'p=1/late.csv'],
  ['a new, ruled out partition of a named table', `dynamic(spark.table(t)${moved(0, 7)}, t)`, 'p=7/late.csv'],
  ['a file that a glob leaves out', 'static(globbed(t, "p=*/a*"), t)', 'p=1/late.csv'],
  ['a named file', 'overwrite(read(t + "/p=1/a.csv"), t)', 'p=1/late.csv'],
  ['an earlier count', 'parts(t).count() and static(rows(0, 2), t)', 'p=1/late.csv'],
  ['a scalar subquery in a filter', incremental('p >= (select max(p) from v)'), 'p=1/late.csv'],
  [
    'a scalar subquery of a CTE',
    incremental('p >= (select m from c)', 'with c as (select max(p) m from v)'),
    'p=1/late.csv',
  ],
  ['a sample in the driver', 'static(spark.createDataFrame(parts(t).take(9)), t)', 'p=1/late.csv'],
];

describe.each(pipVersions())('PySpark %s', (_name, version) => {
  const notebook = new Notebook();
  beforeAll(() => notebook.start(version));
  afterAll(() => notebook.stop());

  let tests = 0;
  let t: string;
  beforeEach(async () => {
    t = `race_${tests++}`;
    await notebook.append(t, twoPartitions);
    await notebook.run(`${rewriteHelpers}\n  spark = spark.newSession(); t = "${t}"; named(t)`);
  });
  const race = (write: string, file: string): Promise<unknown> =>
    interrupted(notebook, write, () => notebook.append(t, { [file]: [99] }));

  it.each(refused)('an append fails the overwrite of %s', async (_subject, write, file) => {
    await expect(race(write, file)).rejects.toThrow(new RegExp(`${file}( has appeared|, whose partition)`));
    expect(await notebook.ids(t)).toEqual([0, 1, 99]);
    await notebook.run(`spark.catalog.recoverPartitions(t); ${write}`);
    expect(await uncheckedWarnings(notebook, t)).toEqual([]);
  });

  it.each(replaced)('an overwrite replaces what it has not read: %s', async (subject, write, file) => {
    await race(write, file);
    expect(await notebook.ids(t)).not.toContain(99);
    expect(await uncheckedWarnings(notebook, t)).toHaveLength(subject === 'a named file' ? 1 : 0);
  });

  it('a compaction that removes the partitions cannot keep an append', async () => {
    const write = 'overwrite(parts(t), t, KEEP)';
    await expect(race(write, 'p=1/late.csv')).rejects.toThrow(/late\.csv has appeared.*partition columns/);
    await notebook.run(write);
    expect(await notebook.run('ids(read(t))')).toEqual([0, 1, 99]);
  });

  it('a compaction on a disk keeps a file that another program has just opened', async () => {
    const directory = join(notebook.disk, t);
    await mkdir(directory);
    await writeFile(join(directory, 'a.csv'), '1\n');
    const file = await open(join(directory, 'open.csv'), 'w');
    await notebook.run(
      `directory = "file://${directory}"; writer(spark.read.csv(directory), KEEP).csv(directory)`,
    );
    await file.write('2\n');
    await file.close();
    expect(await notebook.run('ids(spark.read.schema("id long").csv(directory))')).toEqual([1, 2]);
  });

  it('a compaction is refused if saveAsTable changes the definition of its table', async () => {
    const write = 'writer(parts(t), KEEP).saveAsTable(t, "csv", path=uri("moved_" + t))';
    await expect(notebook.run(write)).rejects.toThrow('changed nothing');
    expect(await notebook.run('ids(spark.table(t))')).toEqual([0, 1]);
  });

  it.each([
    ['another session', 'spark.newSession().sql(f"insert into {t} values (99, 1)")'],
    ['a stream', 'stream(lambda batch, _: batch.write.insertInto(t))'],
    [
      "a stream that uses the overwrite's session",
      'stream(lambda *_: spark.range(99, 100).write.mode("append").csv(uri(t + "/p=1")))',
    ],
  ])('the finished insert of %s is a concurrent write', async (_subject, insert) => {
    await notebook.append(`in_${t}`, { 'p=1/a.csv': [99] });
    await notebook.run(`
      def stream(write):
          source = spark.readStream.schema("id long, p int").csv(uri("in_" + t))
          source.writeStream.foreachBatch(write).trigger(availableNow=True).start().awaitTermination()
      frame = parts(t)
      ${insert}`);
    await expect(notebook.run('static(frame, t)')).rejects.toThrow('has appeared');
    await notebook.run('static(parts(t), t)');
    expect(await notebook.ids(t)).toEqual([0, 1, 99]);
  });

  describe('through a copy', () => copiedRewrites(notebook, () => t));
  describe('without a check', () => uncheckedOverwrites(notebook, version, () => t));
  describe('after a refusal', () => refusedOverwrites(notebook, () => t));

  it.each([
    ['a directory that is no partition', 'x/old.csv', 'static(spark.table(t), t)'],
    ['a file next to the partitions', 'old.csv', 'static(parts(t), t)'],
    ['a summary inside a flat table', 'p=1/x/old.csv', 'overwrite(read(t + "/p=1"), t + "/p=1/x")'],
    ['an unfinished copy', 'p=1/old.csv._COPYING_', 'static(parts(t), t)'],
    [
      'a file that pathGlobFilter skips',
      'p=1/old.csv',
      `static(${reader}.option("pathGlobFilter", "a*").csv(uri(t)), t)`,
    ],
    ['a file that a glob skips', 'p=1/old.csv', 'static(globbed(t, "*/a*"), t)'],
    ['the same, in a copy', 'p=1/old.csv', 'static(copied(globbed(t, "*/a*")), t)'],
    [
      'a file that a filter on _metadata skips',
      'p=1/old.csv',
      `static(copied(spark.table(t).where("_metadata.file_name = 'a.csv'")), t)`,
    ],
    [
      'a partition that the application has dropped',
      'p=7/old.csv',
      'spark.catalog.recoverPartitions(t); spark.sql(f"alter table {t} drop partition (p = 7)"); static(spark.table(t), t)',
    ],
    [
      'the old directory of a partition that has moved',
      'p=7/old.csv',
      `spark.sql(f"alter table {t} add partition (p = 7) location '{uri(t)}/moved'"); static(spark.table(t), t)`,
    ],
  ])('what Spark leaves out is no new file: %s', async (_subject, file, write) => {
    await notebook.append(t, { [file]: [99] });
    await notebook.run(write);
    expect(await notebook.ids(t)).not.toContain(99);
    expect(await uncheckedWarnings(notebook, t)).toEqual([]);
  });

  it.each([
    [
      'an append',
      'frame = parts(t); rows(6, 9).selectExpr("id", "id p").write.mode("append").partitionBy("p").csv(uri(t))',
    ],
    [
      'an append by path to a named table',
      'frame = spark.table(t); frame.count(); rows(6, 8).write.mode("append").partitionBy("p").csv(uri(t))',
    ],
    [
      'a file with an exact name',
      'frame = parts(t); rows(6, 7).write.mode("append").option("commitbridge.file-name", "b.csv").csv(uri(t + "/p=1"))',
    ],
  ])("the session's own earlier write fails the overwrite: %s", async (_subject, before) => {
    await expect(notebook.run(`${before}; static(frame, t)`)).rejects.toThrow('STALE_READ');
    expect(await notebook.ids(t)).toContain(6);
  });

  it.each([
    [
      'an overwrite below a cache',
      'frame = parts(t).cache(); frame.count(); overwrite(rows(6, 8), t + "/p=1")',
    ],
    [
      'a swap with a copy of cached files',
      'frame = parts(t).cache(); static(frame, t + "-copy"); remove(t); path(t).getFileSystem(spark._jsc.hadoopConfiguration()).rename(path(t + "-copy"), path(t))',
    ],
    ['a deletion of cached files', 'frame = parts(t).cache(); frame.count(); remove(t)'],
  ])("the session's own earlier change causes no refusal: %s", async (_subject, before) => {
    await notebook.run(`${before}; static(frame, t)`);
    expect(await notebook.ids(t)).toEqual([0, 1]);
  });

  it('a hidden subdirectory is no part of the table above it', async () => {
    await notebook.append(t, { '_stats/old.csv': [8], '_incoming/a.csv': [5] });
    await notebook.run('overwrite(parts(t).select("id"), t + "/_stats")');
    await notebook.run('static(parts(t).union(read(t + "/_incoming").selectExpr("id", "1 p")), t)');
    expect(await notebook.ids(t)).toEqual([0, 1, 5]);
  });

  it('a compaction from a cache does not restore a partition that another job has moved', async () => {
    await notebook.run('frame = parts(t).cache(); frame.count(); remove(t + "/p=0")');
    await notebook.append(t, { 'p=1/moved.csv': [0] });
    await expect(notebook.run('static(frame, t, KEEP)')).rejects.toThrow('has been deleted');
  });

  it('a refusal keeps a cache that has the only copy of some rows', async () => {
    await notebook.append(t, { 'p=1/b.csv': [2] });
    await notebook.run('frame = parts(t).cache(); frame.count(); remove(t + "/p=1/b.csv")');
    await expect(notebook.run('static(frame, t)')).rejects.toThrow('its cache is kept');
    await notebook.run('static(frame, t, {"commitbridge.spark.lost-update-check": "false"})');
    expect(await notebook.ids(t)).toEqual([0, 1, 2]);
  });

  // Spark 3 runs each branch as a statement of its own.
  it.runIf(!version.spark.startsWith('3.'))(
    'the branches of a multi-insert do not refuse each other',
    async () => {
      await notebook.run(`
      spark.conf.set("spark.sql.sources.partitionOverwriteMode", "dynamic")
      parts(t).createOrReplaceTempView("v")
      spark.sql(f"from v insert into {t} select id + 10, p insert overwrite {t} select id + 20, p")`);
      expect(await notebook.ids(t)).toEqual([20, 21]);
    },
  );

  it('an insert of another thread into a new partition is a concurrent write', async () => {
    const write = `dynamic(spark.table(t)${withNewRow}, t)`;
    const insert = (): Promise<unknown> => notebook.run('spark.sql(f"insert into {t} values (99, 7)")');
    await expect(interrupted(notebook, write, insert)).rejects.toThrow(/p=7\/part.* has appeared/);
  });

  it('an overwrite fails if only one of its two scans has seen an append', async () => {
    await notebook.run('old = parts(t)');
    await notebook.append(t, { 'p=1/late.csv': [99] });
    const write = 'dynamic(old.join(parts(t).selectExpr("id + 0 id"), "id", "left_semi"), t, KEEP)';
    await expect(notebook.run(write)).rejects.toThrow('late.csv has changed');
  });

  it('a statement with an old listing of its table fails once, and says why', async () => {
    const compact = 'spark.sql(f"insert overwrite {t} select * from {t}")';
    await notebook.run(
      'spark.conf.set("spark.sql.sources.partitionOverwriteMode", "dynamic"); spark.table(t).count()',
    );
    await notebook.append(t, { 'p=1/late.csv': [99] });
    await expect(notebook.run(compact)).rejects.toThrow(/late\.csv has appeared.*REFRESH TABLE/);
    await notebook.run(compact);
    expect(await notebook.ids(t)).toEqual([0, 1, 99]);
  });

  it('an upsert in foreachBatch works in each batch', async () => {
    await notebook.append(`${t}_in`, { 'a.csv': [2], 'b.csv': [4] });
    await notebook.run(`
      def upsert(batch, _):
          old = batch.sparkSession.read.schema("id long, p int").csv(uri(t))
          dynamic(old.union(batch.selectExpr("id", "0 p")), t)
      source = spark.readStream.schema("id long").option("maxFilesPerTrigger", 1).csv(uri(t + "_in"))
      source.writeStream.foreachBatch(upsert).trigger(availableNow=True).start().awaitTermination()`);
    expect(await notebook.ids(t)).toEqual([0, 1, 2, 4]);
  });

  it('a rewrite of the same size is noticed on S3', async () => {
    // Spark 3 has only the date of a file, in seconds.
    const rewrite = async (): Promise<void> => {
      await nextSecond();
      await notebook.append(t, { 'p=1/a.csv': [3] });
    };
    await expect(interrupted(notebook, 'dynamic(parts(t), t)', rewrite)).rejects.toThrow('a.csv has changed');
  });

  it('a rewrite of the same size is noticed on a disk', async () => {
    const file = join(notebook.disk, t, 'a b%.csv');
    await mkdir(dirname(file));
    await writeFile(file, '1\n');
    await utimes(file, 1_000, 1_000);
    const write = 'frame.write.mode("overwrite").csv(path)';
    await notebook.run(`path = "file://${dirname(file)}"; frame = spark.read.csv(path)`);
    await writeFile(file, '2\n');
    await expect(notebook.run(write)).rejects.toThrow('a b%.csv has changed');
    await notebook.run(write);
    expect(await readdir(dirname(file))).not.toContain('a b%.csv');
  });

  it('a table with a symbolic link is overwritten with a warning', async () => {
    const directory = join(notebook.disk, t);
    await mkdir(directory);
    await writeFile(`${directory}.csv`, '1\n');
    await symlink(`${directory}.csv`, join(directory, `${randomUUID()}.csv`));
    await notebook.run(
      `path = "file://${directory}"; spark.read.csv(path).write.mode("overwrite").csv(path)`,
    );
    expect(await notebook.run('spark.read.csv(path).count()')).toBe(1);
    expect(notebook.log).toMatch(/It is not checked, because .* is a symbolic link/);
  });

  it.each([
    ['has no scan', 'static(rows(0, 2), t, KEEP)'],
    ['has a glob', 'overwrite(read(t + "/*"), t, KEEP)'],
    ['names single files', 'overwrite(read(t + "/p=1/a.csv"), t, KEEP)'],
    ['an RDD', 'static(parts(t).rdd.toDF(parts(t).schema), t, KEEP)'],
    [
      'lost-update-check is false',
      'static(parts(t), t, {**KEEP, "commitbridge.spark.lost-update-check": "false"})',
    ],
    ['does not publish', 'static(parts(t), t, {**KEEP, "commitbridge.schemes": "oss"})'],
    [
      'does not publish',
      `[spark.conf.set(*each) for each in ${JSON.stringify(stock)}.items()]; static(parts(t), t, KEEP)`,
    ],
  ])('a compaction is refused at its start with "%s"', async (cause, write) => {
    await expect(notebook.run(write)).rejects.toThrow(new RegExp(`changed nothing.*${cause}`));
    expect(await notebook.ids(t)).toEqual([0, 1]);
  });

  rewriteHistory(notebook, { rounds: byDepth(4, 30), driverKills: byDepth(2, 10) });
});
