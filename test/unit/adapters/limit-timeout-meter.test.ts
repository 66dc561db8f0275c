import { describe, expect, it } from 'vitest';
import { decorate } from '../../../src/adapters/decorators/decorate.js';
import { LimitedStore } from '../../../src/adapters/decorators/limited-store.js';
import { MeteredStore } from '../../../src/adapters/decorators/metered-store.js';
import { TimeoutStore } from '../../../src/adapters/decorators/timeout-store.js';
import { RecordedMetrics, ScriptedStore } from './scripted-store.js';
import { VirtualClock, settle } from './virtual-clock.js';

const object = { bucket: 'b', key: 'k' };
const upload = { ...object, uploadId: 'u' };
const body = Buffer.from('x');
const times = { requestMs: 30_000, completeMs: 300_000 };

function swallow(promise: Promise<unknown>): void {
  promise.catch(() => undefined);
}

describe('LimitedStore', () => {
  it('LimitedStore limits the number of requests in flight', async () => {
    const inner = new ScriptedStore(Array.from({ length: 9 }, () => 'hang' as const));
    const store = new LimitedStore(inner, { requests: 3, transfers: 1 });
    for (let i = 0; i < 9; i += 1) swallow(store.head(object));
    await settle();
    expect(inner.inFlight).toBe(3);
  });

  it('LimitedStore sends waiting requests in arrival order', async () => {
    const inner = new ScriptedStore();
    const store = new LimitedStore(inner, { requests: 1, transfers: 1 });
    const order: number[] = [];
    await Promise.all([1, 2, 3, 4, 5].map((n) => store.head(object).then(() => order.push(n))));
    expect(order).toEqual([1, 2, 3, 4, 5]);
  });

  it('LimitedStore alternates between small requests and a backlog of CompleteMultipartUpload requests', async () => {
    const inner = new ScriptedStore();
    const store = new LimitedStore(inner, { requests: 1, transfers: 1 });
    const completes = Array.from({ length: 5 }, () => store.complete(upload, [], {}).catch(() => undefined));
    await Promise.all([...completes, store.head(object), store.head(object)]);
    const kinds = ['complete', 'head', 'complete', 'head', 'complete', 'complete', 'complete'];
    expect(inner.seen).toEqual(kinds);
  });

  it('LimitedStore frees a request’s concurrency slot when the request fails', async () => {
    const inner = new ScriptedStore([{ fail: 'unavailable' }, { fail: 'access-denied' }]);
    const store = new LimitedStore(inner, { requests: 1, transfers: 1 });
    await expect(store.head(object)).rejects.toMatchObject({ kind: 'unavailable' });
    await expect(store.head(object)).rejects.toMatchObject({ kind: 'access-denied' });
    await expect(store.head(object)).resolves.toBeUndefined();
  });

  it('LimitedStore lowers its concurrency limit once per burst of throttled requests, and raises it after successes', async () => {
    const throttled = Array.from({ length: 8 }, () => ({ fail: 'throttled' as const }));
    const hangs = (count: number) => Array.from({ length: count }, () => 'hang' as const);
    const widthAfter = async (script: ConstructorParameters<typeof ScriptedStore>[0], successes: number) => {
      const inner = new ScriptedStore(script);
      const store = new LimitedStore(inner, { requests: 16, transfers: 1 });
      await Promise.all(Array.from({ length: 8 }, () => store.head(object).catch(() => undefined)));
      for (let i = 0; i < successes; i += 1) await store.head(object);
      for (let i = 0; i < 30; i += 1) swallow(store.head(object));
      await settle();
      return inner.inFlight;
    };
    const answers = (count: number) => Array.from({ length: count }, () => 'pass' as const);
    expect(await widthAfter([...answers(8), ...hangs(30)], 0)).toBe(16);
    expect(await widthAfter([...throttled, ...hangs(30)], 0)).toBe(7);
    expect(await widthAfter([...throttled, ...answers(7), ...hangs(30)], 7)).toBe(7);
    expect(await widthAfter([...throttled, ...answers(8), ...hangs(30)], 8)).toBe(8);
    expect(await widthAfter([...throttled, ...answers(500), ...hangs(30)], 500)).toBe(16);
  });

  it('one throttled request lowers the concurrency limit of LimitedStore by at most about half', async () => {
    const inner = new ScriptedStore([
      { fail: 'throttled' as const },
      ...Array.from({ length: 30 }, () => 'hang' as const),
    ]);
    const store = new LimitedStore(inner, { requests: 16, transfers: 1 });
    await expect(store.head(object)).rejects.toMatchObject({ kind: 'throttled' });
    for (let i = 0; i < 30; i += 1) swallow(store.head(object));
    await settle();
    expect(inner.inFlight).toBe(7);
  });

  it('LimitedStore never lowers its concurrency limit below one', async () => {
    const inner = new ScriptedStore([...Array.from({ length: 20 }, () => ({ fail: 'throttled' as const }))]);
    const store = new LimitedStore(inner, { requests: 16, transfers: 1 });
    for (let i = 0; i < 20; i += 1) {
      await expect(store.head(object)).rejects.toMatchObject({ kind: 'throttled' });
    }
    await expect(store.head(object)).resolves.toBeUndefined();
  });

  it('LimitedStore skips a request that was cancelled while queued, and sends the next request', async () => {
    const inner = new ScriptedStore(['hang']);
    const store = new LimitedStore(inner, { requests: 1, transfers: 1 });
    const first = new AbortController();
    swallow(store.head(object, { signal: first.signal }));
    const second = new AbortController();
    const cancelled = expect(store.head(object, { signal: second.signal })).rejects.toMatchObject({
      kind: 'cancelled',
    });
    const third = store.head(object);
    second.abort();
    await cancelled;
    expect(inner.seen).toHaveLength(1);
    first.abort();
    await expect(third).resolves.toBeUndefined();
    expect(inner.seen).toHaveLength(2);
  });

  it('LimitedStore does not let part uploads block small requests', async () => {
    const inner = new ScriptedStore(['hang', 'pass']);
    const store = new LimitedStore(inner, { requests: 1, transfers: 1 });
    swallow(store.uploadPart(upload, 1, body));
    await expect(store.head(object)).resolves.toBeUndefined();
  });
});

describe('TimeoutStore', () => {
  it('TimeoutStore aborts a request with a timeout error at its deadline', async () => {
    const clock = new VirtualClock();
    const inner = new ScriptedStore(['hang']);
    const head = expect(new TimeoutStore(inner, times, clock).head(object)).rejects.toMatchObject({
      kind: 'timeout',
    });
    await clock.advance(29_999);
    expect(inner.inFlight).toBe(1);
    await clock.advance(1);
    await head;
    expect(inner.inFlight).toBe(0);
    expect(inner.signals[0]?.aborted).toBe(true);
  });

  it('TimeoutStore leaves no timer running after a request ends', async () => {
    const clock = new VirtualClock();
    const store = new TimeoutStore(new ScriptedStore(['pass', { fail: 'unavailable' }]), times, clock);
    await store.head(object);
    await expect(store.head(object)).rejects.toMatchObject({ kind: 'unavailable' });
    await settle();
    expect(clock.sleeping).toBe(0);
  });

  it('TimeoutStore uses a separate timeout for CompleteMultipartUpload', async () => {
    const clock = new VirtualClock();
    const store = new TimeoutStore(new ScriptedStore(['hang', 'hang']), times, clock);
    swallow(store.complete(upload, [], {}));
    swallow(store.head(object));
    await settle();
    expect(clock.sleeps).toEqual([300_000, 30_000]);
  });

  it('TimeoutStore reports a request that the caller cancels as cancelled, not as timed out', async () => {
    const clock = new VirtualClock();
    const store = new TimeoutStore(new ScriptedStore(['hang']), times, clock);
    const controller = new AbortController();
    const head = expect(store.head(object, { signal: controller.signal })).rejects.toMatchObject({
      kind: 'cancelled',
    });
    await settle();
    controller.abort();
    await head;
  });

  it('TimeoutStore rejects a configured request timeout above the protocol’s limit of 45 s', () => {
    expect(
      () => new TimeoutStore(new ScriptedStore(), { ...times, requestMs: 45_001 }, new VirtualClock()),
    ).toThrow(RangeError);
  });
});

describe('MeteredStore', () => {
  it('MeteredStore counts requests by kind and result, and records their duration', async () => {
    const clock = new VirtualClock();
    const metrics = new RecordedMetrics();
    const inner = new ScriptedStore(['pass', { fail: 'throttled' }]);
    const store = new MeteredStore(inner, { store: 's', clock, metrics });
    await store.head(object);
    await expect(store.put(object, body, {})).rejects.toMatchObject({ kind: 'throttled' });
    await expect(store.get(object)).resolves.toBeUndefined();
    expect(Object.fromEntries(metrics.counts)).toEqual({
      'commitbridge_store_requests_total{store=s,op=head,result=ok}': 1,
      'commitbridge_store_requests_total{store=s,op=put,result=throttled}': 1,
      'commitbridge_store_requests_total{store=s,op=get,result=not-found}': 1,
    });
    expect(metrics.observed.get('commitbridge_store_request_duration_seconds{store=s,op=head}')).toEqual([0]);
  });
});

describe('decorate', () => {
  it('request metrics record each attempt without its queueing time, and label timed-out attempts as timeout', async () => {
    const clock = new VirtualClock();
    const metrics = new RecordedMetrics();
    const inner = new ScriptedStore(['hang', 'hang']);
    const store = decorate(inner, {
      name: 's',
      clock,
      random: { fraction: () => 0 },
      metrics,
      retry: { attempts: 2, baseDelayMs: 1, maxDelayMs: 1 },
      limit: { requests: 1, transfers: 1 },
      timeout: times,
    });
    const first = store.head(object);
    await settle();
    const second = expect(store.put(object, body, {}, { withinMs: 31_000 })).rejects.toMatchObject({
      kind: 'timeout',
    });
    await clock.advance(30_000); // the HEAD times out and queues again behind the PUT, which hangs
    await clock.advance(1_000); // the PUT reaches its 31 s deadline, after 30 s in the queue
    await second;
    await clock.advance(1);
    await expect(first).resolves.toBeUndefined();
    expect(inner.seen).toEqual(['head', 'put', 'head']);
    expect(Object.fromEntries(metrics.counts)).toEqual({
      'commitbridge_store_requests_total{store=s,op=head,result=timeout}': 1,
      'commitbridge_store_retries_total{store=s,op=head,reason=timeout}': 1,
      'commitbridge_store_requests_total{store=s,op=put,result=cancelled}': 1,
      'commitbridge_store_requests_total{store=s,op=head,result=ok}': 1,
    });
    expect(metrics.observed.get('commitbridge_store_request_duration_seconds{store=s,op=put}')).toEqual([1]);
  });
});
