import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest';
import { stock } from '../bindings.js';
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
  /** Returns the driver's warnings about the table. The log arrives in order, so a later line ends the wait. */
  async function warnings(): Promise<string> {
    await notebook.run('spark._jvm.System.err.println("end of " + t)');
    await expect.poll(() => notebook.log).toContain(`end of ${t}\n`);
    return (notebook.log.match(new RegExp(`WARN .*/${t}\\b.*`, 'g')) ?? []).join('\n');
  }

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

  it.each(['truncate table {t}', 'insert overwrite {t} select 0, 0 where false'])(
    'each keyed insert after "%s" publishes again, and only once',
    async (deletion) => {
      const inserts = [insert('a', '(1, 1)'), insert('b', '(2, 1)')];
      await sql(create, ...inserts, deletion, ...inserts, ...inserts);
      expect(await ids()).toEqual([1, 2]);
    },
  );

  it('a rerun restores the partition that it has dropped, and doubles no other', async () => {
    const task = ['alter table {t} drop if exists partition (P = 1)', insert('a', '(1, 1), (2, 2)')];
    await sql(`${create} partitioned by (p)`, ...task, ...task, ...task);
    expect(await ids()).toEqual([1, 2]);
  });

  const append = insert('a', '(1, 1)');
  const copy = 'create table {t}_copy using csv as select * from {t}';

  it('a key stays in use after EXPLAIN, and after a compaction that keeps every row', async () => {
    await sql(create, append, 'explain truncate table {t}', append);
    await sql(copy, 'truncate table {t}', 'insert into {t} table {t}_copy', append);
    await sql('insert overwrite {t}_copy table {t}', 'insert overwrite {t} table {t}_copy', append);
    expect(await ids()).toEqual([1]);
  });

  it.each(['* from {t} where id = 2', 'id, 1 from {t} where p = 2'])(
    'a key stays in use after the compaction of a partition, but is in doubt after "%s"',
    async (query) => {
      const overwrite = 'insert overwrite {t} select /*+ REPARTITION(1) */';
      await sql(`${create} partitioned by (p)`, 'set spark.sql.sources.partitionOverwriteMode = dynamic');
      await sql(append, 'insert into {t} values (2, 1), (2, 2)', `${overwrite} * from {t} where p = 1`);
      await sql(append, `${overwrite} ${query}`);
      await expect(sql(append)).rejects.toThrow('KEY_IN_DOUBT');
      expect(await ids()).toEqual([2, 2]);
    },
  );

  const truncate = 'spark.sql(f"truncate table {t}"); frame.write.insertInto(t)';
  const overwrite = 'frame.write.insertInto(t, overwrite=True)';
  const files = 'uri("warehouse/" + t)';
  const inDoubt = /filled it again.*forget-key.*KEY_IN_DOUBT/s;
  it.each([
    ['a checkpoint', 'spark.table(t).localCheckpoint()', truncate],
    [
      'a copy of a checkpoint',
      'spark.table(t).localCheckpoint()',
      `frame.write.saveAsTable(t + "_copy"); frame = spark.table(t + "_copy"); ${truncate}`,
    ],
    ['SQL text', 'spark.sql(f"values {tuple(spark.table(t).first())}")', overwrite],
    ['local rows', 'spark.createDataFrame([(1, 1)], "id long, p int")', truncate],
    [
      'DataSource V2',
      `spark.conf.set("spark.sql.sources.useV1SourceList", "") or spark.read.csv(${files}, "id long, p int")`,
      `frame.write.csv(uri(t)); spark.conf.unset("spark.sql.sources.useV1SourceList"); frame = spark.read.csv(uri(t), "id long, p int"); ${overwrite}`,
    ],
    ['another session', 'spark.newSession().range(1, 2).selectExpr("id", "1")', overwrite],
  ])('a key is in doubt after the table is filled again from %s', async (_name, frame, refill) => {
    await sql(create, append);
    await notebook.run(`frame = ${frame}; ${refill}`);
    await expect(sql(append)).rejects.toThrow(inDoubt);
    expect(await ids()).toEqual([1]);
  });

  it("another application's files may be a copy, unless they are older than the key or have their own", async () => {
    const load = (hint = ''): string[] => [
      'truncate table {t}',
      `insert into {t} select ${hint} int(_c0), 1 from csv.\`s3a://lake/{t}\``,
    ];
    await notebook.append(t, { 'old.csv': [2] });
    // The store's dates are whole seconds.
    await sleep(1_000);
    await sql(create, 'truncate table {t}', append);
    await sql(...load(), append, ...load("/*+ COMMITBRIDGE_KEY('load') */"), append);
    await notebook.append(t, { 'new.csv': [3] });
    await sql(...load("/*+ COMMITBRIDGE_KEY('load') */"), append);
    expect(await ids()).toEqual([1, 2, 3]);
    await notebook.append(t, { 'copy.csv': [1] });
    await sql(...load());
    await expect(sql(append)).rejects.toThrow(inDoubt);
    expect(await ids()).toEqual([1, 2, 3]);
  });

  it('a keyed insert publishes again after a load from a staging table, a range or no rows', async () => {
    await notebook.run('spark.createDataFrame([(2, 2)], "id long, p int").write.saveAsTable(t + "_source")');
    await sql(create, 'truncate table {t}', append);
    await notebook.run('spark.table(t).collect()');
    await sql('create table {t}_stage using csv as table {t}_source', 'truncate table {t}');
    await sql(
      'insert into {t} table {t}_stage',
      'drop table {t}_stage',
      'insert into {t} select 3, 3 from range(1)',
      append,
    );
    expect(await ids()).toEqual([1, 2, 3]);
    await notebook.run(`frame = rows(0, 1).localCheckpoint().where("id > 0"); ${overwrite}`);
    await sql(append);
    expect(await ids()).toEqual([1]);
  });

  it('a keyed insert publishes again after constants, if the table was only counted and shown', async () => {
    await sql(create, 'insert overwrite {t} values (2, 2)', append);
    await notebook.run('spark.table(t).count(); spark.table(t).show()');
    await sql('insert overwrite {t} values (2, 2)', append);
    expect(await ids()).toEqual([1, 2]);
    expect(await warnings()).toMatch(/publishes again.*now appear twice/);
  });

  const partitioned = `${create} partitioned by (p)`;
  const dynamic = 'set spark.sql.sources.partitionOverwriteMode = dynamic';
  const skip = 'set `commitbridge.spark.own-deletions` = false';

  it('a backfill puts the key of its day in doubt, and the advice of the error loads the new day', async () => {
    const day = (p: number): string => insert(`day${p}`, `(${p}, ${p})`);
    // The deletion of another partition says nothing about these days.
    await sql(partitioned, 'alter table {t} drop if exists partition (p = 0)', day(1), day(2));
    await sql(dynamic, 'insert overwrite {t} select 1, 1 from range(1)');
    await expect(sql(day(1))).rejects.toThrow(
      /had not followed a deletion.*own-deletions=false.*forget-key/s,
    );
    await sql(skip, day(1), day(2), day(3));
    expect(await ids()).toEqual([1, 2, 3]);
  });

  const base = 'insert into {t} select 2, 1 from range(1)';
  const recreate = 'create table if not exists {t} (id long, p int) using csv partitioned by (p)';
  it.each([
    ['a table', ['drop table if exists {t}', recreate, base]],
    ['a partition', [recreate, 'alter table {t} drop if exists partition (p = 1)', base]],
    ['rows to truncate', [recreate, 'truncate table {t}', base]],
    [
      'a table to replace by a rename',
      [
        'create table {t}_new using csv select 2 id, 1 p from range(1)',
        'drop table if exists {t}',
        'alter table {t}_new rename to {t}',
      ],
    ],
  ])('a base and a keyed delta can be rerun, if the first run did not find %s', async (_name, steps) => {
    await sql(...steps, append, ...steps, append);
    expect(await ids()).toEqual([1, 2]);
  });

  it('a base and a keyed delta can be rerun, if the first run has created the table or its database', async () => {
    for (const _ of [1, 2]) {
      await notebook.run('rows(2, 3).write.saveAsTable(t, "csv", "overwrite")');
      await sql(append, 'drop database if exists {t} cascade', 'create database {t}');
      await sql(
        'create table {t}.t using csv select 2 id, 1 p from range(1)',
        append.replace('{t}', '{t}.t'),
      );
    }
    expect([await ids(), await notebook.ids(`warehouse/${t}.db`)]).toEqual([
      [1, 2],
      [1, 2],
    ]);
  });

  it('an overwrite whose only file has no rows leaves the directory empty', async () => {
    await sql(
      create.replace('csv', 'parquet'),
      append,
      'insert overwrite {t} select 0, 0 where false',
      append,
    );
    expect(await notebook.run('ids(spark.table(t))')).toEqual([1]);
  });

  const otherFiles = /data files that this application has not written there.*KEY_IN_DOUBT/s;
  it('a key is in doubt after its rows were moved back into the truncated table', async () => {
    await sql(create, 'truncate table {t}', append);
    await notebook.run(`
      spark.table(t).write.csv(uri(t))
      spark.sql(f"truncate table {t}")
      Path = spark._jvm.org.apache.hadoop.fs.Path
      store = Path(uri(t)).getFileSystem(spark._jsc.hadoopConfiguration())
      for file in store.globStatus(Path(uri(t), "part-*")):
          store.rename(file.getPath(), Path(${files}, file.getPath().getName()))`);
    await expect(sql(append)).rejects.toThrow(otherFiles);
    expect(await ids()).toEqual([1]);
  });

  it('a key is in doubt after another program has reloaded the table, also after a compaction', async () => {
    await sql(partitioned, dynamic, 'truncate table {t}', append, 'truncate table {t}');
    await notebook.append(`warehouse/${t}`, { 'p=1/reloaded.csv': [1] });
    await expect(sql(append)).rejects.toThrow(otherFiles);
    await sql('refresh table {t}', 'insert overwrite {t} table {t}');
    await expect(sql(append)).rejects.toThrow(otherFiles);
    expect(await ids()).toEqual([1]);
  });

  it('a truncation and its keyed inserts are rerun, and each warns unless the directory is empty', async () => {
    await sql(partitioned, dynamic, append, insert('b', '(2, 1)'), insert('c', '(3, 1)'));
    await sql('truncate table {t}', append, insert('b', '(2, 1)'));
    await sql('insert overwrite {t} table {t}', insert('c', '(3, 1)'));
    expect(await ids()).toEqual([1, 2, 3]);
    const warned = (await warnings()).matchAll(/key "(\w)" is used.*now appear twice/g);
    expect(Array.from(warned, ([, key]) => key)).toEqual(['b', 'c']);
  });

  it("a server's sessions rerun a truncation and its keyed inserts", async () => {
    const tasks = ['truncate table {t}', append, insert('b', '(2, 1)')];
    for (const statement of [create, ...tasks, ...tasks]) {
      await notebook.run(newSession);
      await sql(statement);
    }
    expect(await ids()).toEqual([1, 2]);
  });

  it.each([
    ['on a server', 'is refused', [1, 2]],
    ['in one session', 'warns', [1, 1, 2]],
  ])("%s, the retry of an earlier day after dbt's full refresh %s", async (_where, outcome, rows) => {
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
      if (outcome === 'is refused') await notebook.run(newSession);
    }
    if (outcome === 'is refused') await expect(sql(append)).rejects.toThrow(inDoubt);
    else await sql(append);
    expect(await ids()).toEqual(rows);
    expect((await warnings()).includes('now appear twice')).toBe(outcome === 'warns');
  });

  it("an insert that reuses the session's key after a drop of another partition warns", async () => {
    await sql(partitioned, 'insert into {t} values (1, 1)', 'set `commitbridge.job.idempotency-key` = k');
    const task = ['insert into {t} values (2, 2)', 'alter table {t} drop if exists partition (p = 1)'];
    await sql(...task, ...task);
    expect(await ids()).toEqual([2, 2]);
    expect(await warnings()).toContain('The write goes on without a key');
  });

  it("the retry of a keyed insert warns that it undoes another session's deletion", async () => {
    await sql(partitioned, append, 'alter table {t} drop partition (p = 1)');
    await notebook.run(newSession);
    await sql(append);
    expect(await ids()).toEqual([1]);
    expect(await warnings()).toMatch(/publishes again.*another session .* has emptied \S+\/p=1/);
  });

  it.each([
    ['dropDuplicates()', 'spark.table(t).dropDuplicates().write.insertInto(t, overwrite=True)'],
    ['GROUP BY', 'spark.sql(f"insert overwrite {t} select id, p from {t} group by id, p")'],
    [
      'DISTINCT, through a copy of one partition',
      `spark.sql(f"create table {t}_copy using csv select distinct id from {t} where p = 1"); spark.sql(f"insert overwrite {t} partition (p = 1) table {t}_copy")`,
    ],
  ])('a key stays in use after a rewrite with %s', async (_name, rewrite) => {
    await sql(partitioned, dynamic, append, 'insert into {t} values (1, 1)');
    await notebook.run(rewrite);
    await sql(append, insert('b', '(2, 2)'));
    expect(await ids()).toEqual([1, 2]);
  });

  it('a stream that removes duplicates after each keyed batch can be restarted in its driver', async () => {
    await sql(partitioned, dynamic);
    await notebook.append(`${t}_in`, { 'first.csv': [1, 1] });
    await notebook.run(`
      tries = []
      def load(batch, batch_id):
          table = ${files}
          batch.selectExpr("id", "1 p").write.partitionBy("p").option(KEY, batch_id).csv(table, "append")
          rows = batch.sparkSession.read.csv(table, "id long, p int").dropDuplicates()
          rows.write.partitionBy("p").csv(table, "overwrite")
          tries.append(batch_id)
          assert len(tries) > 1, "the first try fails"
      def stream():
          writer = spark.readStream.csv(uri(t + "_in"), "id long").writeStream.foreachBatch(load)
          writer.trigger(once=True).option("checkpointLocation", "${notebook.disk}/" + t).start().awaitTermination()`);
    await expect(notebook.run('stream()')).rejects.toThrow('the first try fails');
    expect(await notebook.run('stream() or tries')).toEqual([0, 0]);
    expect(await ids()).toEqual([1]);
  });

  it('a key is in doubt after a rewrite that drops rows which differ, until the setting skips it', async () => {
    await sql(partitioned, dynamic, append);
    await notebook.run('spark.table(t).dropDuplicates(["p"]).write.insertInto(t, overwrite=True)');
    await expect(sql(append)).rejects.toThrow(/KEY_IN_DOUBT/);
    await sql(skip, append);
    expect(await ids()).toEqual([1]);
  });

  const location = "location 's3a://lake/warehouse/{t}'";
  it("the drop of an external table lets no second insert share a session's key", async () => {
    await sql(`${create} ${location}`, 'drop table {t}', `${create} ${location}`);
    await sql('set `commitbridge.job.idempotency-key` = k', 'insert into {t} values (1, 1)');
    await expect(sql('insert into {t} values (2, 2)')).rejects.toThrow('Set a new key for each write');
    expect(await ids()).toEqual([1]);
  });

  it('a keyed CREATE TABLE AS SELECT warns that an external table has kept its old rows', async () => {
    await sql('set spark.sql.legacy.allowNonEmptyLocationInCTAS = true');
    for (const id of [1, 2]) {
      const query = `select /*+ COMMITBRIDGE_KEY('a') */ ${id} id`;
      await sql('drop table if exists {t}', `create table {t} using csv ${location} ${query}`);
    }
    expect(await ids()).toEqual([1]);
    expect(await warnings()).toContain('has kept its old rows');
  });

  it('a DROP TABLE that is cancelled counts as a deletion, and so do later ones', async () => {
    await sql(create, append);
    // Spark has dropped the table when the jar's listener asks the store whether its directory is gone.
    const cancelInListener = `
      is_in_listener = any("CatalogDeletions" in call.getClassName() for call in dropping[0].getStackTrace())
      if is_in_listener: dropping[0].interrupt()
      is_in_listener`;
    let isCancelled = false;
    const rule = notebook.observer.on({ kind: 'head', key: `warehouse/${t}` }, async () => {
      await started;
      isCancelled ||= (await notebook.run(cancelInListener)) === true;
      return undefined;
    });
    onTestFinished(() => rule.remove());
    const started = notebook.run(`
      import threading
      dropping = []
      def drop():
          dropping.append(spark._jvm.Thread.currentThread())
          spark.sql(f"drop table {t}")
      thread = threading.Thread(target=drop)
      thread.start()`);
    await expect.poll(() => isCancelled).toBe(true);
    await notebook.run('thread.join()');
    for (const steps of [[], ['drop table {t}']]) {
      await sql(...steps, create, append);
      expect(await ids()).toEqual([1]);
    }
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

  it('a table that an earlier driver has dropped is created again, with its keyed inserts', async () => {
    const build = "create table if not exists {t} using csv select /*+ COMMITBRIDGE_KEY('a') */ 1 id, 1 p";
    const task = [build, insert('b', '(2, 1)')];
    await sql(...task);
    await sqlElsewhere('drop table {t}');
    await sql(...task, ...task, insert('a', '(1, 1)'));
    expect(await ids()).toEqual([1, 2]);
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
    ['an empty key', 'set `commitbridge.job.idempotency-key` = ', 'into'],
    ['a write that bypasses the daemon', `set ${bypass}`, 'into'],
  ])('%s is refused, but not after a truncation', async (_name, setting, verb) => {
    const write = `insert ${verb} {t} values (2, 2)`;
    await sql(create, 'insert into {t} values (1, 1)', setting);
    await expect(sql(write)).rejects.toThrow('CommitbridgeException');
    await sql('truncate table {t}', write);
    expect(await ids()).toEqual([2]);
  });
}
