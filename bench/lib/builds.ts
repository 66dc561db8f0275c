import { cp } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { bundleDaemon } from '../../scripts/lib/python-bundle.mjs';
import { buildRelease, buildReleaseJar } from '../../test/support/daemon/releases.js';
import { bundleJar } from '../../test/support/java/bundle-jar.js';
import { cacheDir, installOnce, repoRoot } from '../../test/support/servers/index.js';

/** The paths of one version's programs. */
export interface Build {
  main(): Promise<string>;
  /** The directory that holds the Python package. */
  pythonPath(): Promise<string>;
  jar(): Promise<string>;
}

/** `scripts/bench.mjs` has built these. */
export const thisCheckout: Build = {
  main: async () => join(repoRoot, 'dist/main.js'),
  pythonPath: async () => join(repoRoot, '.cache/bench-wheel'),
  jar: async () => bundleJar,
};

/** Builds each program of a release from git, when a job first needs it. */
export function releaseAt(commit: string): Build {
  return {
    main: () => buildRelease(commit),
    async pythonPath() {
      const home = dirname(dirname(await buildRelease(commit)));
      return installOnce(join(cacheDir, `release-python-${commit}`), commit, async (directory) => {
        await cp(join(home, 'clients/python/src'), directory, { recursive: true });
        bundleDaemon(join(directory, 'commitbridge/bundle'), home);
      });
    },
    jar: () => buildReleaseJar(commit),
  };
}
