import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** Lists the files below a directory. A recursive readdir would fail if a daemon removed a subdirectory meanwhile. */
export function filesIn(directory: string): string[] {
  const entries = unlessMissing(() => readdirSync(directory, { withFileTypes: true })) ?? [];
  return entries.flatMap((entry) => {
    const path = join(directory, entry.name);
    if (entry.isDirectory()) return filesIn(path);
    return entry.isFile() ? [path] : [];
  });
}

/** A daemon may delete a file between the listing and the read. */
export function readIfPresent(file: string): Buffer | undefined {
  return unlessMissing(() => readFileSync(file));
}

function unlessMissing<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}
