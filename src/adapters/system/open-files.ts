import { readdirSync, readFileSync } from 'node:fs';

/** Above this limit, the default concurrency fits with room to spare. */
const ampleFiles = 4_096;
/** For DNS lookups, logs, listeners and the heartbeats of commits. */
const reservedFiles = 32;

/** How many of each may be open at once. Together they fit the process's limit of open files. */
export interface OpenFileShares {
  readonly requests: number;
  readonly transfers: number;
  readonly localFiles: number;
}

/** Divides the file descriptors that are free now. Without Linux's `/proc`, there is no limit. */
export function openFileShares(proc = '/proc'): OpenFileShares {
  const quarter = Math.max(2, Math.floor(freeFiles(proc) / 4));
  return { requests: 2 * quarter, transfers: quarter, localFiles: quarter };
}

function freeFiles(proc: string): number {
  try {
    // Node has raised the soft limit to the hard one at its start.
    const limit = Number(/^Max open files +(\d+)/m.exec(readFileSync(`${proc}/self/limits`, 'latin1'))?.[1]);
    return limit < ampleFiles ? limit - readdirSync(`${proc}/self/fd`).length - reservedFiles : Infinity;
  } catch {
    return Infinity;
  }
}
