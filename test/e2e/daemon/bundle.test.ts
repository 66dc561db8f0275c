import { execFileSync, spawnSync } from 'node:child_process';
import { cp, mkdir, mkdtemp, open, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { Daemon } from '../../support/daemon/daemon.js';
import { repoRoot } from '../../support/servers/index.js';

it('the bundled daemon starts without node_modules', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'commitbridge-bundle-'));
  try {
    await cp(join(repoRoot, 'dist/'), join(folder, 'dist'), { recursive: true });
    await writeFile(join(folder, 'package.json'), '{ "type": "module" }');
    const daemon = await Daemon.start({
      store: { endpoint: '', region: '', accessKey: '', secretKey: '' },
      bucket: 'bucket',
      config: { stores: { main: { type: 'memory' } } },
      installed: { command: join(folder, 'dist/main.js'), path: process.env['PATH'] ?? '' },
    });
    expect(daemon.endpoint).toMatch(/^127\.0\.0\.1:\d+$/);
    await daemon.stop();
  } finally {
    await rm(folder, { recursive: true });
  }
});

it('a command that calls no daemon does not load gRPC', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'commitbridge-bundle-'));
  const report = "process.on('exit', () => console.log(process.moduleLoadList.join()))";
  const node = ['--import', `data:text/javascript,${report}`, join(repoRoot, 'dist/main.js')];
  const options = { cwd: folder, env: { XDG_STATE_HOME: folder }, stdio: 'pipe' } as const;
  const loadsHttp2 = (...args: string[]): boolean =>
    execFileSync(process.execPath, [...node, ...args], options).includes('NativeModule http2');
  try {
    await mkdir(join(folder, 'source'));
    await writeFile(join(folder, 'source/a'), 'a');
    expect(loadsHttp2('publish', './source', './table')).toBe(false);
    expect(loadsHttp2('ls', './table')).toBe(false);
    expect(loadsHttp2('serve', './table', '--print-config')).toBe(true);
  } finally {
    await rm(folder, { recursive: true });
  }
});

it('a command whose output cannot be written fails with one line that names the cause', async () => {
  const main = join(repoRoot, 'dist/main.js');
  const readOnly = await open(main, 'r');
  const { status, stderr } = spawnSync(process.execPath, [main, '--help'], {
    stdio: ['ignore', readOnly.fd, 'pipe'],
    encoding: 'utf8',
  });
  await readOnly.close();
  expect(stderr).toMatch(/^Cannot write to standard output: EBADF.*\n$/);
  expect(status).toBe(1);
});
