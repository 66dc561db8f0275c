/**
 * The mutations that the core misses and a deeper extent catches. `--mutate` fails if the core misses any other
 * mutation, and if it catches one of these.
 */
export const survivors: readonly string[] = [];
