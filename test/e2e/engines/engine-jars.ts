import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { installHadoopJars } from '../../support/hadoop/index.js';
import { compileJar, installMavenJars } from '../../support/java/index.js';
import { repoRoot } from '../../support/servers/index.js';

const project = join(repoRoot, 'java-shim/it/engines');

/** Fetches Flink, Tez and Pig, and compiles the tests' jobs. Returns the class path entries of both. */
export async function buildEngineJobs(): Promise<string[]> {
  const pom = join(project, 'pom.xml');
  const jars = await installMavenJars({
    name: 'engines',
    pom,
    properties: {},
    purpose: 'Flink, Tez and Pig from Maven',
  });
  const jobs = await compileJar({
    name: 'engines-jobs',
    directory: join(project, 'src/main/java'),
    jars: await installHadoopJars(),
    moreJars: jars,
    version: await readFile(pom, 'utf8'),
    purpose: 'the Flink, Tez and Pig jobs of the tests',
  });
  return [join(jars, '*'), jobs];
}
