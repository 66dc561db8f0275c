// npm run test:oss-real: runs the conformance tests, protocol tests and a Spark job on the real OSS bucket that the
// environment names. See docs/reference/compatibility.md.
import { requireTools, forQuickstart } from './lib/requirements.mjs';
import { passThrough } from './lib/run.mjs';
import {
  bin,
  buildBundle,
  buildDaemon,
  fetchPrograms,
  installDependencies,
  quietSdk,
  root,
} from './lib/setup.mjs';

const needed = [
  'COMMITBRIDGE_TEST_OSS_BUCKET',
  'COMMITBRIDGE_TEST_OSS_REGION',
  'OSS_ACCESS_KEY_ID',
  'OSS_ACCESS_KEY_SECRET',
];

const missing = needed.filter((name) => (process.env[name] ?? '') === '');
if (missing.length > 0) {
  console.error(
    `test:oss-real did NOT run, because these variables are not set: ${missing.join(', ')}. See test/README.md#tests-on-a-cloud.`,
  );
  process.exitCode = 2;
} else {
  requireTools(forQuickstart, 'npm run test:oss-real');
  await installDependencies();
  await buildDaemon();
  await buildBundle();
  await fetchPrograms(['spark', 'aliyun', 'jobs']);
  process.exitCode = await passThrough(bin('vitest'), ['run', '--project', 'oss-real', '--maxWorkers=1'], {
    cwd: root,
    env: { ...quietSdk, COMMITBRIDGE_TEST_OSS_REAL: '1' },
  });
}
