import { mkdir, mkdtemp, readdir, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { repoRoot, smallJvm } from '../servers/index.js';
import { archivedClasses, installJdk } from '../java/index.js';
import type { SparkOptions } from './run-spark.js';
import { installSparkJars, sparkName, type SparkVersion } from './spark-jars.js';

const log4jFile = join(repoRoot, 'test/support/spark/log4j2.properties');

/** The options that Spark needs on Java 17 or later. Spark's own launcher passes the same list. */
export const jvmOptions = [
  ...[
    'java.lang',
    'java.lang.invoke',
    'java.lang.reflect',
    'java.io',
    'java.net',
    'java.nio',
    'java.util',
    'java.util.concurrent',
    'java.util.concurrent.atomic',
    'jdk.internal.ref',
    'sun.nio.ch',
    'sun.nio.cs',
    'sun.security.action',
    'sun.util.calendar',
  ].map((name) => `--add-opens=java.base/${name}=ALL-UNNAMED`),
  '-XX:+IgnoreUnrecognizedVMOptions',
  '-Djdk.reflect.useDirectMethodHandle=false',
  '-Dio.netty.tryReflectionSetAccessible=true',
];

/** A temporary SPARK_HOME for one cluster or application, in which executors find Spark's jars. */
export interface SparkHome {
  directory: string;
  /** The directory with all jars of this Spark version. */
  jars: string;
  tmp: string;
  /** The command that starts a JVM. */
  java: string;
  /** Options for every JVM that uses this home. */
  processOptions: string[];
  /** The class archive options, for JVMs whose class path starts with `jars`. */
  archiveOptions: string[];
  env: Record<string, string | undefined>;
}

/** Returns the name of a Spark version's class archive. See `archiveSparkClasses`. */
export function classArchive(version: SparkVersion): string {
  return `${sparkName(version)}-classes`;
}

export async function makeSparkHome(
  version: SparkVersion,
  { executorJars = () => true, jvm }: Pick<SparkOptions, 'executorJars' | 'jvm'> = {},
): Promise<SparkHome> {
  const jars = await installSparkJars(version);
  const directory = await mkdtemp(join(tmpdir(), 'commitbridge-spark-'));
  const tmp = join(directory, 'tmp');
  await mkdir(tmp);
  await mkdir(join(directory, 'jars'));
  for (const jar of await readdir(jars))
    if (executorJars(jar)) await symlink(join(jars, jar), join(directory, 'jars', jar));
  const jdk = version.jdk === undefined ? undefined : await installJdk(version.jdk);
  return {
    java: jdk === undefined ? 'java' : join(jdk, 'bin/java'),
    directory,
    jars,
    tmp,
    processOptions: [
      ...(jvm ?? smallJvm),
      `-Dlog4j2.configurationFile=${log4jFile}`,
      `-Djava.io.tmpdir=${tmp}`,
    ],
    archiveOptions: jvm === undefined ? archivedClasses(classArchive(version)) : [],
    env: {
      ...(jdk !== undefined && { JAVA_HOME: jdk }),
      SPARK_HOME: directory,
      SPARK_SCALA_VERSION: version.scala,
      SPARK_CONF_DIR: undefined,
      HADOOP_CONF_DIR: undefined,
    },
  };
}
