// What test suites need before they can run: builds and downloads.
import { dirname, join } from 'node:path';
import { installChromium } from './chromium.mjs';
import { run } from './run.mjs';
import { buildBundle, buildDaemon, bundleJar, fetchPrograms, installDependencies, root } from './setup.mjs';

/**
 * @typedef {object} Preparation
 * @property {string[]} tools must be on the PATH
 * @property {string[]} [after] preparations that must have finished
 * @property {boolean} [isPerVersion] whether the result depends on the versions that a suite selects
 * @property {() => unknown} make
 */

const maven = ['jdk', 'java', 'maven'];

/** @type {(tools: string[], ...programs: string[]) => Preparation} */
const fetching = (tools, ...programs) => ({ tools, make: () => fetchPrograms(programs) });
/** @type {(...programs: string[]) => Preparation} */
const withJar = (...programs) => ({ ...fetching(maven, ...programs), after: ['bundle'] });

/** @type {Record<string, Preparation>} */
export const preparations = {
  dependencies: { tools: ['node'], make: installDependencies },
  // These two only require a tool on the PATH.
  python: fetching(['python']),
  cargo: fetching(['cargo']),
  daemon: { tools: [], make: buildDaemon },
  bundle: { tools: maven, make: buildBundle },
  'plugin-jar': { tools: maven, after: ['daemon', 'bundle'], make: buildPluginJar },
  releases: fetching([], 'releases'),
  s3proxy: fetching(maven, 's3proxy'),
  versitygw: fetching(['go'], 'versitygw'),
  minio: fetching(['go'], 'minio'),
  's3-servers': fetching([...maven, 'python'], 's3-servers'),
  azurite: fetching([], 'azurite'),
  promtool: fetching([], 'promtool'),
  'platform-tools': fetching([], 'platform-tools'),
  nginx: fetching([], 'nginx'),
  traefik: fetching([], 'traefik'),
  chromium: { tools: [], make: installChromium },
  checkstyle: fetching(maven, 'checkstyle'),
  'python-package': fetching(['python'], 'python-package'),
  'python-build': fetching(['python'], 'python-build'),
  pyspark: fetching(['python'], 'pyspark'),
  dbt: fetching(['python'], 'dbt'),
  aliyun: fetching(maven, 'aliyun'),
  'gcs-connector': fetching(maven, 'gcs-connector'),
  'azure-connector': fetching(maven, 'azure-connector'),
  'oss-clients': fetching([...maven, 'python', 'go'], 'oss-clients'),
  'spark-jobs': withJar('spark', 'jobs'),
  'bench-spark': withJar('bench-spark'),
  // The class archive takes more CPU time to build than it saves in one short suite.
  spark: { ...fetching(['java'], 'classes'), after: ['spark-jobs'] },
  matrix: { ...withJar('matrix'), isPerVersion: true },
  hive: { ...withJar('hive'), isPerVersion: true },
  'pip-spark': { ...withJar('pip-spark'), after: ['bundle', 'python'], isPerVersion: true },
  'other-jdks': withJar('other-jdks'),
  'table-formats': withJar('table-formats'),
  hadoop: { ...withJar('hadoop', 'mapreduce'), isPerVersion: true },
  // Hadoop includes YARN. The runner gives such a suite a private network.
  yarn: fetching([]),
  // For a suite that misses its timeouts if it shares the CPU, such as one with a dozen JVMs or gigabytes of data.
  'two-cores': fetching([]),
  formats: { ...fetching(maven, 'formats'), after: ['hadoop'], isPerVersion: true },
  'hadoop-programs': { ...fetching(maven, 'hadoop-programs'), after: ['hadoop'], isPerVersion: true },
  engines: { ...fetching(maven, 'engines'), after: ['hadoop'] },
  release: {
    tools: [...maven, 'python'],
    // Both write the executables' files in .cache.
    after: ['bundle', 'plugin-jar'],
    make: () => run(process.execPath, ['scripts/release.mjs'], { cwd: root }),
  },
};

/** Builds the same jar as `npm run build:plugin`, but leaves the daemon and the jar that running suites use. */
async function buildPluginJar() {
  // This module needs packages, which may have been installed only after the start of this process.
  const { makePluginJar } = await import('./release/plugin-jar.mjs');
  await makePluginJar(join(dirname(bundleJar), 'commitbridge-plugin.jar'), bundleJar);
}

/**
 * @param {string[]} names
 * @returns {string[]} these preparations, each after everything that it needs
 */
export function withPrerequisites(names) {
  const all = names.flatMap((name) => [...withPrerequisites(preparations[name].after ?? []), name]);
  return [...new Set(['dependencies', ...all])];
}
