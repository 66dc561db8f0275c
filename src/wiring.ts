import { decorate } from './adapters/decorators/decorate.js';
import { MAX_REQUEST_MS } from './adapters/decorators/timeout-store.js';
import { capabilityProbes } from './adapters/probe/capability-probes.js';
import { OutputTrial } from './adapters/probe/output-trial.js';
import { ProbedStore } from './adapters/probe/probed-store.js';
import { StoreProbe } from './adapters/probe/store-probe.js';
import { SystemClock } from './adapters/system/clock.js';
import { SystemRandom } from './adapters/system/random.js';
import { CommitterApp } from './app/app.js';
import { collectGarbage } from './app/gc/collect-garbage.js';
import { JobAdmin } from './app/operator/job-admin.js';
import { JobWatch } from './app/operator/job-watch.js';
import type { Root } from './app/records/roots.js';
import { abortOpenUploads, listOpenUploads } from './app/uploads/open-uploads.js';
import type { App, BuildApp, CleanupAdmin, JobsAdmin, JobView } from './cli/app.js';
import { listedRoots } from './cli/lists/listed-roots.js';
import type {
  CapabilityOverrides,
  Config,
  GcsStoreConfig,
  OssStoreConfig,
  S3StoreConfig,
  StoreConfig,
} from './config/config.js';
import { formatUri, type StoreUri } from './core/uri.js';
import type { Clock, Random } from './ports/clock.js';
import type { Logger } from './ports/logger.js';
import type { Metrics } from './ports/metrics.js';
import type { ObjectStore } from './ports/object-store.js';
import type { Tracer } from './ports/tracer.js';
import { createServices } from './rpc/services.js';
import { countedStatusOf } from './rpc/status.js';
import { traced } from './rpc/traced-service.js';
import { assumed, ossCredentials, revealed, transportOf } from './store-access.js';
import { version } from './version.js';

/** An open upload is in the ledger within a second: half of it until it is due, half until the next flush. */
const ledgerIntervalMs = 500;

const maxInlineBytesPerAttempt = 1024 * 1024;

/** 10,000 files of sixteen parts each: larger jobs cost one more GET a record, and no more memory. */
const heldBytes = 20 * 1024 * 1024;

/** The composition root: from a configuration to components. No other file knows every adapter. */
export const buildApp: BuildApp = async ({ config, logger, metrics, tracer, isReadOnly }): Promise<App> => {
  const clock = new SystemClock();
  const random = new SystemRandom();
  const stores = new Map<string, ObjectStore>();
  const probes = new Map<string, StoreProbe>();
  for (const [name, store] of config.stores) {
    const built = await buildStore(store, config, { clock, random, logger, metrics, tracer });
    if (isReadOnly === true) {
      stores.set(name, built);
    } else {
      const probe = buildProbe(built, store, config, { random, logger });
      probes.set(name, probe);
      stores.set(name, new ProbedStore(built, probe));
    }
  }
  const trial = new OutputTrial(random);
  const committer = new CommitterApp({
    roots: buildRoots(config, stores),
    tryOutput: ({ uri, store, staging }, destination) =>
      trial.run(formatUri(uri), { store, destination, staging }),
    clock,
    random,
    logger,
    metrics,
    onJob: tracer && (({ token }) => tracer.add({ 'commitbridge.job.token': token })),
    options: {
      version,
      completeConcurrency: config.limits.completeConcurrency,
      recordConcurrency: config.limits.recordConcurrency,
      signedUrlSeconds: Math.floor(config.upload.urlTtlMs / 1_000),
      firstPartBytes: config.upload.partSizeBytes,
      maxInlineBytes: config.upload.inlineLimitBytes,
      maxInlineBytesPerAttempt,
      requestBoundMs: MAX_REQUEST_MS,
      patienceMs: config.retry.patienceMs,
      heldBytes,
      cleanup: config.cleanup.enabled,
      ledgerIntervalMs,
      maxMessageBytes: config.limits.maxMessageBytes,
    },
  });
  const services = createServices(committer.context);
  return {
    services: tracer === undefined ? services : services.map((service) => traced(service, tracer)),
    jobs: jobsAdmin(committer),
    cleanup: cleanupAdmin(committer, config),
    watch: new JobWatch(committer.context),
    stores,
    probes,
    clock,
    random,
    statusOf: (error) => countedStatusOf(metrics, error),
    async close() {
      await committer.close();
      await Promise.all([...stores.values()].map((store) => store.close()));
    },
  };
};

interface StoreDeps {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly metrics: Metrics;
  readonly tracer: Tracer | undefined;
}

async function buildStore(store: StoreConfig, config: Config, deps: StoreDeps): Promise<ObjectStore> {
  return decorate(await buildAdapter(store, config, deps.clock), {
    ...deps,
    name: store.name,
    retry: config.retry,
    limit: { requests: store.maxConnections, transfers: store.maxConnections },
    timeout: config.timeouts,
  });
}

/** What S3, OSS and Cloud Storage themselves do is documented; and to try parts out leaves 10 MiB in a bucket with versions. */
const documentedOfMakers = ['equalParts', 'listUploadsByPrefix'] as const;
/** OSS has no such rule, and its signatures cover a Content-MD5 that is sent. */
const documentedOfOss = ['partsNeedMd5', 'listUploadsByPrefix'] as const;
const documentedOfGcs = ['partsNeedMd5', 'conditionalComplete'] as const;

function buildProbe(
  store: ObjectStore,
  { name, type, endpoint, capabilities }: StoreConfig,
  { roots }: Config,
  deps: Pick<StoreDeps, 'random' | 'logger'>,
): StoreProbe {
  const own = roots.filter((root) => root.store === name);
  const places = oneOfEachBucket(own.map(({ staging }) => staging));
  const stagingBuckets = new Set(places.map(({ bucket }) => bucket));
  const outputs = oneOfEachBucket(own.map(({ location }) => location)).filter(
    ({ bucket }) => !stagingBuckets.has(bucket),
  );
  const documented = [
    ...(endpoint === undefined ? documentedOfMakers : []),
    ...(type === 'oss' ? documentedOfOss : []),
    ...(type === 'gcs' ? documentedOfGcs : []),
  ];
  return new StoreProbe(store, { name, places, outputs, configured: capabilities, documented, ...deps });
}

function oneOfEachBucket(uris: readonly StoreUri[]): StoreUri[] {
  return [...new Map(uris.map((uri) => [uri.bucket, uri])).values()];
}

/** An adapter is loaded where a store asks for it: its client library costs memory and start-up time. */
async function buildAdapter(store: StoreConfig, config: Config, clock: Clock): Promise<ObjectStore> {
  switch (store.type) {
    case 's3':
      return buildS3(store, config, clock);
    case 'oss':
      return buildOss(store, config, clock);
    case 'gcs':
      return buildGcs(store, config, clock);
    case 'memory':
      return buildMemory(store, config);
  }
}

async function buildS3(store: S3StoreConfig, config: Config, clock: Clock): Promise<ObjectStore> {
  const { S3ObjectStore } = await import('./adapters/s3/s3-object-store.js');
  const options = {
    pathStyle: store.pathStyle,
    credentials: revealed(store.credentials),
    ...(store.role !== undefined && { role: assumed(store.role) }),
    ...transportOf(store, config),
    capabilities: unprobed(store.capabilities),
    ...(store.region === undefined ? {} : { region: store.region }),
    ...(store.endpoint === undefined ? {} : { endpoint: store.endpoint }),
    requesterPays: store.requesterPays,
    encryption: store.encryption,
    acl: store.acl,
    ...(store.storageClass === undefined ? {} : { storageClass: store.storageClass }),
  };
  return new S3ObjectStore(options, clock);
}

/** An adapter sends whatever its kind of store may know, so that the store can show whether it does. */
function unprobed(capabilities: CapabilityOverrides): CapabilityOverrides {
  const entries = Object.entries(capabilities).filter(([name]) => !(name in capabilityProbes));
  return Object.fromEntries(entries);
}

async function buildOss(store: OssStoreConfig, config: Config, clock: Clock): Promise<ObjectStore> {
  const { OssObjectStore } = await import('./adapters/oss/oss-object-store.js');
  const { region, internal, addressing, signature } = store;
  const options = {
    ...{ region, internal, addressing, signature },
    capabilities: unprobed(store.capabilities),
    credentials: ossCredentials(store.credentials),
    ...transportOf(store, config),
    ...(store.endpoint === undefined ? {} : { endpoint: store.endpoint }),
    requesterPays: store.requesterPays,
    encryption: store.encryption,
    ...(store.storageClass === undefined ? {} : { storageClass: store.storageClass }),
  };
  return new OssObjectStore(options, clock);
}

async function buildGcs(store: GcsStoreConfig, config: Config, clock: Clock): Promise<ObjectStore> {
  const { GcsObjectStore } = await import('./adapters/gcs/gcs-object-store.js');
  const { endpoint, encryption, userProject, storageClass } = store;
  const options = {
    ...{ endpoint, ...encryption, userProject, storageClass },
    capabilities: unprobed(store.capabilities),
    credentials: revealed(store.credentials),
    ...transportOf(store, config),
  };
  return new GcsObjectStore(options, clock);
}

/** Buckets of a memory store are those that the roots name. */
async function buildMemory(store: S3StoreConfig, config: Config): Promise<ObjectStore> {
  const { MemoryObjectStore } = await import('./adapters/memory/memory-object-store.js');
  const roots = config.roots.filter((root) => root.store === store.name);
  const buckets = [...new Set(roots.flatMap((root) => [root.location.bucket, root.staging.bucket]))];
  return new MemoryObjectStore({ buckets, capabilities: store.capabilities });
}

function buildRoots(config: Config, stores: ReadonlyMap<string, ObjectStore>): Root[] {
  return config.roots.map((root) => {
    const store = stores.get(root.store);
    if (store === undefined) throw new Error(`roots[${root.index}].store: there is no store ${root.store}`);
    return {
      uri: root.location,
      storeName: root.store,
      store,
      staging: { bucket: root.staging.bucket, key: root.staging.key },
      principals: root.principals,
      dataPlane: root.dataPlane,
      listing: root.listing,
    };
  });
}

function jobsAdmin({ admin, context }: CommitterApp): JobsAdmin {
  const show = async (token: string): Promise<JobView> => ({ ...(await admin.show(token)) });
  return {
    async list(query) {
      const roots = await listedRoots(context.roots.all, query);
      return (await new JobAdmin({ ...context, roots }).list(query)).map((summary) => ({ ...summary }));
    },
    show,
    async commit(token) {
      await admin.commit(token);
      return show(token);
    },
    async abort(token, { force }) {
      const { keys, unreadable } = await admin.abort(token, 'aborted by hand', force);
      return {
        ...(await show(token)),
        ...(keys.length === 0 ? {} : { keys }),
        ...(unreadable.length === 0 ? {} : { unreadable }),
      };
    },
  };
}

function cleanupAdmin({ context }: CommitterApp, config: Config): CleanupAdmin {
  return {
    gc: (options) => collectGarbage(context, { ...options, ttlMs: config.cleanup.ttlMs }),
    listUploads: (query) => listOpenUploads(context, query),
    abortUploads: (query, dryRun) => abortOpenUploads(context, query, dryRun),
  };
}
