import { describe, expect, it } from 'vitest';
import { GroupLimit, sendAllFenced, type Fenced } from '../../../src/app/support/fenced-requests.js';
import { StoreError, type ObjectRef, type ObjectStore } from '../../../src/ports/object-store.js';

/** Deletes the keys, each of which first meets its failures. Returns the events, and then the result. */
async function run(
  failures: Record<string, StoreError['kind'][]>,
  how: Partial<Fenced<string>> = {},
  openFor = Infinity,
  beforeSigning?: (key: string) => void,
): Promise<string> {
  const events: string[] = [];
  const store = {
    capabilities: { presign: true },
    async prepareDelete({ key }: ObjectRef) {
      beforeSigning?.(key);
      events.push(`sign ${key}`);
      return key;
    },
    async sendDelete(key: string) {
      events.push(`send ${key}`);
      const kind = failures[key]?.shift();
      if (kind !== undefined) throw new StoreError(kind, kind);
    },
  } as unknown as ObjectStore;
  let checks = 0;
  const result = await sendAllFenced(Object.keys(failures), {
    writes: (key) => [{ store, delete: { bucket: 'b', key }, options: {} }],
    async fence() {
      events.push('fence');
      return ++checks <= openFor;
    },
    ...how,
  }).catch((error: unknown) => (error as Error).message);
  return [...events, result].join(', ');
}

it('sendAllFenced signs all writes before it checks the fence, and does both again for an expired one', async () => {
  expect(await run({ a: [], b: ['access-denied'] })).toBe(
    'sign a, sign b, fence, send a, send b, sign b, fence, send b, true',
  );
});

it('sendAllFenced sends no retry once the fence has closed', async () => {
  expect(await run({ a: ['conflict'] }, { recover: () => 'retry' }, 1)).toBe(
    'sign a, fence, send a, sign a, fence, false',
  );
});

it('sendAllFenced throws the third denial, or the first one if no expiry is allowed', async () => {
  const once = 'sign a, fence, send a, ';
  expect(await run({ a: ['access-denied', 'expired-credentials', 'access-denied'] })).toBe(
    `${once.repeat(3)}access-denied`,
  );
  expect(await run({ a: ['access-denied'] }, { maxExpiries: 0 })).toBe(`${once}access-denied`);
});

describe('a quota of signatures that is used up', () => {
  const refusing = (times: number) => (key: string) => {
    if (key === 'b' && times-- > 0) throw new StoreError('throttled', 'no quota', { isSigningQuota: true });
  };

  it('sendAllFenced first sends what is signed, and checks the fence again for the rest', async () => {
    expect(await run({ a: [], b: [], c: [] }, {}, Infinity, refusing(5))).toBe(
      'sign a, fence, send a, sign b, sign c, fence, send b, send c, true',
    );
  });

  it('sendAllFenced fails if the quota never returns', async () => {
    expect(await run({ b: [] }, {}, Infinity, refusing(Infinity))).toBe('no quota');
  });
});

/** Deletes 128 keys from a store that handles one request after the other, and checks a signature only then. */
async function onSlowStore(msPerRequest: number, { isDenied = false, openFor = Infinity } = {}) {
  const seen = { deleted: 0, checks: 0 };
  let nowMs = 0;
  const store = {
    capabilities: { presign: true },
    prepareDelete: async (_object: ObjectRef, _options: unknown, seconds: number) => nowMs + seconds * 1_000,
    async sendDelete(expiresAtMs: number) {
      nowMs += msPerRequest;
      if (isDenied || nowMs > expiresAtMs) throw new StoreError('access-denied', 'denied');
      seen.deleted++;
    },
  } as unknown as ObjectStore;
  const limit = new GroupLimit({ monotonicMs: () => nowMs });
  const result = await sendAllFenced(
    Array.from({ length: 128 }, (_, index) => String(index)),
    {
      writes: (key) => [{ store, delete: { bucket: 'b', key }, options: {} }],
      fence: async () => ++seen.checks <= openFor,
      limit,
    },
  ).catch((error: unknown) => (error as Error).message);
  return { result, size: limit.size, ...seen };
}

it.each([
  [100, 128],
  [900, 32],
  [3_000, 8],
  [12_000, 2],
])('sendAllFenced deletes everything at %i ms per request, in groups of %i', async (ms, size) => {
  expect(await onSlowStore(ms)).toMatchObject({ result: true, deleted: 128, size });
});

it('sendAllFenced checks the fence for each smaller group', async () => {
  expect(await onSlowStore(900, { openFor: 2 })).toMatchObject({ result: false, deleted: 33 + 32 });
});

it('sendAllFenced reports a real denial, whether it comes at once or late', async () => {
  expect(await onSlowStore(1, { isDenied: true })).toMatchObject({ result: 'denied', checks: 3, size: 128 });
  expect(await onSlowStore(20_000, { isDenied: true })).toMatchObject({ result: 'denied', size: 2 });
});
