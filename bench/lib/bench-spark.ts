import type { SparkVersion } from '../../test/support/spark/index.js';
import { installHadoopCloudJar, installJar } from '../../test/support/spark/spark-jars.js';

/** The newest Spark whose spark-hadoop-cloud jar is available from Maven. Spark needs that jar for S3A's committers. */
export const benchSpark: SparkVersion = { spark: '4.3.0', scala: '2.13', hadoop: '3.5.0' };

/** Returns the jars that the settings of the other committers need. */
export async function installPeerJars(): Promise<string[]> {
  return [await installHadoopCloudJar(benchSpark), await installLocalFileSystem()];
}

/** Returns the jar of the `fs.file.impl` that S3A's staging committers are tuned with. */
export function installLocalFileSystem(): Promise<string> {
  return installJar('com.globalmentor', 'hadoop-bare-naked-local-fs', '0.1.0');
}
