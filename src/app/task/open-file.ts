import { attributesIn } from '../../core/records/object-attributes.js';
import { CommitterError } from '../../core/errors.js';
import { signHandle } from '../../core/task/handle.js';
import type { PartChecksum } from '../../core/uploads/part-checksum.js';
import { commitbridgeIdName } from '../../core/records/attempt-record.js';
import { datedId, randomIdBytes } from '../../core/uploads/upload-order.js';
import { formatUri } from '../../core/uri.js';
import type { InitiateOptions } from '../../ports/object-store.js';
import { parseAttempt, type AttemptRef } from '../requests/attempt-ref.js';
import { batchLimits, randomHex } from '../context.js';
import { recordDirectoriesOfUpload } from '../directories/new-directories.js';
import { hasRealDirectories } from '../directories/real-directories.js';
import { checkContentType, parseFileUri, type FileRef } from '../requests/file-ref.js';
import { requireAttributesAt } from '../requests/require-attributes.js';
import type { JobRef } from '../records/job-directory.js';
import { refuseUsedToken } from '../records/refuse-used-token.js';
import { explainNameClash } from '../support/store-errors.js';
import type { TaskContext } from './context.js';
import { chooseRoute, type ClientAbilities, type PartRoute } from './part-route.js';
import { planParts, signParts, type PartWishes, type SignedPart } from './sign-parts.js';

export interface OpenFileInput extends ClientAbilities, PartWishes {
  readonly job: JobRef;
  readonly attempt: AttemptRef;
  readonly uri: string;
  readonly partsToSign: number;
  readonly contentType: string;
  readonly firstPartChecksum?: PartChecksum | undefined;
  /** Set by an undo for the copy of an old version, which keeps that version's attributes and short ID. */
  readonly restores?: { readonly like: InitiateOptions['like']; readonly id: string };
}

export interface OpenedFile extends PartRoute {
  readonly file: FileRef;
  /** True if the parts are sized for parallel uploads. */
  readonly parallelParts: boolean;
  readonly signedParts: readonly SignedPart[];
}

/**
 * Opens one file and the files in `others` concurrently, and waits for all of them. The call fails only if
 * the first file fails. Any other file that fails is returned as `undefined`, and the client opens it again
 * later.
 */
export async function openFiles(
  ctx: TaskContext,
  input: OpenFileInput,
  others: readonly Pick<OpenFileInput, 'uri' | 'firstPartChecksum'>[],
  principal: string,
): Promise<{ first: OpenedFile; more: readonly (OpenedFile | undefined)[] }> {
  checkCounts(input.partsToSign, others.length);
  const [first, ...more] = await Promise.allSettled([
    openFile(ctx, input, principal),
    ...others.map(({ uri, firstPartChecksum }) =>
      openFile(ctx, Object.assign({}, input, { uri, firstPartChecksum }), principal),
    ),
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
  ctx: TaskContext,
  input: OpenFileInput,
  principal: string,
): Promise<OpenedFile> {
  const attempt = parseAttempt(input.attempt);
  const job = await ctx.jobs.find(input.job, principal);
  const { uri, store } = parseFileUri(ctx.roots, job, input.uri);
  const root = ctx.roots.resolve(uri, principal);
  const { streamed, partChecksum } = chooseRoute(ctx, root, input);
  if (input.partsToSign < 0 || input.partsToSign > batchLimits.maxSignedParts) {
    throw new CommitterError(
      'INVALID_FIELD',
      `parts_to_sign must be between 0 and ${batchLimits.maxSignedParts}; got ${input.partsToSign}`,
    );
  }
  checkContentType(input.contentType);
  const plan = planParts(ctx, store, streamed, input);
  if (ctx.ledger.hasEnded(job)) refuseUsedToken(job.token, await job.readState());
  await requireAttributesAt(ctx, job, [uri]);
  const { partsAtFinalName = false } = store.capabilities;
  // The repair of an earlier job that writes this name would discard the parts.
  if (partsAtFinalName) await ctx.gates.search(job);
  for (const gate of ctx.gates.of(job)) await gate.beforeWriting([uri]);
  if (partsAtFinalName && (await hasRealDirectories(ctx, uri)))
    await recordDirectoriesOfUpload(ctx, job, uri);

  const { like, id = '' } = input.restores ?? {};
  const commitbridgeId = datedId(
    id + randomHex(ctx.random, randomIdBytes).slice(id.length),
    ctx.clock.nowMs(),
  );
  const uploadId = await store
    .initiate(uri, {
      attributes: attributesIn(uri.bucket, job.record.options.attributes),
      metadata: { [commitbridgeIdName]: commitbridgeId },
      ...(like && { like }),
      ...(streamed && { partBytes: plan.sizeOf(1) }),
      ...(job.record.options.conflictMode === 'replace' && { mayReplaceParent: true }),
      ...(input.contentType === '' ? {} : { contentType: input.contentType }),
    })
    .catch((error: unknown) => {
      throw explainNameClash(error, input.uri);
    });
  const identity = { uploadId, commitbridgeId, ...uri };
  ctx.ledger.add(job, identity, attempt.id);
  const handle = signHandle(job.hmacKey, {
    token: job.token,
    jobAttempt: job.number,
    attempt,
    ...identity,
  });
  const upload = { streamed, partChecksum, ...identity };
  const signedParts = await signParts(ctx, store, plan, upload, 1, input.partsToSign, [
    input.firstPartChecksum,
  ]);
  const file = { uri: formatUri(uri), uploadId, commitbridgeId, handle };
  return { file, streamed, partChecksum, parallelParts: plan.isParallel, signedParts };
}
