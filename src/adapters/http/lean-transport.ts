import { storeKey } from '../../core/text/advice.js';
import { msg, type Text } from '../../core/text/message.js';
import type { CallSignal } from '../../ports/call-signal.js';
import type { Clock } from '../../ports/clock.js';
import { StoreError } from '../../ports/object-store.js';
import { UnsendableRequest, type HttpAnswer, type HttpRequest, type OnHead } from './http1/http.js';
import { UnreadableAuthorities } from './http1/authorities.js';
import { ClientClosed, ConnectTimeout, Http1Pool } from './http1/pool.js';
import { ProxyRefusal } from './http1/proxy-tunnel.js';
import { defaultConnectTimeoutMs, type SocketOptions } from './http1/sockets.js';

export { headerOf, type HttpAnswer, type HttpRequest } from './http1/http.js';

/** The default for the maximum number of connections to a store. */
const defaultMaxSockets = 128;

export interface TransportOptions extends SocketOptions {
  /** The maximum number of connections to the store. Further requests wait for a free one. */
  readonly maxSockets?: number;
}

/**
 * An HTTP client for requests and responses that fit in memory. It costs a thirtieth of a request through an
 * SDK. It sets no request deadlines, because TimeoutStore does that.
 */
export class LeanTransport {
  private readonly pools = new Map<string, Http1Pool>();
  private isClosed = false;

  constructor(
    private readonly options: TransportOptions,
    private readonly clock: Pick<Clock, 'after' | 'monotonicMs'>,
  ) {}

  /** @throws StoreError if no complete response arrives. */
  send(request: HttpRequest, signal: CallSignal | undefined, onHead?: OnHead): Promise<HttpAnswer> {
    const fail = (error: unknown): Promise<never> => Promise.reject(transportFailure(error, signal));
    try {
      return this.pool(request.origin).send(request, signal, onHead).catch(fail);
    } catch (error) {
      return fail(error);
    }
  }

  /** Opens connections for `count` concurrent requests, if the origin has had a request before. */
  async connectAhead(origin: string, count: number): Promise<void> {
    await this.pools.get(origin)?.connectAhead(count);
  }

  close(): void {
    this.isClosed = true;
    for (const pool of this.pools.values()) pool.close();
  }

  private pool(origin: string): Http1Pool {
    if (this.isClosed) throw new ClientClosed();
    let pool = this.pools.get(origin);
    if (pool === undefined) {
      const { maxSockets = defaultMaxSockets, connectTimeoutMs = defaultConnectTimeoutMs } = this.options;
      pool = new Http1Pool(origin, { ...this.options, maxSockets, connectTimeoutMs }, this.clock);
      this.pools.set(origin, pool);
    }
    return pool;
  }
}

/**
 * Converts a failure without a response to a StoreError. The message must never include the URL, which may be
 * signed.
 */
export function transportFailure(error: unknown, signal: CallSignal | undefined): StoreError {
  if (signal?.aborted === true)
    return new StoreError('cancelled', 'the call was cancelled', { cause: signal.reason });
  if (error instanceof UnsendableRequest) return new StoreError('invalid', error.message, { cause: error });
  // The daemon is shutting down, so report an error that is not retried.
  if (error instanceof ClientClosed) return new StoreError('cancelled', error.message, { cause: error });
  const { code = 'unknown' } = error as { code?: string };
  const kind = error instanceof ConnectTimeout ? 'timeout' : 'unavailable';
  const why =
    error instanceof UnreadableAuthorities || error instanceof ProxyRefusal ? error : aboutTls(code);
  return new StoreError(
    kind,
    msg`the connection failed before a response arrived${why === undefined ? '' : msg`: ${why}`} code=${code}`,
    { code, ...(aboutTls(code) !== undefined && { isUntrusted: true }) },
  );
}

/** Returns an explanation for the error codes with which Node rejects a TLS certificate. */
function aboutTls(code: string): Text | undefined {
  switch (code) {
    case 'UNABLE_TO_VERIFY_LEAF_SIGNATURE':
    case 'UNABLE_TO_GET_ISSUER_CERT':
    case 'UNABLE_TO_GET_ISSUER_CERT_LOCALLY':
    case 'SELF_SIGNED_CERT_IN_CHAIN':
    case 'DEPTH_ZERO_SELF_SIGNED_CERT':
      return msg`the certificate was issued by an unknown CA; set the path of that CA’s PEM file in ${storeKey('caFile')} or NODE_EXTRA_CA_CERTS for the daemon, and add it to the truststore of the executors' JVMs`;
    case 'ERR_TLS_CERT_ALTNAME_INVALID':
      return msg`the certificate was issued for a different host; change ${storeKey('endpoint')} or ${storeKey('pathStyle')}`;
    case 'CERT_HAS_EXPIRED':
      return "the store's certificate has expired";
    default:
      return undefined;
  }
}
