import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { cacheDir, installOnce, repoRoot, runTool } from '../servers/index.js';

/** The commit of the newest release. */
export const lastRelease = '1b1bfd3b';
/** The newest release that has no idempotency keys and cannot apply a job's encryption. */
export const olderRelease = '502ea4e6';

/** Copies the files of a release, or only those below `paths`, into a directory. */
export async function unpackRelease(commit: string, cwd: string, ...paths: string[]): Promise<void> {
  const purpose = `the source of release ${commit}`;
  const archive = join(cwd, 'source.tar');
  await runTool('git', ['archive', '-o', archive, commit, ...paths], { purpose, cwd: repoRoot }).catch(
    (cause: unknown) => {
      throw new Error(`Cannot read commit ${commit}. In a shallow clone, run git fetch --unshallow.`, {
        cause,
      });
    },
  );
  await runTool('tar', ['xf', archive], { purpose, cwd });
  await rm(archive);
}

/** Builds the daemon of a release once, with its own dependencies, and returns the path of its `main.js`. */
export async function buildRelease(commit: string): Promise<string> {
  const purpose = `the daemon of release ${commit}`;
  const home = await installOnce(join(cacheDir, `release-${commit}`), commit, async (cwd) => {
    await unpackRelease(commit, cwd);
    await runTool('npm', ['ci', '--ignore-scripts', '--no-audit', '--no-fund'], { purpose, cwd });
    await runTool(process.execPath, ['scripts/build.mjs'], { purpose, cwd });
    await rm(join(cwd, 'node_modules'), { recursive: true });
  });
  return join(home, 'dist/main.js');
}
