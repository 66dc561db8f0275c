import { directoriesAbove } from '../../core/destination/directories.js';
import { CommitterError } from '../../core/errors.js';
import { uriIn } from '../../core/history/changes.js';
import {
  historyKey,
  historyOfTable,
  historyPrefix,
  parseHistoryKey,
  tableOf,
} from '../../core/history/layout.js';
import {
  decodeChangedFiles,
  decodePastJob,
  type ChangedFile,
  type PastJob,
} from '../../core/history/record.js';
import { recordedUri } from '../../core/queue/spellings.js';
import { formatUri, isKeyWithin, type StoreUri } from '../../core/uri.js';
import type { RecordsContext } from '../records/context.js';
import type { JobAttempt } from '../records/job-attempt.js';
import type { Root } from '../records/roots.js';
import { stagingRoots } from '../records/staging-roots.js';
import { listPages, listPrefixes } from '../support/list-all.js';
import { mapLimit } from '../support/map-limit.js';
import { isUnreadable } from '../support/refusals.js';

/** A record of the history that has been listed, but not read. */
export interface HistoryEntry {
  readonly root: Root;
  readonly key: string;
  readonly token: string;
  readonly decidedMs: number;
}

export interface HistoryRecord {
  readonly job: PastJob;
  /** On the clock of the staging root's store. */
  readonly writtenMs: number;
  files(): Iterable<ChangedFile>;
}

/**
 * Lists the jobs that may have changed a directory, newest first. It sends requests only as far as the caller
 * reads, and none for a table beside this one.
 */
export async function* listHistory(ctx: RecordsContext, directory: StoreUri): AsyncGenerator<HistoryEntry> {
  const { recordConcurrency } = ctx.options;
  const table = tableOf(directory);
  const above = [...directoriesAbove(table.key), ''].map((key) => tableOf({ ...table, key }));
  const lists: AsyncGenerator<HistoryEntry, void>[] = [];
  for (const root of stagingRoots([ctx.roots.requireRoot(directory)])) {
    const { bucket, key } = root.staging;
    const prefixes = new Set([
      ...(await listPrefixes(root.store, bucket, historyPrefix(key, table))),
      ...above.map((parent) => historyOfTable(key, parent, true)),
    ]);
    for (const prefix of prefixes) lists.push(entriesIn(root, prefix));
  }
  const heads = await mapLimit(lists, recordConcurrency, async (rest) => ({ rest, ...(await rest.next()) }));
  for (;;) {
    const newest = heads.reduce((a, b) => ((b.value?.decidedMs ?? 0) > (a.value?.decidedMs ?? 0) ? b : a));
    if (newest.value === undefined) return;
    yield newest.value;
    newest.value = (await newest.rest.next()).value;
  }
}

/** A store that lists in another order than that of the keys is read to the end. */
async function* entriesIn(root: Root, prefix: string): AsyncGenerator<HistoryEntry, void> {
  const { bucket, key: stagingKey } = root.staging;
  const entries: HistoryEntry[] = [];
  let isSorted = true;
  for await (const { objects } of listPages(root.store, bucket, prefix, { etagsOptional: true })) {
    for (const { key } of objects) {
      const name = parseHistoryKey(stagingKey, key);
      if (name === undefined) continue;
      isSorted &&= name.decidedMs <= (entries.at(-1)?.decidedMs ?? Infinity);
      entries.push({ root, key, ...name });
    }
    if (isSorted) yield* entries.splice(0);
  }
  yield* entries.sort((a, b) => b.decidedMs - a.decidedMs);
}

/** Returns `undefined` if the record has expired, or if its job has changed nothing in the directory. */
export async function readHistory(
  { root, key }: HistoryEntry,
  directory: StoreUri,
): Promise<HistoryRecord | undefined> {
  const found = await root.store.get({ bucket: root.staging.bucket, key });
  if (found === undefined) return undefined;
  const stored = decodePastJob(found.body, key);
  const job = { ...stored, destination: recordedUri(root, stored.destination, false) };
  const isInside = (path: string): boolean =>
    isKeyWithin(formatUri(directory).replace(/\/$/, ''), uriIn(job, path));
  if (!isInside('') && !job.directories.some(({ path }) => isInside(path))) return undefined;
  return { job, writtenMs: found.lastModifiedMs, files: () => decodeChangedFiles(found.body, key) };
}

export interface TableHistory {
  readonly jobs: readonly PastJob[];
  /** Why some records were left out. */
  readonly problems: readonly string[];
}

/** Each record is held in memory while it is read, and that of a very large job has many megabytes. */
const readsAtOnce = 10;

export async function newestJobs(
  ctx: RecordsContext,
  directory: StoreUri,
  limit: number,
): Promise<TableHistory> {
  const jobs: PastJob[] = [];
  const problems: string[] = [];
  const batch: HistoryEntry[] = [];
  const readBatch = async (): Promise<void> => {
    const read = await mapLimit(batch.splice(0), readsAtOnce, (entry) =>
      readHistory(entry, directory).catch((error: unknown) => {
        if (!isUnreadable(error)) throw error;
        problems.push(`The record of job ${entry.token} cannot be read: ${error.message}`);
      }),
    );
    for (const record of read) if (record) jobs.push(record.job);
  };
  for await (const entry of listHistory(ctx, directory)) {
    if (batch.push(entry) === readsAtOnce) await readBatch();
    if (jobs.length >= limit) break;
  }
  await readBatch();
  return { jobs: jobs.slice(0, limit), problems };
}

/** Finds the newest record of a job. It adds the entries of the jobs after it to `later`, newest first. */
export async function findInHistory(
  ctx: RecordsContext,
  directory: StoreUri,
  token: string,
  later?: HistoryEntry[],
): Promise<HistoryRecord | undefined> {
  for await (const entry of listHistory(ctx, directory)) {
    const record = entry.token === token ? await readHistory(entry, directory) : undefined;
    if (record !== undefined) return record;
    later?.push(entry);
  }
  return undefined;
}

/** Reads the record of a job whose state is known, without a listing. */
export async function readOwnRecord(
  { root, token, number }: JobAttempt,
  destination: StoreUri,
  decidedAt: string,
): Promise<PastJob | undefined> {
  for (const isDeep of [false, true]) {
    const name = { token, jobAttempt: number, decidedMs: Date.parse(decidedAt) };
    const key = historyKey(historyOfTable(root.staging.key, tableOf(destination), isDeep), name);
    const record = await readHistory({ root, key, ...name }, destination);
    if (record !== undefined) return record.job;
  }
  return undefined;
}

export function notInHistory(token: string, directory: StoreUri): CommitterError {
  return new CommitterError(
    'JOB_NOT_FOUND',
    `job ${token} is not in the history of ${formatUri(directory)}. The history has the jobs that changed files there in the last 30 days, once they have ended. Check the token, the table and the staging root`,
  );
}
