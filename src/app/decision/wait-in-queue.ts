import { CommitterError, msg } from '../../core/errors.js';
import { replacementOf } from '../../core/job/replacement.js';
import type { QueueName } from '../../core/queue/layout.js';
import { idOf, type Neighbours } from '../../core/queue/listing.js';
import { isExclusive, areasOverlap, withReads, type Dependencies } from '../../core/queue/rules.js';
import { Scope } from '../../core/queue/scope.js';
import { symlinkManifest } from '../../core/records/manifest.js';
import { joinKey, parentKey, type StoreUri } from '../../core/uri.js';
import type { Job } from '../records/job.js';
import { repairJob } from '../repair/repair-job.js';
import { eachLimit } from '../support/map-limit.js';
import { toError } from '../support/store-errors.js';
import type { Turn } from '../turn/call-turn.js';
import { isNamesake } from '../turn/list-queue.js';
import { isAbandoned } from '../turn/liveness.js';
import { waitForTurn, type TurnRequest } from '../turn/waiting.js';
import { whileUndecided } from './await-driver.js';
import { directoriesOf } from './conflicts.js';
import type { DecisionContext } from './context.js';
import type { Winners } from './find-winners.js';
import type { OutputKeys } from './output-keys.js';

/**
 * Waits for the job's turn, and then reads the destination. Dead jobs are repaired meanwhile. The caller then
 * decides. No call makes a file visible before it has stored or read the decision to commit.
 *
 * @param job as the plan will see it. The turn's copy may lack the latest removals.
 * @returns `undefined` if another call decided the job meanwhile.
 */
export async function waitInQueue<T>(
  ctx: DecisionContext,
  job: Job,
  turn: Turn,
  outputs: OutputKeys,
  request: Omit<TurnRequest<T>, 'scope' | 'repair' | 'checkBlocker' | 'isStillWanted'>,
): Promise<T | undefined> {
  const repairs = new Repairs(ctx, turn, request);
  return waitForTurn(ctx, turn, {
    ...request,
    scope: await scopeOf(job, outputs),
    repair: (neighbours) => repairs.run(neighbours),
    checkBlocker: (blocker) => repairs.throwIfFailed(blocker),
    isStillWanted: (pause) => whileUndecided(ctx, turn, pause),
  });
}

/** Repairs the stale jobs that overlap a commit, so that a short-lived daemon cleans up after the last. */
class Repairs {
  readonly #failures = new Map<string, CommitterError>();

  constructor(
    private readonly ctx: DecisionContext,
    private readonly turn: Turn,
    private readonly dependencies: Dependencies,
  ) {}

  /** Returns a listing at least as recent as `neighbours`, or `undefined` if another call decided. */
  async run(neighbours: Neighbours): Promise<Neighbours | undefined> {
    const { ctx, turn } = this;
    const areas = withReads(turn.intents, this.dependencies.hasRead);
    const stale = neighbours.others.filter(
      (job) =>
        isAbandoned(ctx, job, turn.storeNowMs) &&
        areasOverlap(areas, job.intents) &&
        !this.#failures.has(idOf(job)),
    );
    if (stale.length === 0) return neighbours;
    const repaired = eachLimit(stale, ctx.options.recordConcurrency, async (job) => {
      try {
        const { root, record } = turn.job;
        if (await isNamesake(root, areas, job)) return;
        await repairJob(ctx, root, job, turn.storeNowMs, record.destination, this.dependencies);
      } catch (thrown) {
        const error = toError(thrown, `job ${job.token}`);
        if (error.code === 'UNAVAILABLE') throw error;
        this.#failures.set(idOf(job), error);
      }
    });
    // The repairs continue if the commit stops waiting for them.
    ctx.background.start('repair', () => repaired.catch(() => undefined));
    return (await whileUndecided(ctx, turn, repaired)) ? turn.listAgain() : undefined;
  }

  /** A job that cannot be repaired fails only the commits that would otherwise wait for it forever. */
  throwIfFailed(blocker: QueueName): void {
    const cause = this.#failures.get(idOf(blocker));
    if (cause === undefined) return;
    throw new CommitterError(
      'JOB_ABORTED',
      msg`job ${this.turn.job.token} cannot commit before job ${blocker.token} has ended, and the repair of job ${blocker.token} failed: ${cause}`,
      { cause },
    );
  }
}

/** The queue does not order appends, so an append waits here for any commit that it may be a rerun of. */
export async function passGates(
  ctx: DecisionContext,
  job: Job,
  { files, keys, sets }: Winners,
): Promise<void> {
  for (const gate of isExclusive(job.record) ? [] : ctx.gates.of(job)) {
    await gate.beforeAppending(files);
    // Files with an upload have already waited, when they were opened.
    const [inline] = sets.inlineSources();
    if (inline === undefined) continue;
    for await (const { keys: block, scheme, bucket } of keys.blocks())
      await gate.beforeWriting(block.map((key) => ({ scheme, bucket, key })));
  }
  ctx.gates.set(job, []);
}

/** The directories that receive the job's files, and those in which it deletes or forbids existing files. */
async function scopeOf(job: Job, outputs: OutputKeys): Promise<Scope> {
  const { destination, record } = job;
  const scope = new Scope(await directoriesOf(job, outputs));
  const addParentOf = (uri: StoreUri): void => {
    scope.add({ uri: { ...uri, key: parentKey(uri.key) }, isShallow: true });
  };
  const removed = replacementOf(record).removedIn(destination);
  for (const uri of removed.directories) scope.add({ uri, isShallow: false });
  for (const uri of removed.files) addParentOf(uri);
  for await (const { keys, scheme, bucket } of outputs.blocks()) {
    for (const key of new Set(keys.map(parentKey)))
      scope.add({ uri: { scheme, bucket, key }, isShallow: true });
  }
  // Manifests cover all partitions. An overwrite must not delete files that another job is about to list.
  if (record.options.publishManifest === true)
    addParentOf({ ...destination, key: joinKey(destination.key, symlinkManifest.name) });
  // A job without files still replaces the success marker.
  if ([...scope].length === 0) scope.add({ uri: destination, isShallow: true });
  return scope;
}
