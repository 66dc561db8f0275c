import { hash } from 'node:crypto';
import { constants, type BigIntStats } from 'node:fs';
import { link, lstat, open, readlink, rename, rmdir, symlink, unlink, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { metadataDirectory } from '../../core/layout/staging-layout.js';
import { joinKey } from '../../core/uri.js';
import {
  StoreError,
  type ObjectBody,
  type ObjectHead,
  type ObjectRef,
  type PutOptions,
  type PutResult,
} from '../../ports/object-store.js';
import { pruneStateDirectories } from '../directories/state-directories.js';
import { Acls } from './acls.js';
import { headFromStats, type Disk } from './disk.js';
import { fileFailureOf, hasCode, ifThere, refusal } from './file-errors.js';
import type { FileTree } from './file-tree.js';
import { createStaged, inheritPermissions } from './permissions.js';

/**
 * Throws if the call was cancelled or has expired. It is called immediately before the step that makes a
 * change visible.
 */
export type StillWanted = () => void;

/**
 * Reads, publishes and deletes whole files. Not every file system has extended attributes, so a file's
 * metadata is stored as the target of a symbolic link in the staging root. The link is named after the key
 * and ETag, and is created before the file becomes visible
 * (docs/design/uploads.md#uploads-on-azure-and-disks).
 */
export class Files {
  readonly #acls = new Acls();

  constructor(
    private readonly tree: FileTree,
    private readonly disk: Disk,
  ) {}

  /** Symbolic links are not followed. A link is reported as a file, and a path through a link as missing. */
  async head(object: ObjectRef): Promise<ObjectHead | undefined> {
    try {
      await this.tree.enter(object);
    } catch (error) {
      if (fileFailureOf(error).details.code === 'ELOOP') return undefined;
      throw error;
    }
    const stats = await statOf(this.tree.pathOf(object.key));
    return stats?.isDirectory() === object.key.endsWith('/') ? this.#headOf(object, stats) : undefined;
  }

  async get(object: ObjectRef): Promise<ObjectBody | undefined> {
    await this.tree.enter(object);
    const flags = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK;
    const file = await ifThere(open(this.tree.pathOf(object.key), flags));
    if (file === undefined) return undefined;
    try {
      const stats = await file.stat({ bigint: true });
      return stats.isFile()
        ? { ...(await this.#headOf(object, stats)), body: await file.readFile() }
        : undefined;
    } finally {
      await file.close();
    }
  }

  /** Creates the empty file that {@link publish} later turns into the object. */
  async stage(source: string, object: ObjectRef, id: string): Promise<void> {
    if (this.tree.isState(object)) return writeFile(source, '', { flag: 'wx' });
    for (let tries = 1; ; tries++) {
      const nearest = await this.tree.enter(object);
      // The commit may replace a file with a directory of the same name.
      const directory = (await statOf(nearest))?.isFile() === true ? dirname(nearest) : nearest;
      try {
        const places = [directory, this.tree.pathOf(this.tree.places.of(object).staging.key)];
        await createStaged(source, directory, id, async () =>
          (await Promise.all(places.map((place) => this.#acls.isOnDirectory(place)))).includes(true),
        );
        return;
      } catch (error) {
        // Another job's commit may have emptied or removed the directory since `enter`.
        if (!hasCode(error, 'ENOENT') || tries === 3) throw error;
      }
    }
  }

  /**
   * Gives a staged file its final name. Uses link() if an existing file must not be replaced, and rename()
   * otherwise.
   */
  async publish(
    source: string,
    object: ObjectRef,
    options: PutOptions,
    stillWanted: StillWanted,
  ): Promise<PutResult> {
    const path = this.tree.pathOf(object.key);
    const { etag } = headFromStats(await lstat(source, { bigint: true }));
    const replaces = options.ifNoneMatch === undefined;
    await this.#writeMetadata(object, etag, options.metadata ?? {});
    await this.disk
      .inDirectory(dirname(path), async () => {
        if (!this.tree.isState(object)) await inheritPermissions(source, path, replaces, this.#acls);
        if (replaces) await this.#removeChecksums(object);
        stillWanted();
        await (replaces ? rename(source, path) : linkOnce(source, path, etag));
      })
      .catch(async (error: unknown) => {
        // The caller will act on the existing file, but its writer may not have flushed the directory yet.
        // Flush it now.
        await this.disk.flush(dirname(path));
        throw error;
      });
    if (!replaces) await this.#removeChecksums(object);
    await this.disk.flush(dirname(path));
    return { etag };
  }

  async delete(object: ObjectRef, stillWanted: StillWanted): Promise<'deleted' | 'absent'> {
    await this.tree.enter(object);
    const path = this.tree.pathOf(object.key);
    const stats = await statOf(path);
    if (stats === undefined || stats.isDirectory()) return 'absent';
    await this.#removeChecksums(object);
    stillWanted();
    await ifThere(unlink(path));
    await this.disk.flush(dirname(path));
    if (!this.tree.isState(object))
      await ifThere(unlink(this.#metadataPath(object, headFromStats(stats).etag)));
    await pruneStateDirectories(this.tree.places.stagings, object, (directory) =>
      ifThere(rmdir(this.tree.pathOf(directory))).then(() => true),
    );
    return 'deleted';
  }

  async #headOf(object: ObjectRef, stats: BigIntStats): Promise<ObjectHead> {
    const head = headFromStats(stats);
    let text = await ifThere(readlink(this.#metadataPath(object, head.etag)));
    for (const staging of this.tree.places.of(object).formerStagings ?? [])
      text ??= await ifThere(readlink(this.#metadataPath(object, head.etag, staging)));
    return { ...head, metadata: Object.fromEntries(new URLSearchParams(text)) };
  }

  async #writeMetadata(object: ObjectRef, etag: string, metadata: ObjectHead['metadata']): Promise<void> {
    const entries = Object.entries(metadata).map(([name, value]): [string, string] => [
      name.toLowerCase(),
      value,
    ]);
    if (entries.length === 0) return;
    const text = new URLSearchParams(entries).toString();
    const path = this.#metadataPath(object, etag);
    try {
      await this.disk.inDirectory(dirname(path), () => symlink(text, path));
    } catch (error) {
      if (!hasCode(error, 'EEXIST')) throw error;
      // The link is left from an earlier attempt, or from a deleted file whose inode was reused within one
      // clock tick.
      if ((await readlink(path)) !== text) await unlink(path).then(() => symlink(text, path));
    }
    await this.disk.flush(dirname(path));
  }

  #metadataPath(object: ObjectRef, etag: string, staging = this.tree.places.of(object).staging): string {
    const name = hash('sha256', `${etag} ${object.key}`).slice(0, 32);
    return this.tree.pathOf(joinKey(staging.key, metadataDirectory, name));
  }

  /**
   * Removes the .crc file that Hadoop's LocalFileSystem wrote for an earlier file. Hadoop would reject the
   * new file as corrupt.
   */
  async #removeChecksums(object: ObjectRef): Promise<void> {
    if (this.tree.isState(object)) return;
    const path = this.tree.pathOf(object.key);
    await unlink(join(dirname(path), `.${basename(path)}.crc`)).catch((error: unknown) => {
      if (!hasCode(error, 'ENOENT', 'ENOTDIR', 'ENAMETOOLONG')) throw error;
    });
  }
}

export function statOf(path: string): Promise<BigIntStats | undefined> {
  return ifThere(lstat(path, { bigint: true }));
}

/**
 * Creates a hard link. Succeeds if the same link already exists, from an earlier attempt or because NFS
 * resent the request.
 */
async function linkOnce(source: string, path: string, etag: string): Promise<void> {
  try {
    await link(source, path);
  } catch (error) {
    if (!hasCode(error, 'EEXIST')) throw error;
    const found = await statOf(path);
    if (found?.isDirectory() === true) throw refusal('EISDIR', `${path} is a directory`);
    if (found === undefined || headFromStats(found).etag !== etag)
      throw new StoreError('precondition-failed', `${path} exists`);
  }
}
