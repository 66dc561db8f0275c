import type { JobRecord } from '../../core/records/job-record.js';
import type { Outcome } from '../../core/records/outcome.js';
import { encodeSuccessMarker, maxFilenames, successMarkerName } from '../../core/records/success-marker.js';
import { joinKey, parseUri } from '../../core/uri.js';
import { isStoreError, type ObjectRef, type PutOptions } from '../../ports/object-store.js';
import { isSigningQuota } from '../../ports/signed-writes.js';
import { isDamaged } from '../damage/table-check.js';
import { ifAbsent } from '../records/roots.js';
import { hasSiblings, hasUnfinishedSibling } from '../turn/siblings.js';
import type { Stored } from '../records/record-store.js';
import type { FencedWrite, Signed } from '../turn/fence.js';
import { allDone } from '../support/map-limit.js';
import { isRefusal } from '../support/refusals.js';
import { ignoring } from '../support/store-errors.js';
import { excludesSiblings, isShortCommit, type Commit } from './commit.js';
import { markerAttributes } from './output-attributes.js';

const maxTries = 6;

function markerBody(job: JobRecord, { decision, sets }: Commit): Uint8Array {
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

function markerWrite(commit: Commit, record: JobRecord, condition: PutOptions): FencedWrite {
  const put = markerOf(record);
  const body = markerBody(record, commit);
  const contentType = body.length === 0 ? 'application/octet-stream' : 'application/json';
  const attributes = markerAttributes(commit);
  return { store: commit.deciding.root.store, put, body, options: { ...condition, contentType, attributes } };
}

export interface EarlyMarker {
  readonly write: Signed;
  /** The entry `closing` was stored after the signing. */
  readonly isAnnounced?: true;
  readonly usableUntilMs: number;
}

/** After longer deletions the marker is signed again, so that its signature leaves time for retries. */
const earlyMarkerLifeMs = 2_000;

/**
 * Signs the marker before the outcome is written, so that the marker needs no read of the outcome after the
 * deletions. Without presigning, nothing would bound the time between that write and the marker.
 */
export async function signMarkerEarly(commit: Commit): Promise<EarlyMarker | undefined> {
  const { ctx, deciding, record, fence, published } = commit;
  if (published.isReached || record?.options.successMarker !== true) return undefined;
  if (!deciding.root.store.capabilities.presign) return undefined;
  const usableUntilMs = ctx.clock.monotonicMs() + earlyMarkerLifeMs;
  try {
    return { write: await fence.signAndRenew(markerWrite(commit, record, {})), usableUntilMs };
  } catch (error) {
    if (isSigningQuota(error)) return undefined;
    throw error;
  }
}

/**
 * Lets a small append that has met no sibling announce its marker while its files appear. Any other job
 * would keep its siblings waiting for too long, or would pass for finished before it has deleted its files.
 */
export async function announceMarkerEarly(commit: Commit): Promise<EarlyMarker | undefined> {
  const { turn } = commit;
  if (!isShortCommit(commit) || (await hasSiblings(turn))) return undefined;
  const announcing = signMarkerEarly(commit).then(async (early) => {
    if (early !== undefined) await turn.announceClosing();
    return early && { ...early, isAnnounced: true as const };
  });
  // A job that cannot write its marker is still published, and reports the failure afterwards.
  return announcing.catch(ignoring());
}

/**
 * Writes the marker if the job has one, unless a sibling is still publishing and will write it. The PUT is
 * fenced, so a stalled daemon cannot write the marker of a job that is long done.
 *
 * @param isResumed true if the job was already published when this call resumed it.
 * @returns the outcome as it was before the marker was sent.
 */
export async function writeMarker(
  commit: Commit,
  isResumed: boolean,
  early: EarlyMarker | undefined,
): Promise<Stored<Outcome> | undefined> {
  const { ctx, turn, record, published } = commit;
  if (record?.options.successMarker !== true) return published.current();
  let signed = early !== undefined && ctx.clock.monotonicMs() < early.usableUntilMs ? early.write : undefined;
  // A call that resumes the job must first find out whether a later job has written the marker.
  let condition: PutOptions = isResumed ? ifAbsent(commit.deciding.root) : {};
  const mustLookFirst = isResumed && condition.ifNoneMatch === undefined;
  let mayOnlyCreate = false;
  let stored: Stored<Outcome> | undefined;
  await commit.fence.send({
    writes: () => [signed ?? markerWrite(commit, record, condition)],
    async check() {
      // The outcome's PUT serves as the check only for a signature that preceded it. A retry is signed again.
      const outcome = signed === undefined ? published.current() : published.whenWritten();
      const isAnnounced = signed !== undefined && early?.isAnnounced === true;
      signed = undefined;
      // Siblings that see the announcement wait, at most until the signature expires.
      const besideOutcome = (): Promise<unknown> => (isAnnounced ? turn.listAgain() : turn.announceClosing());
      [stored] = await allDone(outcome, excludesSiblings(record) ? undefined : besideOutcome());
      if (stored?.value.outcome !== 'published') return false;
      if (excludesSiblings(record)) return true;
      // Siblings are judged only after the outcome, or two jobs could each leave the marker to the other.
      const isAlone = isAnnounced && !(await hasSiblings(turn));
      return (isAlone || !(await hasUnfinishedSibling(ctx, turn))) && !(await isDamaged(ctx, turn));
    },
    isNeeded: async () => !mustLookFirst || !(await hasYoungerMarker(commit, record)),
    async recover(error, tries) {
      // The old marker is deleted, so the protected one is a sibling's, or from a try with a lost response.
      if (
        error.kind === 'immutable' &&
        (await commit.deciding.root.store.head(markerOf(record))) !== undefined
      )
        return 'done';
      if (mayOnlyCreate && error.kind === 'precondition-failed') return 'done';
      // A policy may require If-None-Match, and a disk may allow links but no renames.
      if (isRefusal(error) && !mayOnlyCreate && commit.deciding.root.store.capabilities.conditionalPut) {
        mayOnlyCreate = true;
        condition = { ifNoneMatch: '*' };
        return 'retry';
      }
      if (tries >= maxTries || !isStoreError(error, 'precondition-failed', 'conflict')) throw error;
      if (!mayOnlyCreate) condition = {};
      // A resumed job finds its own marker or that of a job that was published later. Keep the later one.
      return isResumed && (await hasYoungerMarker(commit, record)) ? 'done' : 'retry';
    },
  });
  return stored;
}

async function hasYoungerMarker({ deciding }: Commit, job: JobRecord): Promise<boolean> {
  const [marker, publishedMs] = await allDone(deciding.root.store.head(markerOf(job)), deciding.outcomeMs());
  return marker !== undefined && publishedMs !== undefined && marker.lastModifiedMs > publishedMs;
}

export function markerOf({ destination }: Pick<JobRecord, 'destination'>): ObjectRef {
  const { bucket, key } = parseUri(destination, 'destination');
  return { bucket, key: joinKey(key, successMarkerName) };
}
