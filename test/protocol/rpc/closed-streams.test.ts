import http2, { type ServerHttp2Stream } from 'node:http2';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { closeAllDaemons, startMemoryDaemon, TestJob } from '../../support/memory-daemon/index.js';
import { eventually } from '../../support/eventually.js';

afterEach(async () => {
  vi.restoreAllMocks();
  await closeAllDaemons();
});

describe('the HTTP/2 stream of a finished call', () => {
  it('a finished call leaves no listeners on its HTTP/2 stream, so the call can be garbage-collected', async () => {
    const streams = keepStreams();
    const daemon = await startMemoryDaemon();
    const job = new TestJob(daemon.client, daemon.memory);
    await job.setup();
    await job.runTask(0, { a: 'a' });
    await job.commit();
    expect(streams.length).toBeGreaterThan(3);
    await eventually(() => {
      expect(streams.flatMap((stream) => stream.eventNames())).toEqual([]);
    });
  });
});

/** Every stream that a server opens from now on. */
function keepStreams(): ServerHttp2Stream[] {
  const streams: ServerHttp2Stream[] = [];
  const createServer = http2.createServer.bind(http2);
  vi.spyOn(http2, 'createServer').mockImplementation((options: unknown) => {
    const server = createServer(options as http2.ServerOptions);
    server.on('stream', (stream) => streams.push(stream));
    return server;
  });
  return streams;
}
