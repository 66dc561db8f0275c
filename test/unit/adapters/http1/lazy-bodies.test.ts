import { expect, it, onTestFinished } from 'vitest';
import { Http1Pool } from '../../../../src/adapters/http/http1/pool.js';
import { SystemClock } from '../../../../src/adapters/system/clock.js';
import type { LazyBody } from '../../../../src/ports/part-body.js';
import { lazyBodyOf } from '../../../support/lazy-body.js';
import { startRawServer } from './raw-server.js';

async function startServer() {
  const bodies: string[] = [];
  const { origin, accepted, stop } = await startRawServer(({ socket }, request) => {
    bodies.push(request.slice(request.indexOf('\r\n\r\n') + 4));
    socket.write('HTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n');
  });
  const pool = new Http1Pool(origin, { maxSockets: 1, connectTimeoutMs: 5_000 }, new SystemClock());
  onTestFinished(() => {
    pool.close();
    return stop();
  });
  const put = (body: LazyBody) =>
    pool.send({ origin, path: '/', method: 'PUT', headers: {}, body }, undefined);
  return { put, bodies, accepted };
}

it('the HTTP pool delivers lazy bodies intact, on one connection', async () => {
  const { put, bodies, accepted } = await startServer();
  const texts = [0, 1, 262_144, 600_001].map((length) => '0123456'.repeat(length).slice(0, length));

  for (const text of texts) await put(lazyBodyOf(Buffer.from(text)));

  expect(bodies).toEqual(texts);
  expect(accepted).toHaveLength(1);
});

it('the HTTP pool fails a request whose lazy body cannot be read, and does not reuse its connection', async () => {
  const { put, bodies } = await startServer();

  await expect(put({ byteLength: 1, read: () => Promise.reject(new Error('EIO')) })).rejects.toThrow('EIO');
  await put(lazyBodyOf(Buffer.from('next')));

  expect(bodies).toEqual(['next']);
});
