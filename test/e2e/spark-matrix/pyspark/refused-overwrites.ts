import { expect, it } from 'vitest';
import { interrupted, nextSecond } from './lost-updates.js';
import type { Notebook } from './notebook.js';

/** @param table returns the current test's table, which has the partitions 0 and 1 */
export function refusedOverwrites(notebook: Notebook, table: () => string): void {
  it("a refusal's advice keeps the column that another job has added", async () => {
    await notebook.run(`
      def table(**options): return spark.read.options(**options).parquet(uri("wide_" + t))
      spark.range(1).write.parquet(uri("wide_" + t))
      frame = table()`);
    const append =
      'spark.newSession().sql("select 1L id, 7 n").write.mode("append").parquet(uri("wide_" + t))';
    const write = (frame: string): string => `writer(${frame}, {}).parquet(uri("wide_" + t))`;
    await expect(interrupted(notebook, write('frame'), () => notebook.run(append))).rejects.toThrow(
      /new DataFrame.*mergeSchema/,
    );
    await notebook.run(write('table(mergeSchema=True)'));
    expect(await notebook.run('table().orderBy("id").collect()')).toEqual([
      [0, null],
      [1, 7],
    ]);
  });

  it("a refusal's advice keeps a partition that the catalog lacks", async () => {
    const write = 'static(spark.table(t), t)';
    await expect(
      interrupted(notebook, write, () => notebook.append(table(), { 'p=7/late.csv': [99] })),
    ).rejects.toThrow('ADD PARTITION');
    await notebook.run(`spark.sql(f"alter table {t} add partition (p = 7)"); ${write}`);
    expect(await notebook.ids(table())).toEqual([0, 1, 99]);
  });

  it.each(['spark.table(t)', 'copied(spark.table(t))'])(
    'an old partition that the catalog lacks fails each overwrite from %s',
    async (frame) => {
      await notebook.append(table(), { 'p=7/old.csv': [99] });
      await nextSecond();
      for (let tries = 0; tries < 2; tries++)
        await expect(notebook.run(`static(${frame}, t)`)).rejects.toThrow('ADD PARTITION');
      expect(await notebook.ids(table())).toEqual([0, 1, 99]);
    },
  );

  it("a job that ignores missing files succeeds at its second try after another's rewrite", async () => {
    await notebook.run(
      'spark.conf.set("spark.sql.files.ignoreMissingFiles", "true"); frame = spark.table(t)',
    );
    await notebook.run('frame.count(); remove(t + "/p=1/a.csv")');
    await notebook.append(table(), { 'p=1/rewritten.csv': [1] });
    await expect(notebook.run('static(spark.table(t), t)')).rejects.toThrow(
      /^(?![^]*its cache)[^]*STALE_READ/,
    );
    await notebook.run('static(spark.table(t), t)');
    expect(await notebook.ids(table())).toEqual([0, 1]);
  });

  it("a refusal's advice lets SQL write back the cache of a file that was deleted by hand", async () => {
    await notebook.append(table(), { 'p=1/bad.csv': [2] });
    await notebook.run(`
      spark.conf.set("spark.sql.sources.partitionOverwriteMode", "dynamic")
      spark.sql(f"cache table {t}")
      remove(t + "/p=1/bad.csv")`);
    const write = 'spark.sql(f"insert overwrite {t} table {t}")';
    const refusal = await notebook.run(write).then(String, String);
    const advice = /SET \S+=false/.exec(refusal)?.[0];
    expect(advice, refusal).toBeDefined();
    await notebook.run(`spark.sql("${advice}"); ${write}`);
    expect(await notebook.ids(table())).toEqual([0, 1, 2]);
  });
}
