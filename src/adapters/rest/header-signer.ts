import { createHmac, hash } from 'node:crypto';
import { inMemory, type PartBody } from '../../ports/part-body.js';
import { encodeKey, encodeQuery, type Query } from '../http/url-encoding.js';

export interface SigningCredentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string | undefined;
}

export interface RequestToSign {
  readonly method: string;
  /** The URL-encoded path, without the query string. */
  readonly path: string;
  readonly query: Query;
  /** The headers to sign. Their names must be in lower case, and they must include `host`. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: PartBody | undefined;
}

/** AWS and Google use the same signature algorithm with different names. */
const ofAws = { maker: 'AWS4', end: 'aws4_request', date: 'x-amz-date', digest: 'x-amz-content-sha256' };
const ofGoogle = {
  maker: 'GOOG4',
  end: 'goog4_request',
  date: 'x-goog-date',
  digest: 'x-goog-content-sha256',
};
export const UNSIGNED = 'UNSIGNED-PAYLOAD';
const hashOfNothing = hash('sha256', '');

/**
 * Implements Signature Version 4
 * (https://docs.aws.amazon.com/AmazonS3/latest/API/sig-v4-header-based-auth.html). It signs headers for S3
 * and Cloud Storage, and URLs for S3. AWS's general-purpose signer takes three times as long. Tests check
 * that both produce the same signatures.
 */
export class HeaderSigner {
  private readonly words: typeof ofAws;
  private key: { readonly of: string; readonly bytes: Buffer } | undefined;
  private time: { readonly second: number; readonly text: string } | undefined;

  constructor(
    private readonly region: string,
    private readonly service: 's3' | 'sts' | 'storage' = 's3',
  ) {
    this.words = service === 'storage' ? ofGoogle : ofAws;
  }

  /**
   * @param payload the hash of the body, or `UNSIGNED`.
   * @returns the request's own headers plus the signature headers.
   */
  sign(
    request: RequestToSign,
    credentials: SigningCredentials,
    atMs: number,
    payload = request.body === undefined ? hashOfNothing : hash('sha256', inMemory(request.body)),
  ): Record<string, string> {
    const { time, scope } = this.scopeAt(atMs);
    const { method, path, query } = request;
    const { maker, date, digest } = this.words;
    const algorithm = `${maker}-HMAC-SHA256`;
    const headers: Record<string, string> = Object.assign({}, request.headers);
    headers[date] = time;
    headers[digest] = payload;
    if (credentials.sessionToken !== undefined) headers['x-amz-security-token'] = credentials.sessionToken;
    const names = Object.keys(headers).sort();
    const toSign = `${algorithm}\n${time}\n${scope}\n${canonicalHash({ method, path, query, headers }, names, payload)}`;
    const signature = this.signText(toSign, credentials, scope);
    headers['authorization'] =
      `${algorithm} Credential=${credentials.accessKeyId}/${scope}, SignedHeaders=${names.join(';')}, Signature=${signature}`;
    return headers;
  }

  /**
   * Returns the query of a presigned S3 URL, which accepts any body. The request's headers must be sent with
   * the URL.
   */
  presign(request: RequestToSign, credentials: SigningCredentials, atMs: number, seconds: number): Query {
    const { time, scope } = this.scopeAt(atMs);
    const { accessKeyId, sessionToken } = credentials;
    const algorithm = 'AWS4-HMAC-SHA256';
    const { method, path, headers } = request;
    const names = Object.keys(headers).sort();
    const query: Record<string, string> = Object.assign({}, request.query, {
      'X-Amz-Content-Sha256': UNSIGNED,
      ...(sessionToken !== undefined && { 'X-Amz-Security-Token': sessionToken }),
      'X-Amz-Algorithm': algorithm,
      'X-Amz-Credential': `${accessKeyId}/${scope}`,
      'X-Amz-Date': time,
      'X-Amz-Expires': String(seconds),
      'X-Amz-SignedHeaders': names.join(';'),
    });
    const toSign = `${algorithm}\n${time}\n${scope}\n${canonicalHash({ method, path, query, headers }, names, UNSIGNED)}`;
    query['X-Amz-Signature'] = this.signText(toSign, credentials, scope);
    return query;
  }

  scopeAt(atMs: number): { readonly time: string; readonly scope: string } {
    const time = this.timeText(atMs);
    return { time, scope: `${time.slice(0, 8)}/${this.region}/${this.service}/${this.words.end}` };
  }

  signText(text: string, credentials: SigningCredentials, scope: string): string {
    return createHmac('sha256', this.keyFor(credentials, scope)).update(text).digest('hex');
  }

  /** Returns the signing key. It is cached until the day or the secret changes. */
  private keyFor({ secretAccessKey }: SigningCredentials, scope: string): Buffer {
    const of = `${scope}\n${secretAccessKey}`;
    if (this.key?.of !== of) {
      const bytes = scope
        .split('/')
        .reduce<Buffer>(
          (key, part) => createHmac('sha256', key).update(part).digest(),
          Buffer.from(`${this.words.maker}${secretAccessKey}`),
        );
      this.key = { of, bytes };
    }
    return this.key.bytes;
  }

  private timeText(atMs: number): string {
    const second = Math.floor(atMs / 1_000);
    if (this.time?.second !== second) {
      const text = new Date(second * 1_000).toISOString().replace(/[-:]|\.000/g, '');
      this.time = { second, text };
    }
    return this.time.text;
  }
}

/** @param names the sorted names of the request's headers. */
export function canonicalHash(
  { method, path, query, headers }: RequestToSign,
  names: readonly string[],
  payload: string,
): string {
  let lines = '';
  for (const name of names) lines += `${name}:${canonicalValue(headers[name] ?? '')}\n`;
  return hash(
    'sha256',
    `${method}\n${path}\n${canonicalQuery(query)}\n${lines}\n${names.join(';')}\n${payload}`,
  );
}

/** Trims a header value and collapses each run of whitespace to one space. */
function canonicalValue(value: string): string {
  return /^\s|\s\s|[^\S ]|\s$/.test(value) ? value.trim().replace(/\s+/g, ' ') : value;
}

/** Returns the query string with its parameters sorted by encoded name. */
function canonicalQuery(query: Query): string {
  const entries = Object.entries(query);
  if (entries.length < 2) return encodeQuery(query).slice(1);
  entries.sort(([a], [b]) => (encodeKey(a) < encodeKey(b) ? -1 : 1));
  return encodeQuery(Object.fromEntries(entries)).slice(1);
}
