import { basename, join } from 'node:path';
import { compileJar, installMavenJars } from '../java/index.js';
import { repoRoot } from '../servers/index.js';
import { installHadoopJars } from './hadoop-jars.js';

/** The programs in `java-shim/it/mapreduce/formats`, each with the POM of the jars that it adds to Hadoop's. */
const poms = {
  NamedOutputs: undefined,
  HcatalogTables: join(repoRoot, 'java-shim/it/mapreduce/formats/hcatalog-jars/pom.xml'),
  BulkLoadFiles: join(repoRoot, 'java-shim/it/mapreduce/formats/hbase-jars/pom.xml'),
  BeamWrite: join(repoRoot, 'java-shim/it/mapreduce/formats/beam-jars/pom.xml'),
  WrapperMethods: join(repoRoot, 'java-shim/it/mapreduce/formats/contract-jars/pom.xml'),
  WrapperContract: join(repoRoot, 'java-shim/it/mapreduce/formats/contract-jars/pom.xml'),
} as const;

export type FormatProgram = keyof typeof poms;
export const formatPrograms = Object.keys(poms) as FormatProgram[];

/** Fetches a program's jars, compiles the program, and returns the entries that it adds to Hadoop's class path. */
export async function buildFormatProgram(
  program: FormatProgram,
  version: string,
  bundleJar: string,
): Promise<string[]> {
  const pom = poms[program];
  const purpose = `the test program ${program}`;
  const moreJars =
    pom === undefined
      ? undefined
      : await installMavenJars({ name: `jars-of-${program}`, pom, properties: {}, purpose });
  const jar = await compileJar({
    name: `hadoop-${version}-${program}`,
    directory: join(repoRoot, 'java-shim/it/mapreduce/formats/src'),
    only: (file) => [program, 'Comparison'].includes(basename(file, '.java')),
    jars: await installHadoopJars(version),
    ...(moreJars === undefined ? {} : { moreJars }),
    bundleJar,
    version,
    purpose,
  });
  return moreJars === undefined ? [jar] : [jar, join(moreJars, '*')];
}
