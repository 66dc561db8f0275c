import { CommitterError, msg } from '../../core/errors.js';
import { parseSetupId } from '../../core/ids.js';
import { checkIdempotencyKey } from '../../core/job/idempotency-key.js';
import type { OverlapGuard } from '../../core/job/overlapping-runs.js';
import { deletionsOf, type OwnDeletion } from '../../core/job/own-deletions.js';
import { replacementOf } from '../../core/job/replacement.js';
import { readOf, type ReadAge } from '../../core/job/stale-read.js';
import {
  forbidsOverwrites,
  setupFingerprint,
  type JobOptions,
  type JobRecord,
} from '../../core/records/job-record.js';
import { protocolVersion } from '../../core/protocol-version.js';
import { keyWarnings } from '../../core/job/setup-warnings.js';
import { describeWriter } from '../../core/job/writer-protection.js';
import { inHadoop, settings } from '../../core/text/advice.js';
import { formatUri, isWithin, parseUri, schemeOf, type StoreUri } from '../../core/uri.js';
import { repairCommand } from '../../core/text/job-command.js';
import type { ObjectHead } from '../../ports/object-store.js';
import { unfenced } from '../../ports/signed-writes.js';
import { inTime, isoNow } from '../context.js';
import { markerOf } from '../publication/success-marker.js';
import { JobAttempt } from '../records/job-attempt.js';
import { listAttempts, refuseOthersJob, type JobRef } from '../records/job-directory.js';
import { Job } from '../records/job.js';
import { refuseRepeatedSetup } from '../records/refuse-used-token.js';
import { removeUnchanged } from '../records/remove-unchanged.js';
import { stagingName, type Root } from '../records/roots.js';
import { Predecessors } from '../repair/repair-first.js';
import { applyDeletions } from '../reruns/apply-deletions.js';
import { checkRerun } from '../reruns/check-rerun.js';
import { allDone, deferFailure } from '../support/map-limit.js';
import { refuseUnfitAttributes, requireAttributes } from '../requests/require-attributes.js';
import { recoverSkippedTasks } from '../task/skipped-tasks.js';
import { chooseRecordMode } from '../task-records/modes.js';
import { checkConflictScope, checkReplaceHidden, refuseWideOverwrite } from './check-conflict-options.js';
import type { RerunAnswer } from './commit-job.js';
import type { JobContext } from './context.js';
import { refuseEarlyAbort } from './early-abort.js';
import { appendsToFile, isNewDestination, wasNoFile } from './new-destination.js';
import { checkEarly, refuseLastingMarker, refuseUnwritable } from './refuse-unwritable.js';
import { endPredecessors } from './repair-destination.js';
import { supersedeEarlierAttempts } from './supersede-earlier-attempts.js';

export interface SetupJobInput {
  readonly job: JobRef;
  readonly setupId: string;
  readonly options: JobOptions;
  readonly description: string;
  readonly protocolVersion: number;
  readonly mayGroupRecords?: boolean | undefined;
  readonly allowWideOverwrite?: boolean | undefined;
  readonly replacesBlindly?: boolean | undefined;
  readonly readAge?: ReadAge | undefined;
  readonly writeName?: string | undefined;
  readonly ownDeletions?: readonly OwnDeletion[] | undefined;
  readonly overlapGuard?: OverlapGuard | undefined;
  /** The framework does not call RecoverTask for the tasks whose names begin with this text. */
  readonly skippedTaskPrefix?: string | undefined;
  /** How long the call may wait for the repair of other jobs. */
  readonly patienceMs?: number;
  /** Ends the job's waits for such a repair, in this call and in later ones. */
  readonly isCancelled?: () => boolean;
}

interface SetupAnswer extends RerunAnswer {
  readonly token: string;
  readonly recoveredSkippedTasks: boolean;
  readonly warnings: string[];
}

export async function setupJob(
  ctx: JobContext,
  input: SetupJobInput,
  principal: string,
): Promise<SetupAnswer> {
  const address = ctx.jobs.address(input.job, principal);
  const setupId = parseSetupId(input.setupId);
  refuseUnsupported(input);
  checkIdempotencyKey(input.options.idempotencyKey);
  const read = readOf(input.readAge, ctx.clock.monotonicMs());
  const deletions = deletionsOf(input.ownDeletions ?? [], ctx.clock.monotonicMs());
  const options = chooseRecordMode(input.options, address.jobAttempt, input.mayGroupRecords);
  checkReplaceHidden(input.options);
  // A client of an earlier protocol version cannot ask for the exception.
  if (input.allowWideOverwrite !== true && input.protocolVersion >= 4)
    refuseWideOverwrite(address, input.options, ctx.options.homeKey);
  checkConflictScope(ctx.roots, address.destination, input.options, principal);
  const [token] = address.tokens;
  if (token === undefined || address.tokens.length !== 1) {
    throw new CommitterError('INVALID_FIELD', 'SetupJob requires exactly one token in job.tokens');
  }
  const { root, jobAttempt } = address;
  const attempt = new JobAttempt(root, token, jobAttempt);
  const newcomer = { root, token, destination: address.destination, isCancelled: input.isCancelled };
  const destination = formatUri(address.destination);
  const findMarker = async (): Promise<ObjectHead | undefined> =>
    mayPublishNothing(options) ? undefined : root.store.head(markerOf({ destination }));
  const [known, isOntoFile, { predecessors, leases }, checks, earlyMarker, isNew, isNoFile] = await allDone(
    listAttempts(attempt),
    appendsToFile(root, address.destination, input.options),
    Predecessors.find(ctx, newcomer),
    jobAttempt === 0 ? checkEarly(ctx, root, address.destination, options) : undefined,
    jobAttempt === 0 ? deferFailure(findMarker()) : findMarker,
    isNewDestination(attempt, address.destination, options, input.overlapGuard),
    wasNoFile(attempt, address.destination, options),
  );
  refuseUnfitStaging(root);
  // Check the destination only on a job's first SetupJob. The commit handles anything that appears later.
  const isFirst = known.length === 0;
  refuseUnfitDestination(root, address.destination, input.options, isFirst && isOntoFile);
  await refuseOthersJob(attempt, { principal, destination }, known);
  if (known.includes(jobAttempt)) refuseRepeatedSetup(token, await attempt.readState());

  const missingRights = isFirst
    ? await refuseUnwritable(ctx, root, address.destination, options, checks)
    : [];
  if (!known.includes(jobAttempt))
    await requireAttributes(ctx, root, address.destination, input.options.attributes);

  await endPredecessors(ctx, predecessors, input.options, input.patienceMs);
  const adopts = await supersedeEarlierAttempts(ctx, attempt);
  const key = options.idempotencyKey;
  const reloads = adopts === undefined ? await applyDeletions(ctx, address, key, deletions) : undefined;
  const writeName = key === undefined ? undefined : input.writeName;
  // An attempt that adopts a commit would find its own receipt.
  const committedBy =
    adopts === undefined ? await checkRerun(ctx, address, { key, writeName, reloads }, read) : undefined;
  // A predecessor or its repair may have written the marker since the first round.
  const readMarker = predecessors.length === 0 ? earlyMarker : findMarker;
  // Read the marker before writing job.json. A later marker may be this job's own, and must be kept.
  // A marker in a new destination is an overlapping run's, and must be kept too.
  const oldMarker = adopts === undefined && !isNew ? await readMarker() : undefined;
  const removesMarker = oldMarker !== undefined && removesMarkerEarly(input, address.destination, oldMarker);
  const record: JobRecord = {
    token,
    jobAttempt,
    destination,
    setupId,
    fingerprint: setupFingerprint(destination, input.options, input.description),
    principal,
    options,
    hmacKey: Buffer.from(ctx.random.bytes(32)).toString('base64'),
    adopts,
    committedBy,
    writeName,
    reloads,
    destinationWasNew: isNew ? true : undefined,
    destinationWasAbsent: isNew && input.overlapGuard?.destinationWasAbsent === true ? true : undefined,
    destinationWasNoFile: isNoFile ? true : undefined,
    manifestScheme: input.options.publishManifest && schemeOf(input.job.destination),
    description: input.description,
    createdAt: isoNow(ctx.clock),
    retention: ctx.options.retention,
    writerProtection: describeWriter(
      root,
      options.allowOtherLocations ? ctx.roots.writableBy(principal) : [],
    ),
  };
  const [created] = await allDone(
    attempt.createJob(record),
    // An overwrite has had this test already.
    oldMarker && options.conflictMode === 'append'
      ? refuseLastingMarker(root, address.destination)
      : undefined,
  );
  if (created.status === 'exists') {
    refuseOtherDriver(ctx, created.value, record);
    refuseRepeatedSetup(token, await attempt.readState());
  }
  await refuseEarlyAbort(ctx, attempt, principal);
  const job = new Job(root, created.value);
  if (removesMarker && job.record.adopts === undefined)
    await removeUnchanged(unfenced(root.store), markerOf(record), oldMarker.etag, inTime(ctx));
  const recoveredSkippedTasks = await recoverSkippedTasks(ctx, job, input.skippedTaskPrefix);

  ctx.gates.set(job, predecessors);
  ctx.jobs.remember(address, job);
  ctx.onSetUp?.(root, leases);
  ctx.logger.info('job set up', {
    job: token,
    job_attempt: jobAttempt,
    destination,
    replay: created.status === 'exists',
  });
  const warnings = [...missingRights, ...keyWarnings(stagingName(root), job.record)];
  return {
    token,
    recoveredSkippedTasks,
    warnings,
    ...rerunAnswerOf(job.record),
  };
}

/** Sensors wait for the marker, so it goes early only if the framework would have deleted it by now. */
function removesMarkerEarly(
  { replacesBlindly, readAge, options }: SetupJobInput,
  destination: StoreUri,
  marker: ObjectHead,
): boolean {
  const mayBeRefused =
    readAge !== undefined || options.singleFile === true || options.refuseEmptiedPartitions === true;
  if (replacesBlindly !== true || mayBeRefused || marker.hidesDirectoryIfDeleted === true) return false;
  const replacement = replacementOf({ options });
  const directories = replacement.action === 'delete' ? replacement.directoriesIn(destination) : [];
  return directories.some(({ uri }) => isWithin(uri, destination));
}

/** Such a job may never have to delete the old success marker. */
function mayPublishNothing(options: JobOptions): boolean {
  return (
    forbidsOverwrites(options) || options.publishManifest === true || options.idempotencyKey !== undefined
  );
}

function rerunAnswerOf({ committedBy }: Pick<JobRecord, 'committedBy'>): RerunAnswer {
  return committedBy === undefined ? {} : { alreadyCommitted: true, committedBy };
}

/** Runs the checks of {@link setupJob} that write nothing to the store, for a dry run. */
export async function previewSetup(
  ctx: JobContext,
  destination: string,
  options: JobOptions,
  principal: string,
  isEmpty: boolean,
): Promise<RerunAnswer> {
  checkIdempotencyKey(options.idempotencyKey);
  const uri = parseUri(destination, 'destination');
  const root = ctx.roots.resolve(uri, principal);
  checkConflictScope(ctx.roots, uri, options, principal);
  refuseUnfitDestination(root, uri, options, await appendsToFile(root, uri, options));
  const committedBy = await checkRerun(
    ctx,
    { root, destination: uri },
    { key: options.idempotencyKey, ...(isEmpty && { added: [] }) },
    undefined,
  );
  return rerunAnswerOf({ committedBy });
}

function refuseUnfitDestination(root: Root, uri: StoreUri, options: JobOptions, isOntoFile: boolean): void {
  refuseUnsafeManifest(root, options);
  if (isOntoFile) {
    throw new CommitterError(
      'DESTINATION_EXISTS',
      `cannot append to ${formatUri(uri)}, because it is a file and would hide the job's files from readers. Delete it, or choose another destination`,
    );
  }
  if (options.attributes !== undefined) refuseUnfitAttributes(root, uri, options.attributes);
}

function refuseUnsupported(input: SetupJobInput): void {
  if (input.protocolVersion >= 0 && input.protocolVersion <= protocolVersion) return;
  throw new CommitterError(
    'UNSUPPORTED',
    `the client uses protocol version ${input.protocolVersion}, but this daemon supports versions 1 to ${protocolVersion}. Upgrade the daemons first`,
  );
}

/** Call this after the first store request. Until the probe, a store's capabilities are only defaults. */
function refuseUnfitStaging(root: Root): void {
  if (!root.store.capabilities.overwrite) {
    throw new CommitterError(
      'UNSUPPORTED',
      msg`the store of ${formatUri(root.uri)} cannot hold staging data, because a retention policy or a rule of the bucket prevents overwrites. Set ${settings.staging} to a place without either`,
    );
  }
  if (!root.store.capabilities.conditionalPut) {
    const fit =
      root.uri.scheme === 'oss' ? 'an OSS bucket that has never had versioning' : 'a store that does';
    throw new CommitterError(
      'UNSUPPORTED',
      msg`the store of ${formatUri(root.uri)} cannot hold staging data, because it does not support conditional PUT. Set ${settings.staging} to ${fit}`,
    );
  }
}

/** Without conditional overwrites, an append could drop a concurrent append's files from the manifest. */
function refuseUnsafeManifest({ uri, store }: Root, { publishManifest, conflictMode }: JobOptions): void {
  if (publishManifest !== true || conflictMode === 'replace' || store.capabilities.conditionalOverwrite)
    return;
  throw new CommitterError(
    'UNSUPPORTED',
    msg`the store of ${formatUri(uri)} does not support conditional overwrites, or its staging store does not, so concurrent jobs could lose manifest entries. Under this root, ${settings.publishManifest} works only if ${settings.conflictMode} is replace`,
  );
}

function refuseOtherDriver(ctx: JobContext, existing: JobRecord, asked: JobRecord): void {
  if (existing.setupId === asked.setupId && existing.fingerprint === asked.fingerprint) return;
  const why = existing.setupId === asked.setupId ? 'with other arguments' : 'by another driver';
  throw new CommitterError(
    'JOB_EXISTS',
    msg`job ${asked.token}, job attempt ${asked.jobAttempt}, was already set up ${why} at ${existing.createdAt} for ${existing.destination}. Use another token${inHadoop.jobToken}, or, if that driver is dead, end its job with ${repairCommand(ctx, existing)}`,
  );
}
