import type { Probes } from '../requests/context.js';
import type { TurnContext } from '../turn/context.js';
import type { EndedJobs } from './ended-jobs.js';

export interface ReadsContext extends TurnContext, Pick<Probes, 'confirmStaging'> {
  /** The witnesses of CheckStore that are still to be deleted, by key. Each controller ends that wait. */
  readonly witnesses: Map<string, AbortController>;
  readonly endedJobs: EndedJobs;
}
