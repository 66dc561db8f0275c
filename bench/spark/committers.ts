import { recommended } from '../../test/e2e/spark-matrix/bindings.js';
import type { StepConf } from '../../test/support/spark/index.js';

export interface Committer {
  /** The settings for this committer's writes, in addition to `s3aSettings`. */
  readonly settings: StepConf;
  /** Explains why these settings are the best ones for this committer. */
  readonly why: string;
  readonly ours: boolean;
  /** Spark's save mode. The default is `append`. */
  readonly mode?: 'overwrite';
}

/**
 * Tunes S3A for the fewest requests and the most threads. These settings apply to all writes, because Hadoop reads them
 * only once, when it creates the file system.
 */
export const s3aSettings: Readonly<Record<string, string>> = {
  'fs.s3a.performance.flags': '*',
  'fs.s3a.committer.magic.track.commits.in.memory.enabled': 'true',
  'fs.s3a.threads.max': '256',
  'fs.s3a.connection.maximum': '512',
  'fs.s3a.fast.upload.buffer': 'bytebuffer',
  // A rename of a large file is then one COPY.
  'fs.s3a.multipart.threshold': '4G',
  // Without Hadoop's native library, the staging committers would start chmod and ls for each local file.
  'fs.file.impl': 'com.globalmentor.apache.hadoop.fs.BareLocalFileSystem',
};

/** If this is false, the magic committer leaves its own directory in the table, for a lifecycle rule to delete. */
export const magicCleanup = 'fs.s3a.committer.magic.cleanup.enabled';

const parquetCommitter = 'spark.sql.parquet.output.committer.class';
const hadoopFactory = 'mapreduce.outputcommitter.factory.scheme.s3a';

/** Configures one of S3A's committers, using the bindings in spark-hadoop-cloud. */
function s3a(name: string, why: string, more: StepConf = {}): Committer {
  return {
    settings: {
      'fs.s3a.committer.name': name,
      [hadoopFactory]: 'org.apache.hadoop.fs.s3a.commit.S3ACommitterFactory',
      'spark.sql.sources.commitProtocolClass': 'org.apache.spark.internal.io.cloud.PathOutputCommitProtocol',
      [parquetCommitter]: 'org.apache.spark.internal.io.cloud.BindingParquetOutputCommitter',
      'fs.s3a.committer.threads': '256',
      'fs.s3a.committer.abort.pending.uploads': 'false',
      ...more,
    },
    why: `Uses as many threads as Commitbridge has requests in flight, and does not list other jobs' uploads at the end. ${why}`,
    ours: false,
  };
}

function fileOutputCommitter(version: string, why: string): Committer {
  return {
    settings: {
      'spark.sql.sources.commitProtocolClass':
        'org.apache.spark.sql.execution.datasources.SQLHadoopMapReduceCommitProtocol',
      [parquetCommitter]: 'org.apache.parquet.hadoop.ParquetOutputCommitter',
      [hadoopFactory]: 'org.apache.hadoop.mapreduce.lib.output.FileOutputCommitterFactory',
      'mapreduce.fileoutputcommitter.algorithm.version': version,
    },
    why: `This committer has no object store settings, so only S3A itself is tuned. ${why}`,
    ours: false,
  };
}

const committers: Readonly<Record<string, Committer>> = {
  commitbridge: { settings: recommended, why: 'Default settings.', ours: true },
  foc_v1: fileOutputCommitter(
    '1',
    'Spark’s default: renames in commitTask and again in commitJob, one by one.',
  ),
  foc_v2: fileOutputCommitter(
    '2',
    'Renames only in commitTask, so partial output of failed tasks can become visible.',
  ),
  magic: s3a(
    'magic',
    'Tracks commits in memory, so it writes no marker or .pending object per file. Does not delete its directories.',
    { [magicCleanup]: 'false' },
  ),
  directory: s3a(
    'directory',
    'Stages files and commit records on the local disk, which is free here. A cluster needs HDFS for the records.',
    { 'fs.s3a.committer.staging.conflict-mode': 'append' },
  ),
  partitioned: s3a(
    'partitioned',
    'Works like the directory committer. In append mode it does not check partitions.',
    {
      'fs.s3a.committer.staging.conflict-mode': 'append',
    },
  ),
};

const committerNames: readonly string[] = Object.keys(committers);

/** Whether the committer is a FileOutputCommitter, whose renames take minutes. */
export function isSlow(name: string): boolean {
  return name.startsWith('foc_');
}

/** Returns the committer for a write into an empty directory. */
export function committerOf(name: string): Committer {
  const found = committers[name];
  if (found === undefined)
    throw new Error(`There is no committer '${name}'. Use ${committerNames.join(', ')}.`);
  return found;
}

/** Returns `undefined` if the committer cannot replace single partitions. */
export function overwriterOf(name: string): Committer | undefined {
  if (name === 'magic' || name === 'directory') return undefined;
  const loader = committerOf(name);
  if (name === 'partitioned') {
    // Spark appends, and the committer replaces each partition at the job commit.
    return {
      ...loader,
      settings: { ...loader.settings, 'fs.s3a.committer.staging.conflict-mode': 'replace' },
    };
  }
  const settings = { ...loader.settings, 'spark.sql.sources.partitionOverwriteMode': 'dynamic' };
  return { ...loader, settings, mode: 'overwrite' };
}
