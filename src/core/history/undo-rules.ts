import { CommitterError } from '../errors.js';
import { commitbridgeIdName } from '../records/file-entry.js';
import { isKeyWithin, parentKey } from '../uri.js';
import { uriIn } from './changes.js';
import { shortId, type PastJob } from './record.js';

/** An undo holds the names of its files in memory, and lists those that it removes in its job.json. */
export const maxUndoneFiles = 200_000;

export function cannotUndo({ token }: PastJob, why: string): CommitterError {
  return new CommitterError('UNSUPPORTED', `cannot undo job ${token}, because ${why}. Nothing was changed`);
}

/** Refuses a job whose record alone shows that an undo would be unsafe. */
export function refuseByRecord(job: PastJob): void {
  const why = obstacleIn(job);
  if (why !== undefined) throw cannotUndo(job, why);
}

function obstacleIn({ result, followsDeletion, byHand, directories, files }: PastJob): string | undefined {
  if (result === 'rolled-back') return 'it was rolled back, so the table has none of its files';
  if (result === 'left')
    return 'it was left unfinished, so it may have made any part of its changes. Overwrite the table, or fix its files';
  const onlyRows = "so the job's files may be the only rows. To remove them anyway, overwrite the table";
  if (followsDeletion === true)
    return `its application had just truncated, dropped or redefined the table, ${onlyRows}`;
  if (byHand === true && directories.every(({ replaced, deleted }) => replaced + deleted === 0))
    return `an operator committed it, and only its driver knew whether it had just truncated the table, ${onlyRows}`;
  const elsewhere = directories.find(({ path }) => path.includes('://'));
  if (elsewhere !== undefined)
    return `it changed ${elsewhere.path}, which is outside its destination. Overwrite those partitions instead`;
  if (files > maxUndoneFiles)
    return `it changed ${files} files, and the limit is ${maxUndoneFiles}. Overwrite the table instead`;
  return undefined;
}

/**
 * The job, the one that it has undone, and all later undos of these jobs, by token. A value is true if the
 * table has the job's changes after that one. A job can be undone by its own token or by that of its redo.
 *
 * @param later the jobs after it, newest first.
 */
export function relativesOf(job: PastJob, later: readonly PastJob[]): ReadonlyMap<string, boolean> {
  const relatives = new Map([[job.token, true]]);
  if (job.undo) relatives.set(job.undo.of, false);
  for (const { token, undo, result } of later.toReversed()) {
    if (result !== 'committed') continue;
    // An unrelated job can have the token of an old one.
    if (undo && relatives.has(undo.of)) relatives.set(token, relatives.get(undo.of) === false);
    else relatives.delete(token);
  }
  return relatives;
}

/** The undo that has removed the job's changes, unless a later one has brought them back. */
export function undoneBy(job: PastJob, later: readonly PastJob[]): PastJob | undefined {
  const relatives = relativesOf(job, later);
  const newest = later.find(({ token, undo }) => undo !== undefined && relatives.has(token));
  return newest && relatives.get(newest.token) === false ? newest : undefined;
}

/** A file that is not as the job has left it. */
export interface Difference {
  readonly uri: string;
  readonly problem: string;
}

/** Refuses the undo, and names the later jobs whose changes in those directories are still in force. */
export function refuseDifferences(
  job: PastJob,
  differences: readonly Difference[],
  later: readonly PastJob[],
): void {
  const [first] = differences;
  if (first === undefined) return;
  const directories = new Set(differences.map(({ uri }) => parentKey(uri)));
  const tokens = new Set([job.token, ...later.map(({ token }) => token)]);
  const inForce = later.filter(
    (each, index) =>
      each.result === 'committed' &&
      each.directories.some(({ path }) => directories.has(uriIn(each, path))) &&
      // An undo and the job that it has undone cancel out.
      !tokens.has(each.undo?.of ?? '') &&
      undoneBy(each, later.slice(0, index)) === undefined,
  );
  const more = differences.length > 1 ? ` (${differences.length} files differ)` : '';
  const advice =
    inForce.length > 0
      ? `Undo these jobs first, in this order: ${inForce.map(({ token }) => token).join(', ')}`
      : 'No job in the history explains that. Either a commit has not ended, which commitbridge jobs list would show, or another program has changed the table';
  throw cannotUndo(job, `${first.uri} ${first.problem}${more}. ${advice}`);
}

interface Seen {
  readonly metadata: Readonly<Record<string, string>>;
  readonly lastModifiedMs: number;
}

/** A restored file has the short ID of the version that it copies, so it counts as that file. */
export function idOf({ metadata }: Pick<Seen, 'metadata'>): string | undefined {
  const id = metadata[commitbridgeIdName];
  return id === undefined ? undefined : shortId(id);
}

/** Whether a file is older than the job by its date alone. Some stores round dates down to whole seconds. */
export function predates(lastModifiedMs: number, job: PastJob, writtenMs: number): boolean {
  const latestMs = lastModifiedMs % 1_000 === 0 ? lastModifiedMs + 999 : lastModifiedMs;
  return latestMs < Math.min(Date.parse(job.decidedAt), writtenMs);
}

/** Whether one of the directories is the given one, or is below it. */
export function holdsAny(directory: string, directories: Iterable<string>): boolean {
  for (const each of directories) if (isKeyWithin(directory, each)) return true;
  return false;
}
