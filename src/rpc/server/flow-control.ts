import type { Readable } from 'node:stream';
import type { Server } from '@grpc/grpc-js';
import { onHttp2Server } from './http2-servers.js';

/**
 * Controls how much data a client may send ahead. grpc-js 1.14 has no server options for this, so this file
 * uses its internals. test/protocol/uploads/streamed-parts.test.ts fails if an upgrade breaks that.
 */

const streamWindowBytes = 512 * 1024;
/** Each frame costs a callback and a buffer object, and the default frame holds only 16 KiB. */
const maxFrameBytes = 256 * 1024;
const connectionWindowBytes = 8 * 1024 * 1024;

/**
 * Enlarges the HTTP/2 flow-control windows. The default of 64 KiB limits a connection to 64 MB/s at a round
 * trip of 1 ms.
 */
export function widenWindows(server: Server): void {
  onHttp2Server(server, (http2) => {
    http2.updateSettings({ initialWindowSize: streamWindowBytes, maxFrameSize: maxFrameBytes });
    http2.on('session', (session) => {
      session.setLocalWindowSize(connectionWindowBytes);
    });
  });
}

/**
 * Limits read-ahead to one message instead of 16. Otherwise a part that is waiting for memory would already
 * be buffered here.
 */
export function readOneAhead(call: Readable): void {
  (call as unknown as { _readableState: { highWaterMark: number } })._readableState.highWaterMark = 1;
}
