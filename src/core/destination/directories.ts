import { parentKey } from '../uri.js';

/** Yields the directories above a key, from the nearest one up to but excluding `top`. */
export function* directoriesAbove(key: string, top = ''): Generator<string> {
  for (let above = parentKey(key); above.length > top.length; above = parentKey(above)) yield above;
}

/**
 * Whether readers draw conclusions from this directory even if it is empty. They list it as a partition, or
 * take the table for the output of a stream that has written nothing.
 */
export function misleadsWhenEmpty(directory: string): boolean {
  return isPartitionName(directory) || isStreamLog(directory);
}

/** Whether the last segment of a key has the form `name=value`. */
export function isPartitionName(directory: string): boolean {
  return /=[^/]*$/.test(directory);
}

/** While this directory exists, Spark reads only the files that the log in it lists. */
export function isStreamLog(directory: string): boolean {
  return /(?:^|\/)_spark_metadata$/.test(directory);
}

/** Groups directories by depth, from the deepest, so that each one can be empty when its turn comes. */
export function deepestFirst<T extends { readonly key: string }>(directories: Iterable<T>): T[][] {
  const levels = new Map<number, T[]>();
  for (const directory of directories) {
    const depth = directory.key.split('/').length;
    if (levels.get(depth)?.push(directory) === undefined) levels.set(depth, [directory]);
  }
  return [...levels].sort(([a], [b]) => b - a).map(([, level]) => level);
}
