import type { CommitDecision } from '../../core/records/decision.js';
import type { JobRecord } from '../../core/records/job-record.js';
import type { Outcome } from '../../core/records/outcome.js';
import { encodeSuccessMarker, maxFilenames, successMarkerName } from '../../core/records/success-marker.js';
import { joinKey, parseUri } from '../../core/uri.js';
import { isStoreError, type ObjectRef, type PutOptions } from '../../ports/object-store.js';
import type { AppContext } from '../context.js';
import type { CommitQueue } from '../queue/commit-queue.js';
import { hasUnfinishedSibling } from '../queue/siblings.js';
import type { JobAttempt } from '../records/job-attempt.js';
import type { Stored } from '../records/record-store.js';
import type { WinnerSets } from '../records/winner-sets.js';
import { allDone } from '../support/map-limit.js';
import { isTooLate, signPut } from '../support/fenced-requests.js';

const maxTries = 6;

/** What the marker describes. */
interface Output {
  readonly decision: CommitDecision;
  readonly sets: WinnerSets;
}

function markerBody(job: JobRecord, { decision, sets }: Output): Uint8Array {
  if (job.options.emptySuccessMarker === true) return new Uint8Array();
  return encodeSuccessMarker({
    token: job.token,
    jobAttempt: job.jobAttempt,
    files: decision.files,
    bytes: decision.bytes,
    tasks: decision.tasks,
    decidedAt: decision.decidedAt,
    description: job.description,
    keys: sets.firstKeys(maxFilenames),
  });
}

/** True if every other job with this destination waits for this job. The marker then needs no announcement. */
export function excludesSiblings({ options }: JobRecord): boolean {
  return options.conflictMode !== 'append' && options.conflictScope === 'destination';
}

/**
 * Writes the marker, unless a sibling is still publishing and will write it. The outcome is read between signing and
 * sending, so a daemon that stalls there cannot write the marker of a job that is long done.
 *
 * @param isResumed true unless this call has just written the outcome.
 * @returns the outcome as it was before the marker was sent.
 */
export async function writeMarker(
  ctx: AppContext,
  queue: CommitQueue,
  job: JobRecord,
  output: Output,
  isResumed: boolean,
): Promise<Stored<Outcome> | undefined> {
  const { decidedBy: deciding, root } = queue.job;
  const body = markerBody(job, output);
  const contentType = body.length === 0 ? 'application/octet-stream' : 'application/json';
  // A call that resumes the job must first find out whether a later job has written the marker.
  let condition: PutOptions = isResumed ? { ifNoneMatch: '*' } : {};
  let refusals = 0;
  for (let tries = 1; ; tries++) {
    const send = await signPut(root.store, markerOf(job), body, { ...condition, contentType });
    // Siblings that see the announcement wait, at most until the signature expires.
    const announced = excludesSiblings(job) ? undefined : queue.announceClosing();
    const [stored] = await allDone(deciding.readOutcome(), announced);
    if (stored?.value.outcome !== 'published') return stored;
    if (!excludesSiblings(job) && (await hasUnfinishedSibling(ctx, queue))) return stored;
    try {
      await send();
      return stored;
    } catch (error) {
      const isThere = isStoreError(error, 'precondition-failed', 'conflict') && tries - refusals < maxTries;
      if (!isThere && !isTooLate(error, ++refusals)) throw error;
      if (!isThere) continue;
      // A resumed job finds either its own marker or that of a job that was published later. Keep the later one.
      if (isResumed && (await hasYoungerMarker(deciding, job))) return stored;
      condition = {};
    }
  }
}

async function hasYoungerMarker(deciding: JobAttempt, job: JobRecord): Promise<boolean> {
  const [marker, publishedMs] = await allDone(deciding.root.store.head(markerOf(job)), deciding.outcomeMs());
  return marker !== undefined && publishedMs !== undefined && marker.lastModifiedMs > publishedMs;
}

export function markerOf({ destination }: Pick<JobRecord, 'destination'>): ObjectRef {
  const { bucket, key } = parseUri(destination, 'destination');
  return { bucket, key: joinKey(key, successMarkerName) };
}
