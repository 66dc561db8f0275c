import type { CallSignal } from '../../../ports/call-signal.js';
import type { Clock } from '../../../ports/clock.js';
import { defaultIdleMs, Http1Connection } from './connection.js';
import { Exchange } from './exchange.js';
import { headText, type HttpAnswer, type HttpRequest, type OnHead } from './http.js';
import { afterNextPoll } from './next-poll.js';
import { Sockets, type SocketOptions } from './sockets.js';
import { WarmUp } from './warm-up.js';

export interface PoolOptions extends SocketOptions {
  /** The maximum number of connections. Further requests wait for a free one. */
  readonly maxSockets: number;
  readonly connectTimeoutMs: number;
}

export class ClientClosed extends Error {
  constructor() {
    super('the client was closed');
  }
}

export class ConnectTimeout extends Error {
  readonly code = 'CONNECT_TIMEOUT';
}

/**
 * The pool closes an idle connection this long before the server would, so that no request races with the
 * server's close.
 */
const idleMarginMs = 1_000;
const maxIdleMs = 4_000;
/**
 * If a connection was idle for longer than this, the server may have closed it unnoticed. Poll for I/O before
 * reusing it.
 */
const maxUnseenMs = 100;

/**
 * A pool of connections to one origin. A freed connection takes the next waiting request in the same turn of
 * the event loop.
 */
export class Http1Pool {
  /**
   * A stack of idle connections. The most recently used one is reused first, so that surplus connections time
   * out.
   */
  private readonly idle: Http1Connection[] = [];
  private readonly all = new Set<Http1Connection>();
  /** Requests that wait for a connection. A Set iterates in insertion order, so this is a FIFO queue. */
  private readonly waiting = new Set<Exchange>();
  private readonly sockets: Sockets;
  private readonly warmUp: WarmUp;
  /**
   * The idle limit in the server's last response. It is assumed for a connection that has carried no request.
   */
  private idleLimitMs = defaultIdleMs;
  private cancelSweep: (() => void) | undefined;
  private isClosed = false;

  constructor(
    origin: string,
    private readonly options: PoolOptions,
    private readonly clock: Pick<Clock, 'after' | 'monotonicMs'>,
  ) {
    this.sockets = new Sockets(origin, options, clock);
    this.warmUp = new WarmUp({ size: () => this.usableCount(), add: () => this.addUnused() }, clock);
  }

  /**
   * Sends a request. Rejects with the connection's error, or with the signal's reason if the call is
   * cancelled.
   */
  send(request: HttpRequest, signal: CallSignal | undefined, onHead?: OnHead): Promise<HttpAnswer> {
    return new Promise((resolve, reject) => {
      signal?.throwIfAborted();
      if (this.isClosed) throw new ClientClosed();
      const wire = { head: this.headOf(request), body: request.body };
      const pending = new Exchange(request.method, wire, onHead, resolve, reject);
      if (signal !== undefined) this.cancelBy(signal, pending);
      // Add a request to the set only if it must wait, because V8 retains removed entries until the next
      // major GC.
      if (this.waiting.size > 0 || !this.tryToBegin(pending)) this.waiting.add(pending);
    });
  }

  /** Opens connections for `count` concurrent requests, as far as the limits allow. It never rejects. */
  async connectAhead(count: number): Promise<void> {
    if (this.isClosed || this.idleLimitMs <= idleMarginMs) return;
    for (const connection of [...this.idle]) this.endIfOld(connection);
    if (count > this.usableCount()) await this.warmUp.growTo(Math.min(count, this.options.maxSockets));
  }

  close(): void {
    const closed = new ClientClosed();
    this.isClosed = true;
    this.cancelSweep?.();
    this.warmUp.stop();
    for (const pending of this.waiting) this.cancel(pending, closed);
    for (const connection of this.all) connection.destroy(closed);
  }

  /**
   * Serializes the request head. A plain HTTP request through a proxy must have the full URL in its request
   * line.
   */
  private headOf(request: HttpRequest): string {
    const { proxy } = this.options;
    if (proxy === undefined || this.sockets.isTls) return headText(request);
    const { authorization } = proxy;
    const headers = {
      ...request.headers,
      ...(authorization !== undefined && { 'proxy-authorization': authorization }),
    };
    return headText({ ...request, headers }).replace(' ', () => ` ${request.origin}`);
  }

  private cancelBy(signal: CallSignal, pending: Exchange): void {
    pending.listenTo(signal, () => this.cancel(pending, signal.reason as Error));
  }

  private cancel(pending: Exchange, error: Error): void {
    this.waiting.delete(pending);
    pending.connection?.destroy(error);
    pending.reject(error);
  }

  private pump(): void {
    for (const pending of this.waiting) {
      if (!this.tryToBegin(pending)) return;
      this.waiting.delete(pending);
    }
  }

  /** @returns false if no connection is free. */
  private tryToBegin(pending: Exchange): boolean {
    try {
      const connection = this.takeIdle() ?? this.open();
      if (connection === undefined) return false;
      this.begin(connection, pending);
    } catch (error) {
      // This may run inside a socket event handler, where a thrown error would crash the process.
      pending.reject(error instanceof Error ? error : new Error(String(error)));
    }
    return true;
  }

  private takeIdle(): Http1Connection | undefined {
    for (let last = this.idle.pop(); last !== undefined; last = this.idle.pop()) {
      if (last.isUsable && !this.endIfOld(last)) return last;
    }
    return undefined;
  }

  private endIfOld(connection: Http1Connection): boolean {
    const idleMs = this.clock.monotonicMs() - (connection.idleSinceMs ?? Infinity);
    const isOld = idleMs >= Math.min(maxIdleMs, connection.idleLimitMs - idleMarginMs);
    if (isOld) connection.destroy(new Error('the connection was idle for too long'));
    return isOld;
  }

  private begin(connection: Http1Connection, pending: Exchange): void {
    pending.connection = connection;
    const { idleSinceMs } = connection;
    const nowMs = (connection.busySinceMs = this.clock.monotonicMs());
    if (idleSinceMs === undefined || nowMs - idleSinceMs <= maxUnseenMs) {
      connection.send(pending);
      return;
    }
    afterNextPoll(() => {
      if (pending.isOver) return;
      if (this.isClosed) {
        pending.reject(new ClientClosed());
      } else if (connection.isUsable) {
        connection.send(pending);
      } else {
        this.waiting.add(pending);
        this.pump();
      }
    });
  }

  private usableCount(): number {
    let count = 0;
    for (const { isUsable } of this.all) if (isUsable) count++;
    return count;
  }

  private addUnused(): Promise<boolean> {
    return new Promise((resolve) => {
      const connection = this.open((isEstablished) => {
        resolve(isEstablished);
        if (!isEstablished || connection === undefined) return;
        connection.idleLimitMs = this.idleLimitMs;
        this.freed(connection, false);
      });
      if (connection === undefined) resolve(false);
    });
  }

  private open(onSettled?: (isEstablished: boolean) => void): Http1Connection | undefined {
    if (this.all.size >= this.options.maxSockets) return undefined;
    const link = this.sockets.open();
    const connection = new Http1Connection(
      link,
      this.sockets.watch,
      (free) => this.freed(free, true),
      (closed) => this.closed(closed),
    );
    this.all.add(connection);
    const { connectTimeoutMs } = this.options;
    const cancelTimer = this.clock.after(connectTimeoutMs, () => {
      link.hasTimedOut = true;
      connection.destroy(
        new ConnectTimeout(`connecting to the server timed out after ${connectTimeoutMs} ms`),
      );
    });
    const settle = (isEstablished: boolean) => (): void => {
      cancelTimer();
      connection.busySinceMs = this.clock.monotonicMs();
      onSettled?.(isEstablished);
    };
    link.socket.once(this.sockets.isTls ? 'secureConnect' : 'connect', settle(true));
    link.socket.once('close', settle(false));
    return connection;
  }

  private freed(connection: Http1Connection, hasAnswered: boolean): void {
    const nowMs = this.clock.monotonicMs();
    if (hasAnswered) this.warmUp.noteLatency(nowMs - connection.busySinceMs);
    this.idleLimitMs = connection.idleLimitMs;
    if (this.isClosed) {
      connection.destroy(new ClientClosed());
      return;
    }
    const [next] = this.waiting;
    if (next !== undefined) {
      this.waiting.delete(next);
      next.connection = connection;
      connection.busySinceMs = nowMs;
      connection.send(next);
      return;
    }
    connection.rest(nowMs);
    // Prefer a connection that has answered. A server with few workers may leave the others in its backlog.
    if (hasAnswered) this.idle.push(connection);
    else this.idle.unshift(connection);
    this.cancelSweep ??= this.clock.after(maxIdleMs / 2, () => this.sweep());
  }

  private closed(connection: Http1Connection): void {
    this.all.delete(connection);
    const index = this.idle.indexOf(connection);
    if (index >= 0) this.idle.splice(index, 1);
    this.pump();
  }

  private sweep(): void {
    this.cancelSweep = undefined;
    for (const connection of [...this.idle]) this.endIfOld(connection);
    if (this.idle.length > 0) this.cancelSweep = this.clock.after(maxIdleMs / 2, () => this.sweep());
  }
}
