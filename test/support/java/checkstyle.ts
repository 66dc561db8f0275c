import { join } from 'node:path';
import { installMavenJars } from './index.js';
import { repoRoot } from '../servers/index.js';

/** Fetches the jars that java-lint.mjs runs. */
export function installCheckstyle(): Promise<string> {
  const pom = join(repoRoot, 'java-shim/lint/jars/pom.xml');
  return installMavenJars({ name: 'checkstyle', pom, properties: {}, purpose: 'Checkstyle from Maven' });
}
