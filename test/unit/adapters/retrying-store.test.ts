import { describe, expect, it } from 'vitest';
import { RetryingStore } from '../../../src/adapters/decorators/retrying-store.js';
import type { RetryOptions } from '../../../src/adapters/decorators/retrying-store.js';
import type { StoreErrorKind } from '../../../src/ports/object-store.js';
import { RecordedMetrics, ScriptedStore } from './scripted-store.js';
import type { Step } from './scripted-store.js';
import { VirtualClock, settle } from './virtual-clock.js';

const object = { bucket: 'b', key: 'k' };
const body = Buffer.from('x');

function retrying(script: Step[], options: Partial<RetryOptions> = {}, fraction = 1) {
  const inner = new ScriptedStore(script);
  const clock = new VirtualClock();
  const metrics = new RecordedMetrics();
  const store = new RetryingStore(
    inner,
    { attempts: 5, baseDelayMs: 100, maxDelayMs: 1_000, ...options },
    { store: 's', clock, random: { fraction: () => fraction }, metrics },
  );
  return { inner, clock, metrics, store };
}

function times(count: number, fail: StoreErrorKind): Step[] {
  return Array.from({ length: count }, () => ({ fail }));
}

describe('RetryingStore', () => {
  it.each(['throttled', 'unavailable', 'timeout'] as const)(
    'RetryingStore retries after %s',
    async (fail) => {
      const { inner, clock, metrics, store } = retrying(times(2, fail));
      const put = store.put(object, body, {});
      await clock.advance(10_000);
      await put;
      expect(inner.seen).toEqual(['put', 'put', 'put']);
      expect(metrics.counts.get(`commitbridge_store_retries_total{store=s,op=put,reason=${fail}}`)).toBe(2);
    },
  );

  it.each([
    'not-found',
    'no-such-upload',
    'no-such-bucket',
    'precondition-failed',
    'conflict',
    'invalid-parts',
    'key-too-long',
    'access-denied',
    'cancelled',
    'unsupported',
    'invalid',
  ] as const)('RetryingStore does not retry after %s', async (fail) => {
    const { inner, store } = retrying(times(1, fail));
    await expect(store.put(object, body, {})).rejects.toMatchObject({ kind: fail });
    expect(inner.seen).toHaveLength(1);
  });

  it('RetryingStore doubles the backoff after each attempt, up to the maximum delay', async () => {
    const { clock, store } = retrying(times(6, 'unavailable'), { attempts: 7 });
    const put = store.put(object, body, {});
    await clock.advance(60_000);
    await put;
    expect(clock.sleeps).toEqual([100, 200, 400, 800, 1_000, 1_000]);
  });

  it('RetryingStore waits a random fraction of the backoff', async () => {
    const { clock, store } = retrying(times(2, 'unavailable'), {}, 0.25);
    const put = store.put(object, body, {});
    await clock.advance(60_000);
    await put;
    expect(clock.sleeps).toEqual([25, 50]);
  });

  it.each([
    [7_000, 7_000],
    [3_600_000, 10_000],
  ])('if Retry-After asks for %i ms, RetryingStore waits %i ms', async (retryAfterMs, waitedMs) => {
    const { clock, store } = retrying([{ fail: 'throttled', retryAfterMs }], { maxDelayMs: 10_000 });
    const put = store.put(object, body, {});
    await clock.advance(60_000);
    await put;
    expect(clock.sleeps).toEqual([waitedMs]);
  });

  it('RetryingStore throws the last error after the maximum number of attempts', async () => {
    const { inner, clock, store } = retrying(times(9, 'throttled'), { attempts: 3 });
    const put = expect(store.put(object, body, {})).rejects.toMatchObject({ kind: 'throttled' });
    await clock.advance(60_000);
    await put;
    expect(inner.seen).toHaveLength(3);
  });

  it('RetryingStore keeps retrying past the maximum number of attempts until the patienceMs period has elapsed', async () => {
    const { inner, clock, store } = retrying(times(30, 'throttled'), { attempts: 3 });
    const patient = expect(store.put(object, body, {}, { patienceMs: 10_000 })).rejects.toMatchObject({
      kind: 'throttled',
    });
    await clock.advance(60_000);
    await patient;
    const waited = clock.sleeps.reduce((sum, ms) => sum + ms, 0);
    expect([inner.seen.length > 10, waited > 8_500, waited <= 10_000]).toEqual([true, true, true]);
    const cured = retrying(times(9, 'throttled'), { attempts: 3 });
    const complete = cured.store.put(object, body, {}, { patienceMs: 10_000 });
    await cured.clock.advance(60_000);
    await complete;
    expect(cured.inner.seen).toHaveLength(10);
  });

  it('RetryingStore retries without backoff after an expired-credentials error', async () => {
    const { inner, clock, store } = retrying(times(1, 'expired-credentials'));
    await store.put(object, body, {});
    expect(inner.seen).toHaveLength(2);
    expect(clock.sleeps).toEqual([]);
  });

  it('RetryingStore retries only once after an expired-credentials error', async () => {
    const { inner, store } = retrying(times(2, 'expired-credentials'));
    await expect(store.put(object, body, {})).rejects.toMatchObject({ kind: 'expired-credentials' });
    expect(inner.seen).toHaveLength(2);
  });

  it('RetryingStore does not retry a presigned request whose credentials have expired', async () => {
    for (const send of [
      async (store: RetryingStore) => store.sendPut(await store.preparePut(object, {}, 30), body),
      async (store: RetryingStore) => store.sendDelete(await store.prepareDelete(object, {}, 30)),
    ]) {
      const { inner, store } = retrying(times(1, 'expired-credentials'));
      await expect(send(store)).rejects.toMatchObject({ kind: 'expired-credentials' });
      expect(inner.seen).toHaveLength(1);
    }
  });

  it('a retried conditional PUT fails its precondition if an earlier attempt took effect', async () => {
    const { clock, store } = retrying([{ fail: 'unavailable', after: true }]);
    const put = expect(store.put(object, body, { ifNoneMatch: '*' })).rejects.toMatchObject({
      kind: 'precondition-failed',
      details: { status: 412 },
    });
    await clock.advance(1_000);
    await put;
  });

  it('RetryingStore counts the uploads that a retried CreateMultipartUpload may have orphaned', async () => {
    const { inner, clock, metrics, store } = retrying([
      { fail: 'timeout', after: true },
      { fail: 'throttled' },
    ]);
    const initiate = store.initiate(object, {});
    await clock.advance(10_000);
    await initiate;
    expect(inner.memory.uploads()).toHaveLength(2);
    expect(metrics.counts.get('commitbridge_store_uploads_maybe_orphaned_total{store=s}')).toBe(1);
  });

  it('a retried abort reports the upload as absent if an earlier attempt already aborted it', async () => {
    const { clock, store } = retrying(['pass', { fail: 'timeout', after: true }]);
    const uploadId = await store.initiate(object, {});
    const abort = store.abort({ ...object, uploadId });
    await clock.advance(1_000);
    await expect(abort).resolves.toBe('absent');
  });

  it('RetryingStore stops its backoff wait when the caller cancels', async () => {
    const { inner, clock, store } = retrying(times(3, 'unavailable'));
    const controller = new AbortController();
    const put = store.put(object, body, {}, { signal: controller.signal });
    const ended = expect(put).rejects.toMatchObject({ kind: 'cancelled' });
    await settle();
    controller.abort();
    await ended;
    expect(inner.seen).toHaveLength(1);
    expect(clock.sleeping).toBe(0);
  });

  it('RetryingStore counts the backoff between attempts towards the overall deadline (withinMs)', async () => {
    const { inner, clock, store } = retrying(times(9, 'unavailable'), { attempts: 9 });
    const put = store.put(object, body, {}, { withinMs: 650 });
    const ended = expect(put).rejects.toMatchObject({ kind: 'timeout' });
    await clock.advance(60_000);
    await ended;
    expect(inner.seen).toHaveLength(3); // at 0, 100 and 300 ms; the next would be at 700 ms
    expect(clock.sleeping).toBe(0);
  });

  it('RetryingStore cancels the request in flight when the overall deadline (withinMs) passes', async () => {
    const { inner, clock, store } = retrying(['hang']);
    const put = store.put(object, body, {}, { withinMs: 650 });
    const ended = expect(put).rejects.toMatchObject({ kind: 'timeout' });
    await clock.advance(649);
    expect(inner.inFlight).toBe(1);
    await clock.advance(1);
    await ended;
    expect(inner.inFlight).toBe(0);
  });
});
