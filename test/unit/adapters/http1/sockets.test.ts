import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer as createHttpServer, type IncomingHttpHeaders } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { connect, type AddressInfo, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, describe, expect, it } from 'vitest';
import { LeanTransport, type TransportOptions } from '../../../../src/adapters/http/lean-transport.js';
import { SystemClock } from '../../../../src/adapters/system/clock.js';
import { VirtualClock } from '../virtual-clock.js';
import { startRawServer } from './raw-server.js';

const stops: (() => unknown)[] = [];
afterEach(async () => {
  for (const stop of stops.splice(0)) await stop();
});

const file = (name: string): string =>
  fileURLToPath(new URL(`../../../e2e/daemon/tls/${name}`, import.meta.url));

async function listen(server: Server & { closeAllConnections(): void }): Promise<number> {
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  stops.push(() => {
    server.closeAllConnections();
    server.close();
  });
  return (server.address() as AddressInfo).port;
}

/** Starts a server that responds to each request with its path and the size of its body. */
async function startStore(scheme: 'http' | 'https'): Promise<string> {
  const tls = { cert: readFileSync(file('server.pem')), key: readFileSync(file('server.key')) };
  const server = scheme === 'https' ? createTlsServer(tls) : createHttpServer();
  server.on('request', (request, response) => {
    let size = 0;
    request.on('data', (chunk: Buffer) => (size += chunk.length));
    request.on('end', () => response.end(`${request.url} ${size}`));
  });
  return `${scheme}://127.0.0.1:${await listen(server)}`;
}

/** Starts an HTTP proxy that records its requests. */
async function startProxy(refusal?: number) {
  const asked: (readonly [what: string, authorization: string | undefined])[] = [];
  const note = (what: string, headers: IncomingHttpHeaders): void =>
    void asked.push([what, headers['proxy-authorization']]);
  const server = createHttpServer((request, response) => {
    note(`${request.method} ${request.url}`, request.headers);
    response.end('by the proxy');
  });
  server.on('connect', (request, socket) => {
    note(`CONNECT ${request.url}`, request.headers);
    if (refusal !== undefined) {
      socket.end(`HTTP/1.1 ${refusal} No\r\n\r\n`);
      return;
    }
    const [host, port] = request.url!.split(':');
    const there = connect(Number(port), host, () => {
      socket.write('HTTP/1.1 200 Connection established\r\n\r\n');
      socket.pipe(there).pipe(socket);
    });
    there.on('error', () => socket.destroy());
    socket.on('error', () => there.destroy());
    stops.push(() => there.destroy());
  });
  return { origin: `http://127.0.0.1:${await listen(server)}`, asked };
}

async function put(origin: string, options: TransportOptions, body = Buffer.from('x')): Promise<string> {
  const transport = new LeanTransport(options, new SystemClock());
  stops.unshift(() => transport.close());
  const answer = await transport.send({ origin, path: '/k', method: 'PUT', headers: {}, body }, undefined);
  return answer.body.toString();
}

describe('a store with a certificate from a private CA', () => {
  it('a store’s certificate from a private CA is trusted if caFile contains that CA', async () => {
    expect(await put(await startStore('https'), { caFile: file('ca.pem') })).toBe('/k 1');
  });

  it.each<[string, TransportOptions, RegExp]>([
    [
      'an error with advice if caFile is not set',
      {},
      /stores\.NAME\.caFile or NODE_EXTRA_CA_CERTS for the daemon, and add it to the truststore of the executors/,
    ],
    [
      'an error if caFile is missing',
      { caFile: '/nowhere.pem' },
      /caFile can't be used: ENOENT.*path=\/nowhere/,
    ],
    [
      'an error if caFile holds no certificate',
      { caFile: file('server.key') },
      /server\.key contains no PEM certificate/,
    ],
  ])('a request to a store that uses a private CA fails with %s', async (_, options, message) => {
    await expect(put(await startStore('https'), options)).rejects.toThrow(message);
  });

  it('a caFile that was pasted without its line breaks is named as the cause', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'commitbridge-ca-'));
    stops.push(() => rmSync(directory, { recursive: true }));
    const caFile = join(directory, 'ca.pem');
    writeFileSync(caFile, readFileSync(file('ca.pem'), 'utf8').replaceAll('\n', ' '));
    await expect(put(await startStore('https'), { caFile })).rejects.toThrow('contains no PEM certificate');
  });
});

describe('a store behind a proxy', () => {
  const caFile = file('ca.pem');

  it('a request to an HTTPS store goes through the proxy in a CONNECT tunnel', async () => {
    const store = await startStore('https');
    const { origin, asked } = await startProxy();
    const body = Buffer.alloc(3_000_000);
    expect(await put(store, { caFile, proxy: { origin, authorization: 'Basic eDp5' } }, body)).toBe(
      '/k 3000000',
    );
    expect(asked).toEqual([[`CONNECT ${store.slice('https://'.length)}`, 'Basic eDp5']]);
  });

  it('a request to a plain HTTP store is sent to the proxy with the full URL', async () => {
    const { origin, asked } = await startProxy();
    expect(await put('http://store.test', { proxy: { origin, authorization: 'Basic eDp5' } })).toBe(
      'by the proxy',
    );
    expect(asked).toEqual([['PUT http://store.test/k', 'Basic eDp5']]);
  });

  it('a request to a store fails immediately if the proxy is down', async () => {
    const { origin } = await startProxy();
    await Promise.all(stops.splice(0).map((stop) => stop()));
    await expect(
      put('https://store.test', { proxy: { origin }, connectTimeoutMs: 3_600_000 }),
    ).rejects.toThrow('ECONNREFUSED');
  });

  it('no socket is left open if the proxy never responds to CONNECT', async () => {
    const proxy = await startRawServer(() => undefined);
    const clock = new VirtualClock();
    const transport = new LeanTransport({ proxy: { origin: proxy.origin }, connectTimeoutMs: 5_000 }, clock);
    stops.push(() => transport.close(), proxy.stop);
    const request = { origin: 'https://store.test', path: '/k', method: 'GET', headers: {} } as const;
    const failure = transport.send(request, undefined).catch((error: unknown) => error);
    await expect.poll(() => proxy.accepted[0]?.received).toContain('CONNECT');
    await clock.advance(5_000);
    expect(await failure).toMatchObject({ kind: 'timeout' });
    await expect.poll(() => proxy.accepted[0]?.socket.destroyed).toBe(true);
  });

  it('the error names the proxy if the proxy rejects CONNECT', async () => {
    const { origin } = await startProxy(407);
    await expect(put('https://store.test', { proxy: { origin } })).rejects.toThrow(
      'the proxy responded to CONNECT with 407; check stores.NAME.proxy',
    );
  });
});
