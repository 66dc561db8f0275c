// Generates code for the Python package, lints it, builds its wheel, and runs its tests against that wheel.
import { copyFileSync, cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { bundleDaemon } from './python-bundle.mjs';
import { countedChecks } from './checks.mjs';
import { withRunFailure, junitCounts, sumOf } from './counts.mjs';
import { requireUpToDate } from './generated.mjs';
import { inPrivateNetwork } from './private-network.mjs';
import { logFile, passThrough, run } from './run.mjs';
import { testSeed } from './seed.mjs';
import { root } from './setup.mjs';

export const home = join(root, 'clients/python');
const generated = 'src/commitbridge/v1';
const caches = join(root, '.cache/python-package-caches');
/** The output directory for the sdist and the wheel. */
export const dist = join(root, '.cache/python-package-dist');
const env = {
  MYPY_CACHE_DIR: join(caches, 'mypy'),
  RUFF_CACHE_DIR: join(caches, 'ruff'),
  PYTHONDONTWRITEBYTECODE: '1',
};

/** Returns the path of a tool in the virtual environment that `fetchPrograms(['python-package'])` creates. */
const tool = (name) => join(root, '.cache/python-package-venv/bin', name);

/** `fetchPrograms(['python-build'])` installs only the build tools. The test dependencies take over a gigabyte. */
const buildPython = join(root, '.cache/python-build-venv/bin/python');

const checks = {
  'generated code': checkGenerated,
  'ruff check': () => run(tool('ruff'), ['check', '.'], { cwd: home, env }),
  'ruff format': () => run(tool('ruff'), ['format', '--check', '.'], { cwd: home, env }),
  mypy: () => run(tool('mypy'), [], { cwd: home, env }),
};

/** Generates the protobuf modules. The `__init__.py` in their folder is not generated. */
export async function generate(outDir = join(home, 'src')) {
  const names = readdirSync(join(root, 'proto/commitbridge/v1')).map((name) => `commitbridge/v1/${name}`);
  await run(tool('protoc'), ['-I', 'proto', `--python_out=${outDir}`, `--pyi_out=${outDir}`, ...names], {
    cwd: root,
  });
}

function checkGenerated() {
  return requireUpToDate(generate, 'commitbridge/v1', join(home, generated), 'gen:python');
}

/**
 * Builds the sdist, and the wheel from that sdist. Both include the daemon, so build the daemon first.
 * @param {string} outDir the output directory, which is replaced
 * @param {string} [jar] the jar to include for PySpark
 */
export async function buildPackage(outDir = dist, jar, python = buildPython) {
  const source = mkdtempSync(join(tmpdir(), 'commitbridge-python-package-'));
  rmSync(outDir, { recursive: true, force: true });
  cpSync(home, source, { recursive: true });
  bundleDaemon(join(source, 'src/commitbridge/bundle'));
  if (jar !== undefined) {
    const jars = join(source, 'src/commitbridge/jars');
    mkdirSync(jars);
    copyFileSync(jar, join(jars, basename(jar)));
  }
  await run(python, ['-m', 'build', '--no-isolation', '--outdir', outDir, source], { env });
  rmSync(source, { recursive: true });
}

/**
 * Builds and installs the wheel, so that the tests run on what users get. The pinned dependencies are already
 * installed.
 * @param {string} installed the directory to install into
 */
export async function installWheel(installed, python = buildPython) {
  const built = `${installed}-dist`;
  await buildPackage(built, undefined, python);
  rmSync(installed, { recursive: true, force: true });
  const wheels = readdirSync(built).filter((name) => name.endsWith('.whl'));
  const files = wheels.map((name) => join(built, name));
  const install = ['-m', 'pip', 'install', '-q', '--disable-pip-version-check', '--no-deps'];
  await run(python, [...install, '--target', installed, ...files], { env });
}

const otherClients = 'tests/programs/test_backfills.py';
const tableTests = ['tests/libraries', 'tests/overwrites'];

const sample = () => ['-m', 'not full', `--one-case=${testSeed()}`];

/** The arguments with which pytest selects each part. The sample has two parts, so that they can run side by side. */
const parts = {
  package: () => [...sample(), ...tableTests.map((folder) => `--ignore=${folder}`)],
  tables: () => [...sample(), ...tableTests],
  cases: () => ['-m', 'not full'],
  full: () => ['-m', 'full', `--ignore=${otherClients}`],
  backfills: () => [otherClients],
};

/**
 * @param {keyof typeof parts} part
 * @returns {Promise<import('./counts.mjs').Counts>}
 */
export async function testPythonPackage(part) {
  // The parts may run at the same time, so each has its own directory.
  const installed = join(root, `.cache/python-package-installed-${part}`);
  const wheel = () => installWheel(installed, tool('python'));
  const checked = await countedChecks(part === 'package' ? { ...checks, wheel } : { wheel });
  const report = logFile().replace(/log$/, 'xml');
  rmSync(report, { force: true });
  const options = [...parts[part](), '-o', `cache_dir=${join(caches, 'pytest')}`, `--junitxml=${report}`];
  const pytest = [tool('python'), '-m', 'pytest', ...options];
  // Ray can query the metadata services of clouds to find out where it runs.
  const [program, ...args] = part === 'full' ? await inPrivateNetwork(pytest) : pytest;
  const exitCode = await passThrough(program, args, {
    cwd: home,
    env: { ...env, PYTHONPATH: installed },
  });
  return sumOf(checked, withRunFailure(junitCounts([report]), exitCode));
}
