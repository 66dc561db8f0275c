import { groupsOf } from '../../core/collections/groups-of.js';
import { isCommitterError } from '../../core/errors.js';
import type { CommitDecision, Decision } from '../../core/records/decision.js';
import type { JobRecord } from '../../core/records/job-record.js';
import type { Plan } from '../../core/records/plan.js';
import { canonicalScheme, formatUri, isKeyWithin, parentKey, type StoreUri } from '../../core/uri.js';
import type { LogFields } from '../../ports/logger.js';
import { isStoreError } from '../../ports/object-store.js';
import { isoNow } from '../context.js';
import { yieldToEventLoop } from '../support/yield-to-event-loop.js';
import type { RecordsContext } from './context.js';
import type { JobAttempt } from './job-attempt.js';
import { Job } from './job.js';
import type { Creation } from './record-store.js';

const maxPaths = 20;
const deletionsPerTurn = 10_000;

interface End {
  /** `left` means that the commit was given up, and that any part of it may have taken effect. */
  readonly result: 'committed' | 'aborted' | 'rolled-back' | 'left';
  readonly reason?: string | undefined;
  readonly committedBy?: string | undefined;
  readonly decision?: CommitDecision;
  /** A job deletes the files that it replaces only once it is published. */
  readonly wasPublished?: boolean;
  /** The URIs of the planned deletions that were skipped. */
  readonly kept?: ReadonlySet<string>;
  /** How many visible files a rollback has removed, by the URI of their directory. */
  readonly removed?: ReadonlyMap<string, number>;
  /** These are read from the store if the caller does not have them. */
  readonly record?: JobRecord | undefined;
  readonly plan?: Plan;
}

/**
 * Logs whose job has ended and what it changed. Call this just before the write of the final outcome. No
 * daemon resumes the job after that write, so a crash may repeat the line but cannot lose it.
 */
export async function auditEnd(ctx: RecordsContext, attempt: JobAttempt, end: End): Promise<void> {
  const { result, reason, decision, wasPublished = result === 'committed' } = end;
  const record =
    end.record ?? (attempt instanceof Job ? attempt.record : await attempt.readJob().catch(unknown));
  const replacesFiles = decision !== undefined && (wasPublished || decision.overwrites > 0);
  const plan = replacesFiles
    ? (end.plan ?? (await attempt.readPlan(decision.plan).catch(unknown)))
    : undefined;
  const isUndone = result === 'aborted' || result === 'rolled-back';
  const committedBy = end.committedBy ?? record?.committedBy;
  ctx.logger.info('job ended', {
    job: attempt.token,
    job_attempt: attempt.number,
    result,
    ...(committedBy !== undefined && { repeated: true, committed_by: committedBy }),
    ended_by: ctx.actor ?? 'client',
    principal: record?.principal,
    destination: record?.destination,
    conflict_mode: record?.options.conflictMode,
    ...(isUndone ? { files_written: 0, files_deleted: 0 } : { files_written: decision?.files }),
    ...(plan &&
      (await replacedBy(
        ctx,
        wasPublished ? plan : { ...plan, deletions: [] },
        record?.destination ?? '',
        end.kept?.size,
      ))),
    ...(end.removed !== undefined &&
      end.removed.size > 0 && {
        files_rolled_back: [...end.removed.values()].reduce((sum, files) => sum + files),
        rolled_back_paths: [...end.removed.keys()].sort().slice(0, maxPaths),
        visible_since: decision?.decidedAt,
      }),
    reason,
  });
}

/** Writes the decision `abort`, unless the job attempt has a decision already. */
export async function decideAbort(
  ctx: RecordsContext,
  attempt: JobAttempt,
  reason: string,
  committedBy?: string,
): Promise<Creation<Decision>> {
  const decidedAt = isoNow(ctx.clock);
  const created = await attempt.createDecision({ decision: 'abort', reason, decidedAt, committedBy });
  if (created.status === 'created') await auditEnd(ctx, attempt, { result: 'aborted', reason, committedBy });
  return created;
}

/** Logging must not keep a job from ending, so the line omits whatever cannot be read. */
function unknown(error: unknown): undefined {
  if (!isStoreError(error) && !isCommitterError(error, 'RECORD_UNREADABLE')) throw error;
}

async function replacedBy(
  { clock }: RecordsContext,
  { deletions, overwrites }: Pick<Plan, 'overwrites'> & { readonly deletions: Iterable<StoreUri> },
  destination: string,
  kept = 0,
): Promise<LogFields> {
  const directories = new Set(overwrites.map((uri) => parentKey(uri).replace(/^\w+/, canonicalScheme)));
  let deleted = 0;
  for (const group of groupsOf(deletions, deletionsPerTurn)) {
    const files = group.filter(({ key }) => !key.endsWith('/'));
    for (const file of files) directories.add(parentKey(formatUri(file)));
    deleted += files.length;
    if (group.length === deletionsPerTurn) await yieldToEventLoop(clock);
  }
  // Directories outside the destination come first, because nothing else in the line points to them.
  const rank = (directory: string): number => Number(isKeyWithin(destination, directory));
  return {
    files_deleted: deleted - kept,
    files_overwritten: overwrites.length,
    replaced_paths: [...directories].sort((a, b) => rank(a) - rank(b)).slice(0, maxPaths),
    ...(directories.size > maxPaths && { more_replaced_paths: directories.size - maxPaths }),
  };
}
