import type { RunResult } from './stage.js';

export interface Violation extends Pick<RunResult, 'triggered' | 'violations'> {
  readonly replay: string;
}

/** What some runs of a scenario did. Workers send it as JSON. */
export interface Tally {
  /** The number of crash points that the runs were chosen from. */
  points: number;
  /** The crash points at which a fault was triggered, and not only planned. */
  readonly tried: string[];
  /** The kinds of requests that should have had a fault, but had none. */
  readonly spared: string[];
  runs: number;
  violations: number;
  readonly examples: Violation[];
}

export const maxExamples = 5;

export function emptyTally(): Tally {
  return { points: 0, tried: [], spared: [], runs: 0, violations: 0, examples: [] };
}

/** @param point names the place of the run's first fault. */
export function countRun(tally: Tally, point: string, { replay, triggered, violations }: Violation): void {
  tally.runs++;
  if (triggered.length > 0 && !tally.tried.includes(point)) tally.tried.push(point);
  if (violations.length === 0) return;
  tally.violations++;
  if (tally.examples.length < maxExamples) tally.examples.push({ replay, triggered, violations });
}
