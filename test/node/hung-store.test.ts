import { expect, it, onTestFinished } from 'vitest';
import { digests, Disk, startCommand } from './lakes.js';
import { tableOnS3 } from './reruns/tables.js';

const disk = new Disk();

it.each([
  ['Completes', 20_000],
  ['PUTs of inline files', 10],
])('a commit renews its queue entry while hung %s hold all its connections', async (_, size) => {
  const table = await tableOnS3();
  const files = Object.fromEntries(Array.from('abcdef', (name) => [`part-${name}`, name.repeat(size)]));
  let release = (): void => undefined;
  const renewed = new Promise<void>((resolve) => (release = resolve));
  let [sent, renewals] = [0, 0];
  table.server.options.before = async ({ kind, key }) => {
    if (sent >= 2 && key.includes('.intent.') && ++renewals === 3) release();
    if (!key.startsWith('t/part-') || (kind !== 'complete' && kind !== 'put')) return;
    sent++;
    await renewed;
  };
  const flags = ['--set', 'stores.main.maxConnections=2', '--set', 'recovery.after=15s'];
  const { child, result } = startCommand(
    ['publish', disk.directoryWith(files), table.uri, ...flags],
    table.env,
  );
  onTestFinished(async () => {
    child.kill('SIGKILL');
    await table.close();
  });
  expect(await result).toMatchObject({ code: 0 });
  // A repeated request would mean that the renewals had to wait until a hung request timed out.
  expect([sent, await table.read()]).toEqual([6, digests({ ...files, _SUCCESS: '' })]);
});
