import { readdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { mavenArgs } from '../../../scripts/lib/setup.mjs';
import { cacheDir, installOnce, repoRoot, runTool } from '../servers/index.js';

/** The commit of the newest release. */
export const lastRelease = 'a6fb867c';

/** Copies the files of a release, or only those below `paths`, into a directory. */
async function unpackRelease(commit: string, cwd: string, ...paths: string[]): Promise<void> {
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

/** Builds the jar of a release once, and returns its path. */
export async function buildReleaseJar(commit: string): Promise<string> {
  const jar = 'commitbridge-hadoop.jar';
  const home = await installOnce(join(cacheDir, `release-jar-${commit}`), commit, async (cwd) => {
    await unpackRelease(commit, cwd, 'java-shim', 'proto');
    const purpose = `the jar of release ${commit}`;
    await runTool('mvn', mavenArgs('package', ['-Dmaven.test.skip']), { purpose, cwd });
    const target = join(cwd, 'java-shim/bundle/target');
    const built = (await readdir(target)).find((name) => /^commitbridge-hadoop-[\d.]+\.jar$/.test(name));
    await rename(join(target, built!), join(cwd, jar));
    await rm(join(cwd, 'java-shim'), { recursive: true });
  });
  return join(home, jar);
}
