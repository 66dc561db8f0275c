import type { Http2Server } from 'node:http2';
import type { Readable } from 'node:stream';
import type { Server } from '@grpc/grpc-js';

/**
 * How much a client may send ahead. grpc-js (1.14) has no options for it on a server, so this reaches into it;
 * test/protocol/streamed-parts.test.ts notices a version in which that has no effect.
 */

const streamWindowBytes = 512 * 1024;
const connectionWindowBytes = 8 * 1024 * 1024;

/** HTTP/2's own 64 KiB would let a connection carry 64 MB/s where a round trip takes a millisecond. */
export function widenWindows(server: Server): void {
  const inner = server as unknown as { createHttp2Server: (...args: unknown[]) => Http2Server };
  const create = inner.createHttp2Server.bind(server);
  inner.createHttp2Server = (...args) => {
    const http2 = create(...args);
    http2.updateSettings({ initialWindowSize: streamWindowBytes });
    return http2.on('session', (session) => {
      session.setLocalWindowSize(connectionWindowBytes);
    });
  };
}

/** A stream of objects reads 16 ahead, whatever their size: a part that waits for memory would have taken it already. */
export function readOneAhead(call: Readable): void {
  (call as unknown as { _readableState: { highWaterMark: number } })._readableState.highWaterMark = 1;
}
