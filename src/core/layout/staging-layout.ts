import { isToken, type JobToken, type TaskName } from '../ids.js';
import { joinKey, type StoreUri } from '../uri.js';

/** The name under which writers look for a staging root in each directory above their destination. */
export const defaultStagingKey = '.commitbridge/jobs';

/** Follows any advice to move a staging root that may be in use. */
export const keysAfterMove =
  'Idempotency keys do not move to a new staging root, so their reruns can publish again';

/**
 * Whether a staging root on a disk is a default one for a single user, in the home directory or on the
 * table's mount.
 */
export function isPrivateStaging(path: string): boolean {
  return /(^|\/)(commitbridge\/[0-9a-f]{16}|\.commitbridge-\d+\/jobs)$/.test(path);
}

export function defaultStagingIn(directory: StoreUri): StoreUri {
  return { ...directory, key: joinKey(directory.key, defaultStagingKey) };
}

/** The shared staging root of any directory, and a user's private ones. Some disks ignore case. */
const searchedPlaces = /(?:^|\/)\.(?:commitbridge(?:-\d+)?\/jobs|local\/state\/commitbridge)(?:\/|$)/iu;

/**
 * Whether writers look for job state at or above this key. A job that could write there could forge other
 * jobs.
 */
export function isSearchedForState(key: string): boolean {
  return searchedPlaces.test(key);
}

/** An empty object that lets writers find a staging root in a bucket while it holds no job. */
export const stagingMarkerName = '.staging-root';

/**
 * The name prefix of probes: small objects that a process writes to the staging root to test the store, and
 * then deletes. They cannot clash with jobs, because no token begins with a dot. `gc` removes probes that a
 * killed process left behind.
 */
export const probePrefix = '.commitbridge-';

/** `gc` removes a probe of this age. */
export const probeLifeMs = 3_600_000;

/**
 * The stored results of store probes. They are named like probes, so that `gc` removes them once they have
 * expired.
 */
export const probeResultPrefix = `${probePrefix}result-`;
export const probeResultLifeMs = 7 * 24 * 3_600_000;

/**
 * The probes that test a store's features. The test jobs of `check` keep their state in a directory with such
 * a name.
 */
export const checkPrefix = `${probePrefix}check-`;

/** The number of random bytes that follow {@link checkPrefix}, in hexadecimal. */
export const probeIdBytes = 12;
const probeName = new RegExp(`(?:^|/)\\${checkPrefix}[0-9a-f]{${2 * probeIdBytes}}`);

/** Whether the key belongs to a probe, or to a test job of `check`. */
export function isProbeKey(key: string): boolean {
  return probeName.test(key);
}

/** The directory in the staging root that holds open uploads, for stores without native multipart uploads. */
export const uploadsDirectory = '.uploads';

/**
 * The directory in the staging root that holds the metadata of published files, for stores without object
 * metadata.
 */
export const metadataDirectory = '.metadata';

export const queueDirectory = '.queue';
export const changesDirectory = '.changes';
export const notesDirectory = '.repairs';
/** It sorts after the marker, because the search for a staging root reads only the start of a listing. */
export const receiptsDirectory = '.used-keys';
/** It sorts after the marker too, and after every token, so that a listing of the jobs can stop before it. */
export const historyDirectory = '~history';

/**
 * Whether a relative path shows that its directory is a staging root, and not its parent or some other
 * directory.
 */
export function isStagingEntry(path: string): boolean {
  const names = [
    `${changesDirectory}/`,
    `${queueDirectory}/`,
    `${notesDirectory}/`,
    `${receiptsDirectory}/`,
    `${historyDirectory}/`,
    stagingMarkerName,
    probePrefix,
    uploadsDirectory,
    metadataDirectory,
  ];
  return names.some((name) => path.startsWith(name)) || /^[^/]+\/\d+\/(decision|job)\.json$/.test(path);
}

/**
 * The keys of a job attempt's records, under `<staging>/<token>/<jobAttempt>/`. Other software relies on
 * these names.
 */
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

  newDirectories(hash: string): string {
    return `${this.prefix}/directories-${hash}`;
  }

  get records(): string {
    return `${this.prefix}/tasks/`;
  }

  record(task: TaskName, attemptNumber: number): string {
    return `${this.records}${task}/${attemptNumber}`;
  }

  /** The prefix of closed-file records, which only cleanup reads. */
  get closedFiles(): string {
    return `${this.prefix}/files/`;
  }

  closedFile(task: TaskName, attemptNumber: number, commitbridgeId: string): string {
    return `${this.closedFiles}${task}/${attemptNumber}/${commitbridgeId}`;
  }

  /** The prefix of claims, which exist only with `TASK_RECORDS_DRIVER`. */
  get claims(): string {
    return `${this.prefix}/claims/`;
  }

  claim(hash: string): string {
    return `${this.claims}${hash}`;
  }

  /** Returns the hash in a key under {@link claims}, or `undefined` for any other key. */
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

  /**
   * The key includes the number of task records in the group, so that a listing alone shows a job's progress.
   */
  recordGroup(start: string, sequence: number, records: number): string {
    return `${this.ledgerSegment(start, sequence)}-tasks-${records}`;
  }

  /** Returns the task and attempt number in a key under {@link records}, or `undefined` for any other key. */
  parseRecordKey(key: string): { readonly task: TaskName; readonly attemptNumber: number } | undefined {
    if (!key.startsWith(this.records)) return undefined;
    const match = /^([a-z]-[0-9]{1,10})\/([0-9]{1,10})$/.exec(key.slice(this.records.length));
    if (match === null) return undefined;
    return { task: match[1] as TaskName, attemptNumber: Number(match[2]) };
  }
}

/**
 * The number of task records in the ledger segment with this key. It is 0 unless the segment is a record
 * group.
 */
export function recordsInGroup(key: string): number {
  return Number(/\/opened\/[^/]+-tasks-([0-9]{1,7})$/.exec(key)?.[1] ?? 0);
}

/**
 * Whether a listed key is a server's temporary file. Some file-backed servers, such as s3proxy, list an
 * object as `<key>-<UUID>` while it is being written. No real key in a staging root ends in a UUID.
 */
export function isBeingWritten(key: string): boolean {
  return /-[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/.test(key);
}

const recordName =
  /^(?:0|[1-9][0-9]{0,6})\/(?:(?:job|decision|outcome)\.json|(?:plan-|directories-|claims\/)[0-9a-f]{64}|(?:tasks|files|opened)\/.+)$/;

/**
 * Whether a key, relative to {@link tokenPrefix}, fits {@link JobLayout}. A staging root may also hold other
 * data.
 */
export function isRecordName(name: string): boolean {
  return recordName.test(name);
}

/** The prefix that contains all attempts of a job. */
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
