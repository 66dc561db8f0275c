import { tmpdir } from 'node:os';
import { mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { archiveClasses } from '../java/index.js';
import { smallJvm } from '../servers/index.js';
import { runSpark } from './run-spark.js';
import { classArchive } from './spark-home.js';
import { defaultSpark, installSparkJars, type SparkVersion } from './spark-jars.js';

const formats = ['parquet', 'orc', 'json', 'csv'] as const;

/**
 * Builds a class archive for a Spark version, which cuts JVM startup by a third in the dozen applications that use
 * it.
 */
export async function archiveSparkClasses(version: SparkVersion = defaultSpark): Promise<void> {
  const jars = await installSparkJars(version);
  await archiveClasses(classArchive(version), jars, async (training) => {
    const out = await mkdtemp(join(tmpdir(), 'commitbridge-classes-'));
    const steps = formats.map((format) => ({
      do: 'write' as const,
      path: `file://${join(out, format)}`,
      format,
      rows: 10,
      tasks: 2,
    }));
    try {
      const { exitCode, log } = await runSpark({
        steps,
        version,
        master: 'local[2]',
        jvm: [...smallJvm, training],
      });
      if (exitCode !== 0) throw new Error(`Spark failed while its classes were listed:\n${log}`);
    } finally {
      await rm(out, { recursive: true, force: true });
    }
  });
}
