// Finds or installs Chromium for the status page tests. This module imports no packages.
import { accessSync, constants } from 'node:fs';
import { delimiter, join } from 'node:path';
import { withPackageManager } from './file-lock.mjs';
import { run, step } from './run.mjs';

const names = ['chromium', 'chromium-browser', 'google-chrome'];
/** A font is required, because Chromium renders text with zero width if it has none. */
const packages = ['chromium', 'fonts-liberation'];

/** @returns {string | undefined} the path of the executable, if one is on the PATH */
export function findChromium() {
  return names.map(onPath).find((path) => path !== undefined);
}

export async function installChromium() {
  if (findChromium() !== undefined) return;
  if (process.getuid?.() !== 0 || onPath('apt-get') === undefined) {
    throw new Error(
      'The status page tests need Chromium, but it is not on the PATH. Install it with `apt-get install chromium` ' +
        'or `dnf install chromium`, or select other suites with `npm test -- --only NAME`.',
    );
  }
  const apt = (...args) =>
    run('apt-get', ['-q', '-o', 'DPkg::Lock::Timeout=600', ...args], {
      env: { DEBIAN_FRONTEND: 'noninteractive' },
    });
  await step('Installing Chromium for the status page tests (apt-get)', () =>
    withPackageManager('apt', async () => {
      await apt('update');
      await apt('install', '-y', '--no-install-recommends', ...packages);
    }),
  );
  if (findChromium() === undefined)
    throw new Error(
      'apt-get installed Chromium, but it is still not on the PATH. Add its directory to the PATH.',
    );
}

/** @param {string} name */
function onPath(name) {
  return (process.env.PATH ?? '')
    .split(delimiter)
    .map((folder) => join(folder, name))
    .find((path) => {
      try {
        accessSync(path, constants.X_OK);
        return true;
      } catch {
        return false;
      }
    });
}
