// Generates code for the Go and Rust clients, lints them, and runs their tests against real servers.
import { createHash } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { countedChecks } from './checks.mjs';
import { closingLineCounts, withRunFailure, sumOf } from './counts.mjs';
import { requireUpToDate } from './generated.mjs';
import { passThroughKeepingTail, run } from './run.mjs';
import { bin, quietSdk, root } from './setup.mjs';

const lake = join(root, 'test/clients/lake.ts');
const goHome = join(root, 'clients/go');
const rustHome = join(root, 'clients/rust');
const rustMessages = join(rustHome, 'src/v1.rs');

export async function testGoClient() {
  const checked = await countedChecks({
    gofmt: checkGoFormat,
    'go vet': () => run('go', ['vet', './...'], { cwd: goHome }),
    'generated code': checkGeneratedGo,
  });
  return sumOf(checked, await runTests(goHome, ['go', 'test', '-v', '-count=1', '.']));
}

export async function testRustClient() {
  const checked = await countedChecks({
    'cargo fmt': () => run('cargo', ['fmt', '--check'], { cwd: rustHome }),
    'generated code': checkGeneratedRust,
    // Clippy runs as a wrapper of rustc, because `cargo clippy` would compile all dependencies a second time.
    // Cargo.toml lists the denied lints.
    clippy: () => run('cargo', ['test', '--no-run', '--locked'], { cwd: rustHome, env: rustEnv }),
  });
  // Run the tests serially, because one of them kills the daemon.
  const command = ['cargo', 'test', '--locked', '--', '--test-threads=1'];
  return sumOf(checked, await runTests(rustHome, command, rustEnv));
}

export const rustEnv = {
  CARGO_TARGET_DIR: join(root, '.cache/rust-target'),
  RUSTC_WORKSPACE_WRAPPER: 'clippy-driver',
};

/** Starts a daemon and an S3 server, and runs the test command against them. */
async function runTests(home, command, env = {}) {
  const args = ['--import', 'tsx', lake, ...command];
  const options = { cwd: home, env: { ...quietSdk, ...env } };
  const { exitCode, tail } = await passThroughKeepingTail(process.execPath, args, options);
  return withRunFailure(closingLineCounts(tail), exitCode);
}

async function checkGoFormat() {
  const files = await run('gofmt', ['-l', '.'], { cwd: goHome });
  if (files !== '') throw new Error(`These files are not formatted. Run gofmt -w on them:\n${files}`);
}

/** Writes the Go stubs to `clients/go` below `outDir`. */
export function generateGo(outDir = root) {
  return run(bin('buf'), ['generate', '-o', outDir], { cwd: root });
}

function checkGeneratedGo() {
  return requireUpToDate(generateGo, 'clients/go/v1', join(goHome, 'v1'), 'gen:go');
}

const prostPlugin = 'protoc-gen-prost';
const prostPluginVersion = '0.5.0';

/**
 * Generates the Rust crate's messages. The generator takes a minute to compile, so the test suite does not run it and
 * compares a hash of the protos instead.
 */
export async function generateRust() {
  const tools = join(root, '.cache', `${prostPlugin}-${prostPluginVersion}`);
  const outDir = mkdtempSync(join(tmpdir(), 'commitbridge-gen-rust-'));
  try {
    const install = [
      'install',
      '--debug',
      '--locked',
      '--root',
      tools,
      `${prostPlugin}@${prostPluginVersion}`,
    ];
    await run('cargo', install, { cwd: root });
    const plugin = {
      local: join(tools, 'bin', prostPlugin),
      out: outDir,
      opt: ['disable_comments=.', 'bytes=.commitbridge.v1.UploadPartRequest'],
    };
    const template = JSON.stringify({ version: 'v2', plugins: [plugin] });
    await run(bin('buf'), ['generate', '--template', template], { cwd: root });
    const messages = readFileSync(join(outDir, 'commitbridge/v1/commitbridge.v1.rs'), 'utf8');
    writeFileSync(rustMessages, `${await stampOfProtos()}\n${messages}`);
  } finally {
    rmSync(outDir, { recursive: true, force: true });
  }
}

async function checkGeneratedRust() {
  if (readFileSync(rustMessages, 'utf8').startsWith(await stampOfProtos())) return;
  throw new Error(`${rustMessages} was generated from an older version of proto/. Run \`npm run gen:rust\``);
}

/** Returns the first line of the generated file. It has a hash of the protos, which ignores their comments. */
async function stampOfProtos() {
  const build = ['build', '--exclude-source-info', '-o', '-#format=json'];
  const descriptors = await run(bin('buf'), build, { cwd: root });
  return `// Of protos with the SHA-256 ${createHash('sha256').update(descriptors).digest('hex')}.`;
}
