import { isToken, type JobToken, type TaskName } from './ids.js';
import { joinKey } from './uri.js';

/**
 * Begins the names, beside the jobs, of small objects that a process writes to learn something of the store, and removes
 * again. No token begins with a dot. `gc` removes what a process left that was killed.
 */
export const probePrefix = '.commitbridge-';

/** Beside the jobs: the uploads that are open, where a store has none of its own. */
export const uploadsDirectory = '.uploads';

/** Beside the jobs: the metadata of published files, where files carry none. */
export const metadataDirectory = '.metadata';

/** Where a job attempt's facts lie: `<staging>/<token>/<jobAttempt>/…`. Other software relies on these names. */
export class JobLayout {
  readonly prefix: string;

  constructor(
    readonly stagingKey: string,
    readonly token: JobToken,
    readonly jobAttempt: number,
  ) {
    this.prefix = joinKey(stagingKey, token, String(jobAttempt));
  }

  get job(): string {
    return `${this.prefix}/job.json`;
  }

  get decision(): string {
    return `${this.prefix}/decision.json`;
  }

  get outcome(): string {
    return `${this.prefix}/outcome.json`;
  }

  plan(hash: string): string {
    return `${this.prefix}/plan-${hash}`;
  }

  get records(): string {
    return `${this.prefix}/tasks/`;
  }

  record(task: TaskName, attemptNumber: number): string {
    return `${this.records}${task}/${attemptNumber}`;
  }

  /** Only with `TASK_RECORDS_STORE`. */
  get closedFiles(): string {
    return `${this.prefix}/files/`;
  }

  closedFilesOf(task: TaskName, attemptNumber: number): string {
    return `${this.closedFiles}${task}/${attemptNumber}/`;
  }

  /** One name for one upload, so that a replay meets its own record. */
  closedFile(task: TaskName, attemptNumber: number, commitbridgeId: string): string {
    return `${this.closedFilesOf(task, attemptNumber)}${commitbridgeId}`;
  }

  /** Only with `TASK_RECORDS_DRIVER`. */
  get claims(): string {
    return `${this.prefix}/claims/`;
  }

  claim(hash: string): string {
    return `${this.claims}${hash}`;
  }

  /** The hash that a key under {@link claims} is named by; `undefined` for anything else. */
  parseClaimKey(key: string): string | undefined {
    const name = key.startsWith(this.claims) ? key.slice(this.claims.length) : '';
    return /^[0-9a-f]{64}$/.test(name) ? name : undefined;
  }

  get ledger(): string {
    return `${this.prefix}/opened/`;
  }

  ledgerSegment(start: string, sequence: number): string {
    return `${this.ledger}${start}-${String(sequence).padStart(8, '0')}`;
  }

  /** Its name says how many task records it holds, so that a listing tells how far a job is. */
  recordGroup(start: string, sequence: number, records: number): string {
    return `${this.ledgerSegment(start, sequence)}-tasks-${records}`;
  }

  /** The task attempt that a key under {@link records} stands for; `undefined` for anything else. */
  parseRecordKey(key: string): { readonly task: TaskName; readonly attemptNumber: number } | undefined {
    if (!key.startsWith(this.records)) return undefined;
    const match = /^([a-z]-[0-9]{1,10})\/([0-9]{1,10})$/.exec(key.slice(this.records.length));
    if (match === null) return undefined;
    return { task: match[1] as TaskName, attemptNumber: Number(match[2]) };
  }
}

/** How many task records the ledger segment of this key holds: none, unless it is a group. */
export function recordsInGroup(key: string): number {
  return Number(/\/opened\/[^/]+-tasks-([0-9]{1,7})$/.exec(key)?.[1] ?? 0);
}

/**
 * Some servers that keep objects as files, as s3proxy, list one under such a name as long as it's being written: it isn't there
 * yet. No name in a staging root ends so.
 */
export function isBeingWritten(key: string): boolean {
  return /-[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/.test(key);
}

/** The prefix that all attempts of a job lie under. */
export function tokenPrefix(stagingKey: string, token: JobToken): string {
  return `${joinKey(stagingKey, token)}/`;
}

/** The numbers of the job attempts in a listing of {@link tokenPrefix} with delimiter `/`. */
export function parseJobAttempts(prefix: string, listed: readonly string[]): number[] {
  return listed
    .map((entry) => /^([0-9]{1,7})\/$/.exec(entry.slice(prefix.length))?.[1])
    .filter((text) => text !== undefined)
    .map(Number)
    .sort((a, b) => a - b);
}

/** The tokens in a listing of a staging root with delimiter `/`. */
export function parseTokens(prefix: string, listed: readonly string[]): JobToken[] {
  return listed.map((entry) => entry.slice(prefix.length).replace(/\/$/, '')).filter(isToken);
}
