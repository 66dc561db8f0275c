import { createHash } from 'node:crypto';
import type { Bucket } from './bucket.js';
import { invalidArgument, OssError } from './oss-error.js';
import type { OssRequest } from './oss-request.js';
import { uriEncode } from './signature-v4.js';
import type { XmlElement } from './xml.js';

/** A request together with the server state that its handler needs. */
export interface Call {
  request: OssRequest;
  bucket: Bucket;
  buckets: Map<string, Bucket>;
  region: string;
  /** The time in ms, rounded down to whole seconds because OSS stores times that way. */
  now: number;
}

export interface Reply {
  status: number;
  headers?: Record<string, string>;
  body?: readonly Buffer[];
}

export function xmlReply(xml: string, headers: Record<string, string> = {}): Reply {
  return {
    status: 200,
    headers: { 'Content-Type': 'application/xml', ...headers },
    body: [Buffer.from(xml)],
  };
}

/** The owner of every bucket and object. The fake server has only one account. */
export const owner: XmlElement = [
  'Owner',
  [
    ['ID', '1234567890123456'],
    ['DisplayName', '1234567890123456'],
  ],
];

/** Formats a time for an XML body. Some SDKs require the milliseconds. */
export function isoTime(ms: number): string {
  return new Date(ms).toISOString().replace(/\.\d+Z$/, '.000Z');
}

export function gmtTime(ms: number): string {
  return new Date(ms).toUTCString();
}

/**
 * Returns the encoder for names in a response. Clients can request URL encoding, because XML cannot hold every
 * character.
 */
export function nameWriter({ query }: OssRequest): {
  encodingType: string | undefined;
  write: (name: string) => string;
} {
  const encodingType = query.get('encoding-type');
  if (encodingType === undefined || encodingType === '')
    return { encodingType: undefined, write: (name) => name };
  if (encodingType !== 'url') {
    throw invalidArgument('Invalid Encoding Method specified in Request.', 'encoding-type', encodingType);
  }
  return { encodingType, write: (name) => uriEncode(name) };
}

/** Parses a numeric query parameter and checks its bounds. Returns `otherwise` if the parameter is missing. */
export function queryNumber(
  { query }: OssRequest,
  name: string,
  bounds: { least: number; most: number; otherwise: number },
): number {
  const text = query.get(name);
  if (text === undefined || text === '') return bounds.otherwise;
  const value = /^\d+$/.test(text) ? Number(text) : NaN;
  if (!(value >= bounds.least && value <= bounds.most)) {
    throw invalidArgument(
      `Argument ${name} must be an integer between ${bounds.least} and ${bounds.most}.`,
      name,
      text,
    );
  }
  return value;
}

export function checkContentMd5({ headers, body }: OssRequest): void {
  const expected = headers.get('content-md5');
  if (expected === undefined || expected === '') return;
  if (createHash('md5').update(body).digest('base64') === expected) return;
  throw new OssError(400, 'InvalidDigest', 'The Content-MD5 you specified was invalid.', {
    details: {
      'Content-MD5': expected,
    },
  });
}

/** Keys: 1 to 1,023 bytes of UTF-8, not beginning with `/` or `\`. */
export function checkKey(key: string): void {
  if (Buffer.byteLength(key) <= 1023 && !/^[/\\]/.test(key)) return;
  throw new OssError(400, 'InvalidObjectName', 'The specified object is not valid.', {
    details: {
      ObjectName: key,
    },
  });
}

/** Whether the request or a rule forbids overwriting. OSS ignores both if versioning is enabled or suspended. */
export function forbidsOverwrite({ request, bucket }: Call): boolean {
  const { key, query, headers } = request;
  // The manual does not say when a rule stops a multipart upload. The Complete is the harder case for a committer.
  const rules = query.has('uploads') ? [] : bucket.overwriteRules;
  const hasRule = rules.some(
    ({ prefix = '', suffix = '' }) => key.startsWith(prefix) && key.endsWith(suffix),
  );
  return bucket.versioning === 'none' && (hasRule || headers.get('x-oss-forbid-overwrite') === 'true');
}
