/**
 * How much the proof runs, as its first line of output states it. The smaller extents choose among the runs of `full`.
 * If `full` passes, they therefore pass with every seed.
 */
export const extents = {
  core: 'faults at each kind of request of each scenario, whatever the seed',
  sample: 'faults at each kind of request of each scenario, and further faults that the seed chooses',
  quick: 'each fault at each request; the seed chooses the recoveries, the second faults and the histories',
  full: 'each fault and recovery at each request; store retries, delays and second faults alternate',
  all: 'every combination of faults, recoveries, store retries and delays',
} as const;
export type Extent = keyof typeof extents;

export interface Coverage {
  readonly extent: Extent;
  /** Rotates the choices of `sample` and `quick`. */
  readonly seed: number;
  /** Overrides the number of schedules per scenario. */
  readonly schedules?: number | undefined;
  /** Overrides the number of random histories. */
  readonly histories?: number | undefined;
  /** Whether to stop at the first violation. */
  readonly stops?: boolean;
}
