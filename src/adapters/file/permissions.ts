import { constants } from 'node:fs';
import { chmod, chown, link, lstat, open, stat, unlink, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { checkPrefix } from '../../core/layout/staging-layout.js';
import { copyAcl, type Acls } from './acls.js';
import { hasCode, ifThere } from './file-errors.js';

const setgid = 0o2000;
const unchanged = -1;
/** Linux's O_TMPFILE, for which Node has no constant. */
const unnamedFile = 0o20000000 | constants.O_DIRECTORY | constants.O_WRONLY;

/**
 * Creates the empty file `staged` with the rights of a new file in `directory`.
 *
 * A file gets a directory's default ACL only if it is created there. So if either place has an ACL, the
 * file is created in `directory` under a hidden name, and moved away at once. That is not always done,
 * because a reader may list the hidden file and then fail to find it.
 */
export async function createStaged(
  staged: string,
  directory: string,
  id: string,
  hasAcl: () => Promise<boolean>,
): Promise<void> {
  if (process.platform !== 'linux' || ((await giveSameMode(directory, dirname(staged))) && !(await hasAcl())))
    return writeFile(staged, '', { flag: 'wx' });
  const hidden = join(directory, checkPrefix + id);
  try {
    await writeFile(hidden, '', { flag: 'wx' });
    await link(hidden, staged);
  } finally {
    await ifThere(unlink(hidden));
  }
}

async function giveSameMode(...directories: [string, string]): Promise<boolean> {
  const [a, b] = await Promise.all(directories.map(modeOfNewFile));
  return a !== undefined && a === b;
}

/** Returns `undefined` if the file system, such as NFS, has no unnamed files. */
async function modeOfNewFile(directory: string): Promise<number | undefined> {
  const file = await open(directory, unnamedFile).catch(() => undefined);
  try {
    return (await file?.stat())?.mode;
  } finally {
    await file?.close();
  }
}

/**
 * Gives a staged file what `cp` would leave at `path`: the owner, group, mode and ACL of the file that it
 * replaces, or else the group of a setgid directory. A link or rename alone keeps those of the staging root.
 */
export async function inheritPermissions(
  source: string,
  path: string,
  replaces: boolean,
  acls: Acls,
): Promise<void> {
  const old = replaces ? await ifThere(lstat(path)) : undefined;
  if (old?.isFile() !== true) {
    const { mode, gid } = await stat(dirname(path));
    if ((mode & setgid) !== 0) await isPermitted(chown(source, unchanged, gid));
    return;
  }
  const hasGroup = await isPermitted(chown(source, unchanged, old.gid));
  // The rights of the old group must not pass to another one, which gets those of all other users.
  const mode = hasGroup ? old.mode & 0o777 : (old.mode & 0o707) | ((old.mode & 0o007) << 3);
  const hasAcl =
    process.platform === 'linux' && (await Promise.all([acls.isOn(path), acls.isOn(source)])).includes(true);
  // Without its ACL, the old mode would admit users whom that ACL has denied.
  await isPermitted(chmod(source, !hasAcl || (await copyAcl(path, source)) ? mode : mode & 0o700));
  await isPermitted(chown(source, old.uid, unchanged));
}

/**
 * Only root may give a file away, a user namespace may not map the ID, and some file systems have no owners.
 */
async function isPermitted(change: Promise<void>): Promise<boolean> {
  try {
    await change;
    return true;
  } catch (error) {
    if (hasCode(error, 'EPERM', 'EACCES', 'EINVAL', 'ENOTSUP', 'ENOSYS')) return false;
    throw error;
  }
}
