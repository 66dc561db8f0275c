// Copies the daemon's files into the Python package.
import { cpSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './setup.mjs';

/**
 * The daemon must already be built.
 * @param {string} bundle the directory to create
 */
export function bundleDaemon(bundle, checkout = root) {
  mkdirSync(bundle);
  cpSync(join(checkout, 'package.json'), join(bundle, 'package.json'));
  const filter = (path) => !path.endsWith('.map');
  cpSync(join(checkout, 'dist'), join(bundle, 'dist'), { recursive: true, filter });
}
