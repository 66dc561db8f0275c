// Writes a CycloneDX SBOM next to each release file. `npm sbom` and CycloneDX's Maven plugin describe the components.
// This module only selects those that a file contains.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { execFileSync } from 'node:child_process';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { root, version } from '../setup.mjs';
import { nodeVersion } from './executables.mjs';

/** @typedef {{ type: string, name: string, version: string, purl: string, group?: string }} Component */

const shadedNetty = [
  'buffer',
  'codec-base',
  'codec-compression',
  'codec-http',
  'codec-http2',
  'codec-socks',
  'common',
  'handler',
  'handler-proxy',
  'resolver',
  'transport',
  'transport-native-epoll',
  'transport-native-unix-common',
].map((name) => `netty-${name}`);

/**
 * @param {string[]} files all files of the release
 * @param {string} jar the shaded jar
 */
export function writeSboms(files, jar) {
  const [daemon, shaded] = [bundledPackages(), [...shadedLibraries(), ...nettyModules(jar)]];
  const node = {
    type: 'platform',
    name: 'node',
    version: nodeVersion,
    purl: `pkg:generic/node@${nodeVersion}`,
    cpe: `cpe:2.3:a:nodejs:node.js:${nodeVersion}:*:*:*:*:*:*:*`,
  };
  /** @type {[RegExp, Component[]][]} */
  const contents = [
    [/-plugin-linux-[\w.-]+\.jar$/, [...daemon, node, ...shaded]],
    [/-linux-a(md|rm)64(-[\d.]+\.jar)?$/, [...daemon, node]],
    [/-hadoop-[\d.]+\.jar$/, shaded],
    [/\.(tgz|whl|tar\.gz)$/, [...daemon, ...shaded]],
  ];
  for (const file of files) {
    const components = contents.find(([pattern]) => pattern.test(file))?.[1];
    if (components === undefined) continue;
    // A serial number or a timestamp would make the release differ from build to build.
    const metadata = { component: { type: 'application', name: basename(file), version } };
    const sbom = { bomFormat: 'CycloneDX', specVersion: '1.5', version: 1, metadata, components };
    writeFileSync(`${file}.cdx.json`, `${JSON.stringify(sbom, undefined, 2)}\n`);
  }
}

/** @returns {Component[]} */
function bundledPackages() {
  const licenses = readFileSync(join(root, 'dist/LICENSES'), 'utf8');
  const args = ['sbom', '--sbom-format=cyclonedx', '--package-lock-only', '--include=dev'];
  const { components } = JSON.parse(
    execFileSync('npm', args, { cwd: root, encoding: 'utf8', maxBuffer: Infinity }),
  );
  const bundled = components.filter((each) => licenses.includes(`=== ${each.name} ${each.version}:`));
  // npm marks every package as a development tool, and scanners would skip those.
  return [
    ...new Map(bundled.map((each) => [each.purl, { ...each, scope: 'required', properties: [] }])).values(),
  ];
}

/** @returns {Component[]} the jar's runtime dependencies, including annotations that shading leaves out */
function shadedLibraries() {
  const { components } = JSON.parse(readFileSync(join(root, 'java-shim/bundle/target/bom.json'), 'utf8'));
  return components.filter(({ group }) => group !== 'io.commitbridge');
}

/**
 * Maven does not know about Netty, because gRPC has already shaded it. All modules have the same version.
 * @param {string} jar
 * @returns {Component[]}
 */
function nettyModules(jar) {
  const [folder, list] = [
    mkdtempSync(join(tmpdir(), 'commitbridge-sbom-')),
    'META-INF/io.grpc.netty.shaded.io.netty.versions.properties',
  ];
  try {
    execFileSync('jar', ['--extract', '--file', jar, list], { cwd: folder });
    const [, release] = /^netty-common\.version=(\S+)/m.exec(readFileSync(join(folder, list), 'utf8'));
    return shadedNetty.map((name) => ({
      type: 'library',
      group: 'io.netty',
      name,
      version: release,
      purl: `pkg:maven/io.netty/${name}@${release}`,
    }));
  } finally {
    rmSync(folder, { recursive: true });
  }
}
