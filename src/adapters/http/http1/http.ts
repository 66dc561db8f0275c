import type { PartBody } from '../../../ports/part-body.js';

export interface HttpRequest {
  /** Scheme, host and port. It also supplies the `host` header if `headers` has none. */
  readonly origin: string;
  /** The URL-encoded path, including the query string. */
  readonly path: string;
  readonly method: 'GET' | 'HEAD' | 'PUT' | 'POST' | 'DELETE';
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: PartBody | undefined;
}

/** Response headers. Their names are in lower case. */
export type HttpHeaders = Readonly<Record<string, string | string[] | undefined>>;

export interface HttpAnswer {
  readonly status: number;
  readonly headers: HttpHeaders;
  readonly body: Buffer;
}

/** Called as soon as the headers of a response arrive. The body may take minutes longer. */
export type OnHead = (head: Omit<HttpAnswer, 'body'>) => void;

export function headerOf({ headers }: Pick<HttpAnswer, 'headers'>, name: string): string | undefined {
  const value = headers[name];
  return typeof value === 'string' ? value : value?.[0];
}

/** Matches characters that would end a header line or cannot be sent unencoded. */
const notInHeader = /[^\t\x20-\x7e\x80-\xff]/;

export class UnsendableRequest extends TypeError {}

/**
 * Serializes the request line and the headers.
 *
 * @throws UnsendableRequest if the path or a header contains a forbidden character, which could inject a
 * second request.
 */
export function headText({ origin, method, path, headers, body }: HttpRequest): string {
  if (!/^\/[\x21-\x7e]*$/.test(path))
    throw new UnsendableRequest('the request path contains a character that HTTP does not allow');
  let head = `${method} ${path} HTTP/1.1\r\n`;
  let hasHost = false;
  for (const name in headers) {
    // An SDK's signer sets this header too.
    if (name.length === 14 && name.toLowerCase() === 'content-length') continue;
    const value = headers[name] ?? '';
    if (notInHeader.test(value))
      throw new UnsendableRequest(`the header ${name} contains a character that HTTP does not allow`);
    head += `${name}: ${value}\r\n`;
    hasHost ||= name.length === 4 && name.toLowerCase() === 'host';
  }
  if (!hasHost) head += `host: ${origin.slice(origin.indexOf('//') + 2)}\r\n`;
  if (body !== undefined || method === 'PUT' || method === 'POST')
    head += `content-length: ${body?.byteLength ?? 0}\r\n`;
  return `${head}\r\n`;
}
