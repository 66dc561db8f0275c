import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { pipVersions } from '../versions.js';
import { Notebook } from './notebook.js';

/** Another session replaces the newest of 100 partitions before each query, so that the table keeps its size. */
const changingTable = (directory: string): string => `
  spark.sql("drop table if exists wide")
  spark.sql("create table wide (id int, p int) using csv partitioned by (p) location 'file://${directory}'")
  spark.sql("alter table wide add " + " ".join(f"partition (p = {p})" for p in range(100)))
  other = spark.newSession()._jsparkSession
  def query_beside(partitions):
      for p in partitions:
          other.sql(f"alter table wide drop partition (p = {p - 1})")
          other.sql(f"alter table wide add partition (p = {p})")
          spark.table("wide")._jdf.queryExecution().optimizedPlan()
  def live(what):
      """Returns the count and the bytes in a line of the JVM's histogram, which leaves out all garbage."""
      import gc, subprocess
      gc.collect()
      for _ in range(3): spark._jvm.System.gc(); spark.sql("select 1").collect()
      jcmd = spark._jvm.System.getProperty("java.home") + "/bin/jcmd"
      pid = spark._jvm.java.lang.management.ManagementFactory.getRuntimeMXBean().getName().split('@')[0]
      # Three of four full collections may leave dead space, which the histogram counts as int arrays.
      text = "".join(subprocess.check_output([jcmd, pid, "GC.class_histogram"], text=True) for _ in range(4))
      lines = [line.split() for line in text.splitlines() if what in line.split()]
      return [min(int(line[column]) for line in lines) for column in (1, 2)]
  def heap_mib(): return live("Total")[1] / 2**20
  def live_longs(): return live("java.lang.Long")[0]`;

describe.each(pipVersions())('a long session of PySpark %s', (_name, version) => {
  const notebook = new Notebook();
  beforeAll(() => notebook.start(version, { 'spark.sql.ui.retainedExecutions': '10' }));
  afterAll(() => notebook.stop());

  it('waits for a frozen daemon once, and reads a quiet table meanwhile', async () => {
    await notebook.append('quiet', { 'a.csv': [1] });
    expect(await notebook.run('ids(read("quiet"))')).toEqual([1]);
    process.kill(notebook.daemon.pid, 'SIGSTOP');
    onTestFinished(() => void process.kill(notebook.daemon.pid, 'SIGCONT'));
    const reads = 'spark = spark.newSession(); [ids(read("quiet")) for _ in range(3)]';
    expect(await notebook.run(reads)).toEqual([[1], [1], [1]]);
    expect(notebook.log.match(/until the daemon answers again/g)).toHaveLength(1);
  });

  it('keeps nothing for each partition of each query beside new partitions', async () => {
    await notebook.run(`spark = spark.newSession()`);
    await notebook.run(changingTable(`${notebook.disk}/counted`));
    const early = Number(await notebook.run('query_beside(range(100, 120)); live_longs()'));
    const late = Number(await notebook.run('query_beside(range(120, 220)); live_longs()'));
    // The queries have listed 10,000 partitions.
    expect(late - early).toBeLessThan(2_000);
  });

  it('has a level heap after 5,000 queries beside new partitions', { timeout: 1_800_000 }, async () => {
    await notebook.run(`spark = spark.newSession()`);
    await notebook.run(changingTable(`${notebook.disk}/wide`));
    const early = Number(await notebook.run('query_beside(range(100, 1100)); heap_mib()'));
    const late = Number(await notebook.run('query_beside(range(1100, 5100)); heap_mib()'));
    console.info(
      `The heap had ${early.toFixed(1)} MiB after 1,000 queries, and then ${late.toFixed(1)} MiB.`,
    );
    // Spark caches the listing of each new partition, and the jar's bounded history notes each dropped one.
    expect(late - early).toBeLessThan(8);
  });
});
