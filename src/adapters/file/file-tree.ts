import { constants } from 'node:fs';
import { access, lstat, realpath, rmdir, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { isKeyWithin, parentKey } from '../../core/uri.js';
import { StoreError, type ObjectRef } from '../../ports/object-store.js';
import { holds, type RootPlaces } from '../uploads/root-places.js';
import { ifThere, refusal } from './file-errors.js';

/** Where keys lie, and that none of them leads out of its root. */
export class FileTree {
  constructor(
    private readonly top: string,
    readonly places: RootPlaces,
  ) {}

  pathOf(key: string): string {
    if (/(?:^|\/)\.\.?(?:\/|$)|\/\//.test(key)) throw new StoreError('invalid', `${key} is no path`);
    return join(this.top, key);
  }

  isState(object: ObjectRef): boolean {
    return holds(this.places.of(object).staging, object);
  }

  /**
   * The root must be there: where it is a mount that is missing, nothing is to be written below the mount point. And a
   * symbolic link within it would lead the daemon, with its rights, to where the job may not write or delete.
   *
   * @returns the nearest directory on the way to `directory` that exists.
   */
  async enter(object: ObjectRef, directory = parentKey(object.key)): Promise<string> {
    const root = this.pathOf(this.places.of(object).location.key);
    const realRoot = await ifThere(realpath(root));
    if (realRoot === undefined) throw new StoreError('no-such-bucket', `there is no directory ${root}`);
    if (this.isState(object)) return root;
    for (let path = this.pathOf(directory); path.length > root.length; path = dirname(path)) {
      const real = await ifThere(realpath(path));
      if (real === undefined) {
        if ((await ifThere(lstat(path)))?.isSymbolicLink() === true)
          throw refusal('ELOOP', `${path} leads nowhere`);
        continue;
      }
      // Where the case of names doesn't count, it is told as it is on the disk.
      if (folded(real) === folded(join(realRoot, path.slice(root.length)))) return path;
      throw refusal('ELOOP', `${path} is ${real}: write there, in a root of its own where it has none`);
    }
    return root;
  }

  /** Refuses now what would be refused at the job's commit. */
  async requireLinkable(from: string, object: ObjectRef, mayReplaceParent = false): Promise<void> {
    const nearest = await this.enter(object);
    const directory = mayReplaceParent && (await stat(nearest)).isFile() ? dirname(nearest) : nearest;
    const [source, target] = await Promise.all([stat(from), stat(directory)]);
    if (!target.isDirectory()) throw refusal('ENOTDIR', `${directory} is no directory`);
    if (source.dev !== target.dev)
      throw refusal('EXDEV', `${directory} is on another file system than ${from}`);
    await access(directory, constants.W_OK);
    const path = this.pathOf(object.key);
    if ((await ifThere(lstat(path)))?.isDirectory() === true)
      throw refusal('EISDIR', `${path} is a directory`);
  }

  /**
   * Above a file that was removed: those of jobs' state, and those of partitions, which readers would go on finding. Any
   * other may have been made by somebody, with rights of its own.
   */
  async removeEmptyDirectories(object: ObjectRef, keep?: string): Promise<void> {
    const isState = this.isState(object);
    const top = this.places.of(object)[isState ? 'staging' : 'location'].key;
    for (let key = parentKey(object.key); key.length > top.length; key = parentKey(key)) {
      if (keep !== undefined && isKeyWithin(key, keep)) return;
      if (!isState && !/=[^/]*$|\/_spark_metadata$/.test(key)) return;
      try {
        await ifThere(rmdir(this.pathOf(key)));
      } catch {
        // It isn't empty, or not ours to remove.
        return;
      }
    }
  }
}

function folded(path: string): string {
  return process.platform === 'darwin' ? path.normalize().toLowerCase() : path;
}
