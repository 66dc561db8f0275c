// The table of test suites. It alone decides which tests run in which tier. No test knows its tier.
import { runChecks } from './checks.mjs';
import { testGoClient, testRustClient } from './clients.mjs';
import { testPythonPackage } from './python-package.mjs';
import { runJava, runProof, runScale, runVitest } from './runners.mjs';

export const shards = [1, 2, 3, 4, 5, 6, 7, 8];

/**
 * `quick` is `npm test`, which needs only Node, a JDK and Maven. Every CI run adds `ci` and one numbered shard.
 * @typedef {'quick' | 'ci' | number} Tier
 */

/**
 * A path is the start of a test file's name below test/. A file belongs to the suites with the longest matching path,
 * so a new file runs with the rest of its folder.
 * @typedef {string[] | (() => Promise<import('./counts.mjs').Counts>)} Tests paths, or a function that runs tests
 */

/**
 * @typedef {object} Suite
 * @property {Tier} tier
 * @property {string} name `--only` takes this name, or its start up to a slash
 * @property {Tests} tests
 * @property {string[]} needs names of preparations
 * @property {Record<string, string>} env selects versions or faults, for the tests and their preparations
 */

const s3 = ['daemon', 's3proxy', 'versitygw'];
const spark = ['daemon', 's3proxy', 'spark'];
const hadoop = ['daemon', 's3proxy', 'hadoop'];
const yarn = [...hadoop, 'yarn'];
const matrix = [...s3, 'matrix'];
const python = [...s3, 'azurite', 'python-package'];

const [spark35, spark43] = ['3.5.8-2.12', '4.3.0-2.13'];
const onSpark = (version) => ({ COMMITBRIDGE_TEST_SPARK: version });
const olderHadoop = { COMMITBRIDGE_TEST_HADOOP: '3.4.2' };
const everyFault = { COMMITBRIDGE_TEST_FAULTS: 'all' };
const below = (folder, names) => names.split(' ').map((name) => `${folder}/${name}`);
const inMatrix = (names) => below('e2e/spark-matrix', names);
const proof =
  (...args) =>
  () =>
    runProof(args);

const quickScenarios = [
  'one job',
  'replace destination',
  'abort overlapping commit',
  'speculation with a zombie',
  'restart with recovery, in publication',
  'queue, two overwrites',
].map((name) => `--only==${name}`);

/** @typedef {[Tier, string, Tests, string[]?, Record<string, string>?]} Row */

/** @type {(shard: number, version: string, more?: string[]) => Row} */
const sparkVersion = (shard, version, more = []) => [
  shard,
  `spark/${version}`,
  ['e2e/spark-matrix/', ...more],
  [...matrix, 'hive'],
  onSpark(version),
];

/** @type {(shard: number, version: string, programs: string) => Row} */
const differential = (shard, version, programs) => [
  shard,
  `differential/${version}/${programs}`,
  inMatrix('differential.'),
  ['daemon', 's3proxy', 'hive'],
  { ...onSpark(version), COMMITBRIDGE_TEST_PROGRAMS: programs },
];

/**
 * Suites start in this order, so the longest of a tier come first. A suite of `yarn/jobs` or `yarn/kills` has the machine
 * to itself for 14 minutes, so a shard holds at most one. Shard 2 starts no Spark or Hadoop, so that one shard fits CI's
 * time on a slow machine.
 * @type {Row[]}
 */
// oxfmt-ignore
const table = [
  ['quick', 'e2e/spark-tables',     ['e2e/spark/tables.'],                       spark],
  ['quick', 'mapreduce/local',      ['e2e/mapreduce/local.'],                    hadoop],
  ['quick', 'protocol',             ['protocol/'],                               ['daemon', 's3proxy']],
  ['quick', 'java',                 runJava,                                     ['bundle']],
  ['quick', 'unit',                 ['unit/', 'golden/', 'proof/']],
  ['quick', 'check',                runChecks,                                   ['checkstyle']],
  ['quick', 'conformance/s3proxy',  ['conformance/s3-s3proxy.'],                 ['s3proxy']],
  ['quick', 'proof/basics',         proof('--quick', ...quickScenarios)],

  ['ci', 'e2e/upgrade',             ['e2e/spark/rolling-restart.'],              [...spark, 'last-release']],
  ['ci', 'e2e/upgrade-keys',        ['e2e/daemon/last-release-keys.'],           ['last-release']],
  ['ci', 'install',                 ['install/'],                                [...s3, 'spark', 'python-build', 'pyspark']],
  ['ci', 'proof/sample',            proof('--sample')],
  ['ci', 'mutations/sample',        proof('--sample', '--mutate')],
  ['ci', 'conformance/adapters',    ['conformance/'],                            s3],
  ['ci', 'gcs/adapter',             ['gcs/', 'gcs/crash-points'],                ['daemon']],
  ['ci', 'azure/adapter',           ['azure/', 'azure/crash-points'],            ['daemon', 'azurite']],
  ['ci', 'file/adapter',            ['file/', 'file/crash-points'],              ['daemon']],
  ['ci', 'platform',                ['platform/'],                               [...s3, 'platform-tools']],
  ['ci', 'page',                    ['page/'],                                   ['daemon', 'chromium']],
  ['ci', 'observer',                ['support/'],                                s3],

  [1, 'e2e/spark-kills',            below('e2e/spark', 'daemon-killed. driver-killed. shared-table.'), [...s3, 'spark']],
  [1, 'e2e/spark',                  ['e2e/spark/'],                              [...s3, 'spark']],
  [1, 'cost',                       ['cost/'],                                   [...s3, 'spark']],
  [1, 'oss/spark',                  below('oss', 'spark. sdk-spark. quickstart.'), [...spark, 'aliyun']],
  [1, 'gcs/spark',                  ['gcs/spark.'],                              [...spark, 'gcs-connector']],
  [1, 'azure/spark',                ['azure/spark.'],                            [...spark, 'azure-connector', 'azurite']],
  [1, 'file/spark',                 below('file', 'spark. rdd-writes.'),         spark],
  [1, 'e2e/table-kills',            ['e2e/tables/'],                             s3],
  [1, 'node/kills',                 below('node', 'reruns. publish-signals.'),   [...s3, 'python-package']],
  [1, 'oss/protocol',               () => runVitest(['--project=oss-protocol']), s3],
  [1, 'azure/differential',         inMatrix('adls.'),                           ['daemon', 's3proxy', 'hive', 'azure-connector'], { COMMITBRIDGE_TEST_PROGRAMS: '1-100' }],
  [1, 'e2e/quickstart',             ['e2e/quickstart/'],                         spark],
  [1, 'gcs/every-fault',            ['gcs/crash-points'],                        [], everyFault],
  [1, 'oss/adapter',                ['oss/', 'oss/crash-points'],                s3],

  [2, 'node/keyed-kills',           ['node/keyed-kills.'],                       ['daemon']],
  [2, 'python/package',             () => testPythonPackage('not full'),         python],
  [2, 'e2e/daemon',                 ['e2e/'],                                    [...s3, 'python', 'promtool']],
  [2, 'node/library',               ['node/'],                                   [...s3, 'python-package']],
  [2, 'go',                         testGoClient,                                s3],

  sparkVersion(3, '4.2.0-2.13'),
  [3, 'pyspark/killed-stream',      inMatrix('pyspark/killed-stream.'),          [...s3, 'pip-spark'], onSpark(`${spark35},4.2.0-2.13`)],
  [3, 'oss/every-fault',            ['oss/crash-points'],                        [], everyFault],
  [3, 'mapreduce/3.4.2',            ['e2e/mapreduce/', 'e2e/mapreduce/local.'],  [...s3, 'formats'], olderHadoop],
  [3, 'engines',                    ['e2e/engines/'],                            [...hadoop, 'engines']],
  [3, 'yarn/jobs/3.5.0',            ['e2e/mapreduce/yarn.'],                     yarn],
  [3, 'yarn/pig',                   ['e2e/engines/pig-on-yarn.'],                [...yarn, 'engines']],

  differential(4, spark43, '1-175'),
  differential(4, spark43, '176-350'),
  sparkVersion(4, '4.0.2-2.13', inMatrix('hadoop-cloud.')),
  [4, 'mapreduce/formats',          ['e2e/mapreduce/'],                          [...s3, 'formats']],
  [4, 'rust',                       testRustClient,                              [...s3, 'cargo']],
  [4, 'yarn/kills/3.5.0',           ['e2e/mapreduce/yarn-kills.'],               yarn],

  differential(5, spark35, '1-175'),
  differential(5, spark35, '176-350'),
  sparkVersion(5, '4.1.2-2.13', inMatrix('hadoop-cloud.')),
  [5, 'mapreduce/settings',         ['e2e/mapreduce/settings.'],                 hadoop],
  [5, 'python/clusters',            () => testPythonPackage('full'),             python],
  [5, 'oss/clients',                ['oss/clients/'],                            ['oss-clients']],
  [5, 'yarn/jobs/3.4.2',            ['e2e/mapreduce/yarn.'],                     yarn, olderHadoop],

  [6, 'file/every-fault',           ['file/crash-points'],                       [], everyFault],
  differential(6, spark43, '351-500'),
  sparkVersion(6, spark43, inMatrix('unknown-spark.')),
  [6, 'spark/read-loop',            inMatrix('read-loop.'),                      [...matrix, 'python-package'], onSpark(`${spark35},${spark43}`)],
  [6, 'spark/settings',             inMatrix('settings/'),                       ['daemon', 'pip-spark', 'last-release'], onSpark(`${spark35},4.2.0-2.13`)],
  [6, 'release',                    ['release/'],                                [...s3, 'spark', 'release']],

  differential(7, spark35, '351-500'),
  sparkVersion(7, spark35, inMatrix('hadoop-cloud.')),
  [7, 'scale',                      runScale,                                    s3],
  [7, 'spark/pip-and-connect',      inMatrix('servers.'),                        [...s3, 'pip-spark'], onSpark(`${spark35},4.2.0-2.13`)],
  [7, 'spark/other-jdks',           inMatrix('other-jdks.'),                     [...s3, 'other-jdks']],
  [7, 'azure/every-fault',          ['azure/crash-points'],                      [], everyFault],
  [7, 'conformance/more',           below('conformance', 's3-minio. s3-double. own-store-command.'), [...s3, 'minio']],

  sparkVersion(8, '3.5.8-2.13'),
  [8, 'pyspark/programs',           inMatrix('pyspark/programs.'),               [...s3, 'pip-spark', 'last-release'], onSpark(`${spark35},4.2.0-2.13`)],
  [8, 'servers',                    ['servers/'],                                [...spark, 's3-servers']],
  [8, 'e2e/spark-stress',           below('e2e/spark', 'memory. many-restarts.'), [...s3, 'spark']],
  [8, 'spark/delta-and-iceberg',    inMatrix('table-formats.'),                  [...s3, 'table-formats']],
  [8, 'yarn/kills/3.4.2',           ['e2e/mapreduce/yarn-kills.'],               yarn, olderHadoop],

  ...shards.flatMap((n) => {
    const part = `--part=${n}/${shards.length}`;
    return [
      [n, `proof/s3/${n}`,          proof(part, '--quick')],
      [n, `proof/oss/${n}`,         proof(part, '--sample', '--store=oss')],
      [n, `mutations/full/${n}`,    proof(part, '--mutate')],
      [n, `kills/${n}`,             proof(part, '--real=1000'),                  s3],
    ];
  }),
];

/** These tests need a cloud account, so no tier has them. Each path comes with the command that runs it. */
export const manualTests = { 'oss-real/': 'npm run test:oss-real', 'own-store/': 'npm run test:store' };

/** These commands take hours, which eight shards cannot hold. The suites above run rotating samples of them. */
export const longRuns = ['npm run proof', 'npm run proof -- --store oss'];

/** @type {Suite[]} */
export const suites = table.map(([tier, name, tests, needs = [], env = {}]) => ({
  tier,
  name,
  tests,
  needs,
  env,
}));
