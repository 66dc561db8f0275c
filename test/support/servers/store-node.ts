import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import {
  createServer as createHttpServer,
  request as forward,
  type RequestListener,
  type ServerResponse,
} from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import { createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { startDeafPort, type DeafPort } from './deaf-port.js';
import { repoRoot } from './paths.js';

export const nodeFaults = ['refuses', 'drops', 'hangs', 'closes', 'answers 503'] as const;
export type NodeFault = (typeof nodeFaults)[number];

export const tlsFile = (name: string): string => join(repoRoot, 'test/e2e/daemon/tls', name);

/** One node of a store, on a loopback address. It passes requests on to a server until it gets a fault. */
export class StoreNode {
  port = 0;
  /** The requests that the node has passed on. */
  served = 0;
  /** How many of the next new connections are reset. */
  resets = 0;
  private readonly busy = new Map<Socket, ServerResponse>();
  private fault: NodeFault | undefined;
  private deaf: Promise<DeafPort> | undefined;
  private readonly sockets = new Set<Socket>();
  private readonly listener: Server;

  /** @param certificate the name of a test certificate, or `undefined` for plain HTTP. */
  constructor(
    readonly address: string,
    private readonly target: string,
    certificate?: string,
  ) {
    const read = (type: string): Buffer => readFileSync(tlsFile(`${certificate}.${type}`));
    const http =
      certificate === undefined
        ? createHttpServer(this.serve)
        : createHttpsServer({ cert: read('pem'), key: read('key') }, this.serve);
    this.listener = createServer({ noDelay: true }, (socket) => {
      this.sockets.add(socket.on('error', () => undefined));
      if (this.resets > 0 && this.resets--) socket.resetAndDestroy();
      else if (this.fault === 'closes') socket.destroy();
      else if (this.fault !== 'hangs') http.emit('connection', socket);
    });
  }

  async listen(port = 0): Promise<this> {
    await once(this.listener.listen(port, this.address), 'listening');
    this.port = (this.listener.address() as AddressInfo).port;
    return this;
  }

  /** A node that drops packets or hangs leaves its connections open, but responds on none of them. */
  async fail(fault: NodeFault): Promise<void> {
    this.fault = fault;
    if (fault === 'refuses' || fault === 'drops') this.listener.close();
    if (fault === 'refuses' || fault === 'closes') for (const socket of this.sockets) socket.destroy();
    if (fault === 'drops') await (this.deaf = startDeafPort(this.address, this.port));
  }

  /** Resets the connections that carry a request, or those that do not. The server goes on with its work. */
  reset(which: 'busy' | 'idle'): void {
    for (const socket of this.sockets)
      if (!socket.destroyed && this.busy.has(socket) === (which === 'busy')) socket.resetAndDestroy();
  }

  /** Answers the requests in flight as a gateway does that has lost its server. The server goes on too. */
  giveUp(status: number): void {
    for (const response of this.busy.values()) response.writeHead(status).end('upstream connect error');
  }

  async stop(): Promise<void> {
    this.listener.close();
    for (const socket of this.sockets) socket.destroy();
    await (await this.deaf)?.stop();
  }

  private readonly serve: RequestListener = (request, response) => {
    if (this.fault === 'answers 503') {
      const refuse = (): unknown => response.writeHead(503).end('<Error><Code>SlowDown</Code></Error>');
      request.resume().on('end', refuse);
    }
    if (this.fault !== undefined) return;
    this.served++;
    const { socket } = request;
    this.busy.set(socket, response);
    response.on('close', () => this.busy.get(socket) === response && this.busy.delete(socket));
    const { method, headers, url: path } = request;
    const passed = forward(this.target, { method, headers, path }, (answer) => {
      // A fault may begin between a request's effect and its response.
      // On Node 24, `pipeline` throws if the client has gone.
      const isOver = response.headersSent || response.destroyed;
      if (isOver || (this.fault !== undefined && this.fault !== 'answers 503')) answer.resume();
      else pipeline(answer, response.writeHead(answer.statusCode!, answer.headers), () => undefined);
    });
    pipeline(request, passed, () => undefined);
  };
}
