import { expect, it } from 'vitest';
import { interrupted, nextSecond, twoPartitions, uncheckedWarnings } from './lost-updates.js';
import type { Notebook } from './notebook.js';

/**
 * Overwrites whose rows come through a temporary path, a staging table or a checkpoint.
 *
 * @param table returns the current test's table, which has the partitions 0 and 1
 */
export function copiedRewrites(notebook: Notebook, table: () => string): void {
  const appendLate = (): Promise<void> => notebook.append(table(), { 'p=1/late.csv': [99] });

  it.each([
    ['a reliable checkpoint', 'spark.sparkContext.setCheckpointDir(scratch) or parts(t).checkpoint()'],
    ['a lazy checkpoint', 'parts(t).localCheckpoint(eager=False)'],
    ['a copy of a copy', 'copied(copied(parts(t)).localCheckpoint(), "second")'],
    ['a copy of a glob', 'copied(globbed(t, "p=*/*.csv"))'],
    ['a copy of one partition of the named table', 'copied(spark.table(t).where("p = 1"))'],
    [
      'a copy outside the roots',
      'parts(t).write.parquet(scratch, "overwrite") or spark.read.parquet(scratch)',
    ],
    ['a hidden copy in the table', 'static(parts(t), t + "/_tmp") or parts(t + "/_tmp")'],
    ['a copy in a subdirectory', 'remove(t + "/tmp") or static(parts(t), t + "/tmp") or parts(t + "/tmp")'],
    [
      'a copy in another partition',
      'dynamic(parts(t).where("p = 1").selectExpr("id", "9 p"), t) or parts(t).where("p = 9").selectExpr("id", "1 p")',
    ],
    ['a cached copy', 'copied(parts(t)).cache()'],
    ['a copy that was moved', 'moved(parts(t))'],
  ])('an append fails the overwrite from %s, until that is made again', async (_subject, copy) => {
    await notebook.run(`
      scratch = "file://${notebook.disk}/scratch/" + t
      spark.conf.set("commitbridge.schemes", "s3a")
      def moved(frame):
          static(frame, "from_" + t); remove("to_" + t)
          path(t).getFileSystem(spark._jsc.hadoopConfiguration()).rename(path("from_" + t), path("to_" + t))
          return parts("to_" + t)
      frame = ${copy}`);
    await appendLate();
    await expect(notebook.run('dynamic(frame, t)')).rejects.toThrow(/late\.csv has appeared.*copy again/);
    await notebook.run(`dynamic(${copy}, t)`);
    expect(await notebook.ids(`${table()}/p=1`)).toEqual([1, 99]);
    expect(await uncheckedWarnings(notebook, table())).toEqual([]);
  });

  it('neither a later scan nor a refusal makes an old copy current', async () => {
    await notebook.run('old = copied(parts(t))');
    await appendLate();
    await notebook.run('parts(t).count(); copied(parts(t), "report")');
    for (const frame of ['old', 'old', 'copied(old, "second")'])
      await expect(notebook.run(`static(${frame}, t)`)).rejects.toThrow('late.csv has appeared');
    expect(await notebook.ids(table())).toEqual([0, 1, 99]);
  });

  it('an append fails the overwrite from a copy of an empty table', async () => {
    await notebook.run(`
      remove(t); path(t).getFileSystem(spark._jsc.hadoopConfiguration()).mkdirs(path(t))
      spark.table(t).write.partitionBy("p").saveAsTable("stage_" + t)`);
    await notebook.append(table(), { 'p=7/late.csv': [99] });
    await expect(notebook.run('static(spark.table("stage_" + t), t)')).rejects.toThrow('p=7/late.csv');
  });

  it("another job's rewrite of the same size fails the overwrite from a copy", async () => {
    await notebook.run('frame = copied(parts(t))');
    await nextSecond();
    await notebook.append(table(), { 'p=1/a.csv': [3] });
    await expect(notebook.run('static(frame, t)')).rejects.toThrow('p=1/a.csv');
  });

  it("the session's own append fails the overwrite from a copy", async () => {
    await notebook.run('frame = copied(spark.table(t)); spark.sql(f"insert into {t} values (5, 1), (7, 7)")');
    await expect(notebook.run('static(frame, t)')).rejects.toThrow(/has appeared.*copy again/);
    expect(await notebook.ids(table())).toEqual([0, 1, 5, 7]);
  });

  it.each([
    ['deleted the table', 'remove(t)'],
    ['deleted one file', 'remove(t + "/p=1/a.csv")'],
    ['dropped the table', 'spark.sql(f"drop table {t}")'],
    ['written the copy back before', 'static(frame, t)'],
  ])('a session may write its copy back after it has %s', async (_subject, change) => {
    await notebook.run(`frame = copied(spark.table(t)); ${change}; static(frame, t)`);
    expect(await notebook.ids(table())).toEqual([0, 1]);
    expect(await uncheckedWarnings(notebook, table())).toEqual([]);
  });

  it.each([
    ['of another partition', 'copied(parts(t).where("p = 0")).selectExpr("id", "1 p")'],
    [
      'that is a partition of the rewritten table',
      'static(parts(t), t) or parts(t).where("p = 0").selectExpr("id", "1 p")',
    ],
    ['of other rows, after a copy of the table', 'copied(parts(t)) and copied(rows(1, 2))'],
    [
      'that has only asked the table where to start',
      'copied(spark.sql(f"select * from values (5L, 1) s(id, p) where p >= (select max(p) from {t})"))',
    ],
  ])('an append does not fail the overwrite from a copy %s', async (_subject, copy) => {
    await notebook.run(`frame = ${copy}`);
    await interrupted(notebook, 'dynamic(frame, t)', appendLate);
    expect(await notebook.ids(table())).not.toContain(99);
  });

  it('each round of an upsert takes in the appends since the previous round', async () => {
    await notebook.append(`new_${table()}`, twoPartitions);
    const upsert = 'static(copied(parts(t).union(parts("new_" + t).localCheckpoint()).distinct()), t)';
    await notebook.run(upsert);
    await appendLate();
    await notebook.run(upsert);
    expect(await notebook.ids(table())).toEqual([0, 1, 99]);
  });
}
