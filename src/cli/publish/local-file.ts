import { open, type FileHandle } from 'node:fs/promises';
import { quote } from '../../core/uri.js';
import type { LazyBody } from '../../ports/part-body.js';
import { CommandError, exitCodes } from '../exit-codes.js';
import { systemMessageOf, versionOf, type SourceFile } from './source.js';

const readBytes = 1024 * 1024;

/** An open file of the source. Its methods throw a CommandError if it is unreadable or has changed. */
export class LocalFile {
  private constructor(
    private readonly path: string,
    private readonly scanned: SourceFile,
    private readonly handle: FileHandle,
  ) {}

  static async open(path: string, scanned: SourceFile): Promise<LocalFile> {
    return new LocalFile(path, scanned, await reading(path, open(path)));
  }

  /** Yields the whole content. Each chunk is overwritten by the next one. */
  async *chunks(): AsyncGenerator<Buffer> {
    const buffer = Buffer.allocUnsafe(Math.min(this.scanned.size + 1, readBytes));
    for (let left = this.scanned.size; ;) {
      const { bytesRead } = await reading(this.path, this.handle.read(buffer, 0, buffer.length));
      if (bytesRead === 0 && left === 0) return;
      if (bytesRead === 0 || bytesRead > left) throw changed(this.path);
      left -= bytesRead;
      yield buffer.subarray(0, bytesRead);
      // A short read has reached the end of the file, which saves the read that would show it.
      if (left === 0 && bytesRead < buffer.length) return;
    }
  }

  /** @param onError gets the error of a read, which the upload would take for a network error and retry. */
  range(start: number, byteLength: number, onError: (error: unknown) => void): LazyBody {
    const read = async (target: Uint8Array, offset: number): Promise<void> => {
      try {
        // Without this check, a file that keeps changing would be retried for its wrong checksums.
        if (offset === 0) await this.requireUnchanged();
        await this.#fill(target, start + offset);
      } catch (error) {
        onError(error);
        throw error;
      }
    };
    return { byteLength, read };
  }

  async requireUnchanged(): Promise<void> {
    const stats = await reading(this.path, this.handle.stat({ bigint: true }));
    if (versionOf(stats) !== this.scanned.version) throw changed(this.path);
  }

  close(): Promise<void> {
    return this.handle.close();
  }

  async #fill(target: Uint8Array, position: number): Promise<void> {
    for (let filled = 0; filled < target.length;) {
      const read = this.handle.read(target, filled, target.length - filled, position + filled);
      const { bytesRead } = await reading(this.path, read);
      if (bytesRead === 0) throw changed(this.path);
      filled += bytesRead;
    }
  }
}

function reading<T>(path: string, step: Promise<T>): Promise<T> {
  return step.catch((error: unknown) => {
    throw new CommandError(
      exitCodes.failed,
      `Cannot read ${quote(path)}: ${systemMessageOf(error)}. Nothing was published.`,
    );
  });
}

export function changed(path: string): CommandError {
  return new CommandError(
    exitCodes.failed,
    `${quote(path)} changed during the upload. Nothing was published. Run the command again when no program writes there.`,
  );
}
