import { isDeepStrictEqual } from 'node:util';
import type { CallSignal } from '../../ports/call-signal.js';
import type { Clock } from '../../ports/clock.js';
import { StoreError, type CompletedPart, type PreparedRequest } from '../../ports/object-store.js';
import type { PartBody } from '../../ports/part-body.js';
import { LeanTransport, type HttpAnswer, type HttpRequest } from '../http/lean-transport.js';
import type { TransportOptions } from '../http/lean-transport.js';
import { StoreTime } from '../http/store-time.js';
import { splitUrl, type Query } from '../http/url-encoding.js';
import { checkedDownload } from './checked-download.js';
import {
  failureOf,
  isErrorXml,
  lacksSignsOfStore,
  mayBeDirectoryRace,
  mayBeRotated,
  requestIdOf,
} from './rest-errors.js';
import { failureOfOtherServer, failureOfOverwrite, failureOfSignedUrl } from './rest-refusals.js';

const maxDirectoryTries = 5;

/** Request headers. Their names are in lower case. */
export type Headers = Readonly<Record<string, string>>;

export interface RestRequest {
  readonly method: HttpRequest['method'];
  readonly bucket: string;
  /** The object key. It is not set for a request about the bucket. */
  readonly key?: string | undefined;
  /**
   * The encoded path of a request to Cloud Storage's JSON API. It replaces the address of the bucket and key.
   */
  readonly jsonPath?: string;
  readonly query?: Query | undefined;
  readonly headers?: Headers;
  readonly body?: PartBody | undefined;
  /** The content of an XML `body`, for an SDK that writes the XML itself. */
  readonly completion?: readonly CompletedPart[] | undefined;
  readonly deletion?: Deletion | undefined;
  /** Whether this is a part upload. Its body may be large, so hashing it would cost more than sending it. */
  readonly isPart?: boolean | undefined;
  /** The policy action that the request needs. It is included in the error if access is denied. */
  readonly needs?: string | undefined;
}

export interface Deletion {
  readonly objects: readonly { readonly key: string; readonly etag?: string }[];
  readonly isQuiet: boolean;
}

interface Expiring {
  readonly expiration?: Date;
}

/**
 * The store-specific part of a connection: it resolves bucket addresses, supplies credentials and signs
 * requests.
 */
export interface Signer<Credentials> {
  readonly needsBodyInMemory?: true;
  credentials(): Promise<Credentials>;
  /** Reports that the store rejected these credentials, so that they are fetched again. */
  refused(credentials: Credentials): Promise<void>;
  /** Whether the credentials have a session token, and can therefore expire. */
  areTemporary(credentials: Credentials): boolean;
  /**
   * Returns true if an error response says that the bucket is in another region. Later requests are signed
   * for that region.
   */
  hasMoved?(bucket: string, refused: HttpRequest, answer: HttpAnswer): boolean;
  /** Converts an error response, for a store that does not use S3's error format. */
  failureOf?(answer: HttpAnswer): StoreError;
  sign(request: RestRequest, credentials: Credentials, atMs: number): Promise<HttpRequest>;
  /** Returns a URL that expires after `seconds`, and the headers that must be sent with it. */
  presign(
    request: RestRequest,
    credentials: Credentials,
    atMs: number,
    seconds: number,
  ): Promise<PreparedRequest>;
}

/**
 * Handles every request to a store: signs it using the store's clock, sends it, and turns an error response
 * into a StoreError.
 */
export class RestConnection<Credentials extends Expiring = Expiring> {
  /** Whether a response had a request ID. If so, all of the store's responses are expected to have one. */
  namesRequests = false;
  private readonly time: StoreTime;
  private readonly transport: LeanTransport;
  /** Where each bucket last responded. */
  private readonly origins = new Map<string, string>();

  constructor(
    private readonly signer: Signer<Credentials>,
    options: TransportOptions,
    private readonly clock: Clock,
  ) {
    this.time = new StoreTime(clock);
    this.transport = new LeanTransport(options, clock);
  }

  get sendsLazyBodies(): boolean {
    return this.signer.needsBodyInMemory !== true;
  }

  /** Sends a request. An error response is thrown as a {@link StoreError}, unless `isExpected` accepts it. */
  send(
    request: RestRequest,
    signal: CallSignal | undefined,
    isExpected?: (answer: HttpAnswer) => boolean,
  ): Promise<HttpAnswer> {
    const isDownload = request.method === 'GET' && request.key !== undefined && request.query === undefined;
    return isDownload
      ? checkedDownload(() => this.signAndSend(request, signal, isExpected))
      : this.signAndSend(request, signal, isExpected);
  }

  private async signAndSend(
    request: RestRequest,
    signal: CallSignal | undefined,
    isExpected?: (answer: HttpAnswer) => boolean,
  ): Promise<HttpAnswer> {
    const credentials = await this.signer.credentials();
    for (let hasMoved = false; ; hasMoved = true) {
      const signed = await this.signer.sign(request, credentials, this.time.nowMs());
      const answer = await this.transmit(signed, signal);
      if (request.jsonPath === undefined) this.origins.set(request.bucket, signed.origin);
      const isRefused = answer.status >= 300 && isExpected?.(answer) !== true;
      if (!isRefused || hasMoved || this.signer.hasMoved?.(request.bucket, signed, answer) !== true)
        return this.checkResponse(answer, request, credentials, isExpected);
    }
  }

  async presign(
    request: RestRequest,
    expiresInSeconds: number,
  ): Promise<PreparedRequest & { readonly expiresAtMs: number }> {
    const credentials = await this.signer.credentials();
    const nowMs = this.clock.nowMs();
    const leftMs = credentials.expiration === undefined ? Infinity : credentials.expiration.getTime() - nowMs;
    const seconds = Math.floor(Math.min(expiresInSeconds, leftMs / 1_000));
    if (seconds < 1) {
      throw new StoreError(
        'expired-credentials',
        'cannot sign a URL, because the credentials are about to expire',
      );
    }
    const signed = await this.signer.presign(request, credentials, this.time.nowMs(), seconds);
    return Object.assign({}, signed, {
      signedBy: credentials,
      needs: request.needs,
      expiresAtMs: nowMs + seconds * 1_000,
    });
  }

  /** Sends a request that {@link presign} has signed. */
  async sendPresigned(
    method: HttpRequest['method'],
    prepared: PreparedRequest | undefined,
    body: Uint8Array | undefined,
    signal: CallSignal | undefined,
  ): Promise<HttpAnswer> {
    if (prepared === undefined)
      throw new StoreError('invalid', 'cannot send a request that another adapter prepared');
    const { url, headers, signedBy, needs } = prepared;
    const request = { method, headers, body, ...splitUrl(url) };
    const credentials = signedBy === undefined ? await this.signer.credentials() : (signedBy as Credentials);
    const answer = await this.transmit(request, signal);
    return this.checkResponse(answer, { method, needs, headers }, credentials).catch((error: unknown) => {
      throw failureOfSignedUrl(error);
    });
  }

  /** Does nothing for a bucket that has never responded, because its address may still be wrong. */
  async connectAhead(bucket: string, count: number): Promise<void> {
    const origin = this.origins.get(bucket);
    if (origin !== undefined) await this.transport.connectAhead(origin, count);
  }

  close(): void {
    this.transport.close();
  }

  /**
   * Resends a request that lost a race for its directory. The server rejected the request, so it had no
   * effect. The retry decorator is not used, because it would retry a real directory at the key until its
   * patience ends.
   */
  private async transmit(request: HttpRequest, signal: CallSignal | undefined): Promise<HttpAnswer> {
    for (let tries = 1; ; tries++) {
      const answer = await this.transport.send(request, signal, this.time.listen());
      if (tries === maxDirectoryTries || !mayBeDirectoryRace(answer)) return answer;
    }
  }

  private async checkResponse(
    answer: HttpAnswer,
    { method, needs, headers }: Pick<RestRequest, 'method' | 'needs' | 'headers'>,
    credentials: Credentials,
    isExpected?: (answer: HttpAnswer) => boolean,
  ): Promise<HttpAnswer> {
    this.namesRequests ||= requestIdOf(answer) !== undefined;
    const { status, body } = answer;
    // A POST can fail after the store has sent status 200. The error is then in the body.
    const isSuccess = status >= 200 && status < 300 && !(method === 'POST' && isErrorXml(body));
    if (isSuccess || isExpected?.(answer) === true) return answer;
    const areTemporary = this.signer.areTemporary(credentials);
    const error = this.signer.failureOf?.(answer) ?? failureOf(answer, method, areTemporary, needs);
    if (error.kind === 'expired-credentials') {
      await this.signer.refused(credentials);
    } else if (!areTemporary && mayBeRotated(error, method) && (await this.hasNewCredentials(credentials))) {
      throw new StoreError('expired-credentials', error, error.details);
    }
    // No response to a HEAD has an error code, so only a missing request ID can give a proxy away.
    if ((method !== 'HEAD' || this.namesRequests) && lacksSignsOfStore(answer, error.details.code))
      throw failureOfOtherServer(error);
    throw failureOfOverwrite(error, headers);
  }

  /** Refreshes the credentials, and returns whether they now differ from the rejected ones. */
  private async hasNewCredentials(refused: Credentials): Promise<boolean> {
    const current = (): Promise<Credentials | undefined> => this.signer.credentials().catch(() => undefined);
    const isOther = (found: Credentials | undefined): boolean =>
      found !== undefined && !isDeepStrictEqual(found, refused);
    // A concurrent request may have refreshed them already.
    if (isOther(await current())) return true;
    await this.signer.refused(refused);
    return isOther(await current());
  }
}
