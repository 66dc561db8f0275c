import type { Case } from './comparison.js';

/** One program of each kind. Each store gets both of Hadoop's APIs. */
export const tour: readonly Case[] = [
  ['TeraGen, TeraSort and TeraValidate', 'OSS'],
  ['Streaming with reducers', 'HDFS'],
  ['DistCp', 'OSS'],
  ['a Hadoop archive', 'OSS'],
  ['Avro with a named output', 'S3'],
  ['Parquet with the mapred API', 'S3'],
  ['ORC', 'HDFS'],
  ['Crunch with three targets', 'OSS'],
  ['a task that copies a file to the output directory', 'S3'],
  ['a new mapper and an old reducer', 'HDFS'],
];
