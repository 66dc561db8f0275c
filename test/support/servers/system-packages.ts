import { mkdir, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { withPackageManager } from '../../../scripts/lib/file-lock.mjs';
import { installOnce } from './install-once.js';
import { cacheDir } from './paths.js';
import { runTool } from './run-tool.js';

/** Installs one version of a conda-forge package into `.cache` and returns its `bin` directory. */
export async function installCondaPackage(name: string, version: string, purpose: string): Promise<string> {
  const home = join(cacheDir, `${name}-${version}`);
  // An environment cannot be moved, so it is kept outside the directory that installOnce renames.
  const environment = `${home}-env`;
  await installOnce(home, version, async () => {
    await rm(environment, { recursive: true, force: true });
    const create = ['create', '-y', '-q', '-p', environment, '-c', 'conda-forge', `${name}=${version}`];
    await withPackageManager('micromamba', () => runTool('micromamba', create, { purpose }));
  });
  return join(environment, 'bin');
}

/**
 * Unpacks Debian packages, and the libraries that this machine lacks for them, into `.cache`. Nothing is installed.
 *
 * @returns the directory that stands for `/`.
 */
export function unpackDebianPackages(
  name: string,
  packages: readonly string[],
  purpose: string,
): Promise<string> {
  return installOnce(join(cacheDir, name), packages.join(' '), async (workDir) => {
    const downloads = join(workDir, 'downloads');
    await mkdir(downloads);
    await withPackageManager('apt', async () => {
      const simulate = ['install', '--simulate', '--no-install-recommends', ...packages];
      const plan = await runTool('apt-get', simulate, { purpose });
      // Skip upgrades of installed libraries, which apt lists with the installed version in square brackets.
      const libraries = plan.match(/(?<=^Inst )lib\S+(?= \()/gm) ?? [];
      await runTool('apt-get', ['download', ...new Set([...packages, ...libraries])], {
        purpose,
        cwd: downloads,
      });
    });
    for (const file of await readdir(downloads))
      await runTool('dpkg', ['-x', join(downloads, file), workDir], { purpose });
    await rm(downloads, { recursive: true });
  });
}

/** The variables that make programs below `root` find each other and their libraries. */
export async function debianEnvironment(
  root: string,
): Promise<Record<'PATH' | 'LD_LIBRARY_PATH' | 'LIBRARIES', string>> {
  const triplet =
    (await readdir(join(root, 'usr/lib')).catch(() => [])).find((name) => name.endsWith('-linux-gnu')) ?? '';
  const libraries = join(root, 'usr/lib', triplet);
  return {
    PATH: `${join(root, 'usr/bin')}:${process.env['PATH'] ?? ''}`,
    LD_LIBRARY_PATH: [
      libraries,
      join(libraries, 'ceph'),
      join(root, 'usr/lib'),
      join(root, 'lib', triplet),
    ].join(':'),
    LIBRARIES: libraries,
  };
}
