import { randomBytes } from 'node:crypto';
import { existsSync, lutimesSync, rmSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { filesIn } from '../support/files-in.js';
import { Disk, startCommand, type Result, type Variables } from './lakes.js';
import { programsOn } from './reruns/programs.js';

const preloading = (name: string): Variables => ({
  NODE_OPTIONS: `--import ${new URL(`reruns/${name}.mjs`, import.meta.url).href}`,
});

describe.each(['publish', 'Python'] as const)('%s without a daemon', (name) => {
  const disk = new Disk();
  const programs = programsOn(disk);
  const source = disk.directoryWith({ 'day=1/a': randomBytes(50_000) });
  const run = (env: Variables = {}): Promise<Result> =>
    programs[name](source, disk.newTable(), 'append', { ...disk.env, ...env }).result;
  const state = (): string[] => filesIn(disk.env.XDG_STATE_HOME);

  /** Returns the table of a run that was killed just before its commit. */
  async function killedRun(): Promise<string> {
    const table = disk.newTable();
    const env = { ...disk.env, ...preloading('kill-at-write'), KILL_AT_WRITE: '1', KILL_DAEMON: 'true' };
    await programs.publish(source, table, 'append', env).result;
    expect(await disk.openUploads(table)).toBe(1);
    return table;
  }

  it('removes the state of an old job and the unrecorded upload of a killed one', async () => {
    await run();
    const ended = state().filter((file) => /\/0\/\w+\.json$/.test(file));
    expect(ended).toHaveLength(3);
    const table = await killedRun();
    // The run now looks as if it had been killed before it could record its upload.
    for (const file of state()) if (/\/0\/(?:tasks|opened)\//.test(file)) rmSync(file);
    const then = new Date(Date.now() - 8 * 86_400_000);
    for (const file of state()) lutimesSync(file, then, then);
    // On a stalled machine a share can run out of time, and the next one continues.
    for (
      let runs = 0;
      runs < 3 && (await disk.openUploads(table)) + ended.filter(existsSync).length > 0;
      runs++
    ) {
      // A lease cannot be backdated, because its name holds its date.
      for (const file of state()) if (file.includes('/.gc-')) rmSync(file);
      expect(await run()).toMatchObject({ code: 0, stderr: '' });
    }
    expect([await disk.openUploads(table), ended.filter(existsSync)]).toEqual([0, []]);
  });

  it('on a full disk, names the killed job and a command that frees its space', async () => {
    const table = await killedRun();
    const { stderr } = await run(preloading('full-disk'));
    expect(stderr).toMatch(/disk is full.*unfinished job publish-/);
    const command = /commitbridge (jobs repair [^`]+)`/.exec(stderr)?.[1] ?? '';
    expect(await startCommand(command.split(' '), disk.env).result).toMatchObject({ code: 0 });
    expect(await disk.openUploads(table)).toBe(0);
  });
});
