import { OssObjectStore } from '../../src/adapters/oss/oss-object-store.js';
import { OSS_CAPABILITIES, type OssStoreOptions } from '../../src/adapters/oss/oss-options.js';
import { ossSdkStore } from '../../src/adapters/sdk/oss-sdk.js';
import { SystemClock } from '../../src/adapters/system/clock.js';
import type { StoreCapabilities } from '../../src/ports/object-store.js';
import type { ConformanceTarget, KnownGaps, RunningTarget } from './conformance-target.js';
import { putByFetch } from './put-by-fetch.js';

/** The discard port, where no server listens. */
const UNREACHABLE = 'http://127.0.0.1:9';

export interface OssServer {
  readonly options: OssStoreOptions & { readonly credentials: { readonly kind: 'static' } };
  /** An existing bucket for the suite's exclusive use. */
  readonly bucket: string;
  readonly keyPrefix?: string;
  stop(): Promise<void>;
}

export function ossAdapter(client: 'fast' | 'sdk' | undefined, options: OssStoreOptions): OssObjectStore {
  const clock = new SystemClock();
  return client === 'sdk' ? ossSdkStore(options, clock) : new OssObjectStore(options, clock);
}

/** A conformance target for the OSS adapter, against a server that `launch` starts or connects to. */
export function ossTarget(target: {
  readonly name: string;
  readonly client?: 'fast' | 'sdk';
  readonly capabilities?: Partial<StoreCapabilities>;
  readonly knownGaps?: KnownGaps;
  /** Replaces the default HTTP client, for a server whose host name is not in DNS. */
  readonly putSigned?: RunningTarget['putSigned'];
  readonly launch: () => Promise<OssServer>;
}): ConformanceTarget {
  const { name, capabilities = {}, knownGaps = {}, putSigned = putByFetch, launch } = target;
  return {
    name,
    capabilities: { ...OSS_CAPABILITIES, ...capabilities },
    knownGaps,
    start: async (): Promise<RunningTarget> => {
      const { options, bucket, keyPrefix, stop } = await launch();
      const storeOf = (changes: Partial<OssStoreOptions> = {}): OssObjectStore =>
        ossAdapter(target.client, { ...options, capabilities, ...changes });
      const stores = {
        store: storeOf(),
        wrongSecret: storeOf({ credentials: { ...options.credentials, accessKeySecret: 'wrong-secret' } }),
        unknownKey: storeOf({ credentials: { ...options.credentials, accessKeyId: 'NOBODY' } }),
        unreachable: storeOf({ endpoint: UNREACHABLE, addressing: 'path' }),
      };
      const { store, wrongSecret, unknownKey, unreachable } = stores;
      return {
        store,
        bucket,
        unreachable,
        ...(keyPrefix === undefined ? {} : { keyPrefix }),
        refused: { wrongSecret, unknownKey },
        putSigned,
        stop: async () => {
          await Promise.all(Object.values(stores).map((each) => each.close()));
          await stop();
        },
      };
    },
  };
}
