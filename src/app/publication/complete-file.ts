import { CommitterError } from '../../core/errors.js';
import { commitbridgeIdName, uriOf, type PendingFile } from '../../core/records/attempt-record.js';
import { sameEtag } from '../../core/records/etag.js';
import {
  completeVerdict,
  type CompleteError,
  type CompleteFacts,
  type CompleteResponse,
  type Rejection,
} from '../../core/uploads/complete-verdict.js';
import { msg, type Text } from '../../core/text/message.js';
import {
  isStoreError,
  StoreError,
  type CallOptions,
  type CompleteOptions,
  type ObjectHead,
} from '../../ports/object-store.js';
import type { FencedStore } from '../../ports/signed-writes.js';
import { patiently } from '../context.js';
import type { RecordsContext } from '../records/context.js';
import { isMadeBy } from '../records/is-made-by.js';
import { headOrList } from '../support/heads.js';
import type { Fence } from '../turn/fence.js';
import { mayBeOpen } from '../uploads/open-uploads.js';

const maxTries = 5;
const firstPollMs = 50;
const maxPollMs = 5_000;

export interface Completion extends Readonly<Pick<CompleteFacts, 'replaces' | 'reusesNames'>> {
  /** When the Complete has `If-None-Match: *`: never, if the store supports it, or only if it is cheap. */
  readonly absence: 'no' | 'must' | 'cheaply';
  /** Another call may have sent the same Complete, and that request may still be in flight. */
  readonly isRepeated: boolean;
  readonly fence: Fence;
  readonly attributes?: CompleteOptions['attributes'];
}

/**
 * Completes one upload, by doing what {@link completeVerdict} says until it gives a result.
 *
 * If a response is lost, the store client sends the Complete again, or else the call that resumes the job
 * does. Either sets `mayBeInFlight`. The verdict then checks even a 200 with a HEAD, as it always does a 404,
 * 409 or 412.
 *
 * @throws CommitterError FOREIGN_OBJECT if the upload can never produce the object.
 */
export async function completeFile(
  ctx: RecordsContext,
  file: PendingFile,
  how: Completion,
): Promise<'published' | Rejection> {
  const upload = new Upload(ctx, file, how);
  if (how.replaces && (await upload.isPublishedAlready())) return 'published';
  await upload.complete();
  for (;;) {
    const verdict = completeVerdict(upload.facts);
    if (verdict === 'head') await upload.head();
    else if (verdict === 'await object') await upload.awaitObject().catch(upload.noteFailure.bind(upload));
    else if (verdict === 'check upload') await upload.checkUpload();
    else if (verdict === 'retry') await upload.retry();
    else if (verdict === 'start again') return completeFile(ctx, file, how);
    else return upload.end(verdict);
  }
}

const responses: Partial<Record<StoreError['kind'], CompleteResponse>> = {
  'no-such-upload': 'no-such-upload',
  'not-found': 'no-such-upload',
  'precondition-failed': 'precondition-failed',
  conflict: 'conflict',
  'invalid-parts': 'invalid-parts',
  invalid: 'refused',
  immutable: 'refused',
  unsupported: 'unsupported',
};

/** Sends the requests for one upload, and collects what they show. */
class Upload {
  readonly facts: CompleteFacts;
  readonly #store: FencedStore;
  readonly #call: CallOptions;
  #tries = 0;
  /** Until when the store may be working on a Complete that it has not answered. */
  #runsUntilMs = -Infinity;
  #oldEtag: string | undefined;
  #completedEtag: string | undefined;
  #error: StoreError | undefined;
  #conflict: StoreError | undefined;

  constructor(
    private readonly ctx: RecordsContext,
    private readonly file: PendingFile,
    private readonly how: Completion,
  ) {
    this.#store = ctx.roots.storeOf(file);
    this.#call = { onRepeat: () => void (this.facts.mayBeInFlight = true), ...patiently(ctx) };
    const { conditionalComplete, dearConditionalComplete, ranksUploadsByStart } = this.#store.capabilities;
    const isWorthIt = how.absence === 'must' || (how.absence === 'cheaply' && !dearConditionalComplete);
    this.facts = {
      response: 'other-error',
      found: 'unknown',
      upload: 'unknown',
      isConditional: isWorthIt && conditionalComplete,
      mayBeInFlight: how.isRepeated,
      isUnanswered: false,
      hadConflict: false,
      isLastTry: false,
      replaces: how.replaces,
      reusesNames: how.reusesNames,
      conditionalComplete,
      ranksUploadsByStart,
    };
  }

  /** Also remembers the ETag of the old object, to tell later whether the Complete has changed anything. */
  async isPublishedAlready(): Promise<boolean> {
    const found = await headOrList(this.#store, this.file, this.#call);
    this.#oldEtag = found?.etag;
    return isMadeBy(found, this.file);
  }

  async complete(): Promise<void> {
    const { file, facts } = this;
    const { attributes, fence } = this.how;
    const options: CompleteOptions = facts.isConditional ? { attributes, ifNoneMatch: '*' } : { attributes };
    const parts = file.etags.map((etag, index) => ({ partNumber: index + 1, etag }));
    const call = { onRepeat: (error: unknown) => this.#noteRepeat(error), ...patiently(this.ctx) };
    facts.isLastTry = ++this.#tries === maxTries;
    try {
      const { etag } = await fence.complete(this.#store, file, parts, options, call);
      this.#completedEtag = etag;
      this.#note(sameEtag(this.#oldEtag, etag) ? 'ok-old-etag' : 'ok');
    } catch (error) {
      this.noteFailure(error);
    }
  }

  async retry(): Promise<void> {
    await this.ctx.clock.sleep(50 * 2 ** this.#tries * (0.5 + this.ctx.random.fraction() / 2));
    await this.complete();
  }

  async head(call = this.#call, ignoredEtag?: string): Promise<void> {
    const found = await headOrList(this.#store, this.file, call);
    // Without the metadata, only the ETag that the Complete returned can show whose object this is.
    if (found?.denial !== undefined && !sameEtag(this.#completedEtag, found.etag)) throw found.denial;
    if (found?.denial !== undefined || this.#isOwn(found)) this.facts.found = 'own';
    else this.facts.found = found === undefined || sameEtag(ignoredEtag, found.etag) ? 'nothing' : 'other';
  }

  /** Checks for an object that has replaced the old one. Polls for it if another Complete may be running. */
  async awaitObject(): Promise<void> {
    const { ctx, facts } = this;
    const patienceMs = ctx.options.patienceMs ?? ctx.options.requestBoundMs;
    // If the store drops outranked uploads, that is the likely cause of a missing object, so do not wait
    // long.
    const limitMs = facts.ranksUploadsByStart ? Math.min(patienceMs, maxPollMs) : patienceMs;
    const endMs = this.#error === undefined ? ctx.clock.monotonicMs() + limitMs : this.#runsUntilMs;
    for (let waitMs = firstPollMs; ; waitMs = Math.min(2 * waitMs, maxPollMs)) {
      await this.head(patiently(ctx), this.#oldEtag);
      if (facts.found !== 'nothing' || !facts.mayBeInFlight || ctx.clock.monotonicMs() + waitMs > endMs)
        return;
      await ctx.clock.sleep(waitMs);
    }
  }

  async checkUpload(): Promise<void> {
    this.facts.upload = (await mayBeOpen(this.#store, this.file, this.#call)) ? 'open' : 'closed';
    // A concurrent Complete of the same upload may have finished since the last HEAD.
    if (this.facts.upload === 'closed') await this.head();
  }

  end(verdict: 'published' | Rejection | CompleteError): 'published' | Rejection {
    if (verdict === 'published') return verdict;
    if (verdict === 'foreign' || verdict === 'outranked' || verdict === 'obstructed') return verdict;
    const cause = verdict === 'discarded' ? this.#conflict : this.#error;
    const isKeyTaken = cause === undefined ? this.#oldEtag !== undefined : this.facts.found === 'other';
    throw completeError(verdict, this.file, isKeyTaken, cause);
  }

  noteFailure(error: unknown): void {
    if (!isStoreError(error)) throw error;
    const { kind, details } = error;
    if (kind === 'conflict') this.#conflict = error;
    const mayBeFromProxy = kind === 'invalid' && details.status !== undefined && details.code === undefined;
    this.#note(mayBeFromProxy ? 'proxy-error' : (responses[kind] ?? 'other-error'), error);
  }

  /** A gateway may drop the metadata. The new ETag that the Complete returned then identifies the object. */
  #isOwn(found: ObjectHead | undefined): boolean {
    if (found === undefined || commitbridgeIdName in found.metadata) return isMadeBy(found, this.file);
    return this.facts.response === 'ok' && sameEtag(this.#completedEtag, found.etag);
  }

  #noteRepeat(error: unknown): void {
    const { facts, ctx } = this;
    facts.mayBeInFlight = true;
    if (!isStoreError(error, 'unavailable', 'timeout') || error.details.isOfCredentials === true) return;
    const { status, code } = error.details;
    // A gateway that has lost the store's answer sends one of these statuses, or any other without a code.
    if (code !== undefined && ![undefined, 502, 504].includes(status)) return;
    facts.isUnanswered = true;
    this.#runsUntilMs = ctx.clock.monotonicMs() + (ctx.options.completeMs ?? ctx.options.requestBoundMs);
  }

  #note(response: CompleteResponse, error?: StoreError): void {
    const { facts } = this;
    this.#error = error;
    facts.response = response;
    facts.found = 'unknown';
    facts.hadConflict = this.#conflict !== undefined;
    // The first request to a store probes it, which can change its capabilities.
    facts.conditionalComplete = this.#store.capabilities.conditionalComplete;
    facts.ranksUploadsByStart = this.#store.capabilities.ranksUploadsByStart;
  }
}

/**
 * Returns the error for a verdict.
 *
 * @param cause is `undefined` only if the store responded 200 for an upload that is gone.
 */
function completeError(
  verdict: CompleteError,
  file: PendingFile,
  isKeyTaken: boolean,
  cause?: StoreError,
): Error {
  const upload = `the upload ${file.uploadId} of ${uriOf(file)}`;
  const lost = (text: Text): Error => new CommitterError('FOREIGN_OBJECT', text, { cause });
  if (verdict === 'gone' || cause === undefined) {
    const atKey = isKeyTaken
      ? "the object there is another writer's. Either that writer replaced this job's file, or something else aborted the upload"
      : 'there is no object there. Something else aborted the upload';
    return lost(
      `${upload} is gone, and ${atKey}. Check for a lifecycle rule that aborts uploads too early, an S3A committer in the same directory (set fs.s3a.committer.abort.pending.uploads=false for it), fs.s3a.multipart.purge, and cleanup tools`,
    );
  }
  switch (verdict) {
    case 'discarded':
      return lost(
        msg`the store discarded ${upload}, because another writer wrote that key at the same time: ${cause}. Make sure that only one job writes this key`,
      );
    case 'bad parts':
      return lost(
        msg`the store refuses the parts of ${upload}: ${cause}. The task reported wrong part ETags or sizes, or a part was uploaded again after the task had committed`,
      );
    case 'refused': {
      const likely =
        " (check the bucket's encryption key, its policy, and any retention policy on the existing object)";
      const text = msg`the store refuses to complete ${uriOf(file)}: ${cause}. The upload still exists, so no data is lost. Fix the cause${cause.details.hasAdvice === true ? '' : likely}, then commit the job again`;
      return new CommitterError('STORE_ACCESS_DENIED', text, { cause });
    }
    case 'unavailable':
      return new StoreError('unavailable', cause, cause.details);
    case 'rethrow':
      return cause;
  }
}
