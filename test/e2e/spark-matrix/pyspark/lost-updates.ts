import { randomUUID } from 'node:crypto';
import { beforeEach, expect, it } from 'vitest';
import { Gate } from '../../spark/gate.js';
import { range, type Notebook } from './notebook.js';

export const rewriteHelpers = `
  from concurrent.futures import ThreadPoolExecutor
  KEEP = {"commitbridge.keep-new-files": "true"}
  pool = ThreadPoolExecutor(4)
  def parts(t): return spark.read.schema("id long, p int").csv(uri(t))
  def writer(frame, options): return frame.repartition(1).write.mode("overwrite").options(**options)
  def overwrite(frame, t, options={}): writer(frame, options).csv(uri(t))
  def static(frame, t, options={}): writer(frame, options).partitionBy("p").csv(uri(t))
  def dynamic(frame, t, options={}): static(frame, t, {"partitionOverwriteMode": "dynamic", **options})
  def globbed(t, glob): return spark.read.schema("id long, p int").option("basePath", uri(t)).csv(uri(t + "/" + glob))
  def copied(frame, name="copy"):
      frame.write.parquet(uri(name + "_" + t), "overwrite")
      return spark.read.parquet(uri(name + "_" + t))
  def path(t): return spark._jvm.org.apache.hadoop.fs.Path(uri(t))
  def remove(t): path(t).getFileSystem(spark._jsc.hadoopConfiguration()).delete(path(t), True)
  def named(t):
      spark.sql(f"create table {t} (id long, p int) using csv partitioned by (p) location '{uri(t)}'")
      spark.catalog.recoverPartitions(t)
      return spark.table(t)`;

export const twoPartitions = { 'p=0/a.csv': [0], 'p=1/a.csv': [1] };

/** A Python expression that overwrites partitions of the table `t` with a query. The view `v` reads `t` by path. */
export const view = (query: string): string =>
  `parts(t).createOrReplaceTempView("v") or dynamic(spark.sql("${query}"), t)`;
/** Waits until a file that exists now is older than a new one, also by the whole seconds of S3's dates. */
export async function nextSecond(): Promise<void> {
  const start = Date.now();
  await expect.poll(() => Date.now() - start).toBeGreaterThan(1_100);
}

/** Runs a Python expression that writes, and calls `change` after its query has read and before its job is set up. */
export async function interrupted(
  notebook: Notebook,
  write: string,
  change: () => Promise<unknown>,
): Promise<unknown> {
  const setUp = new Gate(notebook.observer, { kind: 'put', key: /\/job\.json$/ }, { sameKey: true });
  await notebook.run(`running = pool.submit(lambda: ${write})`);
  try {
    await expect.poll(async () => setUp.held.length > 0 || notebook.run('running.done()')).toBe(true);
    await change();
  } finally {
    setUp.open();
  }
  return notebook.run('running.result()');
}

/** Returns the driver's warnings that an overwrite of this table was not checked. */
export async function uncheckedWarnings(notebook: Notebook, table: string): Promise<string[]> {
  // The log arrives through another pipe than the result of a cell.
  const mark = randomUUID();
  await notebook.run(`spark._jvm.System.err.println("${mark}")`);
  await expect.poll(() => notebook.log).toContain(mark);
  return (
    notebook.log.match(new RegExp(`WARN .*The overwrite of \\S+/${table}\\b.* is not checked.*`, 'g')) ?? []
  );
}

export function lostUpdates(notebook: Notebook): void {
  let tests = 0;
  let t: string;
  beforeEach(async () => {
    t = `rewritten_${tests++}`;
    await notebook.run(`${rewriteHelpers}\n  t = "${t}"`);
  });

  it('a compaction fails instead of deleting an append, and the same DataFrame then succeeds', async () => {
    await notebook.append(t, { 'a.csv': range(0, 200), 'b.csv': range(200, 400) });
    await notebook.run('frame = read(t)');
    await notebook.append(t, { 'late.csv': range(400, 410) });
    await expect(notebook.run('overwrite(frame, t)')).rejects.toThrow(
      /late\.csv has appeared.*STALE_READ.*keep-new-files/,
    );
    expect(await notebook.dataFiles(t)).toHaveLength(3);
    await notebook.run('overwrite(frame, t)');
    expect(await notebook.dataFiles(t)).toHaveLength(1);
    expect(await notebook.ids(t)).toEqual(range(0, 410));
  });

  it('a compaction by table name keeps the files that were appended to its partition', async () => {
    await notebook.append(t, { ...twoPartitions, 'p=1/b.csv': [3] });
    await notebook.run('frame = named(t).where("p = 1")');
    await interrupted(notebook, 'dynamic(frame, t, KEEP)', () => notebook.append(t, { 'p=1/late.csv': [5] }));
    expect(await notebook.dataFiles(`${t}/p=1`)).toHaveLength(2);
    expect(await notebook.ids(t)).toEqual([0, 1, 3, 5]);
  });

  it('a compaction that cannot name its reads fails before it writes', async () => {
    await notebook.append(t, { 'a.csv': [0] });
    await expect(notebook.run('overwrite(read(t).localCheckpoint(), t, KEEP)')).rejects.toThrow(
      /changed nothing.*checkpoint/,
    );
    expect(await notebook.reader.getObject(`${t}/_SUCCESS`)).toBeDefined();
  });

  it.each([
    ['a temporary path', 'copied(parts(t))'],
    [
      'a staging table',
      'spark.table(t).write.mode("overwrite").saveAsTable("s_" + t) or spark.table("s_" + t)',
    ],
    ['a checkpoint', 'parts(t).localCheckpoint()'],
    ['a glob', 'globbed(t, "p=*/*.csv")'],
    [
      'two globs',
      `spark.read.schema("id long, p int").option("basePath", uri(t)).csv([uri(t) + "/p=0/*", uri(t) + "/p=1/*"])`,
    ],
    ['an RDD in Python', 'parts(t).rdd.map(tuple).repartition(2).toDF("id long, p int")'],
    ['pandas', 'spark.createDataFrame(parts(t).toPandas())'],
  ])('a rewrite through %s fails instead of deleting an append, and its rerun succeeds', async (_, read) => {
    await notebook.append(t, twoPartitions);
    await notebook.run(`named(t); frame = ${read}`);
    await notebook.append(t, { 'p=1/late.csv': [99] });
    await expect(notebook.run('static(frame, t)')).rejects.toThrow(/late\.csv has appeared.*STALE_READ/);
    await notebook.run(`static(${read}, t)`);
    expect(await notebook.ids(t)).toEqual([0, 1, 99]);
    expect(await uncheckedWarnings(notebook, t)).toEqual([]);
  });

  it('the only copy of a deleted table is published beside an append', async () => {
    await notebook.append(t, twoPartitions);
    await notebook.run('frame = parts(t).localCheckpoint(); remove(t)');
    await notebook.append(t, { 'p=1/late.csv': [99] });
    await notebook.run('static(frame, t)');
    expect(await notebook.ids(t)).toEqual([0, 1, 99]);
  });

  it('an append fails the overwrite from a copy while that is writing', async () => {
    await notebook.append(t, twoPartitions);
    await notebook.run('frame = copied(parts(t))');
    await expect(
      interrupted(notebook, 'static(frame, t)', () => notebook.append(t, { 'p=7/late.csv': [99] })),
    ).rejects.toThrow('late.csv has appeared');
    expect(await notebook.ids(t)).toEqual([0, 1, 99]);
  });

  it('a merge by table name fails instead of deleting a partition that the catalog lacks', async () => {
    await notebook.append(t, twoPartitions);
    await notebook.run('named(t)');
    await notebook.append(t, { 'p=7/old.csv': [99] });
    await nextSecond();
    const merge = 'dynamic(spark.table(t).where("p = 7").union(spark.sql("select 7L, 7")), t)';
    await expect(notebook.run(merge)).rejects.toThrow(/STALE_READ.*old\.csv.*ADD PARTITION/);
    await notebook.run(`spark.sql(f"alter table {t} recover partitions"); ${merge}`);
    expect(await notebook.ids(t)).toEqual([0, 1, 7, 99]);
  });

  it.each([
    ['from a glob that leaves out old files', 'static(globbed(t, "p=1/*"), t)'],
    ['from the previous partition', 'dynamic(parts(t).where("p = 0").selectExpr("id", "1 p"), t)'],
    ['from a glob of other files', 'dynamic(read(t + "/p=0/*").selectExpr("id", "1 p"), t)'],
  ])('an overwrite %s does not warn', async (_subject, write) => {
    await notebook.append(t, twoPartitions);
    await notebook.run(write);
    expect(await uncheckedWarnings(notebook, t)).toEqual([]);
  });

  it('an overwrite of a single file warns, and the advice turns that off for insertInto', async () => {
    await notebook.append(t, twoPartitions);
    const files = 'spark.read.schema("id long").csv(min(parts(t).inputFiles()))';
    const write = `${files}.selectExpr("id", "1 p").write.insertInto(t, overwrite=True)`;
    await notebook.run(`named(t); ${write}`);
    const warnings = await uncheckedWarnings(notebook, t);
    expect(warnings).toEqual([expect.stringContaining('names single files')]);
    const [, set = '', key = ''] = /run (SET (\S+)=false) before/.exec(warnings[0]!) ?? [];
    await notebook.run(`spark.sql("${set}"); ${write}; spark.sql("RESET ${key}")`);
    expect(await uncheckedWarnings(notebook, t)).toEqual(warnings);
    expect(await notebook.ids(t)).toEqual([0]);
  });

  it("another session's append fails the overwrite", async () => {
    await notebook.append(t, { 'a.csv': [0] });
    await notebook.run('frame = read(t); spark.newSession().range(1, 2).write.mode("append").csv(uri(t))');
    await expect(notebook.run('overwrite(frame, t)')).rejects.toThrow('has appeared');
    expect(await notebook.ids(t)).toEqual([0, 1]);
  });

  it("the session's own append fails the overwrite from an older DataFrame", async () => {
    await notebook.append(t, { 'a.csv': [0] });
    await notebook.run('frame = read(t); rows(1, 2).select("id").write.mode("append").csv(uri(t))');
    await expect(notebook.run('overwrite(frame, t)')).rejects.toThrow(/has appeared.*STALE_READ/);
    await notebook.run('overwrite(read(t), t)');
    expect(await notebook.ids(t)).toEqual([0, 1]);
  });

  it('a cell that writes a checkpoint back can run twice', async () => {
    await notebook.append(t, { 'a.csv': [0] });
    await notebook.run('frame = read(t).localCheckpoint(); overwrite(frame, t); overwrite(frame, t)');
    expect(await notebook.ids(t)).toEqual([0]);
    expect(await uncheckedWarnings(notebook, t)).toEqual([]);
  });
}
