import type { Probed, ProbedCapability } from './capability-probes.js';
import type { StagingProperty } from './staging-probes.js';

/** The results of a probe. A test that did not run or was inconclusive has no entry. */
export type Findings = Readonly<Partial<Record<ProbedCapability | StagingProperty, Probed>>>;

/** The findings about an unfit store are never reused, because its operator is about to change it. */
export function isFitForStaging({ conditionalPut, overwrite, atomicPut, currentListing }: Findings): boolean {
  return (
    conditionalPut?.value === true &&
    overwrite?.value === true &&
    atomicPut?.value !== false &&
    currentListing?.value !== false
  );
}
