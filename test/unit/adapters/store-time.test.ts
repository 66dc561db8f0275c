import { afterEach, describe, expect, it } from 'vitest';
import { OssObjectStore } from '../../../src/adapters/oss/oss-object-store.js';
import { S3ObjectStore } from '../../../src/adapters/s3/s3-object-store.js';
import { StoreTime } from '../../../src/adapters/http/store-time.js';
import { SystemClock } from '../../../src/adapters/system/clock.js';
import type { Clock } from '../../../src/ports/clock.js';
import type { ObjectStore } from '../../../src/ports/object-store.js';
import { basicTime, errorXml, startScriptedServer } from './scripted-server.js';

const object = { bucket: 'bucket', key: 'k' };

const stops: (() => Promise<void>)[] = [];
afterEach(async () => {
  await Promise.all(stops.splice(0).map((stop) => stop()));
});

const adapters: Readonly<Record<'s3' | 'oss', (endpoint: string, clock: Clock) => ObjectStore>> = {
  s3: (endpoint, clock) => {
    const credentials = { kind: 'static', accessKeyId: 'id', secretAccessKey: 'secret' } as const;
    return new S3ObjectStore({ region: 'eu-west-1', endpoint, pathStyle: true, credentials }, clock);
  },
  oss: (endpoint, clock) => {
    const credentials = { kind: 'static', accessKeyId: 'id', accessKeySecret: 'secret' } as const;
    return new OssObjectStore({ region: 'cn-hangzhou', endpoint, addressing: 'path', credentials }, clock);
  },
};

describe.each(['s3', 'oss'] as const)(
  '%s: a URL that is signed for 30 s expires after 30 s on the store’s clock',
  (type) => {
    it.each([
      ['60 s behind', 'get', -60_000],
      ['60 s behind', 'head', -60_000],
      ['290 s ahead', 'get', 290_000],
      ['290 s ahead', 'head', 290_000],
    ] as const)(
      'presigned URLs use the store’s time, not a local clock that is %s, after one %s request',
      async (_, call, aheadMs) => {
        const { endpoint, seen, stop } = await startScriptedServer([
          { status: 404, headers: { 'x-oss-request-id': 'R' }, body: errorXml('NoSuchKey') },
          { status: 200, headers: { etag: '"e"' } },
        ]);
        const clock = Object.assign(new SystemClock(), { nowMs: () => Date.now() + aheadMs });
        const store = adapters[type](endpoint, clock);
        stops.push(stop, () => store.close());
        const beforeMs = Date.now();
        await store[call](object);
        await store.sendPut(await store.preparePut(object, {}, 30), Buffer.from('x'));
        const query = Object.fromEntries(
          [...new URL(seen[1]!.url, endpoint).searchParams].map(([name, value]) => [
            name.toLowerCase(),
            value,
          ]),
        );
        const prefix = type === 's3' ? 'x-amz' : 'x-oss';
        expect(query[`${prefix}-expires`]).toBe('30');
        // The Date header and the signature both count whole seconds.
        const signedAtMs = basicTime(query[`${prefix}-date`]);
        expect(signedAtMs).toBeGreaterThan(beforeMs - 5_000);
        expect(signedAtMs).toBeLessThan(Date.now() + 5_000);
      },
    );
  },
);

describe('StoreTime', () => {
  const startMs = Date.UTC(2026, 10, 30, 12);
  const head = (ms: number) => ({ headers: { date: new Date(ms).toUTCString() } });

  it('StoreTime does not mistake a slow response for clock skew', () => {
    let nowMs = startMs;
    const time = new StoreTime({ nowMs: () => nowMs });
    const learn = time.listen();
    nowMs += 40_000;
    learn(head(startMs));
    expect(time.nowMs() - nowMs).toBe(0);
  });

  it('StoreTime adjusts when the local clock or the store’s clock jumps, and ignores an invalid Date header', () => {
    let nowMs = startMs;
    const time = new StoreTime({ nowMs: () => nowMs });
    time.listen()(head(startMs + 60_000));
    expect(time.nowMs() - nowMs).toBe(60_000);
    nowMs += 60_000;
    time.listen()(head(startMs + 60_000));
    expect(time.nowMs() - nowMs).toBeLessThanOrEqual(1_000);
    time.listen()({ headers: {} });
    time.listen()({ headers: { date: 'soon' } });
    expect(time.nowMs() - nowMs).toBeLessThanOrEqual(1_000);
  });
});
