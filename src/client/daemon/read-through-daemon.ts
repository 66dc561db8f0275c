import { PackedList } from '../../core/collections/packed-list.js';
import type { RelativeFile } from '../../core/destination/file-list.js';
import type { Daemon } from '../api.js';
import { emitWarnings } from '../errors.js';
import { retry } from '../retry.js';
import { Channels } from './channels.js';
import { jobService } from './wire.js';

/** Long enough to reach another daemon of the group. A failed listing loses no work. */
const patienceMs = 5_000;

/** Asks a daemon for the committed files of a directory. */
export async function readThroughDaemon(
  daemon: Daemon,
  directory: string,
  warn = emitWarnings,
): Promise<Iterable<RelativeFile>> {
  const channels = new Channels(daemon);
  const read = async (): Promise<Iterable<RelativeFile>> => {
    const found = new PackedList<RelativeFile>();
    await channels.readAll(
      jobService.ListCommittedFiles,
      { directories: [directory] },
      ({ files, warnings }) => {
        warn(warnings);
        for (const { path, sizeBytes, modifyTime } of files) {
          const lastModifiedMs = Number(modifyTime?.seconds ?? 0) * 1_000 + (modifyTime?.nanos ?? 0) / 1e6;
          found.add({ path, sizeBytes: Number(sizeBytes), lastModifiedMs });
        }
      },
    );
    return found;
  };
  try {
    return await retry(read, { patienceMs });
  } finally {
    channels.close();
  }
}
