import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createServer as createTlsServer } from 'node:https';
import { createServer, type AddressInfo } from 'node:net';
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterEach, describe, expect, it } from 'vitest';
import type { HttpRequest } from '../../../../src/adapters/http/http1/http.js';
import {
  ClientClosed,
  ConnectTimeout,
  Http1Pool,
  type PoolOptions,
} from '../../../../src/adapters/http/http1/pool.js';
import { SystemClock } from '../../../../src/adapters/system/clock.js';
import type { Clock } from '../../../../src/ports/clock.js';
import { lazyBodyOf } from '../../../support/lazy-body.js';
import { VirtualClock } from '../virtual-clock.js';
import { startRawServer, type Accepted } from './raw-server.js';

const stops: (() => Promise<void> | void)[] = [];
afterEach(async () => {
  for (const stop of stops.splice(0)) await stop();
});

type OnRequest = (connection: Accepted, request: string, index: number) => void;

async function against(
  onRequest: OnRequest,
  options: Partial<PoolOptions> = {},
  clock: Pick<Clock, 'after' | 'monotonicMs'> = new SystemClock(),
) {
  const server = await startRawServer(onRequest);
  const pool = new Http1Pool(server.origin, { maxSockets: 4, connectTimeoutMs: 5_000, ...options }, clock);
  stops.push(() => pool.close(), server.stop);
  const get = (path = '/', more: Partial<HttpRequest> = {}, signal?: AbortSignal) =>
    pool.send({ origin: server.origin, path, method: 'GET', headers: {}, ...more }, signal);
  return { ...server, get };
}

function ok(body: string, ...headers: readonly string[]): string {
  return ['HTTP/1.1 200 OK', `content-length: ${body.length}`, ...headers, '', body].join('\r\n');
}

const pathOf = (request: string): string => request.split(' ')[1] ?? '';
const echo: OnRequest = ({ socket }, request) => socket.write(ok(pathOf(request)));

describe('Http1Pool: connections', () => {
  it('the HTTP pool reuses one connection for sequential requests', async () => {
    const { get, accepted } = await against(echo);
    for (const path of ['/a', '/b', '/c']) expect((await get(path)).body.toString()).toBe(path);
    expect(accepted).toHaveLength(1);
  });

  it.each([1, 3])(
    'the HTTP pool opens at most %i connections, and gives each request its own response',
    async (max) => {
      const { get, accepted } = await against(echo, { maxSockets: max });
      const paths = Array.from({ length: 50 }, (_, index) => `/${index}`);
      const answers = await Promise.all(paths.map(async (path) => (await get(path)).body.toString()));
      expect(answers).toEqual(paths);
      expect(accepted).toHaveLength(max);
    },
  );

  it('the HTTP pool sends waiting requests in arrival order', async () => {
    const seen: string[] = [];
    const { get } = await against(
      (connection, request, index) => {
        seen.push(pathOf(request));
        echo(connection, request, index);
      },
      { maxSockets: 1 },
    );
    const paths = Array.from({ length: 20 }, (_, index) => `/${index}`);
    await Promise.all(paths.map((path) => get(path)));
    expect(seen).toEqual(paths);
  });

  it('the HTTP pool does not reuse a connection after a response with Connection: close', async () => {
    const { get, accepted } = await against(({ socket }) => socket.write(ok('x', 'connection: close')));
    await get();
    await get();
    expect(accepted).toHaveLength(2);
  });

  it('the HTTP pool replaces a connection that the server closed while it was idle', async () => {
    const { get, accepted } = await against(({ socket }) => socket.write(ok('x')), {}, new VirtualClock());
    await get();
    accepted[0]!.socket.end();
    await expect.poll(() => accepted[0]?.socket.closed).toBe(true);
    expect((await get()).body.toString()).toBe('x');
    expect(accepted).toHaveLength(2);
  });

  it('the HTTP pool closes an idle connection after 4 s, or just before the server’s Keep-Alive timeout', async () => {
    for (const [keepAlive, ms] of [
      ['timeout=60', 4_000],
      ['timeout=3', 2_000],
    ] as const) {
      const clock = new VirtualClock();
      const { get, accepted } = await against(
        ({ socket }) => socket.write(ok('x', `keep-alive: ${keepAlive}`)),
        {},
        clock,
      );
      await get();
      await clock.advance(1_900);
      await get();
      expect(accepted).toHaveLength(1);
      for (let passed = 0; passed < ms; passed += 500) await clock.advance(500);
      await get();
      expect(accepted).toHaveLength(2);
    }
  });

  it('the HTTP pool does not reuse a connection on which the server sent extra bytes after the response', async () => {
    const { get, accepted } = await against(
      (connection, request, index) => {
        const { socket } = connection;
        if (index === 0) socket.write(`${ok('first')}${ok('stray')}`);
        else if (index === 1) socket.write(ok('second'));
        else socket.write(ok(pathOf(request)));
      },
      {},
      // This clock stands still, so the idle timeout cannot be what closes the connection.
      new VirtualClock(),
    );
    expect((await get('/0')).body.toString()).toBe('first');
    expect((await get('/1')).body.toString()).toBe('second');
    accepted[1]!.socket.write(ok('stray'));
    await expect.poll(() => accepted[1]?.socket.closed).toBe(true);
    expect((await get('/2')).body.toString()).toBe('/2');
    expect(accepted).toHaveLength(3);
  });

  it('the HTTP pool does not mistake an unexpected body after a HEAD response for the next response', async () => {
    const { get } = await against(({ socket }, request) => {
      const isHead = request.startsWith('HEAD');
      socket.write(isHead ? 'HTTP/1.1 404 Not Found\r\ncontent-length: 5\r\n\r\n' : ok(pathOf(request)));
      if (isHead) socket.write('stray');
    });
    const head = get('/head', { method: 'HEAD' });
    expect((await head).status).toBe(404);
    expect((await get('/next')).body.toString()).toBe('/next');
  });

  it.each([
    ['in memory', (body: Buffer) => body],
    ['lazy', lazyBodyOf],
  ])(
    'the HTTP pool does not reuse a connection if the server responded before the request body was fully sent (%s)',
    async (_kind, bodyOf) => {
      let connections = 0;
      const server = createServer((socket) => {
        const isFirst = connections++ === 0;
        socket.on('error', () => undefined);
        socket.once('data', () => {
          // Stop reading. The kernel's buffers hold far less than the body, so the client cannot finish sending.
          if (isFirst) socket.pause();
          socket.write(`HTTP/1.1 ${isFirst ? 403 : 200} -\r\ncontent-length: 0\r\n\r\n`);
        });
        stops.push(() => void socket.destroy());
      });
      await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
      const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
      const pool = new Http1Pool(origin, { maxSockets: 4, connectTimeoutMs: 5_000 }, new SystemClock());
      stops.push(
        () => pool.close(),
        () => void server.close(),
      );
      const request = { origin, path: '/', method: 'PUT', headers: {} } as const;
      const refused = await pool.send(
        { ...request, body: bodyOf(Buffer.alloc(64 * 1024 * 1024)) },
        undefined,
      );
      expect(refused.status).toBe(403);
      expect((await pool.send(request, undefined)).status).toBe(200);
      expect(connections).toBe(2);
    },
  );
});

describe('Http1Pool: requests', () => {
  it('the HTTP pool sends the caller’s headers, plus Host and Content-Length', async () => {
    const { get, accepted, origin } = await against(({ socket }) => socket.write(ok('')));
    await get('/a?b=c', { method: 'PUT', headers: { 'x-a': 'ü' }, body: Buffer.from('body') });
    await get('/', { headers: { Host: 'another' } });
    await get('/', { method: 'POST' });
    const [first = '', second = '', third = ''] = (accepted[0]?.received ?? '').split(/(?=GET|POST)/);
    const host = origin.slice('http://'.length);
    expect(first).toBe(
      `PUT /a?b=c HTTP/1.1\r\nx-a: \u00fc\r\nhost: ${host}\r\ncontent-length: 4\r\n\r\nbody`,
    );
    expect(second).toBe('GET / HTTP/1.1\r\nHost: another\r\n\r\n');
    expect(third).toContain('content-length: 0');
  });

  it.each([1, 65_536, 65_537, 5_000_000])(
    'the HTTP pool delivers a request body of %i bytes intact',
    async (length) => {
      const { get, accepted } = await against(({ socket }) => socket.write(ok('')));
      await get('/', { method: 'PUT', body: Buffer.alloc(length, 'x') });
      expect((accepted[0]?.received ?? '').endsWith(`\r\n\r\n${'x'.repeat(length)}`)).toBe(true);
    },
  );

  it.each<[string, Partial<HttpRequest>]>([
    ['a header with a line break', { headers: { 'x-a': 'b\r\nx-evil: 1' } }],
    ['a header that is not Latin-1', { headers: { 'x-a': '€' } }],
    ['a path with a space', { path: '/a b' }],
    ['a path with a line break', { path: '/a\r\nGET' }],
    ['a path without a leading slash', { path: 'a' }],
  ])('the HTTP pool rejects %s without sending anything', async (_, more) => {
    const { get, accepted } = await against(echo);
    await expect(get('/', more)).rejects.toBeInstanceOf(TypeError);
    expect(accepted).toHaveLength(0);
    expect((await get('/fine')).status).toBe(200);
  });
});

describe('Http1Pool: failures', () => {
  it('aborting an HTTP request that is in flight fails the request and closes its connection', async () => {
    const { get, accepted } = await against(({ socket }, request) => {
      if (pathOf(request) !== '/hang') socket.write(ok('x'));
    });
    const reason = new Error('enough');
    const controller = new AbortController();
    const hanging = get('/hang', {}, controller.signal);
    await expect.poll(() => accepted[0]?.received).toContain('/hang');
    controller.abort(reason);
    await expect(hanging).rejects.toBe(reason);
    await get('/next');
    expect(accepted).toHaveLength(2);
  });

  it('an HTTP request that is aborted while it waits for a connection fails and is never sent', async () => {
    const { get, accepted } = await against(() => undefined, { maxSockets: 1 });
    const first = new AbortController();
    const under = get('/first', {}, first.signal);
    const paths = () => accepted.map(({ received }) => pathOf(received));
    await expect.poll(paths).toEqual(['/first']);
    const second = new AbortController();
    const waiting = get('/second', {}, second.signal);
    second.abort(new Error('second'));
    await expect(waiting).rejects.toThrow('second');
    first.abort(new Error('first'));
    await expect(under).rejects.toThrow('first');
    // Requests are sent in order, so the aborted one would arrive before this one.
    get('/third').catch(() => undefined);
    await expect.poll(() => paths()[1]).toBeTruthy();
    expect(paths()).toEqual(['/first', '/third']);
  });

  it('the HTTP pool does not send a request whose AbortSignal is already aborted', async () => {
    const { get, accepted } = await against(echo);
    await expect(get('/', {}, AbortSignal.abort(new Error('over')))).rejects.toThrow('over');
    expect(accepted).toHaveLength(0);
  });

  it.each<[string, OnRequest, object]>([
    ['a reset', ({ socket }) => socket.resetAndDestroy(), { code: 'ECONNRESET' }],
    ['a close without a response', ({ socket }) => socket.end(), { code: 'ECONNRESET' }],
    [
      'a close in the middle of the response',
      ({ socket }) => socket.end('HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\nhalf'),
      { code: 'ECONNRESET' },
    ],
    ['a response that is not HTTP', ({ socket }) => socket.write('SSH-2.0\r\n\r\n'), { code: 'HTTP_SYNTAX' }],
  ])('an HTTP request fails on %s, and the next request succeeds', async (_, how, expected) => {
    const { get } = await against((connection, request, index) =>
      index === 0 ? how(connection, request, index) : echo(connection, request, index),
    );
    await expect(get('/first')).rejects.toMatchObject(expected);
    expect((await get('/next')).body.toString()).toBe('/next');
  });

  it('the HTTP pool fails all waiting requests if the server refuses connections', async () => {
    const { get, stop } = await against(echo, { maxSockets: 1 });
    await stop();
    stops.pop();
    const calls = ['/a', '/b', '/c'].map((path) =>
      expect(get(path)).rejects.toMatchObject({ code: 'ECONNREFUSED' }),
    );
    await Promise.all(calls);
  });

  it('an HTTP request times out if its connection cannot be established', async () => {
    const clock = new VirtualClock();
    const pool = new Http1Pool(
      'http://store.test',
      // This DNS lookup never finishes.
      { maxSockets: 1, connectTimeoutMs: 3_000, lookup: () => undefined },
      clock,
    );
    stops.push(() => pool.close());
    const call = pool.send({ origin: 'http://store.test', path: '/', method: 'GET', headers: {} }, undefined);
    const given = expect(call).rejects.toBeInstanceOf(ConnectTimeout);
    await clock.advance(3_000);
    await given;
  });

  it('the HTTP pool does not reuse a connection that the server closed while the event loop was blocked', async () => {
    const closed = new Int32Array(new SharedArrayBuffer(4));
    const peer = new Worker(
      `const { createServer } = require('node:net');
       const { parentPort, workerData: closed } = require('node:worker_threads');
       const server = createServer((socket) => {
         socket.on('error', () => undefined);
         socket.on('data', () => {
           socket.write('HTTP/1.1 200 OK\\r\\ncontent-length: 0\\r\\n\\r\\n');
           parentPort.once('message', () => socket.end(() => {
             Atomics.store(closed, 0, 1);
             Atomics.notify(closed, 0);
           }));
         });
       });
       server.listen(0, '127.0.0.1', () => parentPort.postMessage(server.address().port));`,
      { eval: true, workerData: closed },
    );
    stops.push(async () => {
      await peer.terminate();
    });
    const [port] = (await once(peer, 'message')) as [number];
    const origin = `http://127.0.0.1:${port}`;
    const clock = new VirtualClock();
    const pool = new Http1Pool(origin, { maxSockets: 4, connectTimeoutMs: 5_000 }, clock);
    stops.push(() => pool.close());
    const request = { origin, path: '/', method: 'GET', headers: {} } as const;
    await pool.send(request, undefined);
    await clock.advance(150);
    const answer = new Promise<number>((resolve, reject) => {
      void against(() => {
        peer.postMessage('close');
        Atomics.wait(closed, 0, 0, 60_000);
        pool.send(request, undefined).then(({ status }) => resolve(status), reject);
      }).then(({ get }) => get().catch(() => undefined));
    });
    expect(await answer).toBe(200);
  });

  it('the HTTP pool sends nothing after close(), even if a request was already assigned a connection', async () => {
    const server = await startRawServer(echo);
    stops.push(server.stop);
    const clock = new VirtualClock();
    const pool = new Http1Pool(server.origin, { maxSockets: 1, connectTimeoutMs: 60_000 }, clock);
    const request = { origin: server.origin, path: '/', method: 'GET', headers: {} } as const;
    await pool.send(request, undefined);
    await clock.advance(150);
    const about = expect(pool.send(request, undefined)).rejects.toBeInstanceOf(ClientClosed);
    pool.close();
    await about;
    await expect(pool.send(request, undefined)).rejects.toBeInstanceOf(ClientClosed);
    await expect.poll(() => server.accepted[0]?.socket.closed).toBe(true);
    expect(server.accepted.map(({ received }) => received.split('GET').length - 1)).toEqual([1]);
  });

  it('the HTTP pool fails each request, without crashing the process, if opening a socket throws', async () => {
    const origin = 'https://127.0.0.1:1';
    const options = { maxSockets: 1, connectTimeoutMs: 1_000, caFile: '/nowhere.pem' };
    const pool = new Http1Pool(origin, options, new SystemClock());
    stops.push(() => pool.close());
    await pool.connectAhead(1);
    for (let tries = 0; tries < 2; tries++)
      await expect(
        pool.send({ origin, path: '/', method: 'GET', headers: {} }, undefined),
      ).rejects.toMatchObject({ code: 'CA_UNREADABLE' });
  });

  it('closing the HTTP pool fails both in-flight and queued requests', async () => {
    const server = await startRawServer(() => undefined);
    stops.push(server.stop);
    const pool = new Http1Pool(server.origin, { maxSockets: 1, connectTimeoutMs: 60_000 }, new SystemClock());
    const calls = ['/a', '/b'].map((path) =>
      expect(
        pool.send({ origin: server.origin, path, method: 'GET', headers: {} }, undefined),
      ).rejects.toThrow('closed'),
    );
    await expect.poll(() => server.accepted[0]?.received ?? '').toContain('GET /a');
    pool.close();
    await Promise.all(calls);
  });
});

describe('Http1Pool: TLS', () => {
  const file = (name: string): string =>
    fileURLToPath(new URL(`../../../e2e/daemon/tls/${name}`, import.meta.url));

  async function tlsServer(): Promise<string> {
    const server = createTlsServer(
      { cert: readFileSync(file('server.pem')), key: readFileSync(file('server.key')) },
      (request, response) => response.end(request.url),
    );
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    stops.push(() => {
      server.closeAllConnections();
      server.close();
    });
    return `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  }

  it('the HTTP pool rejects a certificate from an unknown CA', async () => {
    const origin = await tlsServer();
    const pool = new Http1Pool(origin, { maxSockets: 1, connectTimeoutMs: 5_000 }, new SystemClock());
    stops.push(() => pool.close());
    await expect(
      pool.send({ origin, path: '/', method: 'GET', headers: {} }, undefined),
    ).rejects.toMatchObject({ code: 'UNABLE_TO_VERIFY_LEAF_SIGNATURE' });
  });

  it('the HTTP pool accepts a certificate from a CA in NODE_EXTRA_CA_CERTS', async () => {
    const origin = await tlsServer();
    const program = `
      import { LeanTransport } from ${JSON.stringify(new URL('../../../../src/adapters/http/lean-transport.js', import.meta.url).href)};
      import { SystemClock } from ${JSON.stringify(new URL('../../../../src/adapters/system/clock.ts', import.meta.url).href)};
      const transport = new LeanTransport({}, new SystemClock());
      for (const path of ['/a', '/b']) {
        const { body } = await transport.send({ origin: ${JSON.stringify(origin)}, path, method: 'GET', headers: {} });
        console.log(body.toString());
      }
      transport.close();
    `;
    const { stdout } = await promisify(execFile)(
      process.execPath,
      ['--import', 'tsx', '--input-type=module', '--eval', program],
      { env: { ...process.env, NODE_EXTRA_CA_CERTS: file('ca.pem') } },
    );
    expect(stdout).toBe('/a\n/b\n');
  });
});
