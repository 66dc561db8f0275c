// npm run test:store: runs the conformance suite on a bucket that the user names. See docs/reference/compatibility.md.
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { passThrough } from './lib/run.mjs';
import { bin, installDependencies, quietSdk, root } from './lib/setup.mjs';

const usage = `Usage: npm run test:store -- [--config FILE] URI

Runs the conformance suite in a new directory below URI, and then removes that directory.
URI must be in a root of the daemon's configuration, which comes from FILE and from COMMITBRIDGE_* variables.`;

function parseCommandLine() {
  try {
    const { values, positionals } = parseArgs({
      options: { config: { type: 'string' } },
      allowPositionals: true,
    });
    return positionals.length === 1 ? { config: values.config, uri: positionals[0] } : undefined;
  } catch {
    return undefined;
  }
}

const command = parseCommandLine();
if (command === undefined) {
  console.error(usage);
  process.exitCode = 2;
} else {
  // npm runs scripts in the repository's root. Resolve relative paths from the directory where the user ran npm.
  const cwd = process.env['INIT_CWD'] ?? process.cwd();
  const config = command.config ?? process.env['COMMITBRIDGE_CONFIG'];
  await installDependencies();
  // Without --passWithNoTests, Vitest fails a group of tests if none of its tests applies to this store.
  const args = ['run', '--root', root, '--project', 'own-store', '--reporter=verbose', '--passWithNoTests'];
  process.exitCode = await passThrough(bin('vitest'), args, {
    cwd,
    env: {
      ...quietSdk,
      COMMITBRIDGE_TEST_STORE_URI: command.uri,
      ...(config !== undefined && { COMMITBRIDGE_CONFIG: resolve(cwd, config) }),
    },
  });
}
