/** Splits the items into groups of `size`. The last group may be smaller, but it is never empty. */
export function* groupsOf<T>(items: Iterable<T>, size: number): Generator<readonly T[]> {
  let group: T[] = [];
  for (const item of items) {
    if (group.push(item) < size) continue;
    yield group;
    group = [];
  }
  if (group.length > 0) yield group;
}

/** Splits the items into groups whose sizes add up to at most `max`. A larger item forms its own group. */
export function* groupsUpTo<T>(items: Iterable<T>, max: number, sizeOf: (item: T) => number): Generator<T[]> {
  const group: T[] = [];
  let size = 0;
  for (const item of items) {
    if (size + sizeOf(item) > max && group.length > 0) {
      yield group.splice(0);
      size = 0;
    }
    group.push(item);
    size += sizeOf(item);
  }
  if (group.length > 0) yield group;
}
