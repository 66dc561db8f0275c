import { createHash } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { cacheDir, installOnce, runTool, smallJvm } from '../servers/index.js';

export interface Sources {
  /** The name of the output directory below `.cache`. */
  readonly name: string;
  readonly directory: string;
  readonly only?: (file: string) => boolean;
  /** The directory of the jars to compile against. */
  readonly jars: string;
  /** A second directory of jars. */
  readonly moreJars?: string;
  readonly bundleJar?: string | undefined;
  /** The Java release to compile for. The default is the compiler's own. */
  readonly release?: number | undefined;
  /** Any other input of the build. The jar is rebuilt if this changes. */
  readonly version: unknown;
  readonly purpose: string;
}

/** Compiles the Java files of a directory into a jar and returns its path. The jar is cached until an input changes. */
export async function compileJar(sources: Sources): Promise<string> {
  const { directory, jars, bundleJar, purpose } = sources;
  const files = (await readdir(directory, { recursive: true }))
    .filter((name) => name.endsWith('.java'))
    .filter((name) => sources.only?.(name) ?? true)
    .sort();
  const hash = createHash('sha256').update(JSON.stringify(sources.version));
  for (const name of files) hash.update(name).update(await readFile(join(directory, name)));
  if (bundleJar !== undefined) hash.update(await readFile(bundleJar));
  const built = await installOnce(join(cacheDir, sources.name), hash.digest('hex'), async (workDir) => {
    const classes = join(workDir, 'classes');
    const moreJars = sources.moreJars === undefined ? [] : [join(sources.moreJars, '*')];
    const classPath = [join(jars, '*'), ...moreJars, ...(bundleJar === undefined ? [] : [bundleJar])].join(
      delimiter,
    );
    const paths = files.map((name) => join(directory, name));
    const options = ['-nowarn', '-proc:none', '-encoding', 'UTF-8', '-cp', classPath, '-d', classes];
    if (sources.release !== undefined) options.push('--release', String(sources.release));
    await runTool('javac', [...smallJvm.map((option) => `-J${option}`), ...options, ...paths], { purpose });
    await runTool('jar', ['--create', '--file', join(workDir, 'jobs.jar'), '-C', classes, '.'], { purpose });
  });
  return join(built, 'jobs.jar');
}
