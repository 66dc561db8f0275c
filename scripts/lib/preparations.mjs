// What test suites need before they can run: builds and downloads.
import { installChromium } from './chromium.mjs';
import { isAll } from './extent.mjs';
import { run, step } from './run.mjs';
import { buildBundle, buildDaemon, fetchPrograms, installDependencies, root } from './setup.mjs';

/**
 * Preparations start in this order. `tools` must be on the PATH, and the preparations in `after` must have finished.
 * @type {Record<string, { tools: string[], after?: string[], make: () => unknown }>}
 */
export const preparations = {
  dependencies: { tools: ['node'], make: installDependencies },
  // These two only require a tool on the PATH.
  python: { tools: ['python'], make: () => undefined },
  cargo: { tools: ['cargo'], make: () => undefined },
  daemon: { tools: [], make: buildDaemon },
  versitygw: { tools: ['go'], make: () => fetchPrograms(['versitygw']) },
  minio: { tools: ['go'], make: () => fetchPrograms(['minio']) },
  promtool: { tools: ['go'], make: () => fetchPrograms(['promtool']) },
  'platform-tools': { tools: [], make: () => fetchPrograms(['platform-tools']) },
  chromium: { tools: [], make: installChromium },
  // Only one Maven process runs at a time, so the preparations for the longest suites come first.
  s3proxy: { tools: ['java', 'maven'], make: () => fetchPrograms(['s3proxy']) },
  bundle: { tools: ['jdk', 'java', 'maven'], make: buildBundle },
  spark: {
    tools: ['jdk', 'java', 'maven'],
    after: ['bundle'],
    make: () => fetchPrograms(['spark', 'jobs', 'classes']),
  },
  matrix: {
    // The full matrix also has the Spark that pip installs.
    get tools() {
      return ['jdk', 'java', 'maven', ...(isAll() ? ['python'] : [])];
    },
    after: ['bundle'],
    make: () => fetchPrograms(['matrix']),
  },
  's3-servers': { tools: ['java', 'maven', 'python'], make: () => fetchPrograms(['s3-servers']) },
  checkstyle: { tools: ['java', 'maven'], make: () => fetchPrograms(['checkstyle']) },
  'python-package': { tools: ['python'], make: () => fetchPrograms(['python-package']) },
  pyspark: { tools: ['python'], make: () => fetchPrograms(['pyspark']) },
  aliyun: { tools: ['java', 'maven'], make: () => fetchPrograms(['aliyun']) },
  'gcs-connector': { tools: ['java', 'maven'], make: () => fetchPrograms(['gcs-connector']) },
  'azure-connector': { tools: ['java', 'maven'], make: () => fetchPrograms(['azure-connector']) },
  azurite: { tools: [], make: () => fetchPrograms(['azurite']) },
  'oss-clients': {
    tools: ['python', 'go', 'jdk', 'java', 'maven'],
    make: () => fetchPrograms(['oss-clients']),
  },
  release: {
    tools: ['jdk', 'java', 'maven', 'python'],
    after: ['bundle'],
    make: () =>
      step('Building the release files', () => run(process.execPath, ['scripts/release.mjs'], { cwd: root })),
  },
  hadoop: {
    tools: ['jdk', 'java', 'maven'],
    after: ['bundle'],
    make: () => fetchPrograms(['hadoop', 'mapreduce']),
  },
  formats: { tools: ['jdk', 'java', 'maven'], after: ['hadoop'], make: () => fetchPrograms(['formats']) },
  engines: { tools: ['jdk', 'java', 'maven'], after: ['hadoop'], make: () => fetchPrograms(['engines']) },
};
