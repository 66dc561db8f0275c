import type { StoreCapabilities } from '../../ports/object-store.js';
import type { Probed } from './trial.js';

interface Fact {
  /**
   * Facts about the server's software are stored. A bucket's settings (versioning, retention, Object Lock)
   * can change at any time, and permissions differ between callers, so each process finds those out itself.
   */
  readonly dependsOn: 'server' | 'bucket' | 'caller';
  /** The first step that relies on the fact. A store that lacks one for `setup` cannot hold job state. */
  readonly neededBy: 'setup' | 'upload' | 'commit' | 'cleanup';
  /** Applies if the test is inconclusive. Without such a value, the probe fails instead. */
  readonly assumed?: boolean;
  /** `true` is the worse result. */
  readonly restricts?: true;
}

const table = {
  overwrite: { dependsOn: 'bucket', neededBy: 'setup', assumed: true },
  conditionalPut: { dependsOn: 'bucket', neededBy: 'setup', assumed: true },
  atomicPut: { dependsOn: 'server', neededBy: 'setup' },
  currentListing: { dependsOn: 'server', neededBy: 'setup' },
  equalParts: { dependsOn: 'server', neededBy: 'upload', assumed: true, restricts: true },
  // Our clients send a checksum anyway. Requiring an MD5 would turn away those that send none.
  partsNeedMd5: { dependsOn: 'bucket', neededBy: 'upload', assumed: false, restricts: true },
  verifiesPartCrc32: { dependsOn: 'server', neededBy: 'upload', assumed: false },
  conditionalOverwrite: { dependsOn: 'server', neededBy: 'commit', assumed: false },
  // A Complete without the condition could overwrite another writer's object.
  conditionalComplete: { dependsOn: 'server', neededBy: 'commit', assumed: true },
  conditionalDelete: { dependsOn: 'server', neededBy: 'commit', assumed: false },
  conditionalDeleteMany: { dependsOn: 'server', neededBy: 'commit', assumed: false },
  ranksUploadsByStart: { dependsOn: 'server', neededBy: 'commit', assumed: true, restricts: true },
  seekableListing: { dependsOn: 'server', neededBy: 'commit', assumed: false },
  listUploadsByPrefix: { dependsOn: 'caller', neededBy: 'cleanup', assumed: true },
} as const satisfies Record<string, Fact>;

export type FactName = keyof typeof table;
export type ProbedCapability = FactName & keyof StoreCapabilities;
/** A test that did not run or was inconclusive has no entry. */
export type Findings = Readonly<Partial<Record<FactName, Probed>>>;

/**
 * What must be known about a store. A guess is dangerous, because S3 servers ignore the conditions that they
 * lack.
 */
export const facts: Readonly<Record<FactName, Fact>> = table;
export const factNames = Object.keys(facts) as FactName[];

export function isCapability(name: FactName): name is ProbedCapability {
  return facts[name].assumed !== undefined;
}

/** The findings about an unfit store are never reused, because its operator is about to change it. */
export function isFitForStaging(found: Findings): boolean {
  const needed = factNames.filter((name) => facts[name].neededBy === 'setup');
  return needed.every((name) => found[name]?.value ?? !isCapability(name));
}

/** Combines the results for several buckets. The most restrictive result wins. */
export function leastOf(places: readonly Findings[]): Findings {
  const least = factNames.flatMap((name) => {
    const probed = places.flatMap((found) => found[name] ?? []);
    const worst = probed.find(({ value }) => value === (facts[name].restricts ?? false)) ?? probed[0];
    // On Ozone the order of listings depends on the bucket, so a result says nothing about another bucket.
    const isOpen = name === 'seekableListing' && worst?.value === true && probed.length < places.length;
    return worst === undefined || isOpen ? [] : [[name, worst] as const];
  });
  return Object.fromEntries(least);
}
