import { recommended } from '../../test/e2e/spark-matrix/bindings.js';
import { committerOf, type Committer } from '../spark/committers.js';

export const contenderNames: readonly string[] = [
  'commitbridge',
  'magic',
  'directory',
  'partitioned',
  'foc_v1',
  'foc_v2',
];

export const threadsKey = 'fs.s3a.committer.threads';
/** The second value is the number of requests that Commitbridge has in flight by default. */
const threadCounts: readonly string[] = ['64', '256'];

/** Returns the committer for a write into an empty directory. */
export function loaderOf(name: string): Committer {
  if (!contenderNames.includes(name))
    throw new Error(`--committers takes ${contenderNames.join(', ')}, not '${name}'.`);
  return name === 'commitbridge'
    ? { settings: recommended, why: 'Default settings.', ours: true }
    : committerOf(name);
}

/** Returns `undefined` if the committer cannot replace single partitions. */
export function overwriterOf(name: string): Committer | undefined {
  if (name === 'magic' || name === 'directory') return undefined;
  const loader = loaderOf(name);
  if (name === 'partitioned') {
    // Spark appends, and the committer replaces each partition at the job commit.
    return {
      ...loader,
      settings: { ...loader.settings, 'fs.s3a.committer.staging.conflict-mode': 'replace' },
    };
  }
  const settings = { ...loader.settings, 'spark.sql.sources.partitionOverwriteMode': 'dynamic' };
  return { ...loader, settings, mode: 'overwrite' };
}

/** The settings to try for a committer. */
export function variantsOf(committer: Committer): Committer[] {
  if (!(threadsKey in committer.settings)) return [committer];
  return threadCounts.map((threads) => ({
    ...committer,
    settings: { ...committer.settings, [threadsKey]: threads },
  }));
}
