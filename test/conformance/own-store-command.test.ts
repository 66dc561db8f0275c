import { execFile } from 'node:child_process';
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { loadConfig } from '../../src/config/load.js';
import { parseUri } from '../../src/core/uri.js';
import { buildApp } from '../../src/wiring/build-app.js';
import type { Settings } from '../support/daemon/served-daemon.js';
import { fakeClouds, fakeS3 } from '../support/fake-clouds.js';
import { repoRoot } from '../support/servers/index.js';
import { silent, unmeasured } from '../support/silent.js';

function testStore(args: readonly string[], env: Settings): Promise<{ code: unknown; output: string }> {
  const options = { env: { PATH: process.env['PATH'], NO_COLOR: '1', ...env } };
  return new Promise((resolve) => {
    execFile(
      process.execPath,
      [join(repoRoot, 'scripts/test-store.mjs'), ...args],
      options,
      (error, stdout, stderr) => resolve({ code: error?.code ?? 0, output: stdout + stderr }),
    );
  });
}

const clouds = [fakeS3(['object-lock']), ...fakeClouds];

it.each(clouds)(
  'npm run test:store passes against the fake $name server and leaves the bucket unchanged',
  async ({ start }) => {
    const { root, settings, contents, stop } = await start();
    onTestFinished(stop);
    const app = await buildApp({
      config: loadConfig({ env: settings }).config,
      logger: silent,
      metrics: unmeasured,
      isReadOnly: true,
    });
    await app.stores
      .get('main')!
      .put({ bucket: parseUri(root, 'root').bucket, key: 'scratch/kept' }, Buffer.from('rows'), {});
    await app.close();
    const before = contents();

    const { code, output } = await testStore([`${root}/scratch`], settings);
    expect(code, output).toBe(0);
    expect(output).toMatch(/Tests +\d{3} passed/);
    expect(contents()).toEqual(before);
  },
);

it('npm run test:store prints its usage and exits with code 2 if no URI is given', async () => {
  expect(await testStore([], {})).toMatchObject({
    code: 2,
    output: expect.stringContaining('Usage:') as string,
  });
});

it('npm run test:store passes on a local directory from a configuration file, and rejects a URI outside the configured roots', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'commitbridge-own-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  const file = join(directory, 'config.yaml');
  await writeFile(
    file,
    `stores: { main: { type: file } }\nroots: [{ uri: "file://${directory}", store: main }]\n`,
  );

  const { code, output } = await testStore(['--config', file, `file://${directory}`], {});
  expect(code, output).toBe(0);
  expect(await readdir(directory)).toEqual(['config.yaml']);
  expect(await testStore(['--config', file, 'gs://lake'], {})).toMatchObject({
    code: 1,
    output: expect.stringContaining('is in no root of the configuration') as string,
  });
});

it('npm run test:store fails if the store misbehaves, and still deletes its test data', async () => {
  const { root, settings, contents, stop } = await fakeS3(['key-disabled']).start();
  onTestFinished(stop);
  const { code, output } = await testStore([root], settings);
  expect(code).toBe(1);
  expect(output).toContain('KMS key is not enabled');
  expect(contents()).toEqual([]);
});
