import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { systemHost } from '../../../src/adapters/system/host.js';

const home = mkdtempSync(join(tmpdir(), 'commitbridge-proc-'));
afterAll(() => rmSync(home, { recursive: true }));

const usual = {
  boot: 'first',
  pidSpace: 'pid:[1]',
  timeSpace: 'time:[1]',
  pids: `${process.pid}`,
  state: 'S',
  threads: 1,
  startTicks: 100,
  isHidden: false,
};

/** A fake /proc with this process and its parent. The last four settings describe the parent. */
function proc(changes: Partial<typeof usual> = {}): string {
  const { boot, pidSpace, timeSpace, pids, state, threads, startTicks, isHidden } = { ...usual, ...changes };
  const directory = mkdtempSync(join(home, 'proc-'));
  const stat = `1 (a) Z (b) ${state} ${'0 '.repeat(16)}${threads} 0 ${startTicks} 0\n`;
  const files = {
    'sys/kernel/random/boot_id': boot,
    'self/status': `Name:\tnode\nNSpid:\t${pids}\n`,
    [`${process.pid}/stat`]: stat,
    ...(!isHidden && { [`${process.ppid}/stat`]: stat }),
  };
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), text);
  }
  mkdirSync(join(directory, 'self/ns'));
  symlinkSync(pidSpace, join(directory, 'self/ns/pid'));
  writeFileSync(join(directory, 'self/ns', timeSpace), '');
  symlinkSync(timeSpace, join(directory, 'self/ns/time'));
  return directory;
}

it.each([
  ['runs', {}, false],
  ['is stopped', { state: 'T' }, false],
  ['is hidden by hidepid', { isHidden: true }, false],
  ['has lost only its main thread', { state: 'Z', threads: 2 }, false],
  ['is a zombie', { state: 'Z' }, true],
  ['has a PID that was reused', { startTicks: 200 }, true],
  ['belongs to another container', { startTicks: 200, pidSpace: 'pid:[2]' }, false],
  ['belongs to another time namespace', { startTicks: 200, timeSpace: 'time:[2]' }, false],
  ['belongs to another boot or machine', { startTicks: 200, boot: 'second' }, false],
])('hasEnded() judges a process that %s', (_, changes, expected) => {
  const { driver } = systemHost(process.ppid, proc())!;
  expect(systemHost(undefined, proc(changes))!.hasEnded(driver!)).toBe(expected);
});

it('there is no host without /proc, or with the /proc of an outer PID namespace', () => {
  expect(systemHost(undefined, home)).toBeUndefined();
  expect(systemHost(undefined, proc({ pids: `${process.pid}\t${process.pid}` }))).toBeUndefined();
});

it('a real process is proven dead after SIGKILL, on Linux only', async () => {
  const child = spawn('cat');
  const host = systemHost(child.pid);
  const before = host?.hasEnded(host.driver!);
  child.kill('SIGKILL');
  await once(child, 'exit');
  expect([before, host?.hasEnded(host.driver!)]).toEqual(
    process.platform === 'linux' ? [false, true] : [undefined, undefined],
  );
});
