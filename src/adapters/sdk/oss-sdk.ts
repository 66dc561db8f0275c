import OSS, { type Sender } from 'ali-oss';
import type { Clock } from '../../ports/clock.js';
import { StoreError, type PreparedRequest } from '../../ports/object-store.js';
import type { HttpRequest } from '../http/lean-transport.js';
import { splitUrl } from '../http/url-encoding.js';
import { addressingOf } from '../oss/oss-addresses.js';
import { OssObjectStore } from '../oss/oss-object-store.js';
import type { OssCredentials, OssStoreOptions } from '../oss/oss-options.js';
import { OssSigner, withContentType } from '../oss/oss-signer.js';
import { RestConnection, type RestRequest } from '../rest/rest-connection.js';
import { callOss } from './oss-calls.js';

/** Returns an OSS adapter in which ali-oss builds and signs every request. */
export function ossSdkStore(options: OssStoreOptions, clock: Clock): OssObjectStore {
  const connection = new RestConnection(new OssSdkSigner(options, clock), options, clock);
  return new OssObjectStore(options, clock, undefined, connection);
}

class OssSdkSigner extends OssSigner {
  readonly needsBodyInMemory = true;

  constructor(
    private readonly options: OssStoreOptions,
    private readonly clock: Clock,
  ) {
    super(options, clock);
  }

  /**
   * Stops ali-oss just before its HTTP client, so that RestConnection sees the response and decides about
   * retries.
   */
  override sign(request: RestRequest, credentials: OssCredentials, atMs: number): Promise<HttpRequest> {
    return new Promise<HttpRequest>((resolve, reject) => {
      const intercept: Sender['request'] = (url, { headers: given, content }) => {
        const entries = Object.entries(given).map(
          ([name, value]) => [name.toLowerCase(), String(value)] as const,
        );
        const headers = Object.fromEntries(entries);
        // If the endpoint is an IP address, ali-oss names the bucket in Host, even though the path already
        // names it.
        if (this.options.addressing === 'path') delete headers['host'];
        const body = typeof content === 'string' ? Buffer.from(content) : request.body;
        // ali-oss leaves it to its HTTP client to escape an apostrophe.
        resolve({ method: request.method, ...splitUrl(url.replaceAll("'", '%27')), headers, body });
        return Promise.reject(new Error('the request is sent separately'));
      };
      callOss(this.clientFor(request, credentials, atMs, { request: intercept }), request).catch(reject);
    }).catch(rethrow);
  }

  override async presign(
    request: RestRequest,
    credentials: OssCredentials,
    atMs: number,
    seconds: number,
  ): Promise<PreparedRequest> {
    const { method, key = '', query = {} } = request;
    const headers = withContentType(request);
    // ali-oss dates a URL by the local clock, but the URL must expire on time by the store's clock.
    const expires = seconds + Math.round((atMs - this.clock.nowMs()) / 1_000);
    try {
      if (expires < 1) throw new Error("this machine's clock is ahead of the store's clock; correct it");
      const client = this.clientFor(request, credentials, atMs);
      const url =
        this.options.signature === 'v1'
          ? client.signatureUrl(key, { ...headers, method, expires, subResource: { ...query } })
          : await client.signatureUrlV4(method, expires, { headers, queries: query }, key);
      return { url, headers };
    } catch (error) {
      return rethrow(error);
    }
  }

  /** Each request has its own client, because a client holds one bucket and one set of credentials. */
  private clientFor(request: RestRequest, credentials: OssCredentials, atMs: number, sender?: Sender): OSS {
    const keys = [request, ...(request.deletion?.objects ?? [])];
    if (keys.some(({ key }) => key?.startsWith('/')))
      throw new Error('it would remove the slash at the start of the key, and so name another object');
    return new OSS({
      ...addressingOf(this.options),
      bucket: request.bucket,
      accessKeyId: credentials.accessKeyId,
      accessKeySecret: credentials.accessKeySecret,
      stsToken: credentials.securityToken,
      // OssSigner renews the token. Without an interval, ali-oss would print a warning for each request.
      refreshSTSTokenInterval: Infinity,
      authorizationV4: this.options.signature !== 'v1',
      amendTimeSkewed: atMs - this.clock.nowMs(),
      urllib: sender,
    });
  }
}

function rethrow(cause: unknown): never {
  if (cause instanceof StoreError) throw cause;
  throw new StoreError('invalid', `ali-oss cannot sign the request: ${(cause as Error).message}`, { cause });
}
