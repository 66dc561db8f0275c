// Which writes a run of the benchmark makes, and in which order.
import { committerOf, isSlow, overwriterOf, type Committer } from './committers.js';
import { ours, ramDisk, release } from './comparison.js';
import type { Shape } from './shapes.js';

export interface Write {
  readonly shape: Shape;
  /** The name of the contender. */
  readonly name: string;
  readonly committer: Committer;
}

/** Returns one write for each of these contenders that can run the job. */
function writesOf(shape: Shape, names: readonly string[]): Write[] {
  return names.flatMap((name) => {
    const kind = { [release]: ours, [ramDisk]: 'foc_v1' }[name] ?? name;
    const committer = shape.existing === undefined ? committerOf(kind) : overwriterOf(kind);
    return committer === undefined ? [] : [{ shape, name, committer }];
  });
}

export function warmUpsOf(shapes: readonly Shape[], names: readonly string[]): Write[] {
  return [...new Set(shapes.map((shape) => shape.warmUp ?? shape))].flatMap((shape) =>
    writesOf(shape, names),
  );
}

export function planOf(shape: Shape, names: readonly string[], rounds: number): Write[] {
  const writes = writesOf(shape, names);
  if (writes.length < 2)
    throw new Error(`None of --peers can run the job '${shape.title}'. Add partitioned.`);
  const inRounds = Array.from({ length: rounds }, (_, round) => {
    const due = writes.filter(({ name }) => round === 0 || !isSlow(name));
    // Rotate the order, so that a different committer runs first in each round.
    const first = round % due.length;
    return [...due.slice(first), ...due.slice(0, first)];
  });
  // Writes to the RAM disk would disturb the compiled code of only one of the two applications.
  if (names.includes(release)) return inRounds.flat();
  // No ratio depends on the RAM disk, so it runs once, when the JVM is warmest.
  return [...inRounds.flat(), ...writesOf(shape, [ramDisk])];
}

/** Returns how much these writes upload to the store. */
export function gibibytesOf(writes: readonly Write[]): number {
  const uploads = writes.filter(({ name }) => name !== ramDisk);
  return uploads.reduce((sum, { shape }) => sum + shape.job.mib + (shape.existing?.mib ?? 0), 0) / 1024;
}
