import { beforeAll, expect, it, vi } from 'vitest';
import { patienceMs } from '../../../support/patience.js';
import { Gate } from '../../spark/gate.js';
import { range, type Notebook } from './notebook.js';

const programs = `
  def missing(t): return rows(0, 500).join(read(t), "id", "left_anti")
  def append(frame, t): frame.coalesce(1).write.mode("append").partitionBy("p").csv(uri(t))
  def load(t): append(missing(t), t)
  def compact(frame, t):
      frame.coalesce(1).write.mode("overwrite").option("partitionOverwriteMode", "dynamic").partitionBy("p").csv(uri(t))
  def create(t, mode): rows(0, 400).write.mode(mode).partitionBy("p").csv(uri(t))`;
const loads = [
  'load',
  'held',
  'cached',
  'value',
  'table',
  'consistent',
  'unchecked',
  'server',
  'above/run=1',
  'glob/run=1',
];
const modes = ['errorifexists', 'ignore'];

function partitions(count: number): Record<string, number[]> {
  return Object.fromEntries(
    [0, 1].map((p) => [`p=${p}/old.csv`, range(0, count).filter((id) => id % 2 === p)]),
  );
}

/** One kill of the driver and the daemon interrupts a commit in each table. A new application then runs the programs again. */
export function killedWrites(notebook: Notebook): void {
  let rollbacks: Gate;
  beforeAll(async () => {
    for (const table of loads) await notebook.append(table, partitions(100));
    await notebook.append('compact', partitions(400));
    const secondFile = new Gate(notebook.observer, {
      kind: 'put',
      key: /^(?!compact)\w+(\/run=1)?\/p=1\/part/,
    });
    const deletes = new Gate(notebook.observer, { kind: 'delete', key: /^compact\/p=/ });
    await notebook.run(programs);
    await notebook.run(`
      from threading import Thread
      for t in ${JSON.stringify(loads)}: Thread(target=load, args=[t]).start()
      for mode in ${JSON.stringify(modes)}: Thread(target=create, args=[mode, mode]).start()
      Thread(target=compact, args=[read("compact"), "compact"]).start()`);
    await vi.waitFor(
      async () => {
        for (const table of loads) expect(await notebook.ids(table)).toHaveLength(300);
        for (const table of modes) expect(await notebook.ids(table)).toHaveLength(200);
      },
      { interval: 500, timeout: patienceMs },
    );
    await deletes.reached;
    await Promise.all([notebook.daemon.kill(), notebook.killDriver()]);
    for (const gate of [secondFile, deletes]) gate.drop();

    // The reads come before the daemon is back, so no repair precedes them. By default, they would fail.
    await notebook.run(programs);
    const counts = await notebook.run(`
      spark.conf.set(CONSISTENT, "false")
      spark.sql(f"create table named (id long, p int) using csv partitioned by (p) location '{uri('table')}'")
      spark.catalog.recoverPartitions("named")
      spark.sql(f"create table served (id long, p int) using csv partitioned by (p) location '{uri('server')}'")
      spark.table("served").count()
      stale = {
          "above": missing("above").localCheckpoint(),
          "glob": missing("glob/*/*").localCheckpoint(),
          "held": missing("held"),
          "cached": missing("cached").cache(),
          "table": rows(0, 500).join(spark.table("named"), "id", "left_anti"),
          "value": rows(0, 500).where(f"id not in {tuple(ids(read('value')))}"),
          "unchecked": missing("unchecked").localCheckpoint(),
          "compact": read("compact").localCheckpoint(),
      }
      [frame.count() for frame in stale.values()]`);
    expect(counts).toEqual([200, 200, 200, 200, 200, 200, 200, 800]);
    rollbacks = new Gate(notebook.observer, { kind: ['delete', 'delete_many'], key: /^(load\/p=|$)/ });
    await notebook.daemon.restart();
  });

  async function expectWhole(table: string, count: number): Promise<void> {
    expect(await notebook.ids(table)).toEqual(range(0, count));
    expect(await notebook.reader.getObject(`${table}/_SUCCESS`)).toBeDefined();
  }

  it('an incremental load that has read half a job has every row after one STALE_READ', async () => {
    const { observer } = notebook;
    const since = observer.lastSeq;
    const first = notebook.run(`
      from concurrent.futures import ThreadPoolExecutor
      created = ThreadPoolExecutor().map(lambda mode: create(mode, mode), ${JSON.stringify(modes)})
      load("load")`);
    await expect
      .poll(() => observer.select({ kind: 'get', key: /^load\/p=0\/part/ }, since)[0]?.outcome)
      .toBeDefined();
    rollbacks.open();
    await expect(first).rejects.toThrow('STALE_READ');
    await notebook.run('load("load")');
    await expectWhole('load', 500);
  });

  it('the save modes errorifexists and ignore write the whole table', async () => {
    // The previous test started these writes, so that they too come before the repair.
    await notebook.run('list(created)');
    for (const table of modes) await expectWhole(table, 400);
  });

  it.each(['held', 'cached', 'table'])(
    'the same DataFrame reads the table again after STALE_READ: %s',
    async (table) => {
      // Adaptive execution would read before setupJob, and fail on the files that are gone by now.
      await notebook.run('spark.conf.set("spark.sql.adaptive.enabled", "false")');
      const write = `append(stale["${table}"], "${table}")`;
      await expect(notebook.run(write)).rejects.toThrow('STALE_READ');
      await notebook.run(write);
      await expectWhole(table, 500);
    },
  );

  it('a compaction has each row once after one STALE_READ', async () => {
    await expect(notebook.run('compact(stale["compact"], "compact")')).rejects.toThrow('STALE_READ');
    await notebook.run('compact(read("compact"), "compact")');
    await expectWhole('compact', 400);
  });

  it('a write that uses collected values fails until the table is read again', async () => {
    for (const _ of [1, 2])
      await expect(notebook.run('append(stale["value"], "value")')).rejects.toThrow('STALE_READ');
    await notebook.run('load("value")');
    await expectWhole('value', 500);
  });

  it.each([
    ['above', 'above'],
    ['glob', 'glob/*/*'],
  ])('a load into a new partition of %s has every row after one STALE_READ', async (table, path) => {
    await expect(notebook.run(`append(stale["${table}"], "${table}/run=2")`)).rejects.toThrow('STALE_READ');
    await notebook.run(`append(missing("${path}"), "${table}/run=3")`);
    expect(await notebook.ids(table)).toEqual(range(0, 500));
  });

  it('REFRESH TABLE ends the refusal of an insert that reads nothing, in any session', async () => {
    const sql = (statement: string): Promise<unknown> =>
      notebook.run(`spark.newSession().sql("${statement}").collect()`);
    const insert = 'insert into served values (100, 0)';
    // A routine refresh must not hide a stale read.
    await sql('refresh table served');
    await expect(sql(insert)).rejects.toThrow('REFRESH TABLE');
    await sql('refresh table served');
    await sql(insert);
    await expectWhole('server', 101);
  });

  it('without the check, the load loses the rows that the repair removes', async () => {
    await notebook.run(`
      spark.conf.set("commitbridge.spark.stale-read-check", "false")
      append(stale["unchecked"], "unchecked")
      spark.conf.unset("commitbridge.spark.stale-read-check")`);
    expect(await notebook.ids('unchecked')).toHaveLength(300);
  });

  it('a rollback does not fail a load that has read through the daemon', async () => {
    await notebook.run('spark.conf.unset(CONSISTENT); load("consistent")');
    await expectWhole('consistent', 500);
  });
}
