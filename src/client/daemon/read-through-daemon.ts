import type { RelativeFile } from '../../core/destination/file-list.js';
import type { Daemon } from '../api.js';
import { retry } from '../retry.js';
import { Channels } from './channels.js';
import { jobService } from './wire.js';

/** Long enough to reach another daemon of the group. A failed listing loses no work. */
const patienceMs = 5_000;

/** Asks a daemon for the committed files of a directory. */
export async function readThroughDaemon(daemon: Daemon, directory: string): Promise<RelativeFile[]> {
  const channels = new Channels(daemon);
  try {
    const request = { directories: [directory] };
    const messages = await retry(() => channels.readAll(jobService.ListCommittedFiles, request), {
      patienceMs,
    });
    return messages
      .flatMap(({ files }) => files)
      .map(({ path, sizeBytes, modifyTime }) => ({
        path,
        sizeBytes: Number(sizeBytes),
        lastModifiedMs: Number(modifyTime?.seconds ?? 0) * 1_000 + (modifyTime?.nanos ?? 0) / 1e6,
      }));
  } finally {
    channels.close();
  }
}
