import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { cacheDir, installOnce, runTool } from '../servers/index.js';
import { classPathOf } from './class-path.js';

const archiveFile = 'classes.jsa';

/**
 * Builds a class data sharing archive for JVMs whose class path starts with the jars of stock Hadoop or Spark. A test
 * job starts several short-lived JVMs, which otherwise spend most of their time loading classes.
 *
 * @param jars the directory of the jars
 * @param train runs a job and passes the given option to all its JVMs
 * @returns the JVM option that uses the archive
 */
export async function archiveClasses(
  name: string,
  jars: string,
  train: (option: string) => Promise<unknown>,
): Promise<string> {
  const java = await runTool('java', ['-XshowSettings:properties', '--version'], { purpose: name });
  const key = JSON.stringify([java, classPathOf(jars), (await readdir(jars)).sort()]);
  const directory = await installOnce(join(cacheDir, name), key, async (workDir) => {
    const lists = join(workDir, 'lists');
    await mkdir(lists);
    await train(`-XX:DumpLoadedClassList=${join(lists, '%p')}`);
    const list = join(workDir, 'classes.txt');
    await writeFile(list, await classesIn(lists));
    const archive = join(workDir, archiveFile);
    const dump = ['-Xshare:dump', `-XX:SharedClassListFile=${list}`, `-XX:SharedArchiveFile=${archive}`];
    await runTool('java', [...dump, '-cp', classPathOf(jars)], { purpose: name });
  });
  return optionOf(directory);
}

/** Returns the JVM option that uses the named archive, or no option if the archive does not exist. */
export function archivedClasses(name: string): string[] {
  const directory = join(cacheDir, name);
  return existsSync(join(directory, archiveFile)) ? [optionOf(directory)] : [];
}

/** The option is safe for any JVM, because a JVM ignores an archive that does not match its class path. */
function optionOf(directory: string): string {
  return `-XX:SharedArchiveFile=${join(directory, archiveFile)}`;
}

/** Merges the class lists of several JVMs into one list without duplicates. */
async function classesIn(directory: string): Promise<string> {
  const lines = new Set<string>();
  for (const name of await readdir(directory)) {
    // Drop the last line, which is incomplete if the JVM was killed.
    const whole = (await readFile(join(directory, name), 'utf8')).split('\n').slice(0, -1);
    // The ids are valid only within one JVM, and classes with a `source` belong to other class loaders.
    for (const line of whole) if (!line.includes(' source: ')) lines.add(line.replace(/ id: \d+$/, ''));
  }
  return `${[...lines].join('\n')}\n`;
}
