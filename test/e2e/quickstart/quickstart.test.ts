import { readdir, readFile, mkdtemp, rm, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { expectEveryPromise, startQuickstart } from '../../support/quickstart.js';

describe('npm run quickstart', () => {
  it('the quickstart ends with a JSON line that reports that all its checks passed', async () => {
    expectEveryPromise(await startQuickstart().ended);
  });

  it('the quickstart passes its checks on a bucket with versioning and Object Lock', async () => {
    const ended = await startQuickstart(['--object-lock']).ended;
    expectEveryPromise(ended);
    expect(ended.stderr).toContain('versioning and Object Lock');
  });

  it('the quickstart stops its child processes and removes its temporary files on SIGINT', async () => {
    const temporary = await mkdtemp(join(tmpdir(), 'commitbridge-quickstart-test-'));
    const { child, ended, stderr } = startQuickstart([], { TMPDIR: temporary });
    while (!stderr().includes('another client lists the table')) {
      expect(child.exitCode, stderr()).toBeNull();
      await sleep(50);
    }
    await sleep(1_000); // let Spark begin to start
    child.kill('SIGINT');

    expect((await ended).code).toBe(130);
    expect((await readdir(temporary)).filter((name) => name.startsWith('commitbridge-'))).toEqual([]);
    expect(await processesWith(`TMPDIR=${temporary}`)).toEqual([]);
    await rm(temporary, { recursive: true, force: true });
  });

  it.each([
    [['--shop', 'x'], 'There is no option --shop.'],
    [['--store', 'floppy'], "--store takes s3proxy or oss, not 'floppy'."],
    [['--store=oss', '--object-lock'], '--object-lock applies only to --store s3proxy.'],
    [['--store'], '--store takes s3proxy or oss, not nothing.'],
  ])('the quickstart rejects the arguments %j with an error message', async (args, message) => {
    const { code, stdout, stderr } = await startQuickstart(args).ended;

    expect(code).toBe(2);
    expect(stdout).toBe('');
    expect(stderr).toContain(message);
  });

  it('the quickstart names each missing prerequisite and says how to install it', async () => {
    const path = await mkdtemp(join(tmpdir(), 'commitbridge-empty-path-'));
    await symlink(process.execPath, join(path, 'node'));
    const { code, stdout, stderr } = await startQuickstart([], { PATH: path }).ended;
    await rm(path, { recursive: true, force: true });

    expect(code).toBe(1);
    expect(stdout).toBe('');
    expect(stderr).toMatch(/a JDK .* was not found on PATH: version 17 or later is needed\. Get it: /);
    expect(stderr).toMatch(/Apache Maven was not found on PATH/);
  });
});

/** Returns the command lines of the processes with this environment variable. The list is empty without /proc. */
async function processesWith(variable: string): Promise<string[]> {
  const found: string[] = [];
  for (const name of await readdir('/proc').catch(() => [])) {
    if (!/^[0-9]+$/.test(name)) continue;
    const read = (file: string): Promise<string> => readFile(`/proc/${name}/${file}`, 'utf8').catch(() => '');
    if ((await read('environ')).split('\0').includes(variable)) found.push(await read('cmdline'));
  }
  return found;
}
