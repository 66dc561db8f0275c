import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { patienceMs } from './test/support/patience.js';

const isAll = process.env['COMMITBRIDGE_TEST_ALL'] === '1';
/** The test files that `npm test -- --rest` leaves out. */
const leftOut = (process.env['COMMITBRIDGE_TEST_EXCLUDE'] ?? '').split(',').filter((file) => file !== '');
/** Suites run concurrently on a busy machine, so the timeout is long. It only has to end a test that hangs. */
const patient = patienceMs + 60_000;

/** Limits the tests that are marked as concurrent. Each is a job of several JVMs on one cluster. */
const maxConcurrency = 3;

/** Starts the slowest files first, so that none of them runs alone at the end. Vitest would sort by file size. */
class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const longest = [
      'spark-matrix/spark-4',
      'spark-matrix/differential',
      'protocol/store-faults',
      'spark/task-failures',
      'spark/daemon-killed',
      'quickstart/',
    ];
    const isLong = ({ moduleId }: TestSpecification): boolean =>
      longest.some((part) => moduleId.includes(part));
    return (await super.sort(files)).sort((a, b) => Number(isLong(b)) - Number(isLong(a)));
  }
}

/**
 * These projects keep no module-level state, so their test files share loaded modules. Reloading the modules for each
 * file would double the run time.
 */
const sharing = new Set(['unit', 'conformance', 'protocol', 'oss', 'oss-protocol', 'observer']);

function project(name: string, include: string[], exclude: string[] = []) {
  return {
    test: {
      name,
      include,
      exclude: [...exclude, ...leftOut],
      isolate: !sharing.has(name),
      testTimeout: patient,
      hookTimeout: patient,
      expect: { poll: { timeout: patienceMs, interval: 20 } },
      maxConcurrency,
    },
  };
}

/**
 * The protocol test files that also run on OSS. The last three inject a failure at each request in turn, which takes
 * minutes, so only `npm run test:all` runs them.
 */
const onOss = [
  'lifecycle',
  'publication',
  'inline',
  'task-attempts',
  'job-attempts',
  'zombies',
  'closed-files',
  'driver-records',
  'unreadable-records',
  'bugs-of-others',
  'gc-abandoned',
  'gc-by-hand',
  'gc-ended',
  'gc-prefix',
  ...(isAll ? ['concurrency', 'store-faults', 'gc-running'] : []),
];

export default defineConfig({
  test: {
    environment: 'node',
    // Caches compiled modules between runs.
    experimental: { fsModuleCache: true, fsModuleCachePath: '.cache/vitest' },
    sequence: { sequencer: LongestFirst },
    projects: [
      project('unit', ['test/unit/**/*.test.ts', 'test/golden/**/*.test.ts', 'test/proof/**/*.test.ts']),
      project(
        'conformance',
        ['test/conformance/**/*.test.ts'],
        // Compiling MinIO takes ten minutes.
        isAll ? [] : ['test/conformance/s3-minio.test.ts'],
      ),
      project('protocol', ['test/protocol/**/*.test.ts']),
      project('cost', ['test/cost/**/*.test.ts']),
      project(
        'e2e',
        ['test/e2e/**/*.test.ts'],
        [
          'test/e2e/{spark-matrix,mapreduce,engines}/**',
          // Compiling promtool takes minutes. Restarts of a single daemon are covered by other tests.
          ...(isAll
            ? []
            : ['test/e2e/prometheus/promtool.test.ts', 'test/e2e/spark/{rolling,many}-restart*.test.ts']),
        ],
      ),
      project(
        'spark',
        ['test/e2e/spark-matrix/**/*.test.ts'],
        // pip's Spark is 450 MB, the table formats and the read loop take minutes, and the other JDKs need micromamba.
        isAll ? [] : ['test/e2e/spark-matrix/{servers,table-formats,other-jdks,read-loop}.test.ts'],
      ),
      project('platform', ['test/platform/**/*.test.ts']),
      project('release', ['test/release/**/*.test.ts']),
      project('mapreduce', ['test/e2e/mapreduce/**/*.test.ts']),
      project(
        'engines',
        ['test/e2e/engines/**/*.test.ts'],
        // It starts a YARN cluster for two jobs.
        isAll ? [] : ['test/e2e/engines/pig-on-yarn.test.ts'],
      ),
      project('servers', ['test/servers/**/*.test.ts']),
      project('azure', ['test/azure/**/*.test.ts']),
      project('file', ['test/file/**/*.test.ts']),
      project('node', ['test/node/**/*.test.ts']),
      project('gcs', ['test/gcs/**/*.test.ts']),
      project('oss', ['test/oss/**/*.test.ts']),
      // Only against a bucket that the environment names: `npm run test:oss-real`.
      ...(process.env['COMMITBRIDGE_TEST_OSS_REAL'] === '1'
        ? [project('oss-real', ['test/oss-real/**/*.test.ts'])]
        : []),
      // Only against a store that the user names: `npm run test:store`.
      ...(process.env['COMMITBRIDGE_TEST_STORE_URI'] === undefined
        ? []
        : [project('own-store', ['test/own-store/**/*.test.ts'])]),
      // The protocol tests again, with the OSS adapter and a fake OSS.
      {
        test: {
          ...project(
            'oss-protocol',
            onOss.map((name) => `test/protocol/${name}.test.ts`),
          ).test,
          env: { COMMITBRIDGE_TEST_STORE: 'oss' },
        },
      },
      project('observer', ['test/support/**/*.test.ts']),
      project('page', ['test/page/**/*.test.ts']),
    ],
  },
});
