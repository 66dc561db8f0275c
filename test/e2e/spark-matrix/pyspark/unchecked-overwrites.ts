import { expect, it } from 'vitest';
import type { PipSparkVersion } from '../../../support/spark/index.js';
import { bindings } from '../bindings.js';
import { interrupted, twoPartitions, uncheckedWarnings, view } from './lost-updates.js';
import type { Notebook } from './notebook.js';

const useCommitters = `[spark.conf.set(*each) for each in ${JSON.stringify(bindings.committers)}.items()]`;

/** @param table returns the current test's table, which has the partitions 0 and 1 */
export function uncheckedOverwrites(notebook: Notebook, version: PipSparkVersion, table: () => string): void {
  it.each([
    ['the committer classes', `frame = parts(t).cache(); frame.count(); ${useCommitters}; static(frame, t)`],
    ['a file beside a checked scan', 'static(parts(t).where("p = 0").union(parts(t + "/p=1/a.csv")), t)'],
  ])('an unchecked overwrite warns once: %s', async (_subject, write) => {
    await notebook.run(write);
    expect(await uncheckedWarnings(notebook, table())).toHaveLength(1);
  });

  it.each([
    [
      'an RDD of its files',
      'overwrite(spark.sparkContext.wholeTextFiles(uri(t) + "/*/*.csv").map(lambda file: file[1:]).toDF("id string"), t)',
    ],
    ['the committer classes', `frame = parts(t).localCheckpoint(); ${useCommitters}; static(frame, t)`],
  ])('a rewrite that the jar cannot check is logged once, at INFO: %s', async (_subject, write) => {
    await notebook.run(write);
    expect(await uncheckedWarnings(notebook, table())).toEqual([]);
    expect(
      notebook.log.match(new RegExp(`INFO .*/${table()} may delete.* is not checked`, 'g')),
    ).toHaveLength(1);
  });

  it.runIf(!version.spark.startsWith('3.'))(
    'an unchecked overwrite warns once: a recursive CTE',
    async () => {
      const steps = 'select *, 0 n from v union all select id, p, n + 1 from r where n < 1';
      await notebook.run(view(`with recursive r as (${steps}) select id, p from r where n = 1`));
      expect(await uncheckedWarnings(notebook, table())).toHaveLength(1);
    },
  );

  it.runIf(!version.spark.startsWith('3.'))('a recursive CTE over another partition is silent', async () => {
    const steps = 'select id, 0 n from v where p = 0 union all select id, n + 1 from r where n < 1';
    await notebook.run(`
      parts(t).createOrReplaceTempView("v")
      dynamic(spark.sql("with recursive r as (${steps}) select id, 1 p from r"), t)`);
    expect(await uncheckedWarnings(notebook, table())).toEqual([]);
  });

  it.each([
    [0, 0],
    [1, 1],
  ])('the committer classes replace p=1 with the rows of p=%i, and log %i warnings', async (p, count) => {
    await notebook.run(`
      frame = parts(t).where("p = ${p}").select("id").cache()
      frame.count()
      ${useCommitters}
      frame.write.csv(uri(t) + "/p=1", "overwrite")`);
    expect(await uncheckedWarnings(notebook, table())).toHaveLength(count);
  });

  it.each([
    ['the application has not read the table', 'static(rows(0, 2), t)'],
    [
      'the application has read only another partition',
      'dynamic(read(t + "/p=0").selectExpr("id", "1 p"), t)',
    ],
    ['the check is off', 'static(parts(t), t, {"commitbridge.spark.lost-update-check": "false"})'],
  ])('an unchecked overwrite is silent if %s', async (_subject, write) => {
    await interrupted(notebook, write, () => notebook.append(table(), { 'p=1/late.csv': [99] }));
    expect(await notebook.ids(table())).not.toContain(99);
    expect(await uncheckedWarnings(notebook, table())).toEqual([]);
  });

  it('the check costs no request if the write reads another table', async () => {
    await notebook.append(`source_${table()}`, twoPartitions);
    const requestsWith = async (isOn: boolean): Promise<unknown> => {
      await notebook.observer.idle();
      const since = notebook.observer.lastSeq;
      await notebook.run(
        `dynamic(parts("source_" + t), t, {"commitbridge.spark.lost-update-check": "${isOn}"})`,
      );
      await notebook.observer.idle();
      return notebook.observer.counts({ key: new RegExp(`^(source_)?${table()}\\b`) }, since);
    };
    // The first write gives the table the files that each later one finds. The count causes the log line.
    await requestsWith(false);
    await notebook.run('parts(t).count()');
    const unchecked = await requestsWith(false);
    expect(unchecked).toHaveProperty('list');
    expect(await requestsWith(true)).toEqual(unchecked);
  });
}
