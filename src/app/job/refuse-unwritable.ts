import { CommitterError } from '../../core/errors.js';
import type { JobOptions } from '../../core/records/job-record.js';
import { successMarkerName } from '../../core/records/success-marker.js';
import { formatUri, type StoreUri } from '../../core/uri.js';
import { settings, storeKey } from '../../core/text/advice.js';
import { msg, type Message } from '../../core/text/message.js';
import { isStoreError, type StoreErrorKind } from '../../ports/object-store.js';
import type { Root } from '../records/roots.js';
import { deleteNothing } from '../support/delete-nothing.js';
import { allDone, deferFailure } from '../support/map-limit.js';
import { isOutOfSpace } from '../support/store-errors.js';
import type { JobContext } from './context.js';

type Writing = Pick<JobOptions, 'conflictMode' | 'publishManifest' | 'idempotencyKey'>;

/** The results of the checks that change no table, and so may run before a job is known to be new. */
interface EarlyChecks {
  readonly queue: () => Promise<void>;
  readonly output: () => Promise<string[] | undefined>;
  readonly deletion: () => Promise<unknown>;
}

/** Sends the requests of {@link refuseUnwritable}, which reports their failures. */
export async function checkEarly(
  ctx: JobContext,
  root: Root,
  destination: StoreUri,
  { conflictMode, publishManifest }: Writing,
): Promise<EarlyChecks> {
  if (ctx.confirmStaging !== undefined) await ctx.confirmStaging(root);
  if (ctx.startProbe !== undefined) await ctx.startProbe(root);
  // The probe may still be running. A trial is valid only if the store turns out to support its condition.
  const hasCondition = (): boolean => root.store.capabilities.conditionalDelete;
  const [queue, output, tried] = await allDone(
    deferFailure(conflictMode === 'append' ? undefined : ctx.refuseSplitQueue?.(root, destination)),
    deferFailure(ctx.tryOutput?.(root, destination, publishManifest)),
    conflictMode === 'replace' && hasCondition()
      ? deferFailure(deleteNothing(root.store, destination))
      : undefined,
  );
  return {
    queue,
    output,
    deletion: () => (tried && hasCondition() ? tried() : deleteNothing(root.store, destination)),
  };
}

/**
 * Probes the destination, so that a job without write access fails at setup and not hours later. Only an
 * explicit rejection by the store fails the job. Other errors are ignored, because the job itself may never
 * hit them.
 *
 * @returns warnings about missing permissions that the job can do without.
 */
export async function refuseUnwritable(
  ctx: JobContext,
  root: Root,
  destination: StoreUri,
  writing: Writing,
  early?: EarlyChecks,
): Promise<string[]> {
  const { queue, output, deletion } = early ?? (await checkEarly(ctx, root, destination, writing));
  await queue();
  const uri = formatUri(destination);
  const store = root.storeName;
  const advice = ['s3', 'oss', 'gs'].includes(destination.scheme)
    ? msg`; check ${storeKey('credentials', store)} and the bucket's policy, which may also require ${storeKey('encryption', store)}, ${storeKey('acl', store)} or requesterPays`
    : '';
  const [warnings = []] = await allDone(
    refusalOf(output(), ['access-denied', 'invalid'], (storeMessage, hasAdvice) =>
      denied(msg`the store refuses files at ${uri}: ${storeMessage}${hasAdvice ? '' : advice}`),
    ),
    // Without permission to delete, an overwrite would leave the old files next to the new ones.
    refusalOf(
      writing.conflictMode === 'replace' ? deletion() : undefined,
      ['access-denied'],
      (storeMessage) =>
        denied(
          msg`cannot overwrite ${uri}, because the store does not allow files to be deleted there: ${storeMessage}. Grant the delete permission, or append instead`,
        ),
    ),
  );
  if (writing.idempotencyKey !== undefined) ctx.claimPrivateKeys?.(root, destination, writing.idempotencyKey);
  return warnings;
}

/** A commit deletes the old success marker first, so a job that may not delete would fail after its tasks. */
export async function refuseLastingMarker({ store }: Root, destination: StoreUri): Promise<void> {
  await refusalOf(deleteNothing(store, destination, successMarkerName), ['access-denied'], (storeMessage) =>
    denied(
      msg`cannot write to ${formatUri(destination)}, because the commit must delete the old _SUCCESS there, and the store does not allow that: ${storeMessage}. Allow that, or have that file deleted once and then always use ${settings.skipSuccessMarker}`,
    ),
  );
}

async function refusalOf<T>(
  trial: Promise<T> | undefined,
  kinds: readonly StoreErrorKind[],
  refuse: (storeMessage: Message, hasAdvice: boolean) => CommitterError,
): Promise<T | undefined> {
  try {
    return await trial;
  } catch (error) {
    if (!isStoreError(error) || error.kind === 'no-credentials' || isOutOfSpace(error)) throw error;
    const { code, hasAdvice = false } = error.details;
    // A response without an error code may come from a proxy and not from the store.
    if (kinds.includes(error.kind) && (code !== undefined || hasAdvice)) throw refuse(error, hasAdvice);
    return undefined;
  }
}

function denied(message: Message): CommitterError {
  return new CommitterError('STORE_ACCESS_DENIED', message);
}
