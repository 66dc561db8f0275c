import { replacementOf } from '../../core/job/replacement.js';
import { DeletionList, type Plan } from '../../core/records/plan.js';
import type { Job } from '../records/job.js';
import type { Winners } from './find-winners.js';

/** The existing objects that the commit deletes or overwrites. */
export type Affected = Pick<Plan, 'deletions' | 'overwrites' | 'overwrittenEtags'>;

/** A larger job gains little from one round trip, and should not hold both its keys and an encoded plan. */
const maxEarlyWinners = 1_000;

/**
 * Writes the plan of one call. An append nearly always affects no existing object, so that plan is written
 * while the destination is still being read. A wrong guess is harmless, because only the plan that the
 * decision names is valid.
 */
export class PlanWriter {
  #likelyHash: Promise<string> | undefined;

  constructor(
    private readonly job: Job,
    private readonly winners: Pick<Winners, 'list'>,
  ) {}

  planFor(affected: Affected): Plan {
    return { token: this.job.token, jobAttempt: this.job.number, winners: this.winners.list, ...affected };
  }

  /** The caller may ignore a failure, which {@link write} repeats if the plan is needed. */
  async writeLikely(): Promise<void> {
    if (!replacementOf(this.job.record).onlyAdds) return;
    if (this.winners.list.length > maxEarlyWinners) return;
    const likely = this.planFor({
      deletions: new DeletionList(),
      overwrites: [],
      overwrittenEtags: new Map(),
    });
    await (this.#likelyHash ??= this.job.writePlan(likely));
  }

  /** Returns the plan's hash once the plan is stored. */
  write(plan: Plan): Promise<string> {
    const isLikely = plan.deletions.length + plan.overwrites.length === 0;
    return (isLikely ? this.#likelyHash : undefined) ?? this.job.writePlan(plan);
  }
}
