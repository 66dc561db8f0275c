import { describe, expect, it, vi } from 'vitest';
import { RetryingStore } from '../../../../src/adapters/decorators/retrying-store.js';
import { MemoryObjectStore } from '../../../../src/adapters/memory/memory-object-store.js';
import { ProbedStore } from '../../../../src/adapters/probe/probed-store.js';
import { StoreProbe, type StoreProbeOptions } from '../../../../src/adapters/probe/store-probe.js';
import { SystemClock } from '../../../../src/adapters/system/clock.js';
import { SystemRandom } from '../../../../src/adapters/system/random.js';
import { StoreError, type ObjectStore, type StoreCapabilities } from '../../../../src/ports/object-store.js';
import { FaultyStore, type When } from '../../../support/memory-daemon/index.js';
import { silent, unmeasured } from '../../../support/silent.js';

const object = { bucket: 'a', key: 'table/file' };

function memory(capabilities: Partial<StoreCapabilities> = {}): MemoryObjectStore {
  return new MemoryObjectStore({ buckets: ['a', 'b'], capabilities: { minPartBytes: 16, ...capabilities } });
}

/**
 * Makes the store ignore If-Match and conditional Completes. MinIO does that for DELETE, and other stores for the rest.
 */
function ignoringConditions(store: MemoryObjectStore): MemoryObjectStore {
  const { put, complete } = store;
  vi.spyOn(store, 'put').mockImplementation((at, body, { ifNoneMatch }, call) =>
    put.call(store, at, body, ifNoneMatch === undefined ? {} : { ifNoneMatch }, call),
  );
  vi.spyOn(store, 'complete').mockImplementation((upload, parts, _options, call) =>
    complete.call(store, upload, parts, {}, call),
  );
  return ignoringDelete(store);
}

function ignoringDelete(store: MemoryObjectStore): MemoryObjectStore {
  const remove = store.delete.bind(store);
  vi.spyOn(store, 'delete').mockImplementation((at, _options, call) => remove(at, {}, call));
  return store;
}

function probed(store: ObjectStore, options: Partial<StoreProbeOptions> = {}): ProbedStore {
  const probe = new StoreProbe(store, {
    name: 'main',
    places: [{ bucket: 'a', key: '.commitbridge/jobs' }],
    configured: {},
    documented: [],
    outputs: [],
    random: new SystemRandom(),
    logger: silent,
    ...options,
  });
  return new ProbedStore(store, probe);
}

function flagsOf({ capabilities }: ObjectStore): Partial<StoreCapabilities> {
  const names = Object.keys(all) as (keyof typeof all)[];
  return Object.fromEntries(names.map((name) => [name, capabilities[name]]));
}

const all = {
  overwrite: true,
  conditionalPut: true,
  conditionalOverwrite: true,
  conditionalComplete: true,
  conditionalDelete: true,
  equalParts: false,
  partsNeedMd5: false,
};
const least = {
  overwrite: true,
  conditionalPut: true,
  conditionalOverwrite: false,
  conditionalComplete: false,
  conditionalDelete: false,
  equalParts: true,
  partsNeedMd5: false,
};

/** The capabilities before the probe has run. They never overwrite an object that a condition could protect. */
const careful = { ...least, conditionalComplete: true };

describe('a probed store', () => {
  it('ProbedStore assumes conservative capabilities until the first request triggers the capability probe', async () => {
    const store = probed(memory());
    expect(flagsOf(store)).toEqual(careful);
    await store.head(object);
    expect(flagsOf(store)).toEqual(all);
  });

  it('ProbedStore rejects a conditional request if the probe found that the store ignores the condition', async () => {
    const store = probed(ignoringConditions(memory({ equalParts: true })));
    const { etag } = await store.put(object, Buffer.from('theirs'), {});
    expect(flagsOf(store)).toEqual(least);
    await expect(store.delete(object, { ifMatch: '"other"' })).rejects.toMatchObject({
      kind: 'unsupported',
      message: 'the store ignores If-Match on DELETE',
    });
    await expect(store.put(object, Buffer.from('ours'), { ifMatch: etag })).rejects.toMatchObject({
      kind: 'unsupported',
    });
    for (const prepared of [
      store.prepareDelete(object, { ifMatch: etag }, 30),
      store.preparePut(object, { ifMatch: etag }, 30),
    ]) {
      await expect(prepared).rejects.toMatchObject({ kind: 'unsupported' });
    }
    expect(await store.head(object)).toMatchObject({ etag });
  });

  it('ProbedStore probes the store’s capabilities only once, even if the first requests are concurrent', async () => {
    const inner = memory();
    const initiate = vi.spyOn(inner, 'initiate');
    const store = probed(inner);
    await Promise.all([store.head(object), store.list('a', '', {}), store.delete(object, {})]);
    await store.head(object);
    expect(initiate).toHaveBeenCalledTimes(8);
  });

  it('ProbedStore fails requests while the store is down, and probes its capabilities once the store is back', async () => {
    const faults = new FaultyStore(memory());
    const store = probed(faults.store);
    faults.watch(() => ({ fail: 'before' }));
    await expect(store.head(object)).rejects.toMatchObject({ kind: 'unavailable' });
    expect(flagsOf(store)).toEqual(careful);
    faults.watch();
    await store.head(object);
    expect(flagsOf(store)).toEqual(all);
  });

  it('cancelling a request that waits for the capability probe does not cancel the probe', async () => {
    const store = probed(memory());
    await expect(store.head(object, { signal: AbortSignal.abort() })).rejects.toMatchObject({
      kind: 'cancelled',
    });
    await store.head(object);
    expect(flagsOf(store)).toEqual(all);
  });

  it('ProbedStore reports only the capabilities that all its existing buckets support', async () => {
    const places = ['a', 'b', 'missing'].map((bucket) => ({ bucket, key: 'staging' }));
    const inner = memory();
    const remove = inner.delete.bind(inner);
    vi.spyOn(inner, 'delete').mockImplementation((at, options, call) =>
      remove(at, at.bucket === 'b' ? {} : options, call),
    );
    const store = probed(inner, { places });
    await store.head(object);
    expect(flagsOf(store)).toEqual({ ...all, conditionalDelete: false });
  });

  it('ProbedStore requires Content-MD5 for parts if any bucket requires it, even a bucket that holds no job state', async () => {
    const inner = memory();
    const send = inner.sendPart.bind(inner);
    vi.spyOn(inner, 'sendPart').mockImplementation((signed, body, call) => {
      const isRefused = signed.url.includes('/b/') && signed.headers['content-md5'] === undefined;
      return isRefused ? Promise.reject(new StoreError('invalid', 'no digest')) : send(signed, body, call);
    });
    const store = probed(inner, { outputs: [{ bucket: 'b', key: 'table' }] });
    await store.head(object);
    expect(flagsOf(store)).toEqual({ ...all, partsNeedMd5: true });
    expect(inner.uploads()).toEqual([]);
  });

  it('ProbedStore warns if a configured capability differs from the probe’s result', async () => {
    const warn = vi.fn();
    const store = probed(ignoringDelete(memory()), {
      configured: { conditionalDelete: true, conditionalPut: true, equalParts: true },
      logger: { ...silent, warn },
    });
    await store.head(object);
    expect(flagsOf(store)).toEqual({ ...all, conditionalDelete: false });
    expect(warn.mock.calls.map(([, fields]) => (fields as { key: string }).key).sort()).toEqual([
      'stores.main.capabilities.conditionalDelete',
      'stores.main.capabilities.equalParts',
    ]);
  });

  it('ProbedStore uses the configured value of a capability if the probe for it gets access denied', async () => {
    const faults = new FaultyStore(memory());
    faults.watch(({ op }) => (op === 'initiate' ? { fail: 'before', kind: 'access-denied' } : undefined));
    const store = probed(faults.store, { configured: { conditionalComplete: true } });
    await store.head(object);
    expect(flagsOf(store)).toEqual({ ...all, equalParts: true });
  });

  it.each<When>(['before', 'after'])(
    'the capability probe gives the same result and cleans up if any one request fails %s taking effect',
    async (when) => {
      const parts = {
        clock: new SystemClock(),
        random: new SystemRandom(),
        metrics: unmeasured,
        store: 'main',
      };
      const retry = { attempts: 3, baseDelayMs: 0, maxDelayMs: 0 };
      for (let nth = 1; ; nth++) {
        const inner = memory();
        const faults = new FaultyStore(inner);
        let lostInitiate = false;
        faults.watch(({ index, op }) => {
          if (index !== nth) return undefined;
          lostInitiate = op === 'initiate' && when === 'after';
          return { fail: when };
        });
        const store = probed(new RetryingStore(faults.store, retry, parts));
        await store.head(object);
        expect(flagsOf(store), `request ${nth}`).toEqual(all);
        expect(inner.objects(), `request ${nth}`).toEqual([]);
        // If the response to an initiate is lost, the probe never learns the upload's ID and cannot abort it.
        expect(inner.uploads(), `request ${nth}`).toHaveLength(lostInitiate ? 1 : 0);
        if (nth > faults.calls.length) break;
      }
    },
  );
});
