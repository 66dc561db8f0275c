import { describe, expect, it } from 'vitest';
import { DelegationKeys } from '../../../src/adapters/azure/delegation-keys.js';
import { TemporaryCredentials } from '../../../src/adapters/credentials/temporary-credentials.js';
import { VirtualClock } from './virtual-clock.js';

const minuteMs = 60_000;

describe.each([
  { tokenMinutes: 24 * 60, storeAheadMinutes: 0 },
  { tokenMinutes: 12, storeAheadMinutes: 0 },
  { tokenMinutes: 75, storeAheadMinutes: 90 },
  { tokenMinutes: 75, storeAheadMinutes: -90 },
])(
  'with tokens that last $tokenMinutes min and a store clock that is $storeAheadMinutes min ahead',
  ({ tokenMinutes, storeAheadMinutes }) => {
    it('each Azure user delegation key stays within OneLake’s lifetime limit, and outlasts the URLs that it signs', async () => {
      const clock = new VirtualClock();
      const storeNowMs = (): number => clock.nowMs() + storeAheadMinutes * minuteMs;
      const tokens = new TemporaryCredentials(
        'a test',
        () => Promise.resolve({ token: 't', expiration: new Date(clock.nowMs() + tokenMinutes * minuteMs) }),
        clock,
      );
      const requested: { lifetimeMs: number; beyondTokenMs: number }[] = [];
      const keys = new DelegationKeys(
        tokens,
        async ({ body = new Uint8Array() }) => {
          const [start = '', expiry = ''] =
            Buffer.from(body as Uint8Array)
              .toString()
              .match(/[\d-]+T[\d:]+Z/g) ?? [];
          const tokenEndMs = (await tokens.get()).expiration.getTime() + storeAheadMinutes * minuteMs;
          requested.push({
            lifetimeMs: Date.parse(expiry) - Date.parse(start),
            beyondTokenMs: Date.parse(expiry) - tokenEndMs,
          });
          const fields = { Oid: 'o', Tid: 't', Start: start, Expiry: expiry, Service: 'b', Version: 'v' };
          const signed = Object.entries(fields).map(
            ([name, text]) => `<Signed${name}>${text}</Signed${name}>`,
          );
          const xml = `<UserDelegationKey>${signed.join('')}<Value>AA==</Value></UserDelegationKey>`;
          return { status: 200, headers: {}, body: Buffer.from(xml) };
        },
        clock,
      );

      for (let minute = 0; minute < 180; minute++) {
        const { delegation = {} } = await keys.get(storeNowMs());
        expect(Date.parse(delegation['skt']!)).toBeLessThan(storeNowMs());
        expect(Date.parse(delegation['ske']!)).toBeGreaterThan(storeNowMs() + 30_000);
        await clock.advance(minuteMs);
      }
      expect(Math.max(...requested.map(({ lifetimeMs }) => lifetimeMs))).toBeLessThanOrEqual(60 * minuteMs);
      expect(Math.max(...requested.map(({ beyondTokenMs }) => beyondTokenMs))).toBeLessThan(0);
      expect(requested.length).toBeLessThan(60);
    });
  },
);
