import type { RequestKind } from '../../../src/adapters/decorators/intercepted-store.js';
import { OssObjectStore } from '../../../src/adapters/oss/oss-object-store.js';
import { SystemClock } from '../../../src/adapters/system/clock.js';
import { RealTime } from '../../proof/real-time.js';
import type {
  MakeWorldStore,
  RawObject,
  RawStore,
  RawUpload,
  StoreMode,
  WorldStoreSettings,
} from '../../proof/world-store.js';
import type { RequestKind as CountedKind } from '../../support/observer/index.js';
import { OssDouble, ossErrorBody, type DoubleIntervention } from '../../support/oss-double/index.js';
import type { StoredObject } from '../../support/oss-double/stored-object.js';

const metadataPrefix = 'x-oss-meta-';

/**
 * The store for one simulated world: the real OSS adapter, connected over HTTP to a fake OSS server in this process.
 * Both use the world's clock. The order of concurrent requests depends on the machine, so a run with a race may not be
 * reproducible.
 */
export class DoubleSite {
  static readonly store = 'oss';
  private settings: WorldStoreSettings | undefined;
  private readonly adapters: OssObjectStore[] = [];
  /** The IDs of the temporary keys that were issued to daemons. */
  private readonly issued: string[] = [];
  private readonly time = new RealTime();

  private constructor(private double: OssDouble | undefined) {}

  static async start(): Promise<DoubleSite> {
    const site = new DoubleSite(undefined);
    site.double = await OssDouble.start({ now: () => site.settings?.nowMs() ?? 0 });
    return site;
  }

  readonly makeStore: MakeWorldStore = (settings) => {
    this.settings = settings;
    const double = this.oss;
    double.createBucket(settings.bucket);
    const clock = Object.assign(new SystemClock(), { nowMs: () => settings.nowMs() });
    const common = {
      ...({ region: double.region, endpoint: double.endpoint, addressing: 'path' } as const),
      capabilities: settings.capabilities,
    };
    const lasting = { kind: 'static', ...double.accessKey } as const;
    const ofRole = {
      ...({
        kind: 'sts',
        roleArn: 'acs:ram::1:role/world',
        sessionName: 'world',
        durationSeconds: 3_600,
      } as const),
      source: double.accessKey,
    };
    const adapter = new OssObjectStore({ ...common, credentials: lasting }, clock);
    const ofDaemons = new OssObjectStore({ ...common, credentials: ofRole }, clock, () => {
      const { expiresAt, ...keys } = double.keys.issue(3_600_000);
      this.issued.push(keys.accessKeyId);
      return Promise.resolve({ ...keys, expiration: new Date(expiresAt) });
    });
    this.adapters.push(adapter, ofDaemons);
    const slowParts: DoubleIntervention = {
      during: async ({ uploadId }) => {
        await this.time.held(settings.partPause(uploadId ?? ''));
        return undefined;
      },
    };
    double.on({ kind: 'part' }, slowParts);
    return {
      raw: this.watched(adapter),
      ofDaemons: this.watched(ofDaemons),
      nextResponse: this.time.nextResponse,
      turn: this.time.turn,
      fail: (mode, kind, send) => this.failing(mode, kind, send),
    };
  };

  async stop(): Promise<void> {
    for (const adapter of this.adapters) await adapter.close();
    await this.oss.stop();
  }

  private get oss(): OssDouble {
    if (this.double === undefined) throw new Error('the double has not been started');
    return this.double;
  }

  private watched(adapter: OssObjectStore): RawStore {
    const readers = {
      entries: (bucket: string) => this.entries(bucket),
      peek: ({ bucket, key }: { bucket: string; key: string }) => {
        const object = this.oss.stateOf(bucket).current(key);
        return object === undefined ? undefined : rawOf(object);
      },
      uploads: (bucket: string) => this.uploads(bucket),
    };
    return this.time.watched(adapter, readers);
  }

  private *entries(bucket: string): Generator<readonly [string, RawObject]> {
    for (const [key, versions] of this.oss.stateOf(bucket).versions.entriesFrom('')) {
      const object = versions.at(-1)?.object;
      if (object !== undefined) yield [key, rawOf(object)];
    }
  }

  private uploads(bucket: string): RawUpload[] {
    const found: RawUpload[] = [];
    for (const [key, ofKey] of this.oss.stateOf(bucket).uploads.entriesFrom('')) {
      for (const [uploadId, { state, parts }] of ofKey.entriesFrom('')) {
        if (state === 'open' || (state === 'aborted' && parts.size > 0))
          found.push({ bucket, key, uploadId, state });
      }
    }
    return found;
  }

  /** Injects a fault into the next request of that kind. If two are in flight, it hits the one that arrives first. */
  private async failing<T>(mode: StoreMode, kind: RequestKind, send: () => Promise<T>): Promise<T> {
    const rule = this.oss.on({ kind: kindOf(kind), times: 1 }, this.intervention(mode, kind));
    try {
      return await send();
    } finally {
      rule.remove();
    }
  }

  private intervention(mode: StoreMode, kind: RequestKind): DoubleIntervention {
    const respond = (status: number, code: string) => ({
      do: 'respond' as const,
      status,
      body: ossErrorBody(code, 'a fault of this run'),
      headers: {
        // A HEAD response has no body, so OSS repeats the error in this header.
        'x-oss-err': Buffer.from(ossErrorBody(code, 'a fault of this run')).toString('base64'),
        date: new Date(this.settings?.nowMs() ?? 0).toUTCString(),
      },
    });
    switch (mode) {
      // A Complete reports its error in the body of a 200 response, possibly after it has created the object.
      case 'lost':
        return {
          after: () => (kind === 'complete' ? respond(200, 'InternalError') : { do: 'drop' as const }),
        };
      case 'failed':
        return {
          before: () => (kind === 'complete' ? respond(200, 'InternalError') : { do: 'drop' as const }),
        };
      case 'outage':
        return { before: () => respond(503, 'ServiceUnavailable') };
      // Expire the keys permanently, so that requests that were signed earlier with them are rejected too.
      case 'expired':
        return {
          before: () => {
            for (const id of this.issued) this.oss.keys.expire(id);
            return undefined;
          },
        };
      case 'gone':
        return { after: () => respond(404, 'NoSuchUpload') };
      case 'conflict':
        return { before: () => respond(409, 'OperationAborted') };
    }
  }
}

function kindOf(kind: RequestKind): CountedKind {
  return kind === 'lifecycle' ? 'other' : kind;
}

const bodies = new WeakMap<StoredObject, RawObject>();

function rawOf(object: StoredObject): RawObject {
  const known = bodies.get(object);
  if (known !== undefined) return known;
  const metadata = Object.entries(object.entries)
    .filter(([name]) => name.startsWith(metadataPrefix))
    .map(([name, value]) => [name.slice(metadataPrefix.length), value]);
  const raw = {
    body: Buffer.concat(object.chunks),
    metadata: Object.fromEntries(metadata) as RawObject['metadata'],
    lastModifiedMs: object.lastModified,
    etag: object.etag,
  };
  bodies.set(object, raw);
  return raw;
}
