// Builds a static Maven repository with the jar. Any web server can serve it to Maven, Spark's --packages or other JVM
// build tools.
import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { run } from '../run.mjs';
import { mavenArgs, root, version } from '../setup.mjs';
import { writeDaemonJar } from './daemon-jars.mjs';

const artifact = 'commitbridge-hadoop';

/** @param {string} repository the directory to create */
export async function makeMavenRepository(repository) {
  await run('mvn', mavenArgs('package', ['-DskipTests', '-Dmaven.test.skip=true', '-Prelease']), {
    cwd: root,
  });
  const files = {
    '.jar': `bundle/target/${artifact}-${version}.jar`,
    '.pom': 'bundle/target/flattened-pom.xml',
    '-sources.jar': `bundle/target/${artifact}-${version}-sources.jar`,
  };
  const contents = Object.entries(files).map(([suffix, file]) => [
    suffix,
    readFileSync(join(root, 'java-shim', file)),
  ]);
  put(repository, artifact, Object.fromEntries(contents));
}

/**
 * Adds one jar per platform. Each contains only the executable.
 * @param {string} repository
 * @param {Record<string, string>} executables paths, keyed by a platform such as `linux-amd64`
 */
export async function addExecutables(repository, executables) {
  for (const [platform, executable] of Object.entries(executables)) {
    const name = `commitbridge-daemon-${platform}`;
    const folder = mkdtempSync(join(tmpdir(), 'commitbridge-daemon-'));
    try {
      const jar = join(folder, 'jar');
      await writeDaemonJar(jar, platform, executable);
      put(repository, name, { '.jar': readFileSync(jar), '.pom': Buffer.from(pomOf(name)) });
    } finally {
      rmSync(folder, { recursive: true });
    }
  }
}

function pomOf(name) {
  return `<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.commitbridge</groupId>
  <artifactId>${name}</artifactId>
  <version>${version}</version>
  <name>The daemon of Commitbridge</name>
  <licenses><license><name>Apache-2.0</name></license></licenses>
</project>
`;
}

/** @param {Record<string, Buffer>} files contents, keyed by the suffix after the version, such as `.jar` */
function put(repository, name, files) {
  const folder = join(repository, 'io/commitbridge', name, version);
  mkdirSync(folder, { recursive: true });
  for (const [suffix, contents] of Object.entries(files)) {
    const path = join(folder, `${name}-${version}${suffix}`);
    writeFileSync(path, contents);
    writeFileSync(`${path}.sha1`, createHash('sha1').update(contents).digest('hex'));
  }
}
