// Collects the licenses of all packages that contribute code to a bundle.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * @param {string} root
 * @param {import('esbuild').Metafile} metafile
 * @returns {string}
 */
export function licensesOf(root, metafile) {
  const sources = Object.values(metafile.outputs).flatMap(({ inputs }) =>
    Object.keys(inputs).filter((path) => inputs[path].bytesInOutput > 0),
  );
  const folders = sources.flatMap(
    (path) => /^((?:.*\/)?node_modules\/(?:@[^/]+\/)?[^/]+)\//.exec(path)?.[1] ?? [],
  );
  return `${[...new Set(folders)]
    .sort()
    .map((folder) => licenseOf(root, join(root, folder)))
    .join('\n\n')}\n`;
}

/**
 * @param {string} root
 * @param {string} folder the package's directory
 */
function licenseOf(root, folder) {
  const manifest = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
  const read = (pattern) =>
    readdirSync(folder)
      .filter((name) => pattern.test(name))
      .sort()
      .map((name) => readFileSync(join(folder, name), 'utf8').trim());
  const own = read(/^(licen[cs]e|copying)/i);
  const texts = own.length > 0 ? own : [standardText(root, manifest, read(/^readme/i).join('\n'))];
  return [
    `=== ${manifest.name} ${manifest.version}: ${manifest.license}`,
    ...texts,
    ...read(/^notice/i),
  ].join('\n\n');
}

/**
 * Returns the text of the license that a package declares but does not include as a file.
 * @param {string} root
 * @param {{ name: string, license: string, author: string | { name: string } }} manifest
 * @param {string} readme
 */
function standardText(root, { name, license, author }, readme) {
  if (license === 'Apache-2.0') return readFileSync(join(root, 'LICENSE'), 'utf8').trim();
  if (license !== 'MIT')
    throw new Error(`${name} has no license file. Add the text of ${license} to scripts/lib/licenses.mjs.`);
  const holders = readme.match(/^Copyright.*/gm) ?? [`Copyright (c) ${author.name ?? author}`];
  // The terms are the same in every MIT license, and esbuild is always installed for a build.
  const mit = readFileSync(join(root, 'node_modules/esbuild/LICENSE.md'), 'utf8');
  return `${holders.join('\n')}\n\n${mit.slice(mit.indexOf('Permission is hereby granted')).trim()}`;
}
