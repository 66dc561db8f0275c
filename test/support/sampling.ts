import { createHash } from 'node:crypto';

/** Returns every nth item. Any `n` consecutive seeds return each item exactly once. */
export function everyNth<T>(items: readonly T[], n: number, seed: number): T[] {
  return items.filter((_, index) => index % n === seed % n);
}

/**
 * Returns one item of each group. Consecutive seeds go through all the items of a group. Each group starts at a hash
 * of its name, so that groups of the same shape do not all make the same choice.
 */
export function oneOfEach<T>(items: readonly T[], groupOf: (item: T) => string, seed: number): T[] {
  const groups = new Map<string, T[]>();
  for (const item of items) {
    const name = groupOf(item);
    const group = groups.get(name) ?? [];
    group.push(item);
    groups.set(name, group);
  }
  return [...groups].flatMap(([name, group]) =>
    everyNth(group, group.length, createHash('sha256').update(name).digest().readUInt32BE() + seed),
  );
}
