import type { Writable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { openFileShares } from '../../adapters/system/open-files.js';
import { eachLimit } from '../../app/support/map-limit.js';
import { Semaphore } from '../../app/support/semaphore.js';
import type { OutputFiles } from '../../client/file-writer.js';
import { bytesInFlight, defaultPartBytes, partsInFlight } from '../../client/part-buffers.js';
import { CommandError } from '../exit-codes.js';
import { changed, LocalFile } from './local-file.js';
import { Inventory, pathOf, sourceFiles, type Source, type SourceFile } from './source.js';

/** A large file that is uploaded from memory fills one part while it sends another. */
const maxBytesPerFile = 2 * defaultPartBytes;
/** The buffers of a file's reads and TLS connections, which outweigh the bytes of a small file. */
const overheadBytes = 384 * 1024;

export interface UploadListener {
  onBytes(bytes: number): void;
  onFile(): void;
}

/**
 * Writes all files of the source. It fails unless they are exactly the files of the earlier scan, unchanged.
 */
export async function uploadSource(
  writer: OutputFiles,
  source: Source,
  scanned: Inventory,
  listener: UploadListener,
): Promise<void> {
  const uploaded = new Inventory();
  const memory = new Semaphore(bytesInFlight);
  const filesAtOnce = Math.min(partsInFlight, openFileShares().localFiles);
  await eachLimit(sourceFiles(source), filesAtOnce, async (file) => {
    const release = await memory.reserve(Math.min(file.size + overheadBytes, maxBytesPerFile));
    await uploadFile(writer, `${source.directory}/${file.path}`, file, listener, release).finally(release);
    uploaded.add(file);
    listener.onFile();
  }).catch((error: unknown) => {
    // If one file cannot be read, all files fail with the job's error, which has the reason as its cause.
    throw error instanceof Error && error.cause instanceof CommandError ? error.cause : error;
  });
  if (!uploaded.equals(scanned)) throw changed(pathOf(source));
}

/** @param releaseMemory lets the next file begin while the last parts of this one are sent from the disk. */
async function uploadFile(
  writer: OutputFiles,
  from: string,
  file: SourceFile,
  listener: UploadListener,
  releaseMemory: () => void,
): Promise<void> {
  const output = writer.open(file.path, { size: file.size });
  try {
    const input = await LocalFile.open(from, file);
    try {
      const isSent = await output.sendLazily({
        range: (start, bytes) => input.range(start, bytes, (error) => output.destroy(error as Error)),
        onAllInFlight: releaseMemory,
        onStored: (bytes) => listener.onBytes(bytes),
      });
      if (!isSent) await copy(input, output, listener);
      await input.requireUnchanged();
    } finally {
      await input.close();
    }
  } catch (error) {
    // This stops the other files too.
    output.destroy(error as Error);
    throw error;
  }
  await finished(output.end());
}

async function copy(input: LocalFile, output: Writable, listener: UploadListener): Promise<void> {
  for await (const chunk of input.chunks()) {
    // The stream copies the chunk before it calls back.
    await new Promise<void>((resolve, reject) => {
      output.write(chunk, (error) => (error === undefined || error === null ? resolve() : reject(error)));
    });
    listener.onBytes(chunk.length);
  }
}
