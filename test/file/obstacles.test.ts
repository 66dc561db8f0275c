import { mkdirSync, mkdtempSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { Daemon } from '../support/daemon/daemon.js';
import { DaemonClient } from '../support/memory-daemon/client.js';
import { newDirectory, removeDirectory } from './adapter-at.js';

const top = newDirectory();
let daemon: Daemon;
let client: DaemonClient;
beforeAll(async () => {
  daemon = await Daemon.serve({
    stores: { main: { type: 'file' } },
    roots: [{ uri: `file://${top}`, store: 'main' }],
  });
  client = new DaemonClient(daemon.endpoint);
});
afterAll(async () => {
  client.close();
  await daemon.stop();
  removeDirectory(top);
});

it.each<[string, (table: string) => unknown]>([
  ['d is not a directory', (table) => writeFileSync(`${table}/d`, '')],
  ['a is a directory', (table) => mkdirSync(`${table}/d/a`, { recursive: true })],
  ['_SUCCESS is a directory', (table) => mkdirSync(`${table}/_SUCCESS`)],
  ['a symbolic link is in the way', (table) => symlinkSync(top, `${table}/d`)],
  ['d is a symbolic link whose target does not exist', (table) => symlinkSync('none', `${table}/d`)],
])('a job commit fails before it replaces anything if %s', async (why, obstruct) => {
  const table = mkdtempSync(join(top, 't'));
  writeFileSync(`${table}/old`, 'old');
  obstruct(table);
  const before = readdirSync(table);
  const job = { tokens: [basename(table)], jobAttempt: 0, destination: `file:${table}` };
  await client.setupJob({ job, setupId: 'driver', protocolVersion: 1 });
  const files = ['d/a', 'old', 'z'].map((name) => ({
    inline: { uri: `file:${table}/${name}`, content: Buffer.from('new') },
  }));
  await client.commitTask(
    { job, attempt: { task: 'm-000000', attemptNumber: 0, attemptId: 'first' } },
    files,
  );

  await expect(client.commitJob({ job })).rejects.toThrow(why);
  expect(await client.abortJob({ job })).toMatchObject({ published: false });
  expect([readdirSync(table), readFileSync(`${table}/old`, 'utf8')]).toEqual([before, 'old']);
});
