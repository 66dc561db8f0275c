// Builds what users install, from the working tree. Each function takes an empty directory outside the checkout.
import { mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { buildPackage } from '../../scripts/lib/python-package.mjs';
import { makeNpmPackage } from '../../scripts/lib/release/npm-package.mjs';
import { repoRoot, runTool } from '../support/servers/index.js';

export const purpose = 'an installation';
/** An install from a git URL downloads the build tools, and builds the daemon. */
export const installMs = 900_000;

/** Commits the working tree to a new repository, so that a git URL also installs uncommitted changes. */
export async function repositoryIn(directory: string): Promise<string> {
  const settings = ['user.name=test', 'user.email=test@example.invalid', 'commit.gpgsign=false'];
  const options = [...settings.flatMap((setting) => ['-c', setting]), '--git-dir', directory];
  await runTool('git', [...options, 'init', '--bare'], { purpose });
  for (const command of [
    ['add', '--all'],
    ['commit', '--quiet', '--message', 'Snapshot'],
  ])
    await runTool('git', [...options, '--work-tree', '.', ...command], { purpose, cwd: repoRoot });
  return directory;
}

/** The package's Maven repository stays empty, because it takes minutes to build. test/release uses the real one. */
export async function tarballIn(directory: string): Promise<string> {
  mkdirSync(join(directory, 'maven'));
  await makeNpmPackage(directory, join(directory, 'maven'));
  return fileIn(directory, '.tgz');
}

export async function wheelIn(directory: string, jar?: string): Promise<string> {
  await buildPackage(directory, jar);
  return fileIn(directory, '.whl');
}

function fileIn(directory: string, extension: string): string {
  return join(
    directory,
    readdirSync(directory).find((name) => name.endsWith(extension))!,
  );
}
