import { realpath } from 'node:fs/promises';
import { join } from 'node:path';
import { installCondaPackage } from '../servers/system-packages.js';

/** Installs a JDK from conda-forge once, and returns its JAVA_HOME. */
export async function installJdk(major: number): Promise<string> {
  const bin = await installCondaPackage('openjdk', String(major), `JDK ${major}`);
  return join(await realpath(join(bin, 'java')), '../..');
}
