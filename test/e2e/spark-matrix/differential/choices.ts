// The settings, formats and values from which programs are generated.
import type { SparkFormat } from '../../../support/spark/index.js';

/** Session settings that Spark's write commands read, each with a value that is not its default. */
export const settings: [key: string, value: string, chance: number][] = [
  ['hive.exec.dynamic.partition.mode', 'nonstrict', 0.95],
  ['spark.sql.sources.partitionOverwriteMode', 'dynamic', 0.3],
  ['spark.sql.hive.convertMetastoreParquet', 'false', 0.5],
  ['spark.sql.hive.convertMetastoreOrc', 'false', 0.5],
  ['spark.sql.hive.convertInsertingPartitionedTable', 'false', 0.2],
  ['spark.sql.hive.manageFilesourcePartitions', 'false', 0.05],
  ['spark.sql.statistics.size.autoUpdate.enabled', 'true', 0.15],
  ['spark.sql.optimizer.plannedWrite.enabled', 'false', 0.15],
  ['spark.sql.adaptive.enabled', 'false', 0.3],
  ['spark.sql.files.maxRecordsPerFile', '1', 0.1],
  ['spark.sql.maxConcurrentOutputFileWriters', '2', 0.1],
  ['spark.sql.caseSensitive', 'true', 0.05],
  ['hive.exec.compress.output', 'true', 0.1],
  ['hive.exec.stagingdir', '.staging', 0.05],
  ['hive.exec.max.dynamic.partitions', '2', 0.03],
  ['mapreduce.fileoutputcommitter.marksuccessfuljobs', 'false', 0.1],
];
export const storedOptions: Record<string, string>[] = [
  { 'commitbridge.conflict-mode': 'replace' },
  { 'commitbridge.conflict-mode': 'replace' },
  { 'commitbridge.conflict-mode': 'replace' },
  { 'commitbridge.conflict-mode': 'fail' },
  { partitionOverwriteMode: 'dynamic' },
  { maxRecordsPerFile: '1' },
];
export const sourceFormats: SparkFormat[] = ['parquet', 'json', 'csv', 'orc'];
export const hiveFormats = [
  ...Array<string>(4).fill("row format delimited fields terminated by '|' stored as textfile"),
  ...['textfile', 'parquet', 'orc', 'sequencefile', 'rcfile'].map((format) => `stored as ${format}`),
];
export const partitionings = [[], [], ['p'], ['p'], ['p'], ['p'], ['Day'], ['p', 'q']];
export const values = ['a', 'b', 'c d', 'x/y=%'];

/** The columns with which `saveAsTable` redefines a table. The judge expects `id` first. */
export const columnLists = [['id', 'v', 'added'], ['id', 'added', 'v'], ['id', 'renamed'], ['id']];
