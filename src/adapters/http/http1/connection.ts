import type { Socket } from 'node:net';
import { isLazy, piecesOf, type LazyBody } from '../../../ports/part-body.js';
import { AnswerParser } from './answer-parser.js';
import type { Exchange } from './exchange.js';
import { afterNextPoll } from './next-poll.js';
import type { Link, NodeWatch } from './node-watch.js';

/**
 * A body up to this size is copied into one buffer with the headers, so that sending takes a single system
 * call.
 */
const maxCopiedBytes = 64 * 1024;

/** A larger body is written in pieces, because a socket reports only the end of a write. */
const pieceBytes = 256 * 1024;

/**
 * How long the server is assumed to keep an idle connection open, unless its Keep-Alive header gives a
 * timeout.
 */
export const defaultIdleMs = 5_000;

/** An HTTP/1.1 connection. It carries at most one request at a time. */
export class Http1Connection {
  /** When the connection last became idle, on the pool's clock. It is `undefined` for a new connection. */
  idleSinceMs: number | undefined;
  /** When the current request could first be sent, on the pool's clock. */
  busySinceMs = 0;
  /** How long the server keeps the connection open while it is idle. */
  idleLimitMs = defaultIdleMs;
  private readonly socket: Socket;
  private exchange: Exchange | undefined;
  private parser: AnswerParser | undefined;
  private broken: Error | undefined;
  private isResting = false;
  private hasUnwrittenPieces = false;

  constructor(
    private readonly link: Link,
    private readonly watch: NodeWatch,
    /** Called when the connection is ready for another request. */
    private readonly onFree: (connection: Http1Connection) => void,
    private readonly onClose: (connection: Http1Connection) => void,
  ) {
    const { socket } = link;
    this.socket = socket;
    socket.setNoDelay(true);
    socket.on('data', (chunk: Buffer) => this.read(chunk));
    socket.on('end', () => this.ended());
    socket.on('error', (error) => (this.broken ??= error));
    socket.on('close', () => this.closed());
  }

  get isUsable(): boolean {
    return !this.socket.destroyed && this.socket.writable;
  }

  send(exchange: Exchange): void {
    this.exchange = exchange;
    this.watch.began(this.link);
    this.parser = new AnswerParser(exchange.method, exchange.onHead);
    if (this.isResting) this.socket.ref();
    this.isResting = false;
    const { head, body } = exchange.takeRequest();
    if (body === undefined || body.byteLength === 0) {
      this.socket.write(head, 'latin1');
    } else if (isLazy(body)) {
      this.socket.write(head, 'latin1');
      this.writeLazily(exchange, body).catch((error: unknown) => this.destroy(error as Error));
    } else if (body.byteLength <= maxCopiedBytes) {
      const whole = Buffer.allocUnsafe(head.length + body.byteLength);
      whole.write(head, 'latin1');
      whole.set(body, head.length);
      this.socket.write(whole);
    } else {
      this.socket.cork();
      this.socket.write(head, 'latin1');
      this.writePieces(exchange, body);
      this.socket.uncork();
    }
  }

  /** Marks the connection as idle. An idle socket does not keep the process alive. */
  rest(nowMs: number): void {
    this.idleSinceMs = nowMs;
    this.isResting = true;
    this.socket.unref();
  }

  /** Closes the socket and fails the request in flight with this error. */
  destroy(error: Error): void {
    this.broken ??= error;
    this.socket.destroy();
    this.fail(error);
  }

  private writePieces(exchange: Exchange, rest: Uint8Array): void {
    this.hasUnwrittenPieces = rest.byteLength > pieceBytes;
    this.socket.write(rest.subarray(0, pieceBytes), (error) => {
      if (error instanceof Error || exchange.isOver) return;
      exchange.progressed();
      if (this.hasUnwrittenPieces) this.writePieces(exchange, rest.subarray(pieceBytes));
    });
  }

  private async writeLazily(exchange: Exchange, body: LazyBody): Promise<void> {
    let leftBytes = body.byteLength;
    this.hasUnwrittenPieces = leftBytes > 0;
    for await (const piece of piecesOf(body, pieceBytes)) {
      // The response or a cancellation may have come during the read.
      if (exchange.isOver) return;
      leftBytes -= piece.length;
      this.hasUnwrittenPieces = leftBytes > 0;
      const error = await new Promise((written) => this.socket.write(piece, written));
      if (error instanceof Error) return;
      exchange.progressed();
    }
  }

  private read(chunk: Buffer): void {
    const { parser } = this;
    if (parser === undefined) {
      this.destroy(new Error('the server sent data although no request was in flight'));
      return;
    }
    this.exchange?.progressed();
    try {
      const rest = parser.push(chunk);
      if (rest !== undefined) this.answered(parser, rest.length > 0);
    } catch (error) {
      this.destroy(error instanceof Error ? error : new Error(String(error)));
    }
  }

  private answered(parser: AnswerParser, hasMore: boolean): void {
    const { exchange } = this;
    this.exchange = this.parser = undefined;
    this.watch.responded(this.link, exchange?.method, parser.status);
    exchange?.resolve({ status: parser.status, headers: parser.headers, body: parser.body });
    this.idleLimitMs = idleLimitOf(parser);
    // The server may respond before the whole request body is sent. The connection cannot be reused in that
    // case.
    const isWritten = this.socket.writableLength === 0 && !this.hasUnwrittenPieces;
    if (!parser.keepsAlive || hasMore || !isWritten || !this.isUsable) {
      this.socket.destroy();
    } else if (parser.isBodiless) {
      // Some servers send a body even though HTTP forbids it. Wait for such bytes before reusing the
      // connection, so that they are not parsed as the next response.
      afterNextPoll(() => {
        if (this.isUsable) this.onFree(this);
      });
    } else {
      this.onFree(this);
    }
  }

  private ended(): void {
    const { parser } = this;
    if (parser?.end() === true) this.answered(parser, false);
    this.socket.destroy();
  }

  private closed(): void {
    const closed = Object.assign(new Error('the peer closed the connection'), { code: 'ECONNRESET' });
    this.fail(this.broken ?? closed);
    this.onClose(this);
  }

  private fail(error: Error): void {
    const { exchange } = this;
    this.exchange = this.parser = undefined;
    if (exchange === undefined) return;
    this.watch.failed(this.link, exchange.signal);
    exchange.reject(error);
  }
}

function idleLimitOf({ headers }: AnswerParser): number {
  const said = headers['keep-alive'];
  const seconds = typeof said === 'string' ? /timeout=(\d{1,6})/i.exec(said)?.[1] : undefined;
  return seconds === undefined ? defaultIdleMs : Number(seconds) * 1_000;
}
