// Builds the npm package of a release. It has the files that `npm pack` selects in a checkout, plus the jar.
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { run } from '../run.mjs';
import { root } from '../setup.mjs';

/**
 * @param {string} folder the output directory
 * @param {string} mavenRepository copied into the package as `maven`
 */
export async function makeNpmPackage(folder, mavenRepository) {
  const source = mkdtempSync(join(tmpdir(), 'commitbridge-npm-package-'));
  const listing = await run('npm', ['pack', '--dry-run', '--json', '--ignore-scripts'], { cwd: root });
  for (const { path } of JSON.parse(listing)[0].files) cpSync(join(root, path), join(source, path));
  cpSync(mavenRepository, join(source, 'maven'), { recursive: true });
  // The package is prebuilt, so installing it must not run scripts or need build tools.
  const manifest = JSON.parse(readFileSync(join(source, 'package.json'), 'utf8'));
  delete manifest.scripts;
  delete manifest.devDependencies;
  writeFileSync(join(source, 'package.json'), `${JSON.stringify(manifest, undefined, 2)}\n`);
  await run('npm', ['pack', '--silent', '--pack-destination', folder], { cwd: source });
  rmSync(source, { recursive: true });
}
