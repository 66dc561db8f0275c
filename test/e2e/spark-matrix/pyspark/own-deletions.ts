import { afterEach, beforeEach, expect, it } from 'vitest';
import { bindings, stock } from '../bindings.js';
import type { Notebook } from './notebook.js';

export function ownDeletions(notebook: Notebook): void {
  let tests = 0;
  let t: string;
  const newSession = 'spark = spark.newSession()';
  beforeEach(async () => {
    t = `deleted_${tests++}`;
    await notebook.run(`t = "${t}"`);
  });
  afterEach(() => notebook.run(newSession));

  const sql = (...statements: string[]): Promise<unknown> =>
    notebook.run(statements.map((text) => `spark.sql(f"""${text}""")`).join('\n'));
  const ids = (): Promise<number[]> => notebook.ids(`warehouse/${t}`);
  const create = 'create table {t} (id long, p int) using csv';
  const insert = (key: string, rows: string): string =>
    `insert into {t} select /*+ COMMITBRIDGE_KEY('${key}') */ * from values ${rows}`;
  const inDoubt = /own-deletions=false.*remove its keys.*KEY_IN_DOUBT/s;

  it("a rerun with a session's key saves its models again, and appends its scores once", async () => {
    const application = `
      from pyspark.ml import PipelineModel, Transformer
      from pyspark.ml.feature import StringIndexerModel
      from pyspark.ml.util import DefaultParamsWritable
      class InPython(Transformer, DefaultParamsWritable):
          def _transform(self, frame): return frame
      ${newSession}
      spark._jvm.org.apache.spark.sql.SparkSession.setActiveSession(spark._jsparkSession)
      spark.conf.set(KEY, t)
      rows(0, 2).write.mode("append").csv(uri(t))
      indexer = StringIndexerModel.from_labels(["a", "b"], "name")
      indexer.write().session(spark).overwrite().save(uri(t + "_model"))
      PipelineModel([InPython()]).write().overwrite().save(uri(t + "_pipeline"))`;
    for (const _ of [1, 2]) {
      await notebook.run(application);
      expect(await notebook.run('StringIndexerModel.load(uri(t + "_model")).labels')).toEqual(['a', 'b']);
      const saved = (await notebook.reader.listObjects(`${t}_pipeline/`)).map(({ key }) => key);
      expect(saved.filter((key) => key.includes('/metadata/part-'))).toHaveLength(2);
      expect(await notebook.ids(t)).toEqual([0, 1]);
    }
    // This time the session has used its key there.
    await notebook.run('indexer.write().session(spark).overwrite().save(uri(t + "_model"))');
    expect(await notebook.dataFiles(`${t}_model`)).toHaveLength(1);
  });

  it('a table that is dropped and created again has its rows, and its key is in use again', async () => {
    const keyed = [`set \`commitbridge.job.idempotency-key\` = ${t}`];
    for (const id of [1, 2]) {
      await notebook.run(newSession);
      await sql(...keyed, 'drop table if exists {t}', `create table {t} using csv as select ${id} id`);
      expect(await ids()).toEqual([id]);
    }
    await notebook.run(newSession);
    await sql(...keyed, 'insert into {t} values (3)');
    expect(await ids()).toEqual([2]);
  });

  const append = insert('a', '(1, 1)');
  const partitioned = `${create} partitioned by (p)`;
  const dynamic = 'set spark.sql.sources.partitionOverwriteMode = dynamic';
  const skip = 'set `commitbridge.spark.own-deletions` = false';
  const sessionKey = 'set `commitbridge.job.idempotency-key` = k';

  it.each(['truncate table {t}', 'insert overwrite {t} select 0, 0 where false'])(
    'after "%s", the first keyed insert publishes once more, and the second is refused',
    async (deletion) => {
      const second = insert('b', '(2, 1)');
      await sql(create, append, second, deletion, append, append);
      await expect(sql(second)).rejects.toThrow(inDoubt);
      expect(await ids()).toEqual([1]);
      // The error advises the job to go without keys.
      await sql(deletion, 'insert into {t} values (1, 1)', 'insert into {t} values (2, 1)');
      expect(await ids()).toEqual([1, 2]);
    },
  );

  it('a rerun loads the partition that it has dropped, unless its key has another one too', async () => {
    const drop = 'alter table {t} drop if exists partition (P = 1)';
    const both = insert('b', '(2, 1), (3, 2)');
    await sql(partitioned, drop, append, both, drop, append, drop);
    await expect(sql(both)).rejects.toThrow(inDoubt);
    expect(await ids()).toEqual([3]);
  });

  it('a key stays in use after EXPLAIN, and after a deletion of other partitions', async () => {
    const load = insert('a', '(1, 1, 1)');
    await sql('create table {t} (id long, p int, q int) using csv partitioned by (p, q)', load);
    await sql('insert into {t} values (2, 1, 2)', 'explain truncate table {t}');
    await sql('truncate table {t} partition (q = 2)', load);
    expect(await ids()).toEqual([1]);
  });

  it('a compaction puts a key in doubt, unless it keeps new files', async () => {
    const compact = 'insert overwrite {t} select /*+ REPARTITION(1) */ * from {t}';
    const keeps = '`commitbridge.keep-new-files`';
    await sql(
      partitioned,
      dynamic,
      append,
      `set ${keeps} = true`,
      compact,
      `reset ${keeps}`,
      append,
      compact,
    );
    await expect(sql(append)).rejects.toThrow(inDoubt);
    expect(await ids()).toEqual([1]);
  });

  it('a backfill puts the key of its day in doubt, and the advice of the error loads the new day', async () => {
    const day = (p: number): string => insert(`day${p}`, `(${p}, ${p})`);
    await sql(partitioned, 'truncate table {t}', day(1), day(2));
    await sql(dynamic, 'insert overwrite {t} select 1, 1 from range(1)');
    await expect(sql(day(1))).rejects.toThrow(inDoubt);
    await sql(day(2), skip, day(1), day(3));
    expect(await ids()).toEqual([1, 2, 3]);
  });

  it('an overwrite with the committer classes is a deletion', async () => {
    const settings = Object.entries(bindings.committers).map((pair) => `set ${pair.join(' = ')}`);
    await sql(create, append, ...settings, 'insert overwrite {t} values (2, 2)');
    await notebook.run(newSession);
    await expect(sql(append)).rejects.toThrow(inDoubt);
    expect(await ids()).toEqual([2]);
  });

  it('a rerun is refused at its commit if it writes to a partition that has data', async () => {
    await sql(partitioned, append, 'insert into {t} values (1, 2)', 'alter table {t} drop partition (p = 1)');
    for (const _ of [1, 2]) await expect(sql(insert('a', '(1, 2)'))).rejects.toThrow(inDoubt);
    expect(await ids()).toEqual([1]);
  });

  it.each(['on a server', 'in one session'])(
    "%s, the retry of an earlier day after dbt's full refresh is refused",
    async (where) => {
      // The refresh moves the first day's row to another partition.
      const build = (key: string, values: string): string =>
        `create table {t} using csv partitioned by (p) select /*+ COMMITBRIDGE_KEY('${key}') */ * from values ${values} v(id, p)`;
      const steps = [
        build('a', '(1, 1)'),
        insert('b', '(2, 2)'),
        'drop table {t}',
        build('b', '(1, 2), (2, 2)'),
      ];
      for (const statement of steps) {
        await sql(statement);
        if (where === 'on a server') await notebook.run(newSession);
      }
      await expect(sql(append)).rejects.toThrow(inDoubt);
      expect(await ids()).toEqual([1, 2]);
    },
  );

  it("an insert that reuses the session's key after a drop of another partition is refused", async () => {
    await sql(partitioned, 'insert into {t} values (1, 1)', sessionKey);
    const load = 'insert into {t} values (2, 2)';
    await sql(load, 'alter table {t} drop if exists partition (p = 1)');
    await expect(sql(load)).rejects.toThrow('Set a new key for each write');
    expect(await ids()).toEqual([2]);
  });

  it("a session's key covers one more insert after each truncation", async () => {
    await sql(create, sessionKey, 'insert into {t} values (1, 1)');
    await sql('truncate table {t}', 'insert into {t} values (2, 2)');
    await expect(sql('insert into {t} values (3, 3)')).rejects.toThrow('Set a new key for each write');
    expect(await ids()).toEqual([2]);
  });

  it("the late retry of a keyed insert does not undo another session's deletion", async () => {
    await sql(partitioned, append, 'alter table {t} drop partition (p = 1)');
    await notebook.run(newSession);
    await expect(sql(append)).rejects.toThrow(/this session has not emptied \S+\/p=1.*KEY_IN_DOUBT/s);
    expect(await ids()).toEqual([]);
  });

  const location = "location 's3a://lake/warehouse/{t}'";
  it("the drop of an external table lets no second insert share a session's key", async () => {
    await sql(`${create} ${location}`, 'drop table {t}', `${create} ${location}`);
    await sql(sessionKey, 'insert into {t} values (1, 1)');
    await expect(sql('insert into {t} values (2, 2)')).rejects.toThrow('Set a new key for each write');
    expect(await ids()).toEqual([1]);
  });

  it('a keyed CREATE TABLE AS SELECT is refused after the drop of an external table', async () => {
    const build = (id: number): Promise<unknown> =>
      sql(
        'drop table if exists {t}',
        `create table {t} using csv ${location} select /*+ COMMITBRIDGE_KEY('a') */ ${id} id`,
      );
    await sql('set spark.sql.legacy.allowNonEmptyLocationInCTAS = true');
    await build(1);
    await expect(build(2)).rejects.toThrow(inDoubt);
    expect(await ids()).toEqual([1]);
  });

  it("an external table's key stays in use after its rename, but not after the drop of its partition", async () => {
    await sql(`${partitioned} ${location}`, append);
    await sql('alter table {t} rename to {t}_2', 'alter table {t}_2 rename to {t}', append);
    await sql('alter table {t} drop partition (p = 1)');
    await expect(sql(append)).rejects.toThrow(inDoubt);
    expect(await ids()).toEqual([1]);
  });

  it('the plan of a truncation is serialized as on stock Spark', async () => {
    await sql(create);
    const json = await notebook.run(
      'spark.sql(f"truncate table {t}")._jdf.queryExecution().executedPlan().toJSON()',
    );
    expect(json).toContain('org.apache.spark.sql.execution.command.TruncateTableCommand');
  });

  const rule = '`commitbridge.spark.own-deletions`';
  /** Leaves no record in the driver, like a statement of another application. */
  const sqlElsewhere = (statement: string): Promise<unknown> =>
    sql(`set ${rule} = false`, statement, `reset ${rule}`);

  it('a table that an earlier driver has dropped is created again, and its other keys are in doubt', async () => {
    const build = "create table if not exists {t} using csv select /*+ COMMITBRIDGE_KEY('a') */ 1 id, 1 p";
    await sql(build, insert('b', '(2, 1)'));
    await sqlElsewhere('drop table {t}');
    await sql(build, append);
    await expect(sql(insert('b', '(2, 1)'))).rejects.toThrow(inDoubt);
    expect(await ids()).toEqual([1]);
  });

  it.each([
    ['drop table {t}', ['drop table if exists {t}', partitioned]],
    ['alter table {t} drop partition (p = 1)', ['alter table {t} drop if exists partition (p = 1)']],
  ])('a statement that finds nothing left after "%s" is a deletion', async (earlier, steps) => {
    await sql(partitioned, append);
    await sqlElsewhere(earlier);
    await sql(...steps, append);
    expect(await ids()).toEqual([1]);
  });

  it('a keyed saveAsTable is in doubt if someone else has emptied its table, but not dropped it', async () => {
    const save = `${newSession}; spark.conf.set(KEY, t); rows(1, 2).write.saveAsTable(t, "csv", "append")`;
    await sql(create);
    await notebook.run(save);
    await sqlElsewhere('truncate table {t}');
    await expect(notebook.run(save)).rejects.toThrow('KEY_IN_DOUBT');
    await sqlElsewhere('drop table {t}');
    for (const _ of [1, 2]) await notebook.run(save);
    expect(await ids()).toEqual([1]);
  });

  it('the late retry of a keyed overwrite does not undo the next one', async () => {
    await sql(`${create} partitioned by (p)`, 'set spark.sql.sources.partitionOverwriteMode = dynamic');
    await sql(...[1, 2, 1].map((id) => insert(`k${id}`, `(${id}, 1)`).replace('into', 'overwrite')));
    expect(await ids()).toEqual([2]);
  });

  const bypass = Object.entries(stock)[0]!.join(' = ');
  it.each([
    ['a static overwrite with a key', 'set `commitbridge.job.idempotency-key` = k', 'overwrite'],
    ['an overwrite with an empty key', 'set `commitbridge.job.idempotency-key` = ', 'overwrite'],
    ['a write that bypasses the daemon', `set ${bypass}`, 'into'],
  ])('%s is refused, but not after a truncation', async (_name, setting, verb) => {
    const write = `insert ${verb} {t} values (2, 2)`;
    await sql(create, 'insert into {t} values (1, 1)', setting);
    await expect(sql(write)).rejects.toThrow('CommitbridgeException');
    await sql('truncate table {t}', write);
    expect(await ids()).toEqual([2]);
  });

  it('an append never goes on without its key after a truncation', async () => {
    await sql(create, append, 'truncate table {t}', 'set `commitbridge.job.idempotency-key` = ');
    await expect(sql('insert into {t} values (2, 2)')).rejects.toThrow('CommitbridgeException');
    expect(await ids()).toEqual([]);
  });
}
