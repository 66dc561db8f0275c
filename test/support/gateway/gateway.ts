import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { Upstream } from '../observer/forwarding.js';
import { classifyRequest, errorBody, type ClassifiedRequest } from '../observer/index.js';

export interface Reply {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer | string;
}

/** Returns the response to a request. The request has no effect unless `forward` is called. */
export type Behaviour = (request: ClassifiedRequest, forward: () => Promise<Reply>) => Reply | Promise<Reply>;

export const transparent: Behaviour = (_request, forward) => forward();

export function errorReply(status: number, code: string): Reply {
  return { status, headers: {}, body: errorBody(code, 'The gateway says no.') };
}

export function without(reply: Reply, ...names: string[]): Reply {
  const kept = Object.entries(reply.headers).filter(([name]) => !names.includes(name));
  return { ...reply, headers: Object.fromEntries(kept) };
}

/** A reverse proxy on 127.0.0.1 that changes the responses of a fake store. */
export class Gateway {
  behaviour = transparent;
  readonly #server = createServer({ keepAliveTimeout: 60_000 }, (request, response) => {
    this.#serve(request, response).catch(() => response.destroy());
  });

  private constructor(private readonly upstream: Upstream) {}

  static async start(endpoint: string): Promise<Gateway> {
    const gateway = new Gateway(new Upstream(endpoint));
    await once(gateway.#server.listen(0, '127.0.0.1'), 'listening');
    return gateway;
  }

  get endpoint(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  async stop(): Promise<void> {
    this.upstream.close();
    this.#server.close().closeAllConnections();
    await once(this.#server, 'close');
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method = '', url = '' } = request;
    const sent = await buffer(request);
    const forward = async (): Promise<Reply> => {
      const answer = (await this.upstream.forward(request, sent)) as IncomingMessage;
      const reply = { status: answer.statusCode!, headers: answer.headers, body: await buffer(answer) };
      return without(reply, 'connection', 'keep-alive', 'transfer-encoding');
    };
    const { status, headers, body } = await this.behaviour(
      classifyRequest(method, url, request.headers),
      forward,
    );
    response.sendDate = false;
    response.writeHead(status, headers).end(body);
  }
}
