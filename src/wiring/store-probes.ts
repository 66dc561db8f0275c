import { StoreProbe, type StoreProbeOptions } from '../adapters/probe/store-probe.js';
import type { Config, StoreConfig } from '../config/config.js';
import { stagingsOn } from '../config/staging.js';
import type { StoreUri } from '../core/uri.js';
import type { ObjectStore } from '../ports/object-store.js';

/**
 * Not probed on a vendor's own service, which documents them. Probing part sizes would leave 10 MiB in a versioned
 * bucket.
 */
const documentedByVendors = ['equalParts', 'listUploadsByPrefix'] as const;
const documentedByOss = ['partsNeedMd5', 'listUploadsByPrefix'] as const;
const documentedByGcs = ['partsNeedMd5', 'conditionalComplete'] as const;

/** Decides where a store is probed, and for what. */
export function buildProbe(
  store: ObjectStore,
  { name, type, endpoint, capabilities }: StoreConfig,
  { roots }: Config,
  deps: Pick<StoreProbeOptions, 'random' | 'logger'>,
): StoreProbe {
  const stagings = oneOfEachBucket(stagingsOn(name, roots).map(({ staging }) => staging));
  const locations = oneOfEachBucket(
    roots.filter((root) => root.store === name).map(({ location }) => location),
  );
  // A store without a staging root is probed where its files go, under names that readers skip.
  const places = stagings.length > 0 ? stagings : locations;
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
  const testsStaging = isS3Compatible && stagings.length > 0;
  return new StoreProbe(store, {
    name,
    places,
    outputs,
    configured: capabilities,
    documented,
    testsStaging,
    ...deps,
  });
}

function oneOfEachBucket(uris: readonly StoreUri[]): StoreUri[] {
  return [...new Map(uris.map((uri) => [uri.bucket, uri])).values()];
}
