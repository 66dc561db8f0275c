import { createHash } from 'node:crypto';
import { eachLimit } from '../app/support/map-limit.js';
import { isDataObject } from '../core/destination/data-objects.js';
import { failure } from './errors.js';
import type { Session } from './session.js';

/** Each new file costs a request, and another job may have published very many. */
const checkedFiles = 100;
const checksAtOnce = 16;

/**
 * Guards a `replace` job against a common mistake: the program writes into the destination with another
 * library, and the commit then deletes that file as old data.
 *
 * @returns a check to run before the commit.
 */
export async function watchForOtherWriters(
  session: Session,
  directories: readonly string[],
): Promise<() => Promise<void>> {
  const before = new Set<number>();
  await eachLimit(directories, checksAtOnce, async (directory) => {
    for await (const { version } of dataFiles(session, directory)) before.add(version);
  });
  return async () => {
    const changed: string[] = [];
    await eachLimit(directories, checksAtOnce, async (directory) => {
      for await (const { path, version } of dataFiles(session, directory)) {
        if (changed.length === checkedFiles) return;
        if (!before.has(version)) changed.push(path);
      }
    });
    await eachLimit(changed, checksAtOnce, async (path) => {
      const query = { path, recursive: false, pageSize: 1, pageToken: '' };
      const { files } = await session.call((connection) => connection.listFiles(session.job, query));
      if (files[0]?.foreign !== true) return;
      throw failure(
        'DESTINATION_EXISTS',
        `the commit would delete ${session.job.destination}/${path}, which was written during the job by another writer: write the file through the job, or set ignoreOtherWriters to delete such files`,
      );
    });
  };
}

/** The version is a 48-bit hash of the path and the ETag, because a table may have millions of files. */
async function* dataFiles(
  session: Session,
  directory: string,
): AsyncGenerator<{ path: string; version: number }> {
  let pageToken = '';
  do {
    const query = { path: directory, recursive: true, pageSize: 0, pageToken };
    const page = await session.call((connection) => connection.listFiles(session.job, query));
    for (const { path, etag } of page.files) {
      if (!isDataObject('', path)) continue;
      yield { path, version: createHash('sha256').update(`${etag} ${path}`).digest().readUIntBE(0, 6) };
    }
    pageToken = page.nextPageToken;
  } while (pageToken !== '');
}
