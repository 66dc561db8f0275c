import { everyNth } from '../support/sampling.js';
import type { Extent } from './extent.js';

/** The work that a worker takes at a time: one of a scenario's `slices`, counted from 0. */
export interface Unit {
  readonly scenario: string;
  readonly slice: number;
  readonly slices: number;
}

/** The `index`th of `count` parts of a run, counted from 0. */
export interface Part {
  readonly index: number;
  readonly count: number;
}

export function unitsOf(names: readonly string[], extent: Extent, part: Part): Unit[] {
  // Every slice repeats the runs without faults, which would be a large share of a sample.
  const slices = extent === 'core' || extent === 'sample' ? 1 : Math.max(2, part.count);
  const units = names.flatMap((scenario, position) =>
    // A scenario's first slice is its largest, so the parts take turns at it.
    Array.from({ length: slices }, (_, index) => ({ scenario, slice: (index + position) % slices, slices })),
  );
  return everyNth(units, part.count, part.index);
}
