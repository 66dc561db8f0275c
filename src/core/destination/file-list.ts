import { isoTime } from '../text/iso-time.js';

/** A file with a path that is relative to a listed directory. */
export interface RelativeFile {
  readonly path: string;
  readonly sizeBytes: number;
  readonly lastModifiedMs: number;
}

/** A file as `commitbridge ls --json` prints it. */
export interface FileListEntry {
  /** On a disk this is a plain path, because readers disagree on whether a `file:` URI is percent-encoded. */
  readonly uri: string;
  readonly size: number;
  readonly modified: string;
}

/** Sorts the files by name, and spells them like their directory. */
export function fileList(directory: string, files: Iterable<RelativeFile>): FileListEntry[] {
  return [...files]
    .sort((a, b) => (a.path < b.path ? -1 : 1))
    .map(({ path, sizeBytes, lastModifiedMs }) => ({
      uri: readerPath(directory, path),
      size: sizeBytes,
      modified: isoTime(lastModifiedMs),
    }));
}

/** Spells a file below a directory as {@link FileListEntry.uri}. */
export function readerPath(directory: string, path: string): string {
  return `${directory.replace(/^file:\/\//, '')}/${path}`;
}
