import { once } from 'node:events';
import http, { type IncomingMessage, type ServerResponse } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';

const hopByHop = new Set([
  'connection',
  'keep-alive',
  'proxy-connection',
  'te',
  'upgrade',
  'transfer-encoding',
]);

/** The server behind a reverse proxy. The Host header is forwarded unchanged, so that signatures stay valid. */
export class Upstream {
  // Close idle connections well before the server does, because a request on a closing connection would be lost.
  private readonly agent = new http.Agent({ keepAlive: true, timeout: 4_000, scheduling: 'lifo' });

  constructor(private readonly endpoint: string) {}

  close(): void {
    this.agent.destroy();
  }

  /**
   * Forwards a request to the server, using `body` if it was already read. Returns when the response headers arrive.
   */
  async forward(
    request: IncomingMessage,
    body: Buffer | undefined,
  ): Promise<IncomingMessage | 'sender_gone'> {
    const { hostname, port } = new URL(this.endpoint);
    const upstream = http.request({
      hostname,
      port,
      method: request.method,
      path: request.url,
      headers: forwardedHeaders(request) as unknown as http.OutgoingHttpHeaders, // a flat list is allowed too
      agent: this.agent,
    });
    const answered = new Promise<IncomingMessage>((resolve, reject) => {
      upstream.on('response', resolve);
      upstream.on('error', reject);
    });
    answered.catch(() => undefined);
    if (body !== undefined) {
      upstream.end(body);
      return answered;
    }
    try {
      // The server may respond before it has read the whole body, so wait for whichever comes first.
      await Promise.race([pipeline(request, upstream), answered]);
    } catch (error) {
      upstream.destroy();
      if (!request.complete) return 'sender_gone';
      throw error;
    }
    return answered;
  }
}

/** Reads the body unless it is large or of unknown length. */
export async function readSmallBody(
  request: IncomingMessage,
  limitBytes: number,
): Promise<Buffer | undefined> {
  const length = request.headers['content-length'];
  if (length === undefined) {
    return request.headers['transfer-encoding'] === undefined ? Buffer.alloc(0) : undefined;
  }
  return Number(length) <= limitBytes ? buffer(request) : undefined;
}

/** Returns the request's headers in their original order and case, without the hop-by-hop headers. */
function forwardedHeaders(request: IncomingMessage): string[] {
  const headers: string[] = [];
  for (let i = 0; i < request.rawHeaders.length; i += 2) {
    const name = request.rawHeaders[i] ?? '';
    // The proxy has already answered `Expect: 100-continue`. Dropping it is safe, because no client signs that header.
    if (hopByHop.has(name.toLowerCase()) || name.toLowerCase() === 'expect') continue;
    headers.push(name, request.rawHeaders[i + 1] ?? '');
  }
  if (request.headers['transfer-encoding'] !== undefined) headers.push('Transfer-Encoding', 'chunked');
  else if (request.headers['content-length'] === undefined && /^(POST|PUT)$/.test(request.method ?? '')) {
    headers.push('Content-Length', '0');
  }
  return headers;
}

export function endToEndHeaders(answer: IncomingMessage): string[] {
  const headers: string[] = [];
  for (let i = 0; i < answer.rawHeaders.length; i += 2) {
    const name = answer.rawHeaders[i] ?? '';
    if (!hopByHop.has(name.toLowerCase())) headers.push(name, answer.rawHeaders[i + 1] ?? '');
  }
  return headers;
}

export async function handOver(
  answer: IncomingMessage,
  body: IncomingMessage | Buffer,
  response: ServerResponse,
): Promise<'answered' | 'sender_gone'> {
  if (response.destroyed) {
    answer.resume();
    return 'sender_gone';
  }
  response.sendDate = false;
  response.writeHead(answer.statusCode ?? 502, answer.statusMessage, endToEndHeaders(answer));
  try {
    if (Buffer.isBuffer(body)) {
      response.end(body);
      await once(response, 'close');
    } else await pipeline(body, response);
    return response.writableFinished ? 'answered' : 'sender_gone';
  } catch {
    response.destroy();
    return 'sender_gone';
  }
}
