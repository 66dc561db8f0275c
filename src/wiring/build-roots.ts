import { SplitStore } from '../adapters/decorators/split-store.js';
import { ProbedStore } from '../adapters/probe/probed-store.js';
import type { StoreProbe } from '../adapters/probe/store-probe.js';
import type { Root } from '../app/records/roots.js';
import type { Config, RootConfig, StoreConfig } from '../config/config.js';
import { stagingIdOf } from '../config/staging.js';
import type { Protection } from '../core/job/protection.js';
import type { ObjectStore } from '../ports/object-store.js';
import { buildProbe, type ProbeDeps } from './store-probes.js';

export interface BuiltRoots {
  readonly roots: readonly Root[];
  /** The probe of each root's staging root, by the root's index. */
  readonly stagingProbes: ReadonlyMap<number, StoreProbe>;
  readonly allProbes: readonly StoreProbe[];
}

interface Side {
  readonly store: ObjectStore;
  readonly probe?: StoreProbe;
}

/**
 * Connects each root to its stores. Only roots that share a staging root share a probe. Every request waits
 * for its probe, so with one probe per store, a bucket that hangs or lacks a feature would stop the jobs of
 * all others.
 *
 * @param probeDeps omitted for roots that only read, and need no probe.
 */
export function buildRoots(
  config: Config,
  stores: ReadonlyMap<string, ObjectStore>,
  probeDeps?: ProbeDeps,
): BuiltRoots {
  const sides = new Map<string, Side>();
  const buildSide = (name: string, stagingId: string): Side => {
    const [store, settings] = [stores.get(name), config.stores.get(name)];
    if (store === undefined || settings === undefined) throw new Error(`there is no store ${name}`);
    if (probeDeps === undefined) return { store };
    const roots = config.roots.filter((root) => stagingIdOf(root) === stagingId);
    // The memory has one entry per store, so it cannot tell staging roots apart.
    const memory = roots.length === config.roots.length ? probeDeps.memory : undefined;
    const probe = buildProbe(store, settings, roots, { ...probeDeps, memory });
    return { store: new ProbedStore(store, probe), probe };
  };
  const sideOf = (root: RootConfig, name: string): Side => {
    const id = `${name} ${stagingIdOf(root)}`;
    const side = sides.get(id) ?? buildSide(name, stagingIdOf(root));
    sides.set(id, side);
    return side;
  };
  const stagingProbes = new Map<number, StoreProbe>();
  const roots = config.roots.map((root) => {
    const state = sideOf(root, root.stagingStore ?? root.store);
    if (state.probe !== undefined) stagingProbes.set(root.index, state.probe);
    const protection = {
      ...protectionOf(config.stores.get(root.store)),
      allowedEncryption: root.allowedEncryption,
    };
    return { ...rootOn(root, sideOf(root, root.store), state), protection };
  });
  return { roots, stagingProbes, allProbes: [...sides.values()].flatMap(({ probe }) => probe ?? []) };
}

function protectionOf(store: StoreConfig | undefined): Protection {
  if (store?.type === 's3') return { encryption: store.encryption, acl: store.acl };
  if (store?.type === 'oss') return { encryption: store.encryption };
  const kmsKeyId = store?.type === 'gcs' ? store.encryption.kmsKeyId : undefined;
  return kmsKeyId === undefined ? {} : { encryption: { mode: 'KMS', kmsKeyId } };
}

function rootOn(root: RootConfig, files: Side, state: Side): Root {
  const { location, stagingStore, staging, principals, readers, dataPlane, listing, formerStagings } = root;
  const common = {
    uri: location,
    storeName: root.store,
    principals,
    readers,
    dataPlane,
    listing,
    formerStagings,
    stagingBucket: {},
  };
  if (stagingStore === undefined)
    return { ...common, store: files.store, staging: { bucket: staging.bucket, key: staging.key } };
  const store = new SplitStore(files.store, { store: state.store, root: staging }, (signal) =>
    Promise.all([files.probe?.run(signal), state.probe?.run(signal)]),
  );
  return { ...common, store, stagingStoreName: stagingStore, staging };
}
