// Builds single-file executables that contain the daemon and Node.js, using Node's single-executable feature.
import { createHash } from 'node:crypto';
import { chmodSync, copyFileSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { arch, platform } from 'node:os';
import { join } from 'node:path';
import { bundle } from '../bundle.mjs';
import { run } from '../run.mjs';
import { bin, root, version } from '../setup.mjs';

/** The npm packages that contain the Node.js binaries, keyed by architecture (`amd64` or `arm64`). */
const nodes = JSON.parse(readFileSync(new URL('nodes.json', import.meta.url), 'utf8'));
export const nodeVersion = nodes.amd64.package.split('@')[1];
/** The name of the file with the licenses of everything in the executables. */
export const licensesFile = `commitbridge-${version}-linux.LICENSES`;
const fuse = 'NODE_SEA_FUSE_fce680ab2cc467b6e072b8b5df1996b2';

/** The platform of this machine, such as `linux-amd64`. */
export const ownPlatform = `${platform()}-${arch() === 'x64' ? 'amd64' : arch()}`;
export const platforms = Object.keys(nodes).map((name) => `linux-${name}`);

/**
 * @param {string} folder the output directory
 * @param {string[]} wanted some of `platforms`
 * @returns {Promise<Record<string, string>>} the executables' paths, keyed by a platform such as `linux-amd64`
 */
export async function makeExecutables(folder, wanted = platforms) {
  const work = join(root, '.cache/executables');
  mkdirSync(work, { recursive: true });
  const script = 'commitbridge.cjs';
  // An embedded script can load only Node's built-in modules, so bundle everything into one file.
  const { outputFiles } = await bundle({
    outfile: join(work, script),
    format: 'cjs',
    supported: { 'dynamic-import': false },
  });
  const blob = join(work, 'commitbridge.blob');
  writeFileSync(blob, blobOf(script, outputFiles[0].contents));

  const made = {};
  for (const name of wanted) {
    const executable = join(folder, `commitbridge-${version}-${name}`);
    copyFileSync(join(await fetchNode(work, name), 'bin/node'), executable);
    chmodSync(executable, 0o755);
    await run(bin('postject'), [executable, 'NODE_SEA_BLOB', blob, '--sentinel-fuse', fuse]);
    made[name] = executable;
  }
  const licenses = [join(root, 'dist/LICENSES'), join(await fetchNode(work, wanted[0]), 'LICENSE')];
  const text = licenses.map((file) => readFileSync(file, 'utf8')).join('\n=== Node.js\n\n');
  writeFileSync(join(folder, licensesFile), text);
  return made;
}

/**
 * Returns what `node --experimental-sea-config` would write. Only the pinned Node.js could run that command, because the
 * format depends on the version, and a build host such as macOS cannot run its Linux binary. Check the format if you
 * change nodes.json. There is no code cache, which would cut the startup time by a quarter, but is not reproducible.
 * @param {string} name the script's name in stack traces
 * @param {Uint8Array} code
 * @returns {Buffer}
 */
function blobOf(name, code) {
  const [magic, disablesExperimentalWarning, takesOptionsFromEnvironment] = [0x143da20, 1, 1];
  const header = Buffer.alloc(9);
  header.writeUInt32LE(magic, 0);
  header.writeUInt32LE(disablesExperimentalWarning, 4);
  header.writeUInt8(takesOptionsFromEnvironment, 8);
  const fields = [Buffer.from(name), code].flatMap((bytes) => {
    const length = Buffer.alloc(8);
    length.writeBigUInt64LE(BigInt(bytes.length));
    return [length, bytes];
  });
  return Buffer.concat([header, ...fields]);
}

/** @returns {Promise<string>} the folder of the package */
async function fetchNode(work, forPlatform) {
  const { package: name, integrity } = nodes[forPlatform.replace('linux-', '')];
  const home = join(work, name.replace('@', '-'));
  if (existsSync(home)) return join(home, 'package');
  const tarball = join(work, (await run('npm', ['pack', '--silent', name], { cwd: work })).trim());
  const [algorithm, expected] = integrity.split(/-(.*)/s);
  const found = createHash(algorithm).update(readFileSync(tarball)).digest('base64');
  if (found !== expected)
    throw new Error(
      `${name} does not match its checksum in scripts/lib/release/nodes.json. The download has ${found}.`,
    );
  mkdirSync(`${home}.new`, { recursive: true });
  await run('tar', ['-xzf', tarball, '-C', `${home}.new`, 'package/bin/node', 'package/LICENSE']);
  await run('mv', [`${home}.new`, home]);
  rmSync(tarball);
  return join(home, 'package');
}
