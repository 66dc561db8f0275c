// The test suites: what each needs, and how it is run and counted.
import { mkdirSync, rmSync } from 'node:fs';
import { availableParallelism, totalmem } from 'node:os';
import { join } from 'node:path';
import { runChecks } from './checks.mjs';
import { testGoClient, testRustClient } from './clients.mjs';
import {
  closingLineCounts,
  withRunFailure,
  removeSurefireReports,
  surefireCounts,
  vitestCounts,
} from './counts.mjs';
import { isAll } from './extent.mjs';
import { proofProgram } from './proof.mjs';
import { testPythonPackage } from './python-package.mjs';
import { passThrough, passThroughKeepingTail, step } from './run.mjs';
import { bin, mavenArgs, quietSdk, root } from './setup.mjs';

const javaModules = ['shim', 'bundle'].map((name) => join(root, 'java-shim', name));
export const resultsDir = join(root, 'test-results');
const servers = ['daemon', 's3proxy', 'versitygw'];
const everything = [...servers, 'bundle', 'spark'];

/** The proof scenarios that depend on conditional requests that OSS lacks. The suite `oss` runs more scenarios. */
const whereOssDiffers = [
  'replace',
  'inline, replace',
  'another writer',
  'a foreign writer',
  'two jobs with the same keys',
].map((name) => `--only=${name}`);

/** By default Vitest leaves one core idle, which is half of a two-core machine. */
const everyCore = ['--maxWorkers=100%'];

/**
 * A part of a suite: either `only` the given tests or all `except` them. Tests are files, or scenarios of the proof.
 * @typedef {{ only?: string[], except?: string[] }} Part
 */

/**
 * @typedef {object} Suite
 * @property {string} about
 * @property {string[]} needs names of preparations
 * @property {Record<string, number>} takes its share of {@link capacity}
 * @property {boolean} [onlyWithAll] CI leaves the suite out; `--only` and `--all` run it
 * @property {boolean} [inTheBackground] the suite has no real timeouts, so it runs at a low CPU priority
 * @property {(part?: Part) => Promise<import('./counts.mjs').Counts>} run
 */

/**
 * Suites start in this order, as capacity allows. The longest come first, and background suites fill the gaps.
 * @type {Record<string, Suite>}
 */
export const suites = {
  check: {
    about: 'types, style, wire contract, versions',
    needs: ['checkstyle'],
    takes: {},
    inTheBackground: true,
    run: runChecks,
  },
  unit: vitest('unit', 'single modules, in memory', [], {
    inTheBackground: true,
  }),
  // A Spark cluster is three JVMs. More than two clusters at a time make each other miss their timeouts.
  spark: vitest('spark', 'every kind of Spark write, on each Spark version', [...everything, 'matrix'], {
    options: ['--maxWorkers=2'],
    takes: { clusters: 2 },
  }),
  e2e: vitest('e2e', 'the daemon, stock Spark in several JVMs, the quickstart', [...everything, 'python'], {
    needsForAll: ['promtool'],
    options: ['--maxWorkers=2'],
    takes: { clusters: 2 },
  }),
  mapreduce: vitest(
    'mapreduce',
    'MapReduce, locally and on YARN',
    [...servers, 'bundle', 'hadoop', 'formats'],
    {
      options: ['--maxWorkers=1'],
      takes: { clusters: 2 },
    },
  ),
  engines: vitest('engines', 'Flink, Tez and Pig', ['daemon', 's3proxy', 'bundle', 'hadoop', 'engines'], {
    options: ['--maxWorkers=1'],
    takes: { clusters: 1 },
    onlyWithAll: true,
  }),
  oss: vitest(
    'oss',
    'a fake Aliyun OSS: the adapter, the protocol, crash points, Spark on oss://, and third-party clients',
    ['daemon', 's3proxy', 'bundle', 'spark', 'aliyun', 'oss-clients'],
    { projects: ['oss', 'oss-protocol'], options: ['--maxWorkers=2'], takes: { clusters: 1 } },
  ),
  gcs: vitest(
    'gcs',
    'a fake Google Cloud Storage: the adapter, credentials, crash points, Spark on gs://',
    ['daemon', 'bundle', 'spark', 'gcs-connector'],
    { options: ['--maxWorkers=2'], takes: { clusters: 1 } },
  ),
  azure: vitest(
    'azure',
    'Azure Blob Storage on Azurite and a fake: the adapter, identities, crash points, Spark on abfs://',
    ['daemon', 'bundle', 'spark', 'azure-connector', 'azurite'],
    { options: ['--maxWorkers=2'], takes: { clusters: 1 } },
  ),
  file: vitest(
    'file',
    'a disk: the adapter, crash points, Spark on file:// compared with FileOutputCommitter',
    ['daemon', 'bundle', 'spark'],
    { options: ['--maxWorkers=2'], takes: { clusters: 1 } },
  ),
  cost: vitest('cost', 'the store requests that a Spark job sends', everything, {
    options: ['--maxWorkers=1'],
    takes: { clusters: 1 },
  }),
  java: {
    about: 'the shim and its bundle (Maven)',
    needs: ['bundle'],
    takes: { maven: 1 },
    run: runJava,
  },
  protocol: vitest('protocol', 'the services over real gRPC', ['daemon', 's3proxy']),
  node: vitest('node', 'the Node library and publish, on a disk and a real S3 server', [
    'daemon',
    'versitygw',
    'python',
    'python-package',
  ]),
  python: {
    about: 'the Python package: types, wheel, and tests against a real daemon and S3 server',
    get needs() {
      const forSpark = isAll() ? ['bundle', 'spark', 'pyspark'] : [];
      return ['daemon', 'versitygw', 'azurite', 'python-package', ...forSpark];
    },
    takes: {},
    run: () => testPythonPackage(resultsDir),
  },
  go: {
    about: 'the Go package: format, vet, and tests against a real daemon and S3 server',
    needs: ['daemon', 'versitygw'],
    takes: {},
    run: testGoClient,
  },
  rust: {
    about: 'the Rust package: format, Clippy, and tests against a real daemon and S3 server',
    needs: ['daemon', 'versitygw', 'cargo'],
    takes: {},
    run: testRustClient,
  },
  kills: {
    about: 'kill -9 of real daemons on real servers, at random moments of their calls',
    needs: servers,
    takes: {},
    run: () => runProof(['--real', isAll() ? '1000' : '20', '--seeds', '1']),
  },
  scale: {
    about: 'large jobs in a heap of 256 MB, many jobs in a row',
    onlyWithAll: true,
    needs: ['daemon', 'versitygw'],
    takes: {},
    run: () =>
      runProgram(['--max-old-space-size=256', '--expose-gc', '--import', 'tsx', 'test/scale/run.ts'], {
        COMMITBRIDGE_TEST_SCALE_TASKS: isAll() ? '10000' : '1000',
      }),
  },
  conformance: vitest(
    'conformance',
    'every adapter against the contract of the store port, on real servers',
    servers,
    { needsForAll: ['minio'] },
  ),
  servers: vitest(
    'servers',
    'the conformance suite, jobs and Spark on Ceph, SeaweedFS, Ozone, Garage and Swift',
    ['daemon', 'bundle', 'spark', 's3-servers'],
    { options: ['--maxWorkers=1'], takes: { clusters: 2 }, onlyWithAll: true },
  ),
  release: vitest(
    'release',
    'installation from release files and from a git URL: the daemon, and Spark with --packages',
    [...everything, 'release'],
    { options: ['--maxWorkers=1'], takes: { clusters: 1 }, onlyWithAll: true },
  ),
  platform: vitest('platform', 'grpcurl, and the Helm chart and the manifests on a real kube-apiserver', [
    'daemon',
    'versitygw',
    'platform-tools',
  ]),
  page: vitest('page', 'the status page in Chromium', ['chromium']),
  observer: vitest('observer', 'the proxy and reader that other tests use, on real servers', servers),
  proof: {
    about: 'the protocol with a crash or a failure at every store request, and random histories',
    needs: [],
    takes: { proofs: 1 },
    inTheBackground: true,
    run: ({ only = [], except = [] } = {}) =>
      runProof([
        ...(isAll() ? [] : ['--quick']),
        // CI has no time for every request of the scenarios that the quick tier leaves out.
        ...(except.length > 0 ? ['--stride=10'] : []),
        ...only.map((name) => `--only==${name}`),
        ...except.map((name) => `--except==${name}`),
      ]),
  },
  'proof-oss': {
    about: 'the proof on a store with the capabilities of OSS',
    needs: [],
    takes: { proofs: 1 },
    inTheBackground: true,
    run: () =>
      runProof(['--store', 'oss', ...(isAll() ? [] : ['--quick', '--stride=3', ...whereOssDiffers])]),
  },
  mutations: {
    about: 'deliberate bugs that the proof must detect; only a sample without --all',
    needs: [],
    takes: { proofs: 1 },
    inTheBackground: true,
    run: () => runProof(['--mutate', ...(isAll() ? [] : ['--only==one job'])]),
  },
};

/** How much of each resource the running suites may take together. */
export const capacity = {
  // A cluster is up to three busy JVMs, which need 2 GiB together.
  clusters: Math.max(
    2,
    Math.min(Math.floor(availableParallelism() / 2), Math.floor(totalmem() / 2 ** 30 / 4)),
  ),
  // Maven's local repository is not safe for concurrent use.
  maven: 1,
  // One proof already uses every core.
  proofs: 1,
};

/** @returns {Suite} */
function vitest(name, about, needs, more = {}) {
  const { projects = [name], options = everyCore, needsForAll = [] } = more;
  const { takes = {}, inTheBackground = false, onlyWithAll = false } = more;
  const run = (part = {}) => runVitest(name, projects, options, part);
  return {
    about,
    takes,
    inTheBackground,
    onlyWithAll,
    run,
    // This module is loaded before the command line is read, so `--all` is not known yet.
    get needs() {
      return isAll() ? [...needs, ...needsForAll] : needs;
    },
  };
}

async function runVitest(name, projects, options, { only = [], except = [] }) {
  mkdirSync(resultsDir, { recursive: true });
  const report = join(resultsDir, `${name}.json`);
  rmSync(report, { force: true });
  const reporters = ['--reporter=default', '--reporter=json', `--outputFile.json=${report}`];
  const chosen = projects.map((project) => `--project=${project}`);
  const exitCode = await passThrough(bin('vitest'), ['run', ...only, ...chosen, ...options, ...reporters], {
    cwd: root,
    // Vitest's own --exclude does not reach projects, so vitest.config.ts reads this variable.
    env: { ...quietSdk, COMMITBRIDGE_TEST_EXCLUDE: except.join(',') },
  });
  return withRunFailure(vitestCounts(report, root), exitCode);
}

/** @param {string[]} args */
async function runProof(args) {
  return runProgram(await proofProgram(args));
}

/**
 * Runs a program whose last line is `N passed, N failed`.
 * @param {string[]} nodeArgs
 * @param {Record<string, string>} env
 */
async function runProgram(nodeArgs, env = {}) {
  const { exitCode, tail } = await passThroughKeepingTail(process.execPath, nodeArgs, {
    cwd: root,
    env: { ...quietSdk, ...env },
  });
  return withRunFailure(closingLineCounts(tail), exitCode);
}

async function runJava() {
  removeSurefireReports(javaModules);
  const exitCode = await step('mvn verify', () => passThrough('mvn', mavenArgs('verify'), { cwd: root }));
  return withRunFailure(surefireCounts(javaModules), exitCode);
}
