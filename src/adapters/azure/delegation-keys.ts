import type { Clock } from '../../ports/clock.js';
import type { CallOptions } from '../../ports/object-store.js';
import { TemporaryCredentials } from '../credentials/temporary-credentials.js';
import type { HttpAnswer } from '../http/lean-transport.js';
import type { Query } from '../http/url-encoding.js';
import { textOf, xmlOf } from '../rest/rest-answers.js';
import type { RestRequest } from '../rest/rest-connection.js';
import type { AccessToken } from './entra-identity.js';

/** The account key, or a user delegation key. */
export interface SigningKey {
  readonly secret: Buffer;
  /** The query parameters that name a user delegation key, in the order in which they are signed. */
  readonly delegation?: Query;
  /** When the daemon stops signing with the key. */
  readonly expiration?: Date;
}

export type SendRequest = (request: RestRequest, call: CallOptions) => Promise<HttpAnswer>;

/** Keys and signatures are backdated by this much, because the clocks of Azure's own servers differ. */
export const earlyMs = 5 * 60_000;
/** With {@link earlyMs}, this is below the one hour that OneLake allows. */
const maxLifetimeMs = 50 * 60_000;
/** The daemon signs URLs for a minute at most, and a URL stops working when its key expires. */
const signedUrlMs = 60_000;

/** The user delegation keys with which an identity of Microsoft Entra ID signs URLs. */
export class DelegationKeys {
  readonly #keys: TemporaryCredentials<Required<SigningKey>>;
  #storeAheadMs = 0;

  constructor(
    private readonly tokens: TemporaryCredentials<AccessToken>,
    private readonly send: SendRequest,
    private readonly clock: Clock,
  ) {
    this.#keys = new TemporaryCredentials('Get User Delegation Key', (call) => this.#fetch(call), clock);
  }

  /** @param storeNowMs the current time on the store's clock. */
  get(storeNowMs: number): Promise<SigningKey> {
    this.#storeAheadMs = storeNowMs - this.clock.nowMs();
    return this.#keys.get();
  }

  async #fetch(call: CallOptions): Promise<Required<SigningKey>> {
    const token = await this.tokens.get();
    const nowMs = this.clock.nowMs();
    // OneLake rejects a key that outlives the token that requests it. The last tenth allows for clock skew.
    const lifetimeMs = Math.min(maxLifetimeMs, 0.9 * (token.expiration.getTime() - nowMs));
    const storeNowMs = nowMs + this.#storeAheadMs;
    const [start, expiry] = [timeOf(storeNowMs - earlyMs), timeOf(storeNowMs + lifetimeMs)];
    const xml = `<?xml version="1.0" encoding="utf-8"?><KeyInfo><Start>${start}</Start><Expiry>${expiry}</Expiry></KeyInfo>`;
    const query = { restype: 'service', comp: 'userdelegationkey' };
    const headers = { 'content-type': 'application/xml' };
    const key = xmlOf(
      await this.send({ method: 'POST', bucket: '', query, headers, body: Buffer.from(xml) }, call),
    );
    const signed = (name: string): string => textOf(key, `Signed${name}`);
    return {
      secret: Buffer.from(textOf(key, 'Value'), 'base64'),
      delegation: {
        skoid: signed('Oid'),
        sktid: signed('Tid'),
        skt: signed('Start'),
        ske: signed('Expiry'),
        sks: signed('Service'),
        skv: signed('Version'),
      },
      expiration: new Date(nowMs + lifetimeMs - signedUrlMs),
    };
  }
}

/** Formats a time for a key or a signature, in whole seconds. */
export function timeOf(ms: number): string {
  return new Date(ms).toISOString().replace(/\.\d+/, '');
}
