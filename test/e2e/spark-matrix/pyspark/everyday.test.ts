import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { stock } from '../bindings.js';
import { pipVersions } from '../versions.js';
import { Notebook, withHive } from './notebook.js';

const source = readFileSync(join(import.meta.dirname, 'everyday.py'), 'utf8');
const programs = Array.from(source.matchAll(/^@program\ndef (\w+)/gm), ([, name]) => name!);
const conf = { ...withHive, 'spark.hadoop.hive.exec.dynamic.partition.mode': 'nonstrict' };

/** Collects the warnings of Commitbridge's loggers in a file, because the driver's log does not name their package. */
const watchWarnings = `
  log4j = spark._jvm.org.apache.logging.log4j
  appender = log4j.core.appender.FileAppender.newBuilder().withFileName("ours.log").setName("ours").build()
  appender.start()
  log4j.core.config.Configurator.setLevel("io.commitbridge", log4j.Level.WARN)
  logger = log4j.LogManager.getContext(False).getConfiguration().getLoggerConfig("io.commitbridge")
  logger.addAppender(appender, log4j.Level.WARN, None)
  warnings = open("ours.log")`;

describe.each(pipVersions())('everyday programs on PySpark %s', (_name, version) => {
  const [ours, withoutJar] = [new Notebook(), new Notebook()];
  const onBoth = (cell: string): Promise<unknown[]> => Promise.all([ours.run(cell), withoutJar.run(cell)]);
  beforeAll(async () => {
    await ours.start(version, conf);
    await withoutJar.start(version, { ...conf, ...stock, 'spark.jars': '', 'spark.sql.extensions': '' });
    await onBoth(source);
    await ours.run(watchWarnings);
  });
  afterAll(() => Promise.all([ours.stop(), withoutJar.stop()]));

  it.each(programs)("%s gives stock Spark's rows, and no warning", async (name) => {
    const [rows, expected] = await onBoth(`run("${name}")`);
    expect(expected).not.toEqual([]);
    expect(rows).toEqual(expected);
    expect(await ours.run('warnings.readlines()')).toEqual([]);
  });

  it('a Hive table that is overwritten with its own rows, or from a cache of them, gets no warning', async () => {
    await ours.run(`
      sql("itself", HIVE_DAILY, "insert overwrite itself select * from itself where day = 1")
      sql("cached", HIVE_DAILY, "cache table today as select * from cached where day = 1")
      spark.sql("insert overwrite cached table today").collect()`);
    expect(await ours.run('warnings.readlines()')).toEqual([]);
  });

  it.each(['spark.createDataFrame(table.collect(), table.schema)', 'table.rdd.toDF(table.schema)'])(
    'an append to a Hive table fails its overwrite from %s',
    async (rows) => {
      const t = `raced_${rows.length}`;
      await ours.run(`
        table = sql("${t}", HIVE_DAILY)
        rows = ${rows}
        before = rows.count()
        spark.newSession().sql("insert into ${t} select * from ${t} limit 1")`);
      await expect(ours.run(`rows.write.insertInto("${t}", overwrite=True)`)).rejects.toThrow('STALE_READ');
      expect(await ours.run(`spark.table("${t}").count() - before`)).toBe(1);
    },
  );
});
