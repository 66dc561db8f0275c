import { afterEach, beforeEach, expect, it } from 'vitest';
import type { SparkVersion } from '../../../support/spark/index.js';
import type { Notebook } from './notebook.js';
import { blocksOfSqlPage, keyedModel } from './sql-page.js';

export function statementOptions(notebook: Notebook, version: SparkVersion): void {
  const hasWith = !version.spark.startsWith('3.');
  let tests = 0;
  let t: string;
  beforeEach(async () => {
    t = `options_${tests++}`;
    await notebook.run(`t = "${t}"`);
  });
  afterEach(() => notebook.run('spark = spark.newSession()'));

  const sql = (text: string): Promise<unknown> => notebook.run(`spark.sql(${JSON.stringify(text)})`);

  it("the manual's SQL runs as printed, and adds nothing in a rerun", async () => {
    const blocks = blocksOfSqlPage('sql').filter((block) => hasWith || !block.includes(' WITH ('));
    for (const _ of [1, 2]) {
      for (const statement of blocks.join('').trim().split(/;\n?/).slice(0, -1)) await sql(statement);
      expect(await notebook.run('ids(spark.table("sales"))')).toEqual(hasWith ? [1, 2, 3] : [1, 3]);
      await notebook.run('spark = spark.newSession()');
    }
  });

  it('a dbt model with a key is retried on two threads of one session', async () => {
    const model = (day: string, isIncremental: boolean): string =>
      keyedModel
        .replace(/{{ config.*/, '')
        .replaceAll('{{ var("day") }}', day)
        .replace(
          "{{ ref('raw_orders') }}",
          isIncremental ? 'values (1, "a"), (2, "b") raw(id, day)' : 'values (1, "a") raw(id, day)',
        )
        .replace(/{% if .*?%}(.*){% endif %}/, isIncremental ? '$1' : '');
    // These are the statements of dbt's materialization, for a first run and for later ones.
    const create = [`create table $t using parquet as ${model('a', false)}`];
    const append = (day: string): string[] => [
      `create or replace temporary view $t__dbt_tmp as ${model(day, true)}`,
      'insert into table $t select `id`, `day` from $t__dbt_tmp',
    ];
    const statements = [create, append('a'), append('b'), append('b')].flat();
    const tables = await notebook.run(`
      from concurrent.futures import ThreadPoolExecutor
      def build(name):
          for statement in ${JSON.stringify(statements)}: spark.sql(statement.replace("$t", name))
          return ids(spark.table(name))
      list(ThreadPoolExecutor(2).map(build, [t + "_one", t + "_two"]))`);
    expect(tables).toEqual([
      [1, 2],
      [1, 2],
    ]);
  });

  it.runIf(hasWith)('WITH applies to one insert, in each of its forms', async () => {
    const key = (name: string): string => `with ('Commitbridge.Job.Idempotency-Key' = '${name}')`;
    await sql(`create table ${t} (id long default 1) using csv`);
    for (const _ of [1, 2]) {
      await sql(`insert into ${t} ${key('default')} values (default)`);
      await sql(`with w as (select 2) insert into identifier('${t}') ${key('name')} table w`);
      await sql(
        `from (select 3 a) insert into ${t} ${key('x')} select a insert into ${t} ${key('y')} select 4`,
      );
    }
    await sql(`insert into ${t} values (5)`);
    expect(await notebook.ids(`warehouse/${t}`)).toEqual([1, 2, 3, 4, 5]);
    await expect(sql(`insert overwrite ${t} ${key('z')} values (6)`)).rejects.toThrow('it is a static');
  });

  it.each([
    ['needs exactly one string', 'COMMITBRIDGE_KEY(007)'],
    ['two values', "COMMITBRIDGE_KEY('a'), COMMITBRIDGE_KEY('b')"],
  ])('an unclear hint is refused with "%s"', async (message, hint) => {
    await sql(`create table ${t} (id long) using csv`);
    await expect(sql(`insert into ${t} select /*+ ${hint} */ 1`)).rejects.toThrow(message);
  });

  it('an option that Spark discards causes a warning', async () => {
    await notebook.run(`
      for _ in (1, 2):
          rows(0, 1).write.mode("append").format("csv").option("commitbridge.object.tags", "").saveAsTable(t)
      spark.read.option("commitbridge.spark.consistent-reads", "true").csv(uri("warehouse/" + t))
      rows(0, 1).write.mode("overwrite").format("noop").option("commitbridge.file-name", "a").save()`);
    for (const name of ['object.tags', 'spark.consistent-reads', 'file-name'])
      await expect.poll(() => notebook.log).toContain(`Ignoring the options commitbridge.${name}, because`);
    await expect(
      notebook.run('rows(0, 1).write.mode("append").format("noop").option(KEY, t).save()'),
    ).rejects.toThrow('does not go through');
  });

  it('a write to a viewfs mount of a bucket warns once that it bypasses the daemon', async () => {
    await notebook.run(`
      spark.conf.set("fs.viewfs.mounttable.cluster.link./data", uri(t))
      for _ in (1, 2): rows(0, 1).write.mode("append").csv("viewfs://cluster/data/table")
      spark.read.option("commitbridge.last-line", "").schema("id long").csv(uri(t + "/table"))`);
    await expect.poll(() => notebook.log).toContain('commitbridge.last-line');
    expect(notebook.log.match(/bypasses Commitbridge, because a mount table/g)).toHaveLength(1);
    expect(await notebook.ids(t)).toEqual([0, 0]);
  });
}
