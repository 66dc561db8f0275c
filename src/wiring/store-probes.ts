import { VersionNamingStore } from '../adapters/decorators/version-naming-store.js';
import { StoreProbe, type StoreProbeOptions } from '../adapters/probe/store-probe.js';
import { StoredFindings } from '../adapters/probe/stored-findings.js';
import type { RootConfig, StoreConfig } from '../config/config.js';
import { stagingsOn } from '../config/staging.js';
import type { StoreUri } from '../core/uri.js';
import type { Clock } from '../ports/clock.js';
import type { ObjectStore } from '../ports/object-store.js';
import { version } from './version.js';

/**
 * Not probed on a vendor's own service, which documents them. Probing part sizes would leave 10 MiB in a
 * versioned bucket.
 */
const documentedByVendors = ['equalParts', 'listUploadsByPrefix'] as const;
const documentedByOss = ['partsNeedMd5', 'listUploadsByPrefix'] as const;
const documentedByGcs = ['partsNeedMd5', 'conditionalComplete'] as const;

export type ProbeDeps = Pick<StoreProbeOptions, 'random' | 'logger' | 'memory' | 'isPrivate'> & {
  readonly clock: Clock;
};

/** Decides where a store is probed, and for what. All the roots have the same staging root. */
export function buildProbe(
  store: ObjectStore,
  config: StoreConfig,
  roots: readonly RootConfig[],
  { clock, ...deps }: ProbeDeps,
): StoreProbe {
  const { name, type, endpoint, capabilities } = config;
  const staging = stagingsOn(name, roots)[0]?.staging;
  const locations = oneOfEachBucket(
    roots.filter((root) => root.store === name).map(({ location }) => location),
  );
  // A store without a staging root is probed where its files go, under names that readers skip.
  const places = staging === undefined ? locations : [staging];
  const outputs = locations.filter(({ bucket }) => !places.some((place) => place.bucket === bucket));
  const isS3Compatible = type === 's3' && endpoint !== undefined;
  const documented = [
    ...(endpoint === undefined ? documentedByVendors : []),
    ...(type === 'oss' ? documentedByOss : []),
    ...(type === 'azure' ? documentedByVendors : []),
    ...(type === 'gcs' ? documentedByGcs : []),
    ...(type === 's3' ? [] : (['verifiesPartCrc32'] as const)),
    ...(isS3Compatible ? [] : (['seekableListing'] as const)),
    ...(isS3Compatible || type === 'oss' || type === 'gcs' ? [] : (['ranksUploadsByStart'] as const)),
  ];
  const testsStaging = isS3Compatible && staging !== undefined;
  const isRemote = type !== 'file' && type !== 'memory';
  const namesVersions = staging?.scheme === 's3' && deps.isPrivate !== true;
  const probed = namesVersions ? new VersionNamingStore(store, staging, deps.logger) : store;
  return new StoreProbe(probed, {
    name,
    places,
    outputs,
    configured: capabilities,
    documented,
    testsStaging,
    isReachable: roots.some((root) => root.absentStagings !== undefined),
    stored:
      isRemote && staging !== undefined
        ? new StoredFindings(probed, clock, staging, settingsOf(config))
        : undefined,
    ...deps,
  });
}

/**
 * The settings that do not affect what is stored, so that writers which differ only in these share their
 * findings.
 */
const ofWriter: ReadonlySet<string> = new Set([
  'name',
  'credentials',
  'role',
  'maxConnections',
  'caFile',
  'caBundles',
  'ignoredProxyVariable',
]);

/** Includes the version, because another release may test a feature more strictly. */
function settingsOf(config: StoreConfig): string {
  return JSON.stringify([version, Object.entries(config).filter(([key]) => !ofWriter.has(key))]);
}

function oneOfEachBucket(uris: readonly StoreUri[]): StoreUri[] {
  return [...new Map(uris.map((uri) => [uri.bucket, uri])).values()];
}
