import { isToken, type JobToken } from '../../core/ids.js';
import { doneOutcomeBytes } from '../../core/records/outcome.js';
import {
  checkPrefix,
  historyDirectory,
  isRecordName,
  probePrefix,
  recordsInGroup,
  tokenPrefix,
} from '../../core/layout/staging-layout.js';
import type { CallOptions, ListedObject } from '../../ports/object-store.js';
import { listAll } from '../support/list-all.js';
import type { JobAttempt } from './job-attempt.js';
import type { Root } from './roots.js';

type JobName = Pick<JobAttempt, 'root' | 'token'>;

/** A summary of one job, built from a listing of the staging root. */
export interface StagedJob {
  readonly token: JobToken;
  readonly jobAttempts: readonly number[];
  /** The modification time of the job's newest object, by the store's clock. */
  readonly newestMs: number;
  readonly oldestMs: number;
  /** True if the job has task records, claims, closed-file records or ledger segments. */
  readonly hasRecords: boolean;
  /** The number of task attempt records. A claim counts as one, which is accurate until the job commit. */
  readonly taskRecords: number;
  /** The ETags of the job, decision and outcome files, by relative name such as `0/decision.json`. */
  readonly facts: ReadonlyMap<string, string>;
  /** Set if the listing shows that one of the job attempts is done. */
  readonly hasDoneAttempt?: true;
}

const stateFileNames: ReadonlySet<string | undefined> = new Set([
  'job.json',
  'decision.json',
  'outcome.json',
]);

/**
 * Yields every job in a staging root from a single listing, in which the keys of each job are adjacent. This
 * costs one request per few hundred ended jobs, instead of one per job. Without `onOther`, the listing stops
 * at the history.
 */
export async function* stagedJobs(
  { store, staging }: Root,
  onOther?: (object: ListedObject, isProbe: boolean) => void,
  call?: CallOptions,
): AsyncGenerator<StagedJob> {
  const prefix = `${staging.key}/`;
  let current: Gathered | undefined;
  for await (const object of listAll(store, staging.bucket, prefix, { etagsOptional: true }, call)) {
    const [token = '', number = '', ...rest] = object.key.slice(prefix.length).split('/');
    if (token.startsWith('.') || token === historyDirectory)
      onOther?.(object, token.startsWith(number === '' ? probePrefix : checkPrefix));
    if (token === historyDirectory && onOther === undefined && store.capabilities.seekableListing) break;
    if (!isToken(token) || !isRecordName([number, ...rest].join('/'))) continue;
    if (current?.token !== token) {
      if (current !== undefined) yield stagedJob(current);
      current = {
        token,
        jobAttempts: new Set(),
        newestMs: 0,
        oldestMs: Infinity,
        hasRecords: false,
        taskRecords: 0,
        facts: new Map(),
      };
    }
    current.jobAttempts.add(Number(number));
    current.newestMs = Math.max(current.newestMs, object.lastModifiedMs);
    current.oldestMs = Math.min(current.oldestMs, object.lastModifiedMs);
    current.hasRecords ||= rest.length > 1;
    if (rest.length > 1 && (rest[0] === 'tasks' || rest[0] === 'claims')) current.taskRecords++;
    if (rest.length === 1 && showsDone(object)) current.hasDoneAttempt = true;
    current.taskRecords += recordsInGroup(object.key);
    if (rest.length === 1 && stateFileNames.has(rest[0]))
      current.facts.set(`${number}/${rest[0]}`, object.etag);
  }
  if (current !== undefined) yield stagedJob(current);
}

/** Whether the object is the outcome of a job attempt that is done. */
export function showsDone({ key, sizeBytes }: ListedObject): boolean {
  return key.endsWith('/outcome.json') && sizeBytes === doneOutcomeBytes;
}

/** Lists all objects of one job, across all of its job attempts. */
export async function listStagedJob({ root, token }: JobName): Promise<readonly ListedObject[]> {
  const { store, staging } = root;
  const objects: ListedObject[] = [];
  for await (const object of listAll(store, staging.bucket, tokenPrefix(staging.key, token)))
    objects.push(object);
  return objects;
}

/** These bound what is read of another program's directory. */
const sampled = { objects: 4, maxBytes: 64 * 1024 * 1024 };

/**
 * Whether Commitbridge wrote into a directory that has no job.json. Names prove nothing, because another
 * program may also write `orders/2024/outcome.json`. Every record names its format.
 */
export async function holdsOwnRecord(job: JobName): Promise<boolean> {
  const { store, staging } = job.root;
  const prefix = tokenPrefix(staging.key, job.token);
  const smallest = (await listStagedJob(job))
    .filter(({ key }) => isRecordName(key.slice(prefix.length)))
    .filter(({ sizeBytes }) => sizeBytes > 0 && sizeBytes <= sampled.maxBytes)
    .sort((a, b) => a.sizeBytes - b.sizeBytes);
  for (const { key } of smallest.slice(0, sampled.objects)) {
    const found = await store.get({ bucket: staging.bucket, key });
    if (found !== undefined && Buffer.from(found.body).includes('"format":"commitbridge/')) return true;
  }
  return false;
}

interface Gathered extends Omit<StagedJob, 'jobAttempts'> {
  readonly jobAttempts: Set<number>;
  newestMs: number;
  oldestMs: number;
  hasRecords: boolean;
  taskRecords: number;
  hasDoneAttempt?: true;
  readonly facts: Map<string, string>;
}

function stagedJob(job: Gathered): StagedJob {
  return { ...job, jobAttempts: [...job.jobAttempts].sort((a, b) => a - b) };
}
