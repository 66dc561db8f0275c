import { randomUUID } from 'node:crypto';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { cacheDir } from '../support/servers/paths.js';
import { installCondaPackage, unpackDebianPackages } from '../support/servers/system-packages.js';

let dir: string;
let names: string[];
beforeEach(async () => {
  dir = await mkdtemp(join(tmpdir(), 'commitbridge-path-'));
  names = [randomUUID(), randomUUID(), randomUUID()];
  // Real installs run next to this test, and hold the locks in the usual directory for minutes.
  vi.stubEnv('TMPDIR', dir);
  vi.stubEnv('PATH', `${dir}${delimiter}${process.env['PATH']}`);
});
afterEach(async () => {
  vi.unstubAllEnvs();
  await rm(dir, { recursive: true });
  for (const name of names) await rm(join(cacheDir, `${name}-1`), { recursive: true, force: true });
});

it.each([
  ['micromamba', 3, (name: string) => installCondaPackage(name, '1', 'this test')],
  ['apt-get', 6, (name: string) => unpackDebianPackages(`${name}-1`, [name], 'this test')],
])('installs of different packages never run %s twice at once', async (tool, calls, install) => {
  const log = join(dir, 'log');
  const script = `#!/bin/sh\necho start >> '${log}'; sleep 0.2; echo end >> '${log}'\n`;
  await writeFile(join(dir, tool), script, { mode: 0o755 });
  await Promise.all(names.map(install));
  expect(await readFile(log, 'utf8')).toBe('start\nend\n'.repeat(calls));
});
