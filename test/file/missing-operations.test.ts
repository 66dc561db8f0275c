import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import type * as promises from 'node:fs/promises';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { refusal } from '../../src/adapters/file/file-errors.js';
import { toCommitterError } from '../../src/app/support/store-errors.js';
import { runInProcess } from '../support/daemon/command.js';
import { newDirectory, removeDirectory } from './adapter-at.js';

/** Returns the error code with which the simulated file system refuses an operation. A real one needs a mount. */
const mount = vi.hoisted(() => ({
  refuses: (_operation: string, _from: string, _to: string): string | undefined => undefined,
}));

vi.mock('node:fs/promises', async (original) => {
  const fs = await original<typeof promises>();
  const refusing = (operation: 'link' | 'rename') => (from: string, to: string) => {
    const code = mount.refuses(operation, from, to);
    if (code === undefined) return fs[operation](from, to);
    return Promise.reject(Object.assign(new Error(`${code}: ${operation} '${from}' -> '${to}'`), { code }));
  };
  return { ...fs, link: refusing('link'), rename: refusing('rename') };
});

let top: string;
beforeEach(() => {
  top = newDirectory();
  for (const name of ['source', 'table', 'state']) mkdirSync(`${top}/${name}`);
  writeFileSync(`${top}/table/same`, 'old');
  writeFileSync(`${top}/source/added`, 'new');
});
afterEach(() => {
  vi.restoreAllMocks();
  removeDirectory(top);
});

const run = (...args: string[]) =>
  runInProcess([...args, '--staging', `${top}/state`], { XDG_STATE_HOME: `${top}/home` });
const publish = (...args: string[]) => run('publish', `${top}/source`, `${top}/table`, ...args);
const table = (): string[] => readdirSync(`${top}/table`).sort();

function putQuotaOnTable(...operations: string[]): void {
  const isInside = (path: string): boolean => path.startsWith(`${top}/table/`);
  mount.refuses = (operation, from, to) =>
    operations.includes(operation) && isInside(from) !== isInside(to) ? 'EXDEV' : undefined;
}

it('if a quota prevents renames, an append publishes with a warning', async () => {
  putQuotaOnTable('rename');
  const warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
  const { code } = await publish();
  expect([code, table()]).toEqual([0, ['_SUCCESS', 'added', 'same']]);
  expect(String(warn.mock.lastCall?.[0])).toMatch(/reuses the name of a file.*EXDEV.*quota/);
});

it('if a quota prevents renames, a job that reuses a name leaves the table as it was', async () => {
  putQuotaOnTable('rename');
  writeFileSync(`${top}/source/same`, 'new');
  expect((await publish()).stderr).toMatch(/was rolled back.*quota.*Nothing was published/);
  expect([table(), readFileSync(`${top}/table/same`, 'utf8')]).toEqual([['same'], 'old']);
});

it.each([
  ['links', ['link', 'rename'], []],
  ['renames, which manifests need', ['rename'], ['--mode', 'overwrite', '--manifest']],
])('if a quota prevents %s, the job is refused at its setup', async (_, operations, options) => {
  putQuotaOnTable(...operations);
  expect((await publish(...options)).stderr).toMatch(/refuses files at.*EXDEV.*Nothing was published/);
  expect(table()).toEqual(['same']);
});

it('check reports a quota that prevents renames', async () => {
  putQuotaOnTable('rename');
  const { code, stdout } = await run('check', `${top}/table`);
  expect(stdout).toMatch(/EXDEV.*quota/);
  expect([code === 0, table()]).toEqual([false, ['same']]);
});

it('a mount without links is named as the cause', async () => {
  mount.refuses = (operation) => (operation === 'link' ? 'ENOSYS' : undefined);
  const { stderr } = await publish();
  expect(stderr).toContain('must support hard links');
  expect([stderr.includes('endpoint'), table()]).toEqual([false, ['same']]);
});

it.each(['EIO', 'ESTALE', 'EMFILE'])('the message for %s does not blame an endpoint', (code) => {
  const { message } = toCommitterError(refusal(code, 'the call failed'), 'file:///table');
  expect(message).toMatch(/\((?:check the file system|raise the limit).*\); try again$/);
});
