// npm run build:plugin: builds one jar that has the committer, the Spark plugin and the plugin's daemon.
// This script imports no packages until it has installed them.
import { mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { parseArgs } from 'node:util';
import { requireTools } from './lib/requirements.mjs';
import { stopOnSignals } from './lib/run.mjs';
import { buildBundle, buildDaemon, installDependencies, root } from './lib/setup.mjs';

const usage = `Usage: npm run build:plugin [-- --platform NAME]

Builds target/commitbridge-plugin.jar, which contains the daemon that the Spark plugin starts.

  --platform NAME  the platform of Spark's driver: linux-amd64 or linux-arm64 (default: this machine's)
  -h, --help       show this text`;

const options = parseCommandLine();
if (options.help === true) console.log(usage);
else console.log(await buildPluginJar(options.platform));

/** @returns {{ platform?: string, help?: boolean }} */
function parseCommandLine() {
  try {
    return parseArgs({ options: { platform: { type: 'string' }, help: { type: 'boolean', short: 'h' } } })
      .values;
  } catch (error) {
    return refuse(error.message);
  }
}

/** @type {(cause: string) => never} */
function refuse(cause) {
  console.error(`${cause}\n\n${usage}`);
  process.exit(2);
}

/**
 * @param {string | undefined} chosenPlatform
 * @returns {Promise<string>} the jar's path
 */
async function buildPluginJar(chosenPlatform) {
  stopOnSignals();
  requireTools(['node', 'jdk', 'java', 'maven'], 'npm run build:plugin');
  await installDependencies();
  const { ownPlatform, platforms } = await import('./lib/release/executables.mjs');
  const { makePluginJar } = await import('./lib/release/plugin-jar.mjs');
  const platform = chosenPlatform ?? ownPlatform;
  if (!platforms.includes(platform))
    refuse(`Cannot build the daemon for ${platform}. Name the platform of Spark's driver with --platform.`);

  await buildDaemon();
  const committerJar = await buildBundle();
  const jar = join(root, 'target/commitbridge-plugin.jar');
  mkdirSync(dirname(jar), { recursive: true });
  await makePluginJar(jar, committerJar, platform);
  return jar;
}
