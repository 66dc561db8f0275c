// Lets processes take turns. This module imports no packages.
import { mkdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

/**
 * Runs `work` while no other caller holds the lock file. A dead process's lock is taken over.
 * @template T
 * @param {string} lock
 * @param {() => Promise<T>} work
 * @returns {Promise<T>}
 */
export async function withFileLock(lock, work) {
  await mkdir(dirname(lock), { recursive: true });
  while (!(await takeLock(lock))) await sleep(200);
  try {
    return await work();
  } finally {
    await rm(lock, { force: true });
  }
}

/**
 * Runs `work` while no other test of this user, in any checkout, uses the package manager. micromamba rewrites its
 * cached index in place, so another micromamba that reads the index fails. A second `apt-get update` fails at once.
 * @template T
 * @param {'apt' | 'micromamba'} name
 * @param {() => Promise<T>} work
 * @returns {Promise<T>}
 */
export function withPackageManager(name, work) {
  return withFileLock(join(tmpdir(), `commitbridge-${name}-${process.getuid?.()}.lock`), work);
}

/** @type {(lock: string) => Promise<boolean>} */
async function takeLock(lock) {
  try {
    await writeFile(lock, String(process.pid), { flag: 'wx' });
    return true;
  } catch (error) {
    if (error.code !== 'EEXIST') throw error;
  }
  if (await ownerIsDead(lock)) await rm(lock, { force: true });
  return false;
}

/** @type {(lock: string) => Promise<boolean>} */
async function ownerIsDead(lock) {
  try {
    const pid = Number(await readFile(lock, 'utf8'));
    if (pid === 0) return Date.now() - (await stat(lock)).mtimeMs > 10_000; // the owner never wrote its pid
    process.kill(pid, 0);
    return false;
  } catch (error) {
    return error.code === 'ESRCH';
  }
}
