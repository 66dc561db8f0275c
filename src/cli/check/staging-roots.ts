import type { FactName } from '../../adapters/probe/facts.js';
import type { StoreProbe } from '../../adapters/probe/store-probe.js';
import type { RootConfig } from '../../config/config.js';
import { stagingIdOf, stagingSideOf } from '../../config/staging.js';
import { formatUri, isKeyWithin, joinKey } from '../../core/uri.js';
import { ok, type Outcome } from './findings.js';

/**
 * The features that a store needs to hold job state. Each has the risk if it is missing and the kind of
 * bucket to use instead.
 */
const needs = {
  overwrite: {
    risk: 'the daemon could not update job state',
    instead: 'a bucket that has no retention policy and no rule against overwrites',
  },
  conditionalPut: {
    risk: 'two daemons could make different decisions for the same job',
    instead: 'a bucket that supports conditional PUT',
  },
  atomicPut: {
    risk: 'the commit and the abort of one job could both succeed',
    instead: 'a bucket whose conditional PUT is atomic',
  },
  currentListing: {
    risk: 'a commit could miss a task or another commit',
    instead: 'a bucket whose listings are consistent',
  },
} as const satisfies Partial<Record<FactName, unknown>>;

export type StagingNeed = keyof typeof needs;

/**
 * Waits for the probe of a staging root, and returns the error message if a required feature is missing.
 *
 * @throws StoreError
 */
export async function probeStaging(
  root: RootConfig,
  probe: StoreProbe | undefined,
  signal: AbortSignal,
): Promise<string | undefined> {
  await probe?.start(signal);
  // Stored findings say that the store was fit. SetupJob refuses it if the rest of the probe disagrees.
  if (probe?.isDone !== true) return undefined;
  for (const need of Object.keys(needs) as StagingNeed[]) {
    const seen = probe.lacks(need);
    if (seen !== undefined) return unfitStaging(root, need, seen);
  }
  return undefined;
}

/**
 * Builds the error message for a staging root whose store lacks a required feature. The message names the
 * keys to change.
 */
export function unfitStaging(
  { index, staging, store }: RootConfig,
  lacking: StagingNeed,
  seen: string,
): string {
  return (
    `roots[${index}].staging (${formatUri(staging)}) is on store ${store}, which ${seen}: ${needs[lacking].risk}. ` +
    `Put the staging root in ${needs[lacking].instead}. It may be on another store (roots[${index}].stagingStore), or in ` +
    `a directory that all daemons share (roots[${index}].staging: file:///DIRECTORY). ` +
    'Without a configuration file, use --staging, the option staging of a job, or commitbridge.daemon.staging.'
  );
}

/**
 * Warns if table readers would mistake job state for data. They skip only names that begin with a dot or an
 * underscore.
 */
export function placeOfStaging({ index, location, staging, stagingStore }: RootConfig): Outcome {
  const isWithin =
    stagingStore === undefined &&
    location.bucket === staging.bucket &&
    isKeyWithin(location.key, staging.key);
  const names = staging.key.slice(location.key.length).split('/');
  if (!isWithin || names.some((name) => /^[._]/.test(name)))
    return ok('table readers do not see the staging root');
  return {
    status: 'warn',
    message:
      `${formatUri(staging)} is inside the root and is not hidden, so a reader of a table above it would ` +
      `mistake job state for data. Give roots[${index}].staging a name that begins with a dot.`,
  };
}

/**
 * Returns one root per distinct staging prefix. In each result, `store` is the store that holds the staging
 * prefix.
 */
export function distinctStagings(roots: readonly RootConfig[]): RootConfig[] {
  const seen = new Map<string, RootConfig>();
  for (const root of roots.map(stagingSideOf).sort((a, b) => a.index - b.index)) {
    const key = stagingIdOf(root);
    if (!seen.has(key)) seen.set(key, root);
  }
  return [...seen.values()];
}

/** The daemon cannot tell who may read the bucket, so this only advises. */
export function readersOfStaging({ staging }: RootConfig): Outcome {
  const statement = {
    Effect: 'Deny',
    Action: ['s3:GetObject', 's3:GetObjectVersion'],
    Resource: `arn:aws:s3:::${staging.bucket}/${joinKey(staging.key, '*')}`,
  };
  return ok(
    'job state holds the rows of inline files. If some users may read only a part of the tables, set ' +
      `upload.inlineLimit to 0B, or add this statement to their policy: ${JSON.stringify(statement)}`,
  );
}
