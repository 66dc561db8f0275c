import { createHmac, hash } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import { Refusal, signatureField, type S3Call } from '../aws-rules/index.js';

export interface SignedHead {
  readonly method: string;
  /** The path and query, exactly as they were sent. */
  readonly url: string;
  readonly headers: IncomingHttpHeaders;
}

export interface KnownKey {
  readonly secretKey: string;
  readonly sessionToken?: string;
  readonly takesAnyToken?: boolean;
  readonly expiresAtMs?: number;
  /** Some gateways never look at the expiry of a URL. */
  readonly takesExpiredUrls?: boolean;
}

/**
 * Verifies a Signature Version 4 in the headers or in the query. The code follows
 * https://docs.aws.amazon.com/AmazonS3/latest/API/sig-v4-authenticating-requests.html. Like AWS, it encodes the path
 * and the query again, so a client that signs another encoding is rejected.
 */
export function verifySignature(call: S3Call, path: string, keys: ReadonlyMap<string, KnownKey>): void {
  const { method, query, headers, body } = call;
  const isPresigned = query.has('X-Amz-Signature');
  const of = (name: string): string => signatureField(call, name);
  const [accessKey = '', ...scope] = of('Credential').split('/');
  const key = keys.get(accessKey);
  if (key === undefined) throw new Refusal(403, 'InvalidAccessKeyId');
  const time = isPresigned ? of('Date') : (headers['x-amz-date'] ?? '');
  const payload = isPresigned ? 'UNSIGNED-PAYLOAD' : (headers['x-amz-content-sha256'] ?? '');
  const signed = of('SignedHeaders').split(';');
  const fields = [...query.keys()].filter((name) => name !== 'X-Amz-Signature').sort();
  const canonical = [
    method,
    decodeURIComponent(path).split('/').map(encode).join('/'),
    fields.map((name) => `${encode(name)}=${encode(query.get(name) ?? '')}`).join('&'),
    ...signed.map((name) => `${name}:${(headers[name] ?? '').trim().replace(/\s+/g, ' ')}`),
    '',
    signed.join(';'),
    payload,
  ].join('\n');
  const text = ['AWS4-HMAC-SHA256', time, scope.join('/'), hash('sha256', canonical)].join('\n');
  const expected = [...scope, text].reduce<Buffer>(
    (secret, part) => createHmac('sha256', secret).update(part).digest(),
    Buffer.from(`AWS4${key.secretKey}`),
  );
  if (of('Signature') !== expected.toString('hex')) throw new Refusal(403, 'SignatureDoesNotMatch');
  if (/^[0-9a-f]{64}$/.test(payload) && payload !== hash('sha256', body))
    throw new Refusal(400, 'XAmzContentSHA256Mismatch');

  // A URL ends at its own expiry, or with the credentials that signed it: Guide using-presigned-url.
  const signedMs = Date.parse(time.replace(/^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)/, '$1-$2-$3T$4:$5:'));
  if (isPresigned && key.takesExpiredUrls !== true && Date.now() > signedMs + Number(of('Expires')) * 1_000)
    throw new Refusal(403, 'AccessDenied', 'Request has expired');
  if (
    key.takesAnyToken !== true &&
    key.sessionToken !== (query.get('X-Amz-Security-Token') ?? headers['x-amz-security-token'])
  )
    throw new Refusal(400, 'InvalidToken');
  if (Date.now() > (key.expiresAtMs ?? Infinity))
    throw new Refusal(400, 'ExpiredToken', 'The provided token has expired.');
}

function encode(text: string): string {
  return encodeURIComponent(text).replace(
    /[!'()*]/g,
    (char) => `%${char.charCodeAt(0).toString(16).toUpperCase()}`,
  );
}
