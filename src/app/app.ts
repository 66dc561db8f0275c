import { sweepGroups, sweepLedger } from './cleanup/late-writes.js';
import type { JobContext, OnSetUp } from './job/context.js';
import { EndedJobs } from './reads/ended-jobs.js';
import type { ReadsContext } from './reads/context.js';
import { Predecessors } from './repair/repair-first.js';
import { Background } from './support/background.js';
import { batchLimits, type Services } from './context.js';
import { JobAdmin } from './operator/job-admin.js';
import { filesOf } from './records/files-of.js';
import { DestinationGates } from './records/destination-gates.js';
import { JobDirectory } from './records/job-directory.js';
import type { Job } from './records/job.js';
import { DeferredEndChecks } from './records/deferred-end-checks.js';
import { Semaphore } from './support/semaphore.js';
import { PartBuffers } from './support/part-buffers.js';
import { CommitThrottle } from './publication/commit-throttle.js';
import { OwnTables } from '../core/queue/own-tables.js';
import { SharedListings } from './turn/list-queue.js';
import { RunningCommits } from './turn/running-commits.js';
import { SingleFlight } from './support/single-flight.js';
import { Ledger } from './records/ledger.js';
import { Roots, type Root } from './records/roots.js';
import { WrittenRecords } from './records/written-records.js';
import type { Probes } from './requests/context.js';
import { RecordGroups, type WrittenGroup } from './task-records/record-groups.js';
import type { TaskContext } from './task/context.js';
import { settleAnswered } from './task/settle-record.js';

/** The state of all modules. Only the engine's entry points see all of it. */
export type AppContext = JobContext & TaskContext & ReadsContext;

export interface AppDependencies extends Services, Probes {
  readonly roots: readonly Root[];
  readonly readRoots?: readonly Root[];
  readonly onSetUp?: OnSetUp | undefined;
  /** Called with the job that each RPC resolves to. */
  readonly onJob?: ((job: Job) => void) | undefined;
}

/**
 * The commit engine of one daemon. Correctness never depends on its memory, because the process can die at
 * any time.
 */
export class CommitterApp {
  readonly context: AppContext;
  readonly admin: JobAdmin;

  constructor({ onJob, ...dependencies }: AppDependencies) {
    const { clock, random, logger, options } = dependencies;
    const roots = new Roots(dependencies.roots);
    const background = new Background(logger);
    const written = new WrittenRecords(options.heldBytes);
    const lateGroups = new DeferredEndChecks<WrittenGroup>(
      clock,
      background,
      { delayMs: 2 * options.ledgerIntervalMs, maxDelayMs: 20 * options.ledgerIntervalMs },
      (...answered) => sweepGroups(this.context, ...answered),
    );
    this.context = {
      ...dependencies,
      roots,
      readRoots: new Roots(dependencies.readRoots ?? dependencies.roots),
      jobs: new JobDirectory(roots, clock, undefined, onJob),
      ledger: new Ledger(
        clock,
        random,
        logger,
        options.ledgerIntervalMs,
        (...job) => sweepLedger(this.context, ...job),
        (...segment) => written.addSegment(...segment),
      ),
      written,
      groups: new RecordGroups(clock, random, (job, group) => {
        written.addSegment(job, group.key, [...filesOf(group.sets)]);
        lateGroups.add(job, group);
      }),
      deferredEndChecks: new DeferredEndChecks(
        clock,
        background,
        // The delay is never extended, because the waiting records keep their inline files in memory.
        { delayMs: options.ledgerIntervalMs, maxDelayMs: options.ledgerIntervalMs },
        (...answered) => settleAnswered(this.context, ...answered),
      ),
      background,
      throttle: new CommitThrottle(clock),
      partBuffers: new PartBuffers(),
      partMemory: new Semaphore(2 * batchLimits.maxStreamedBytes),
      gates: new DestinationGates(({ root, token, destination }) =>
        Predecessors.find(this.context, { root, token, destination }).then((found) => found.predecessors),
      ),
      bucketLayouts: new Map(),
      singleFlight: new SingleFlight(),
      commits: new RunningCommits(clock),
      queueListings: new SharedListings(clock),
      ownTables: options.isPrivate === true ? new OwnTables() : undefined,
      nextExpiryMs: new Map(),
      witnesses: new Map(),
      endedJobs: new EndedJobs(clock),
    };
    this.admin = new JobAdmin(this.context);
  }

  /** Waits for background work, then flushes the ledger. */
  async close(): Promise<void> {
    await this.context.background.close();
    await this.context.ledger.close();
  }
}
