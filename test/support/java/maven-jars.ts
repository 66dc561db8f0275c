import { copyFile, link, mkdir, readFile, rm, symlink } from 'node:fs/promises';
import { basename, delimiter, join } from 'node:path';
import { cacheDir, installOnce, runTool } from '../servers/index.js';

/** Describes the dependencies of a POM, with some of its properties set. */
export interface MavenJars {
  /** The name of the output directory below `.cache`. */
  readonly name: string;
  readonly pom: string;
  readonly properties: Readonly<Record<string, string>>;
  /** What needs these jars, for the error message if Maven is missing. */
  readonly purpose: string;
}

/**
 * Fetches the jars of a class path once and returns their directory, which is named `jars`. The files are links into
 * Maven's local repository, because the AWS bundle alone is hundreds of MB.
 */
export async function installMavenJars({ name, pom, properties, purpose }: MavenJars): Promise<string> {
  const content = `${await readFile(pom, 'utf8')}${JSON.stringify(properties)}`;
  const home = await installOnce(join(cacheDir, name), content, async (workDir) => {
    const jars = join(workDir, 'jars');
    await mkdir(jars);
    const list = join(workDir, 'class-path.txt');
    const goal = ['dependency:build-classpath', '-DincludeScope=runtime', `-Dmdep.outputFile=${list}`];
    const given = Object.entries(properties).map(([key, value]) => `-D${key}=${value}`);
    // Only the optimizing compiler uses the CPU's instructions for TLS and checksums, which large downloads need.
    const env = { MAVEN_OPTS: `${process.env['MAVEN_OPTS'] ?? ''} -XX:TieredStopAtLevel=4` };
    await runTool('mvn', ['-B', '-q', '-f', pom, ...goal, ...given], { purpose, env });
    for (const jar of (await readFile(list, 'utf8')).trim().split(delimiter)) {
      await place(jar, join(jars, basename(jar)));
    }
    await rm(list);
  });
  return join(home, 'jars');
}

/**
 * Prefers a hard link, which survives the deletion of Maven's repository. Falls back to a symbolic link, then a copy.
 */
async function place(jar: string, target: string): Promise<void> {
  for (const how of [link, symlink, copyFile]) {
    try {
      await how(jar, target);
      return;
    } catch (error) {
      if (how === copyFile) throw error;
    }
  }
}
