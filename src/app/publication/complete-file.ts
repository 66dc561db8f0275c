import type { ObjectAttributes } from '../../core/records/object-attributes.js';
import { CommitterError } from '../../core/errors.js';
import { uriOf, type PendingFile } from '../../core/records/attempt-record.js';
import {
  isStoreError,
  type CompleteOptions,
  StoreError,
  type CallOptions,
  type ObjectHead,
  type ObjectStore,
} from '../../ports/object-store.js';
import { patiently, type AppContext } from '../context.js';
import { mayBeOpen } from '../uploads/is-open.js';
import { isMadeBy } from '../records/is-made-by.js';
import { sameEtag } from '../records/record-set.js';
import { discardedInConflict, unusableUpload } from './foreign-object.js';

const maxConflicts = 5;

/** When a Complete uses `If-None-Match: *`: never, whenever the store supports it, or only if it is cheap there. */
export type AskForAbsence = 'no' | 'must' | 'cheaply';

export interface Completion {
  /** The plan overwrites objects, so other jobs write the same keys. */
  readonly reusesNames: boolean;
  readonly absence: AskForAbsence;
  /** An object existed at the key when the plan was made. */
  readonly replaces: boolean;
  /** Another call may have sent the same Complete, and that request may still be in flight. */
  readonly isRepeated: boolean;
  readonly attributes?: ObjectAttributes | undefined;
}

/** Why the store does not accept an intact upload. */
export type Rejection =
  /** Another writer has created an object at a key that was free. */
  | 'foreign'
  /** The key was written or deleted after the upload began (see upload-order.ts). */
  | 'outranked'
  /** The store says that the key is taken, but shows no object there. */
  | 'obstructed';

/**
 * Completes one upload. An ambiguous response is resolved with a HEAD: if the object has the upload's commitbridge-id,
 * the Complete succeeded, whatever the response said.
 *
 * @throws CommitterError FOREIGN_OBJECT if the upload can never produce the object.
 */
export async function completeFile(
  ctx: AppContext,
  file: PendingFile,
  how: Completion,
): Promise<'published' | Rejection> {
  const { reusesNames, absence, replaces, isRepeated, attributes } = how;
  const store = ctx.roots.storeOf(file);
  let mayBeInFlight = isRepeated;
  const call = { onRepeat: () => void (mayBeInFlight = true), ...patiently(ctx) };
  const { conditionalComplete, dearConditionalComplete } = store.capabilities;
  const isWorthIt = absence === 'must' || (absence === 'cheaply' && !dearConditionalComplete);
  const conditional = isWorthIt && conditionalComplete;
  const options: CompleteOptions = { attributes, ...(conditional ? { ifNoneMatch: '*' } : {}) };
  const parts = file.etags.map((etag, index) => ({ partNumber: index + 1, etag }));
  // versitygw responds 200 to a Complete of a missing upload, with the ETag of the existing object. Remember that ETag
  // to detect this.
  const before = replaces && !conditional ? await store.head(file, call) : undefined;
  if (isMadeBy(before, file)) return 'published';
  let conflict: StoreError | undefined;
  for (let tries = 1; ; tries++) {
    try {
      const { etag } = await store.complete(file, parts, options, call);
      const isNew = before === undefined || !sameEtag(before.etag, etag);
      const { ranksUploadsByStart } = store.capabilities;
      // The plain Complete of an outranked upload returns 200 too. On a store that is not known to do that, only a job
      // that reuses file names pays for the check.
      const mayBeDropped = !conditional && (ranksUploadsByStart || reusesNames);
      if (isNew && !mayBeInFlight && !mayBeDropped) return 'published';
      const found = await awaitChange(ctx, file, before, mayBeInFlight);
      if (isMadeBy(found, file)) return 'published';
      if (ranksUploadsByStart) return found === undefined || replaces ? 'outranked' : 'foreign';
      // The Complete succeeded, and another writer has overwritten the object since.
      if (isNew && found !== undefined) return 'published';
      if (isNew && !mayBeInFlight) return 'outranked';
      throw unusableUpload(file, before);
    } catch (error) {
      // A store is probed on its first request, which may just have shown that it has no conditional Complete.
      if (isStoreError(error, 'unsupported') && conditional && !store.capabilities.conditionalComplete)
        return completeFile(ctx, file, how);
      // If two Completes of one upload overlap, some stores respond 404 or 400 even though the object is correct.
      if (
        !isStoreError(
          error,
          'no-such-upload',
          'not-found',
          'precondition-failed',
          'conflict',
          'immutable',
          'invalid-parts',
          'invalid',
        )
      ) {
        throw error;
      }
      if (isStoreError(error, 'conflict')) conflict = error;
      const found = await store.head(file, call);
      if (isMadeBy(found, file)) return 'published';
      const isTransient = isStoreError(error, 'precondition-failed', 'conflict') || mayBeFromProxy(error);
      if (found !== undefined && conditional && isTransient && !mayBeFromProxy(error)) return 'foreign';
      // S3 may discard an upload when it responds 409.
      if (conflict !== undefined && isStoreError(error, 'no-such-upload', 'not-found'))
        throw discardedInConflict(file, conflict);
      if (conditional && tries === maxConflicts) {
        if (isStoreError(error, 'conflict')) return 'outranked';
        if (isStoreError(error, 'precondition-failed')) return 'obstructed';
      }
      if (!isTransient || tries === maxConflicts) return settle(store, file, found, error, call);
      // Either the response was a 409 or the conflicting object is gone again. The upload may still exist, so retry.
      await ctx.clock.sleep(50 * 2 ** tries * (0.5 + ctx.random.fraction() / 2));
    }
  }
}

/**
 * Classifies a failed Complete that will not be retried. Data is lost only if the upload is gone or its parts are
 * invalid. After any other error the commit can succeed once the cause is fixed.
 */
async function settle(
  store: ObjectStore,
  file: PendingFile,
  found: ObjectHead | undefined,
  error: StoreError,
  call: CallOptions,
): Promise<'published'> {
  if (mayBeFromProxy(error)) throw unavailable(error);
  if (isStoreError(error, 'no-such-upload', 'not-found', 'invalid-parts'))
    throw unusableUpload(file, found, error);
  if (!(await mayBeOpen(store, file, call))) {
    // A concurrent Complete of the same upload may have finished since the last HEAD.
    const now = await store.head(file, call);
    if (isMadeBy(now, file)) return 'published';
    throw unusableUpload(file, now, error);
  }
  throw isStoreError(error, 'invalid', 'immutable') ? refused(file, error) : error;
}

/** An HTTP error without a store error code may come from a proxy, so it says nothing about the upload. */
function mayBeFromProxy({ kind, details }: StoreError): boolean {
  return kind === 'invalid' && details.status !== undefined && details.code === undefined;
}

function unavailable({ message, details }: StoreError): StoreError {
  return new StoreError('unavailable', message, details);
}

const firstPollMs = 50;
const maxPollMs = 5_000;

/**
 * Returns the object that has replaced `before`, if there is one.
 *
 * versitygw responds 200 to a Complete immediately if another Complete of the same
 * upload is still assembling the object, and a file must not count as published before it can be read.
 */
async function awaitChange(
  ctx: AppContext,
  file: PendingFile,
  before: ObjectHead | undefined,
  mayBeInFlight: boolean,
): Promise<ObjectHead | undefined> {
  const store = ctx.roots.storeOf(file);
  const patienceMs = ctx.options.patienceMs ?? ctx.options.requestBoundMs;
  // If the store drops outranked uploads, that is the likely reason for a missing object, and no wait will help.
  const limitMs = store.capabilities.ranksUploadsByStart ? Math.min(patienceMs, maxPollMs) : patienceMs;
  const endMs = ctx.clock.monotonicMs() + limitMs;
  for (let waitMs = firstPollMs; ; waitMs = Math.min(2 * waitMs, maxPollMs)) {
    const found = await store.head(file, patiently(ctx));
    if (found !== undefined && (isMadeBy(found, file) || !sameEtag(before?.etag, found.etag))) return found;
    if (!mayBeInFlight || ctx.clock.monotonicMs() + waitMs > endMs) return undefined;
    await ctx.clock.sleep(waitMs);
  }
}

function refused(file: PendingFile, cause: StoreError): CommitterError {
  const likely =
    " (check the bucket's encryption key, its policy, and any retention policy on the existing object)";
  return new CommitterError(
    'STORE_ACCESS_DENIED',
    `the store refuses to complete ${uriOf(file)}: ${cause.message}. The upload still exists, so no data is lost. Fix the cause${cause.details.hasAdvice === true ? '' : likely}, then commit the job again`,
    { cause },
  );
}
