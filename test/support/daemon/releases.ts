import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { cacheDir, installOnce, repoRoot, runTool } from '../servers/index.js';

/** The commit of the newest release. */
export const lastRelease = '86516a3a';
/** The newest release that has no idempotency keys and cannot apply a job's encryption. */
export const olderRelease = '502ea4e6';

/** Builds the daemon of a release once, with its own dependencies, and returns the path of its `main.js`. */
export async function buildRelease(commit: string): Promise<string> {
  const purpose = `the daemon of release ${commit}`;
  const home = await installOnce(join(cacheDir, `release-${commit}`), commit, async (cwd) => {
    const archive = join(cwd, 'source.tar');
    await runTool('git', ['archive', '-o', archive, commit], { purpose, cwd: repoRoot }).catch(
      (cause: unknown) => {
        throw new Error(`Cannot read commit ${commit}. In a shallow clone, run git fetch --unshallow.`, {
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
