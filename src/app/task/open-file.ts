import { CommitterError } from '../../core/errors.js';
import { signHandle } from '../../core/handle.js';
import { commitbridgeIdName } from '../../core/records/attempt-record.js';
import { formatUri } from '../../core/uri.js';
import { parseAttempt, type AttemptRef } from '../requests/attempt-ref.js';
import { batchLimits, randomHex, type AppContext } from '../context.js';
import { checkContentType, parseFileUri, type FileRef } from '../requests/file-ref.js';
import { requireAttributesAt } from '../requests/require-attributes.js';
import type { JobRef } from '../records/job-directory.js';
import { refuseUsedToken } from '../records/refuse-used-token.js';
import { isDirect } from '../records/roots.js';
import { planParts, requireDirect, signParts, type SignedPart } from './sign-parts.js';

export interface OpenFileInput {
  readonly job: JobRef;
  readonly attempt: AttemptRef;
  readonly uri: string;
  readonly partsToSign: number;
  readonly contentType: string;
  /** The part size that the client asks for. By default the daemon chooses. */
  readonly partBytes?: number;
  /** When the client is willing to stream parts through the daemon. By default it never streams. */
  readonly stream?: 'always' | 'where needed' | undefined;
}

export interface OpenedFile {
  readonly file: FileRef;
  readonly streamed: boolean;
  readonly signedParts: readonly SignedPart[];
}

/**
 * Opens one file and the files in `moreUris` concurrently, and waits for all of them. The call fails only if
 * the first file fails. Any other file that fails is returned as `undefined`, and the client opens it again
 * later.
 */
export async function openFiles(
  ctx: AppContext,
  input: OpenFileInput,
  moreUris: readonly string[],
  principal: string,
): Promise<{ first: OpenedFile; more: readonly (OpenedFile | undefined)[] }> {
  checkCounts(input.partsToSign, moreUris.length);
  const [first, ...more] = await Promise.allSettled([
    openFile(ctx, input, principal),
    ...moreUris.map((uri) => openFile(ctx, Object.assign({}, input, { uri }), principal)),
  ]);
  if (first.status === 'rejected') throw first.reason;
  return {
    first: first.value,
    more: more.map((each) => (each.status === 'fulfilled' ? each.value : undefined)),
  };
}

function checkCounts(partsToSign: number, moreUris: number): void {
  const { maxMoreUris, maxSignedParts } = batchLimits;
  if (moreUris > maxMoreUris)
    throw new CommitterError(
      'INVALID_FIELD',
      `more_uris accepts at most ${maxMoreUris} URIs; got ${moreUris}`,
    );
  if (moreUris > 0 && partsToSign * (1 + moreUris) > maxSignedParts) {
    throw new CommitterError(
      'INVALID_FIELD',
      `one call can sign at most ${maxSignedParts} parts, but this call asks for ${partsToSign} (parts_to_sign) for each of ${1 + moreUris} files`,
    );
  }
}

export async function openFile(
  ctx: AppContext,
  input: OpenFileInput,
  principal: string,
): Promise<OpenedFile> {
  const attempt = parseAttempt(input.attempt);
  const job = await ctx.jobs.find(input.job, principal);
  const { uri, store } = parseFileUri(ctx.roots, job, input.uri);
  const root = ctx.roots.resolve(uri, principal);
  // AWS rejects a Content-MD5 that is not signed, so only the daemon can send a part that needs one.
  const needsStream = !isDirect(root) || store.capabilities.partsNeedMd5;
  const streamed = input.stream === 'always' || (input.stream === 'where needed' && needsStream);
  if (!streamed) requireDirect(root);
  if (input.partsToSign < 0 || input.partsToSign > batchLimits.maxSignedParts) {
    throw new CommitterError(
      'INVALID_FIELD',
      `parts_to_sign must be between 0 and ${batchLimits.maxSignedParts}; got ${input.partsToSign}`,
    );
  }
  checkContentType(input.contentType);
  const plan = planParts(ctx, store, streamed, input.partBytes);
  if (ctx.ledger.hasEnded(job)) refuseUsedToken(job.token, await job.readState());
  await requireAttributesAt(ctx, job, [uri]);

  const commitbridgeId = randomHex(ctx.random, 16);
  const uploadId = await store.initiate(uri, {
    attributes: job.record.options.attributes,
    metadata: { [commitbridgeIdName]: commitbridgeId },
    ...(streamed && { partBytes: plan.sizeOf(1) }),
    ...(job.record.options.conflictMode === 'replace' && { mayReplaceParent: true }),
    ...(input.contentType === '' ? {} : { contentType: input.contentType }),
  });
  const identity = { uploadId, commitbridgeId, ...uri };
  ctx.ledger.add(job, identity);
  const handle = signHandle(job.hmacKey, {
    token: job.token,
    jobAttempt: job.number,
    attempt,
    ...identity,
  });
  const signedParts = await signParts(ctx, store, plan, { streamed, ...identity }, 1, input.partsToSign);
  const file = { uri: formatUri(uri), uploadId, commitbridgeId, handle };
  return { file, streamed, signedParts };
}
