import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { cacheDir, installOnce, repoRoot, runTool } from '../servers/index.js';

/** The commit of the newest release. */
export const lastRelease = '502ea4e6';

/** Builds the daemon of the newest release once, with its own dependencies, and returns the path of its `main.js`. */
export async function buildLastRelease(): Promise<string> {
  const purpose = `the daemon of release ${lastRelease}`;
  const home = await installOnce(join(cacheDir, `release-${lastRelease}`), lastRelease, async (cwd) => {
    const archive = join(cwd, 'source.tar');
    await runTool('git', ['archive', '-o', archive, lastRelease], { purpose, cwd: repoRoot }).catch(
      (cause: unknown) => {
        throw new Error(`Cannot read commit ${lastRelease}. In a shallow clone, run git fetch --unshallow.`, {
          cause,
        });
      },
    );
    await runTool('tar', ['xf', archive], { purpose, cwd });
    await runTool('npm', ['ci', '--ignore-scripts', '--no-audit', '--no-fund'], { purpose, cwd });
    await runTool(process.execPath, ['scripts/build.mjs'], { purpose, cwd });
    for (const path of [archive, join(cwd, 'node_modules')]) await rm(path, { recursive: true });
  });
  return join(home, 'dist/main.js');
}
