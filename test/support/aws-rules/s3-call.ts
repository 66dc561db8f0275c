import type { IncomingMessage } from 'node:http';
import { isStoreError, StoreError } from '../../../src/ports/object-store.js';
import { classifyRequest, type RequestKind } from '../observer/request-kind.js';
import { childText, parseXml, xmlDocument } from '../oss-double/xml.js';

export interface S3Call {
  readonly method: string;
  readonly bucket: string;
  /** Empty for a call on the bucket. */
  readonly key: string;
  readonly query: URLSearchParams;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Buffer;
}

export interface KnownCall extends S3Call {
  readonly kind: RequestKind;
}

export interface S3Answer {
  readonly status?: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Uint8Array;
}

export function callOf({ method = '', url = '', headers }: IncomingMessage, body: Buffer): KnownCall {
  const { kind, bucket, key } = classifyRequest(method, url, headers);
  const query = new URLSearchParams(url.split('?')[1]);
  return { kind, method, bucket, key, query, headers: headers as Record<string, string>, body };
}

/** The objects that a DeleteObjects request names. */
export function batchOf({ body }: S3Call): { key: string; etag: string | undefined }[] {
  return parseXml(body)
    .children.filter(({ name }) => name === 'Object')
    .map((object) => ({ key: childText(object, 'Key') ?? '', etag: childText(object, 'ETag') }));
}

export function textOf({ body = '' }: S3Answer): string {
  return typeof body === 'string' ? body : Buffer.from(body).toString();
}

/** An error response, with additional headers and XML elements. */
export class Refusal extends StoreError {
  constructor(
    status: number,
    code: string,
    message: string = code,
    readonly headers: Readonly<Record<string, string>> = {},
    readonly elements: Readonly<Record<string, string>> = {},
  ) {
    // The kind is irrelevant, because the fake server uses only the status and the code.
    super('invalid', message, { status, code });
  }
}

export function refusal(error: unknown): S3Answer {
  if (!isStoreError(error)) return { status: 500, body: String(error) };
  const { status = 400, code = 'InvalidRequest' } = error.details;
  const { headers = {}, elements = {} } = error instanceof Refusal ? error : {};
  const body = xmlDocument('Error', Object.entries({ Code: code, Message: error.message, ...elements }));
  return { status, headers: { 'content-type': 'application/xml', ...headers }, body };
}

/** AWS's errors often have no XML declaration, and close the connection: understudy R08, step 6. */
export function awsRefusal(error: unknown): S3Answer {
  const answer = refusal(error);
  const closes = answer.status === 400 || answer.status === 503;
  const headers = { ...answer.headers, ...(closes && { connection: 'close' }) };
  return { ...answer, headers, body: textOf(answer).replace(/^<\?.*\n/, '') };
}
