import type { LookupAddress } from 'node:dns';
import { isIP, type LookupFunction } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { HostAddresses } from '../../../../src/adapters/http/http1/host-addresses.js';
import { LeanTransport, type TransportOptions } from '../../../../src/adapters/http/lean-transport.js';
import { VirtualClock } from '../virtual-clock.js';
import { startRawServer } from './raw-server.js';

const recordsOf = (addresses: readonly string[]): LookupAddress[] =>
  addresses.map((address) => ({ address, family: isIP(address) }));

/** A resolver whose lookups the test ends one by one. */
function scene() {
  const clock = new VirtualClock();
  const lookups: Parameters<LookupFunction>[2][] = [];
  const host = new HostAddresses(clock, (_host, _options, callback) => lookups.push(callback));
  const ask = (all = true) =>
    new Promise<string>((resolve, reject) => {
      host.lookup('store.test', { all }, (error, found) => {
        if (error !== null) reject(error);
        else resolve(typeof found === 'string' ? found : found.map(({ address }) => address).join(' '));
      });
    });
  const answer = (index: number, ...addresses: string[]): void => lookups[index]!(null, recordsOf(addresses));
  const fail = (index: number): void => lookups[index]!(new Error('EAI_AGAIN'), []);
  const learn = async (...addresses: string[]): Promise<string> => {
    const asked = ask();
    answer(lookups.length - 1, ...addresses);
    return asked;
  };
  return { clock, lookups, host, ask, answer, fail, learn };
}

it('connections share one lookup, and start with the address that has served the last one', async () => {
  const { lookups, host, ask, answer } = scene();
  const asked = [ask(), ask(false)];
  answer(0, '127.0.0.1', '127.0.0.2', '::1');
  expect(await Promise.all(asked)).toEqual(['127.0.0.1 127.0.0.2 ::1', '127.0.0.1']);
  host.served('127.0.0.2');
  expect(await ask()).toBe('127.0.0.2 127.0.0.1 ::1');
  expect(lookups).toHaveLength(1);
});

it('addresses are refreshed in the background after a second, and are not used after five', async () => {
  const { clock, ask, answer, learn } = scene();
  await learn('127.0.0.1');
  await clock.advance(1_000);
  expect(await ask()).toBe('127.0.0.1');
  answer(1, '127.0.0.2');
  expect(await ask()).toBe('127.0.0.2');
  await clock.advance(5_000);
  expect(await learn('127.0.0.3')).toBe('127.0.0.3');
});

it('a failed lookup fails the connections that wait for it, and is not remembered', async () => {
  const { clock, ask, fail, learn } = scene();
  const asked = ask();
  fail(0);
  await expect(asked).rejects.toThrow('EAI_AGAIN');
  expect(await learn('127.0.0.1')).toBe('127.0.0.1');
  await clock.advance(1_000);
  await ask();
  fail(2);
  expect(await ask()).toBe('127.0.0.1');
});

it('a lookup that hangs is overtaken by a later one, and its late result is ignored', async () => {
  const { clock, ask, answer, learn } = scene();
  const first = ask();
  await clock.advance(1_000);
  expect([await learn('127.0.0.2'), await first]).toEqual(['127.0.0.2', '127.0.0.2']);
  answer(0, '127.0.0.1');
  expect(await ask()).toBe('127.0.0.2');
});

it('failed addresses come last for an hour, in the order of their failures', async () => {
  const { clock, host, ask, learn } = scene();
  await learn('::1', '127.0.0.1');
  host.served('::1');
  host.failed('::1');
  expect(await ask()).toBe('127.0.0.1 ::1');
  await clock.advance(3_600_000);
  expect(await learn('::1', '127.0.0.1')).toBe('::1 127.0.0.1');
  host.failed('127.0.0.1');
  host.failed('::1');
  expect(await learn('127.0.0.1', '::1')).toBe('127.0.0.1 ::1');
  host.failed('127.0.0.1');
  expect(await learn('127.0.0.1', '::1')).toBe('::1 127.0.0.1');
});

/** Each request needs a new connection. The server listens only on 127.0.0.1, and the clock stands still. */
async function transportTo(answers: string[][], optionsFor: (port: string) => TransportOptions = () => ({})) {
  const server = await startRawServer(({ socket }) => socket.end('HTTP/1.1 200 OK\r\n\r\n'));
  const { port } = new URL(server.origin);
  const hosts: string[] = [];
  const lookup: LookupFunction = (host, _options, callback) =>
    setImmediate(callback, null, recordsOf(answers[hosts.push(host) - 1] ?? []));
  const transport = new LeanTransport({ lookup, ...optionsFor(port) }, new VirtualClock());
  onTestFinished(() => {
    transport.close();
    return server.stop();
  });
  const request = { origin: `http://store.test:${port}`, path: '/', method: 'GET', headers: {} } as const;
  return { hosts, get: async () => (await transport.send(request, undefined)).status };
}

it('connections share a lookup, and skip an address that refuses them', async () => {
  const { get, hosts } = await transportTo([['127.0.0.2', '127.0.0.1']]);
  expect([await get(), await get(), await get()]).toEqual([200, 200, 200]);
  expect(hosts).toEqual(['store.test']);
});

it('a host whose address refuses a connection is looked up again at once', async () => {
  const { get } = await transportTo([['127.0.0.2'], ['127.0.0.1']]);
  await expect(get()).rejects.toMatchObject({ details: { code: 'ECONNREFUSED' } });
  expect(await get()).toBe(200);
});

it('behind a proxy, only the proxy is looked up, and only once', async () => {
  const viaProxy = (port: string) => ({ proxy: { origin: `http://proxy.test:${port}` } });
  const { get, hosts } = await transportTo([['127.0.0.1']], viaProxy);
  expect([await get(), await get()]).toEqual([200, 200]);
  expect(hosts).toEqual(['proxy.test']);
});
