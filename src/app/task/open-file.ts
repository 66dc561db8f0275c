import { CommitterError } from '../../core/errors.js';
import { signHandle } from '../../core/handle.js';
import { commitbridgeIdName } from '../../core/records/attempt-record.js';
import { formatUri } from '../../core/uri.js';
import { parseAttempt, type AttemptRef } from '../requests/attempt-ref.js';
import { batchLimits, randomHex, type AppContext } from '../context.js';
import { checkContentType, parseFileUri, type FileRef } from '../requests/file-ref.js';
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
  /** The size that the client wants parts to have; by default the daemon's own. */
  readonly partBytes?: number;
  /** When the client sends parts through the daemon; by default never. */
  readonly stream?: 'always' | 'where needed' | undefined;
}

export async function openFile(
  ctx: AppContext,
  input: OpenFileInput,
  principal: string,
): Promise<{ file: FileRef; streamed: boolean; signedParts: readonly SignedPart[] }> {
  const attempt = parseAttempt(input.attempt);
  const job = await ctx.jobs.find(input.job, principal);
  const { uri, store } = parseFileUri(ctx.roots, job, input.uri);
  const root = ctx.roots.resolve(uri, principal);
  const streamed = input.stream === 'always' || (input.stream === 'where needed' && !isDirect(root));
  if (!streamed) requireDirect(root);
  if (input.partsToSign < 0 || input.partsToSign > batchLimits.maxSignedParts) {
    throw new CommitterError(
      'INVALID_FIELD',
      `parts_to_sign must be 0 to ${batchLimits.maxSignedParts}; got ${input.partsToSign}`,
    );
  }
  checkContentType(input.contentType);
  const plan = planParts(ctx, store, streamed, input.partBytes);
  if (ctx.ledger.hasEnded(job)) refuseUsedToken(job.token, await job.readState());

  const commitbridgeId = randomHex(ctx.random, 16);
  const uploadId = await store.initiate(uri, {
    metadata: { [commitbridgeIdName]: commitbridgeId },
    ...(streamed && { partBytes: plan.sizeOf(1) }),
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
