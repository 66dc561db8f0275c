// `npm run quickstart`: builds Commitbridge in a fresh clone, writes a table with stock Spark, and reads it back. This
// script is plain Node without dependencies, because it is the one that installs them.
import { requireTools, forQuickstart } from './lib/requirements.mjs';
import { passThrough, stopOnSignals } from './lib/run.mjs';
import {
  buildBundle,
  buildDaemon,
  fetchPrograms,
  installDependencies,
  quietSdk,
  root,
} from './lib/setup.mjs';

const usage = `Usage: npm run quickstart [-- OPTION …]

  --store NAME   the object store to write to: s3proxy (default), a real S3 server from Maven behind a
                 proxy that is as strict as AWS, or oss, a fake Aliyun OSS server in this process
  --object-lock  apply AWS's rules for a bucket with versioning and Object Lock
  -h, --help     show this help

Progress goes to stderr. The last line of stdout is the result as JSON. The exit code is 0 only if all checks pass.`;
/** The programs to download for each store. */
const programs = { s3proxy: ['s3proxy', 'spark', 'jobs'], oss: ['spark', 'aliyun', 'jobs'] };
const stores = Object.keys(programs);

const started = Date.now();
const { store, objectLock } = parseArguments(process.argv.slice(2));
stopOnSignals();
process.stderr.write(
  'Commitbridge quickstart: needs Node.js, a JDK, Maven, and npm and Maven registries to download from.\n',
);
requireTools(forQuickstart, 'npm run quickstart');
try {
  await installDependencies();
  await buildDaemon();
  await buildBundle();
  await fetchPrograms(programs[store]);
  const demo = [
    '--import',
    'tsx',
    'test/quickstart/main.ts',
    '--store',
    store,
    '--started',
    String(started),
    ...(objectLock ? ['--object-lock'] : []),
  ];
  process.exitCode = await passThrough(process.execPath, demo, { cwd: root, env: quietSdk });
} catch (error) {
  process.stderr.write(`\nThe quickstart failed: ${error.message}\n`);
  process.exitCode = 1;
}

function parseArguments(args) {
  let chosen = stores[0];
  for (let i = 0; i < args.length; i++) {
    if (args[i] === '--object-lock') continue;
    const [name, inline] = args[i].split(/=(.*)/s);
    if (name === '-h' || name === '--help') {
      process.stdout.write(`${usage}\n`);
      process.exit(0);
    }
    if (name !== '--store') refuse(`There is no option ${args[i]}.`);
    chosen = inline ?? args[++i];
    if (!stores.includes(chosen)) {
      refuse(
        `--store takes ${stores.join(' or ')}, not ${chosen === undefined ? 'nothing' : `'${chosen}'`}.`,
      );
    }
  }
  const objectLock = args.includes('--object-lock');
  if (objectLock && chosen === 'oss') refuse('--object-lock applies only to --store s3proxy.');
  return { store: chosen, objectLock };
}

function refuse(message) {
  process.stderr.write(`${message}\n\n${usage}\n`);
  process.exit(2);
}
