import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { basename, delimiter, dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { compileJar, installMavenJars } from '../../../support/java/index.js';
import { freePort, ManagedChild, repoRoot, smallJvm, type S3Access } from '../../../support/servers/index.js';
import { installSparkJars, s3aConf, type SparkVersion } from '../../../support/spark/index.js';

export type MetastoreKind = 'built-in' | 'Hive 4';

export function chosenMetastore(): MetastoreKind {
  const name = process.env['COMMITBRIDGE_TEST_METASTORE'];
  if (name === undefined) return 'built-in';
  if (name === 'hive4') return 'Hive 4';
  throw new Error(`COMMITBRIDGE_TEST_METASTORE is '${name}'. Set it to hive4, or unset it.`);
}

/** What a Spark application needs in order to use a metastore. */
export interface Metastore {
  conf: Record<string, string>;
  jars?: string[];
  stop?: () => Promise<void>;
}

/** Derby compiles each statement to a class. With its default cache of 100, compiling dominates the run. */
export const derbyOptions = ['-Dderby.language.statementCacheSize=5000'];

const inMemory = {
  'javax.jdo.option.ConnectionURL': 'jdbc:derby:memory:metastore;create=true',
  'datanucleus.schema.autoCreateAll': 'true',
  'hive.metastore.schema.verification': 'false',
};

const embedded = {
  ...inMemory,
  // Hive 2 would run chgrp and chmod for each new directory. Permissions are not compared.
  'hive.warehouse.subdir.inherit.perms': 'false',
  'hive.metastore.pre.event.listeners': 'io.commitbridge.it.hive.RefuseRenames',
};

/** Fetches Hive 4. Spark 3 has no client for it, and its Hive 2 client works only with a server up to 4.0.0. */
export async function installHive4({ spark }: SparkVersion): Promise<string[]> {
  const version = spark.startsWith('3.') ? '4.0.0' : '4.0.1';
  const directory = await installMavenJars({
    name: `hive-${version}`,
    pom: join(repoRoot, 'java-shim/it/hive4-jars/pom.xml'),
    properties: { 'hive.version': version },
    purpose: "Hive 4's metastore from Maven",
  });
  // Hadoop and the logging libraries come from Spark.
  const names = (await readdir(directory)).filter((name) =>
    /^(?!hadoop-(?!hdfs)|log4j|slf4j).*\.jar$/.test(name),
  );
  return names.map((name) => join(directory, name));
}

export async function startMetastore(
  kind: MetastoreKind,
  spark: SparkVersion,
  s3?: S3Access,
): Promise<Metastore> {
  if (kind === 'built-in') {
    return { conf: sparkConf(embedded), jars: [await buildListener(await installSparkJars(spark))] };
  }
  const jars = await installHive4(spark);
  if (spark.spark.startsWith('3.')) return startServer(jars, spark, s3);
  jars.push(await buildListener(dirname(jars[0] ?? '')));
  return {
    conf: {
      ...sparkConf(embedded),
      'spark.sql.hive.metastore.version': '4.0.1',
      'spark.sql.hive.metastore.jars': 'path',
      'spark.sql.hive.metastore.jars.path': jars.map((jar) => `file://${jar}`).join(','),
    },
  };
}

/** Compiles the listener that refuses renames against the Hive in a directory of jars. */
function buildListener(jars: string): Promise<string> {
  return compileJar({
    name: `${basename(dirname(jars))}-listener`,
    directory: join(repoRoot, 'java-shim/it/hive/src/main/java'),
    jars,
    version: jars,
    purpose: 'the metastore listener of the tests',
  });
}

async function startServer(hive: string[], spark: SparkVersion, s3?: S3Access): Promise<Metastore> {
  const home = await mkdtemp(join(tmpdir(), 'commitbridge-metastore-'));
  const port = await freePort();
  const keys = {
    ...inMemory,
    ...(s3 && s3aConf(s3)),
    'fs.s3.impl': 'org.apache.hadoop.fs.s3a.S3AFileSystem',
    'metastore.thrift.bind.host': '127.0.0.1',
    'metastore.warehouse.dir': join(home, 'warehouse'),
    'metastore.housekeeping.leader.hostname': 'none',
    'metastore.task.threads.always': 'org.apache.hadoop.hive.metastore.events.EventCleanerTask',
  };
  const properties = Object.entries(keys).map(
    ([key, value]) =>
      `<property><name>${key.replace('spark.hadoop.', '')}</name><value>${value}</value></property>`,
  );
  await writeFile(join(home, 'hive-site.xml'), `<configuration>${properties.join('')}</configuration>`);
  const sparkJars = await installSparkJars(spark);
  const shared = (await readdir(sparkJars)).filter((name) => /^(hadoop-|aws-|log4j|slf4j)/.test(name));
  const classPath = [home, ...shared.map((name) => join(sparkJars, name)), ...hive].join(delimiter);
  const main = ['org.apache.hadoop.hive.metastore.HiveMetaStore', '-p', String(port)];
  const server = await ManagedChild.start('java', [...smallJvm, ...derbyOptions, '-cp', classPath, ...main], {
    cwd: home,
  });
  const stop = async (): Promise<void> => {
    await server.stop(5_000);
    await rm(home, { recursive: true, force: true });
  };
  while (!(await isListening(port))) {
    await sleep(200);
    if (server.running) continue;
    await stop();
    throw new Error(`The Hive metastore exited during startup:\n${server.output}`);
  }
  return { conf: sparkConf({ 'hive.metastore.uris': `thrift://127.0.0.1:${port}` }), stop };
}

function isListening(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(port, '127.0.0.1', () => socket.end(() => resolve(true)));
    socket.on('error', () => resolve(false));
  });
}

function sparkConf(hive: Record<string, string>): Record<string, string> {
  const entries = Object.entries(hive).map(([key, value]) => [`spark.hadoop.${key}`, value] as const);
  return { 'spark.sql.catalogImplementation': 'hive', ...Object.fromEntries(entries) };
}
