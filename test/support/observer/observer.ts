import http, { type IncomingMessage, type ServerResponse } from 'node:http';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { handOver, readSmallBody, Upstream } from './forwarding.js';
import { classifyRequest } from './request-kind.js';
import type { ObservedRequest } from './observed-request.js';
import { RequestLog, type Tagger } from './request-log.js';
import { settle } from './settle.js';

/** Bodies up to this size are read whole before a rule's `before` runs; larger ones are always streamed. */
const wholeBodyLimitBytes = 8 * 1024 * 1024;

export interface ObserverOptions {
  /** The endpoint of the S3 server behind the proxy. */
  endpoint: string;
  /** The default is a free port. */
  port?: number;
  who?: Tagger;
}

/**
 * A reverse proxy in front of an S3 server. It classifies, logs and counts every request, and lets a test inject a
 * fault at a chosen request. Bodies are streamed.
 */
export class Observer extends RequestLog {
  readonly endpoint: string;
  private readonly upstream: Upstream;

  private constructor(
    private readonly server: http.Server,
    options: ObserverOptions,
  ) {
    super(options.who);
    this.upstream = new Upstream(options.endpoint);
    this.endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    server.on('request', (request, response) => void this.serve(request, response));
  }

  static async start(options: ObserverOptions): Promise<Observer> {
    const server = http.createServer({ requestTimeout: 0, headersTimeout: 0, keepAliveTimeout: 60_000 });
    server.listen(options.port ?? 0, '127.0.0.1');
    await once(server, 'listening');
    return new Observer(server, options);
  }

  async stop(): Promise<void> {
    this.server.close();
    this.server.closeAllConnections();
    this.upstream.close();
    await once(this.server, 'close');
  }

  // --- the proxy ---

  private async serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const method = request.method ?? '';
    const target = request.url ?? '';
    const entry = this.enter(classifyRequest(method, target, request.headers), method, target);
    const length = request.headers['content-length'];
    if (length !== undefined) entry.bodyBytes = Number(length);
    this.inFlight += 1;
    try {
      entry.outcome = await this.handle(entry, request, response);
    } catch {
      entry.outcome = request.complete ? 'server_unreachable' : 'sender_gone';
      response.destroy();
    } finally {
      this.inFlight -= 1;
    }
  }

  private async handle(
    entry: ObservedRequest,
    request: IncomingMessage,
    response: ServerResponse,
  ): Promise<NonNullable<ObservedRequest['outcome']>> {
    const rule = this.takeRule(entry);
    let body: Buffer | undefined;
    if (rule?.intervention.before !== undefined) {
      body = await readSmallBody(request, wholeBodyLimitBytes);
      const verdict = await rule.intervention.before(entry);
      if (verdict !== undefined && verdict.do !== 'pass') return settle(verdict, request, response);
    }
    const answer = await this.upstream.forward(request, body);
    if (answer === 'sender_gone') return answer;
    entry.status = answer.statusCode ?? 0;
    if (rule?.intervention.after === undefined) return handOver(answer, answer, response);
    const answerBody = await buffer(answer);
    const verdict = await rule.intervention.after(entry);
    if (verdict !== undefined && verdict.do !== 'pass') return settle(verdict, request, response);
    return handOver(answer, answerBody, response);
  }
}
