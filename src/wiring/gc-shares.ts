import { once, setMaxListeners } from 'node:events';
import { CancellableStore } from '../adapters/decorators/cancellable-store.js';
import { CommitterApp, type AppDependencies } from '../app/app.js';
import type { GcSchedule } from '../app/gc/schedule.js';
import { doShare } from '../app/gc/share.js';
import type { GcJob } from '../app/gc/staging-run.js';
import type { OnSetUp } from '../app/job/context.js';
import { stagedName, stagingName, type Root } from '../app/records/roots.js';
import { repairCommand } from '../app/support/repair-command.js';
import type { Logger } from '../ports/logger.js';
import { unfenced } from '../ports/signed-writes.js';

/** Counted from the end of the program's own work. */
const windDownAfterMs = 2_000;
const cancelAfterMs = 5_000;

/**
 * Runs a short program's share of `gc` concurrently with its first job in each staging root. The shares have an engine
 * of their own, so that cancelling them cannot affect a job. To the store, a cancelled share looks like a killed `gc`.
 */
export class GcShares {
  readonly #shares = new Map<string, Promise<void>>();
  readonly #openCommits = new Map<string, string>();
  readonly #windDown = new AbortController();
  readonly #cancel = new AbortController();
  readonly #engine: CommitterApp;

  constructor(
    private readonly dependencies: AppDependencies,
    private readonly schedule: GcSchedule,
  ) {
    // Every request in flight listens to this signal.
    setMaxListeners(0, this.#cancel.signal);
    const roots = dependencies.roots.map((root) => this.#cancellable(root));
    this.#engine = new CommitterApp({ ...dependencies, roots, logger: withoutWarnings(dependencies.logger) });
  }

  readonly start: OnSetUp = (root, leases) => {
    const { schedule } = this;
    const name = stagedName(root, root.staging.key);
    if (schedule.intervalMs === 0 || this.#shares.has(name)) return;
    const { context } = this.#engine;
    const share = doShare(context, {
      root: this.#cancellable(root),
      schedule,
      leases,
      openCommits: this.#openCommits,
      windDown: this.#windDown.signal,
      onJob: (job) => this.#reportRepair(job),
    }).catch((error: unknown) => context.logger.info('gc stopped', { staging: stagingName(root), error }));
    this.#shares.set(name, share);
  };

  /** Gives the shares a few seconds to finish. It never throws. */
  async close(): Promise<void> {
    const { clock, logger } = this.dependencies;
    const timers = [
      clock.after(windDownAfterMs, () => this.#windDown.abort()),
      clock.after(cancelAfterMs, () => this.#cancel.abort()),
    ];
    const cancelled = once(this.#cancel.signal, 'abort');
    await Promise.race([Promise.all(this.#shares.values()), cancelled]);
    await Promise.race([this.#engine.context.background.close(), cancelled]);
    for (const cancelTimer of timers) cancelTimer();
    this.#cancel.abort();
    for (const [token, destination] of this.#openCommits) {
      const command = repairCommand(this.dependencies, { token, destination });
      logger.warn(
        `The abandoned job ${token} may be partly visible in ${destination}, and this program could not end it. Run ${command}.`,
      );
    }
  }

  #cancellable(root: Root): Root {
    return { ...root, store: new CancellableStore(unfenced(root.store), this.#cancel.signal) };
  }

  /** Only the end of a commit matters to the readers of a table. */
  #reportRepair({ token, destination, ending }: GcJob): void {
    if (ending === undefined || ending === 'abort') return;
    const reason = 'its commit was abandoned';
    this.dependencies.logger.warn('job repaired', { job: token, destination, result: ending, reason });
  }
}

/** The user of a short program did not ask for `gc`, and would take its problems for those of the job. */
function withoutWarnings(logger: Logger): Logger {
  const info = logger.info.bind(logger);
  return { debug: logger.debug.bind(logger), info, warn: info, error: info };
}
