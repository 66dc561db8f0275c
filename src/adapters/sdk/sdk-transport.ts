import type { Agent } from 'node:http';
import { Readable } from 'node:stream';
import type { CallSignal } from '../../ports/call-signal.js';
import type { Clock } from '../../ports/clock.js';
import { inMemory } from '../../ports/part-body.js';
import { pieceBytes } from '../http/http1/connection.js';
import type { OnHead } from '../http/http1/http.js';
import { ClientClosed } from '../http/http1/pool.js';
import { Sockets } from '../http/http1/sockets.js';
import { transportFailure, type HttpAnswer, type HttpRequest } from '../http/lean-transport.js';
import type { Transport, TransportOptions } from '../http/lean-transport.js';
import { WatchedAgent, type WatchedRequest } from './watched-agent.js';

/** Sends a request with an SDK's HTTP client, and resolves when the response headers have arrived. */
export type SdkSend = (request: SdkRequest, agent: Agent, signal: AbortSignal) => Promise<SdkResponse>;

export interface SdkRequest extends Omit<HttpRequest, 'body'> {
  readonly body: Readable | undefined;
}

export interface SdkResponse extends Omit<HttpAnswer, 'body'> {
  readonly body: AsyncIterable<Buffer>;
}

/**
 * Adapts an SDK's HTTP client. The store's `caFile` and `proxy` apply, because this class opens the sockets.
 * It opens none ahead, because the SDK's CPU time per request limits a commit more than the handshakes do.
 */
export class SdkTransport implements Transport {
  private readonly agents = new Map<string, WatchedAgent>();
  private readonly inFlight = new Set<AbortController>();
  private isClosed = false;

  constructor(
    private readonly options: TransportOptions,
    private readonly sendBySdk: SdkSend,
    private readonly clock: Pick<Clock, 'after' | 'monotonicMs'>,
  ) {}

  async send(request: HttpRequest, signal: CallSignal | undefined, onHead?: OnHead): Promise<HttpAnswer> {
    const controller = new AbortController();
    const abort = (): void => controller.abort();
    signal?.addEventListener('abort', abort);
    this.inFlight.add(controller);
    let watched: WatchedRequest | undefined;
    try {
      signal?.throwIfAborted();
      watched = this.agentFor(request.origin).forRequest(request.method);
      const response = await this.sendBySdk(streamed(request, signal), watched.agent, controller.signal);
      onHead?.(response);
      const chunks: Buffer[] = [];
      for await (const chunk of response.body) {
        signal?.progressed?.();
        chunks.push(chunk);
      }
      watched.responded(response.status);
      return { status: response.status, headers: response.headers, body: Buffer.concat(chunks) };
    } catch (error) {
      watched?.failed(signal);
      throw transportFailure(this.isClosed ? new ClientClosed() : error, signal);
    } finally {
      this.inFlight.delete(controller);
      signal?.removeEventListener('abort', abort);
    }
  }

  close(): void {
    this.isClosed = true;
    // An agent would open new sockets for the requests in its queue.
    for (const controller of this.inFlight) controller.abort();
    for (const agent of this.agents.values()) agent.destroy();
  }

  private agentFor(origin: string): WatchedAgent {
    if (this.isClosed) throw new ClientClosed();
    let agent = this.agents.get(origin);
    if (agent === undefined) {
      agent = new WatchedAgent(new Sockets(origin, this.options, this.clock), this.options.maxSockets);
      this.agents.set(origin, agent);
    }
    return agent;
  }
}

/** Hands out the body piece by piece, so that a slow transfer reports progress and does not time out. */
function streamed({ body, ...request }: HttpRequest, signal: CallSignal | undefined): SdkRequest {
  if (body === undefined) return { ...request, body };
  let sent = 0;
  const pieces = new Readable({
    read() {
      signal?.progressed?.();
      const piece = inMemory(body).subarray(sent, (sent += pieceBytes));
      this.push(piece.length > 0 ? piece : null);
    },
  });
  const headers = { ...request.headers, 'content-length': String(body.byteLength) };
  return { ...request, headers, body: pieces };
}
