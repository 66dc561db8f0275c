import { copyFileSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { Bucket, digests, Disk, start, type Lake, type Variables } from '../node/lakes.js';
import { repoRoot, runTool } from '../support/servers/index.js';
import { installMs, purpose, repositoryIn, tarballIn } from './packages.js';

const disk = new Disk();
const bucket = new Bucket();
const lakes = [
  ['a disk', disk],
  ['S3', bucket],
] as const;

/** The installed programs get a PATH that has only Node. */
const onlyNode = join(disk.home, 'bin');
mkdirSync(onlyNode);
symlinkSync(process.execPath, join(onlyNode, 'node'));

async function run(program: string, args: readonly string[], env: Variables = {}): Promise<void> {
  const { code, stdout, stderr } = await start(program, args, { PATH: onlyNode, ...env }).result;
  expect({ code, stderr }, stdout).toEqual({ code: 0, stderr: '' });
}

/** Compiles with this repository's compiler, which resolves imports only from the program's own directory. */
function compile(home: string, file: string, ...options: string[]): Promise<void> {
  const compilerOptions = { strict: true, module: 'nodenext', target: 'es2022', types: options };
  writeFileSync(join(home, 'tsconfig.json'), JSON.stringify({ compilerOptions, files: [file] }));
  return run(process.execPath, [join(repoRoot, 'node_modules/typescript/bin/tsc'), '-p', home]);
}

function npm(cwd: string, ...args: string[]): Promise<string> {
  // npm also reads these variables when it installs the build tools of a git dependency.
  const env = { npm_config_audit: 'false', npm_config_fund: 'false', npm_config_prefer_offline: 'true' };
  return runTool('npm', args, { purpose, cwd, env });
}

const gitUrl = async (): Promise<string> => `git+file://${await repositoryIn(disk.directoryWith({}))}`;

async function expectToPublish(command: string, lake: Lake): Promise<void> {
  const [files, table] = [{ 'day=1/a.csv': 'a', 'b.csv': 'b'.repeat(50_000) }, lake.newTable()];
  await run(command, ['publish', disk.directoryWith(files), table], lake.env);
  expect(await lake.read(table)).toEqual(digests({ ...files, _SUCCESS: '' }));
}

it('npm install -g "$(npm pack --silent GIT_URL)" installs the command', { timeout: installMs }, async () => {
  const prefix = disk.directoryWith({});
  const packed = await npm(prefix, 'pack', '--silent', await gitUrl());
  await npm(prefix, 'install', '-g', '--prefix', prefix, packed.trimEnd());
  await expectToPublish(join(prefix, 'bin/commitbridge'), disk);
});

describe.each([
  {
    name: 'npm install -g TARBALL',
    project: 'lib',
    command: 'bin/commitbridge',
    install: async (prefix: string) =>
      npm(prefix, 'install', '-g', '--prefix', prefix, await tarballIn(disk.directoryWith({}))),
  },
  {
    name: 'npm install GIT_URL',
    project: '.',
    command: 'node_modules/.bin/commitbridge',
    install: async (prefix: string) => npm(prefix, 'install', await gitUrl()),
  },
])('$name', ({ project, command, install }) => {
  const prefix = disk.directoryWith({ [`${project}/package.json`]: '{ "type": "module" }' });
  const home = join(prefix, project);
  beforeAll(async () => {
    await install(prefix);
  }, installMs);

  it.each(lakes)('the installed package publishes a local directory to %s', (_name, lake) =>
    expectToPublish(join(prefix, command), lake),
  );

  it('the installed package’s type declarations pass tsc --strict without any other package', async () => {
    const program = `import { runJob } from 'commitbridge';
      // @ts-expect-error The mode is checked.
      await runJob('lake', { conflictMode: 'other' }, (job) => job.writeFile('a', 'a'));`;
    writeFileSync(join(home, 'bare.ts'), program);
    await compile(home, 'bare.ts');
  });

  it('a TypeScript program uses the installed package to commit one job from two processes', async () => {
    for (const types of ['@types/node', 'undici-types']) {
      mkdirSync(join(home, 'node_modules/@types'), { recursive: true });
      symlinkSync(join(repoRoot, 'node_modules', types), join(home, 'node_modules', types));
    }
    copyFileSync(join(repoRoot, 'test/install/two-processes.ts.txt'), join(home, 'program.ts'));
    await compile(home, 'program.ts', 'node');
    for (const [, lake] of lakes) {
      const table = lake.newTable();
      await run(process.execPath, [join(home, 'program.js'), 'parent', table], lake.env);
      expect(await lake.read(table)).toEqual(
        digests({ 'parent.txt': 'parent', 'worker.txt': 'w'.repeat(50_000), _SUCCESS: '' }),
      );
    }
  });
});
