import { isCommitterError } from '../core/errors.js';
import {
  canonicalScheme,
  formatUri,
  isSameUri,
  isWithin,
  overlaps,
  parseUri,
  type StoreUri,
} from '../core/uri.js';
import { withAccess } from './access.js';
import type { RootConfig, StoreConfig } from './config.js';
import type { SchemaValues } from './schema.js';
import { defaultStagingOf, searchedStaging, stagingsOn } from './staging.js';
import { store as storeSchema } from './stores/store-schema.js';

/** The name of the store that is added for a staging root on a disk. */
const implicitDisk = 'staging-disk';

/** For each type of store: its canonical URI scheme, and the accepted schemes as text for error messages. */
const schemesOf = {
  s3: ['s3', 's3, s3a or s3n'],
  oss: ['oss', 'oss'],
  gcs: ['gs', 'gs'],
  azure: ['abfss', 'abfs, abfss, wasb or wasbs'],
  file: ['file', 'file'],
} as const;

/**
 * Sets `stagingStore` in each root whose staging root has a scheme that the root's own store does not take.
 * It adds a store for the disk if a staging root needs one and none is configured.
 */
export function withStagingStores(values: SchemaValues, problems: string[]): SchemaValues {
  const stores = { ...values.stores };
  const roots = values.roots.map((root, index) => {
    if (!isUri(root.staging) || root.stagingStore !== undefined) return root;
    const scheme = canonicalScheme(root.staging.split(':')[0] ?? '');
    const takesScheme = (name: string): boolean => {
      const type = stores[name]?.type;
      return type !== undefined && type !== 'memory' && schemesOf[type][0] === scheme;
    };
    if (takesScheme(root.store) || (stores[root.store]?.type === 'memory' && scheme !== 'file')) return root;
    if (scheme === 'file' && !Object.keys(stores).some(takesScheme))
      stores[implicitDisk] ??= storeSchema.parse({ type: 'file' });
    const candidates = Object.keys(stores).filter(takesScheme);
    if (candidates.length > 1) {
      problems.push(
        `roots[${index}].staging ("${root.staging}") could be on several stores (${candidates.join(', ')}): name one in roots[${index}].stagingStore.`,
      );
    }
    return { ...root, stagingStore: candidates[0] };
  });
  return { ...values, stores, roots };
}

/** Returns the URIs of the roots and staging roots on a store, as they are written in the configuration. */
export function urisOf(store: string, { roots }: SchemaValues): string[] {
  return roots.flatMap((root) => [
    ...(root.store === store ? [root.uri] : []),
    ...(isUri(root.staging) && (root.stagingStore ?? root.store) === store ? [root.staging] : []),
  ]);
}

export function rootsOf(
  values: SchemaValues,
  stores: ReadonlyMap<string, StoreConfig>,
  problems: string[],
): readonly RootConfig[] {
  if (values.roots.length === 0) {
    problems.push('roots is empty: add at least one URI prefix that jobs may write to.');
  }
  const roots: RootConfig[] = [];
  for (const [index, root] of values.roots.entries()) {
    const path = `roots[${index}]`;
    const store = storeNamed(root.store, `${path}.store`, stores, problems);
    const stagingStore = root.stagingStore === root.store ? undefined : root.stagingStore;
    const stateStore =
      stagingStore === undefined ? store : storeNamed(stagingStore, `${path}.stagingStore`, stores, problems);
    if (stagingStore !== undefined && !isUri(root.staging))
      problems.push(
        `${path}.stagingStore is set without ${path}.staging: set ${path}.staging to a URI on that store.`,
      );
    if (stagingStore !== undefined && (store?.type === 'file' || store?.type === 'azure')) {
      problems.push(
        `${path}.staging must be on the root's own store ${root.store}: a store of type ${store.type} keeps its uploads in the staging root.`,
      );
    }
    const location = uriOf(root.uri, `${path}.uri`, store, problems);
    if (location === undefined) continue;
    const searchesStaging = root.staging === searchedStaging;
    if (searchesStaging && location.scheme === 'file')
      problems.push(
        `${path}.staging cannot be ${searchedStaging} on a disk: remove it, or name a directory.`,
      );
    const peers = values.roots
      .filter((other) => other.store === root.store && other.staging === undefined)
      .flatMap((other) => uriOf(other.uri, path, store, []) ?? []);
    const staging = isUri(root.staging)
      ? uriOf(root.staging, `${path}.staging`, stateStore, problems)
      : defaultStagingOf(location, peers);
    const formerStagings = formerStagingsOf(root.formerStaging, `${path}.formerStaging`, store, problems);
    if (formerStagings.some((former) => isWithin(former, location)))
      problems.push(`${path}.formerStaging must not contain the root itself.`);
    if (staging === undefined) continue;
    const duplicate = roots.find((other) => isSameUri(other.location, location));
    if (duplicate !== undefined)
      problems.push(`${path}.uri ("${root.uri}") duplicates roots[${duplicate.index}].`);
    const { dataPlane, listing = values.cleanup.listing } = root;
    roots.push({
      index,
      uri: root.uri,
      location,
      store: root.store,
      staging,
      ...(searchesStaging && { searchesStaging }),
      ...(formerStagings.length > 0 && { formerStagings }),
      ...(stagingStore !== undefined && { stagingStore }),
      principals: root.principals,
      dataPlane,
      listing,
    });
  }
  refuseRootsInStaging(roots, problems);
  refuseSharedStagings(roots, problems);
  refuseOtherBuckets(roots, stores, problems);
  return withAccess(roots, values, problems).sort(
    (a, b) => b.location.key.length - a.location.key.length || a.index - b.index,
  );
}

function isUri(staging: string | undefined): staging is string {
  return staging !== undefined && staging !== searchedStaging;
}

function formerStagingsOf(
  texts: readonly string[] | undefined,
  field: string,
  store: StoreConfig | undefined,
  problems: string[],
): StoreUri[] {
  const uris = (texts ?? []).flatMap((text) => uriOf(text, field, store, problems) ?? []);
  if (uris.length > 0 && store?.type === 'azure')
    problems.push(
      `${field} is not supported on Azure: end all jobs before you move the staging root. Copy its directory .used-keys to the new one, or reruns with those idempotency keys publish again.`,
    );
  if (uris.some(({ key }) => key === '')) problems.push(`${field} must name prefixes, not a whole bucket.`);
  return uris;
}

function storeNamed(
  name: string,
  field: string,
  stores: ReadonlyMap<string, StoreConfig>,
  problems: string[],
): StoreConfig | undefined {
  if (!stores.has(name))
    problems.push(
      `${field} is "${name}", which is not one of the configured stores (${[...stores.keys()].join(', ')}).`,
    );
  return stores.get(name);
}

function uriOf(
  text: string,
  field: string,
  store: StoreConfig | undefined,
  problems: string[],
): StoreUri | undefined {
  try {
    const uri = parseUri(text, field);
    if (store === undefined || store.type === 'memory') return uri;
    const [scheme, schemes] = schemesOf[store.type];
    if (uri.scheme === scheme) return uri;
    problems.push(
      `${field} ("${text}") must have the scheme ${schemes}: stores.${store.name} is of type ${store.type}.`,
    );
  } catch (error) {
    if (!isCommitterError(error)) throw error;
    problems.push(`${error.message}.`);
  }
  return undefined;
}

function refuseRootsInStaging(roots: readonly RootConfig[], problems: string[]): void {
  for (const { index, staging } of roots) {
    if (staging.key === '') {
      problems.push(
        `roots[${index}].staging must be a dedicated prefix, not the whole bucket ${staging.bucket}.`,
      );
      continue;
    }
    const inside = roots.find((other) => isWithin(staging, other.location));
    if (inside !== undefined) {
      problems.push(
        `roots[${inside.index}].uri ("${inside.uri}") is inside roots[${index}].staging ` +
          `("${formatUri(staging)}"): job output would be mixed with job state.`,
      );
    }
  }
}

/**
 * Rejects a `cname` store with several buckets. A custom domain sends every request to the one bucket that it
 * is bound to.
 */
function refuseOtherBuckets(
  roots: readonly RootConfig[],
  stores: ReadonlyMap<string, StoreConfig>,
  problems: string[],
): void {
  for (const store of stores.values()) {
    if (store.type !== 'oss' || store.addressing !== 'cname') continue;
    const buckets = new Set([
      ...roots.filter((root) => root.store === store.name).map(({ location }) => location.bucket),
      ...stagingsOn(store.name, roots).map(({ staging }) => staging.bucket),
    ]);
    if (buckets.size < 2) continue;
    problems.push(
      `stores.${store.name}.cname is true, so the store can serve only one bucket, but its roots and staging roots name ` +
        `${[...buckets].sort().join(', ')}: give each bucket a store of its own.`,
    );
  }
}

/**
 * Rejects overlapping staging roots for different stores. The engine assumes that all jobs in a staging root
 * write to one store.
 */
function refuseSharedStagings(roots: readonly RootConfig[], problems: string[]): void {
  for (const root of roots) {
    const other = roots.find(
      ({ index, store, stagingStore = store, staging }) =>
        index < root.index &&
        store !== root.store &&
        stagingStore === (root.stagingStore ?? root.store) &&
        overlaps(staging, root.staging),
    );
    if (other === undefined) continue;
    problems.push(
      `roots[${root.index}].staging ("${formatUri(root.staging)}") overlaps roots[${other.index}].staging, but the two ` +
        'roots write to different stores: give each its own staging root.',
    );
  }
}
