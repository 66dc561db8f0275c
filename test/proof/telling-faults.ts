import type { Asked, FaultMode } from './faults.js';
import { kindOf } from './request-kinds.js';
import type { RunPlan } from './stage.js';

type FaultName = `${FaultMode} ${string}`;

/** Names a run's first fault without its request number, which changes with the code. */
export function faultName({ faults, recovery }: RunPlan, target: Asked): FaultName {
  return `${faults[0]!.mode} ${kindOf(target)}${recovery === 'clients' ? '' : `, then ${recovery}`}`;
}

/**
 * Faults that open a narrow race in a scenario, so the sample always injects them. Each was found because a mutation
 * survived the sample without it, or because the full proof failed at it. The proof prints a fault's name in brackets.
 */
export const tellingFaults: Readonly<Record<string, readonly FaultName[]>> = {
  'abortJob right after the decision': ['slow put outcome', 'late put decision, then jobs commit'],
  'batches, another writer': ['paused put outcome'],
  'batches, the same bytes again': ['paused put outcome', 'paused complete data'],
  'commitJob on two daemons, exact winners': ['paused get job'],
  'driver-held, job aborted': ['paused put decision'],
  'grouped, two groups in flight': ['slow put group'],
  'inline, abortJob right after the decision': ['paused get outcome', 'paused head _SUCCESS'],
  'jobs commit while its driver is active': ['late put decision, then gc'],
  'manifest, two appends': ['slow complete data'],
  'queue, a third overwrite comes late': ['slow put ticket'],
  'queue, a tie and a slow decision': ['slow put ticket'],
  'queue, an overwrite after inline PUTs': ['late put data'],
  'queue, two appends': ['after put intent, then gc'],
  'queue, two overwrites': ['slow put ticket', 'slow put intent', 'after put intent, then gc'],
  'restart without recovery, in publication, as little as a store may': ['late delete data'],
  'the same bytes again, late second commit': ['paused put outcome'],
  'two appends, one marker': ['conflict put _SUCCESS'],
  'two appends, one marker, like OSS': ['late delete _SUCCESS'],
  'two jobs with the same keys at once, like OSS': ['outage put closing'],
  'waits, two jobs on one host': ['late put data'],
};
