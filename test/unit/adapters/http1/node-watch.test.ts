import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo, LookupFunction } from 'node:net';
import { describe, expect, it, onTestFinished } from 'vitest';
import { withDeadline } from '../../../../src/adapters/decorators/deadline.js';
import { LeanTransport } from '../../../../src/adapters/http/lean-transport.js';
import { VirtualClock } from '../virtual-clock.js';

const requestTimeoutMs = 30_000;

async function startNode(address: string, port = 0) {
  const node = { address, port, status: 200 as number | 'hang', connections: 0, requests: 0 };
  const server = createServer((_request, response) => {
    node.requests++;
    if (node.status !== 'hang') response.writeHead(node.status).end(address);
  });
  server.on('connection', () => node.connections++);
  await once(server.listen(port, address), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return Object.assign(node, { server, port: (server.address() as AddressInfo).port });
}

describe('the HTTP client', () => {
  /** Both nodes are listed, and the first has served a request. */
  async function scene() {
    const first = await startNode('127.0.0.1');
    const second = await startNode('127.0.0.2', first.port);
    const listed = [first, second];
    const lookup: LookupFunction = (_host, _options, callback) =>
      setImmediate(
        callback,
        listed.length === 0 ? Object.assign(new Error('no name server'), { code: 'EAI_AGAIN' }) : null,
        listed.map(({ address }) => ({ address, family: 4 })),
      );
    const clock = new VirtualClock();
    const transport = new LeanTransport({ lookup, requestTimeoutMs }, clock);
    onTestFinished(() => transport.close());
    const request = {
      origin: `http://store.test:${first.port}`,
      path: '/',
      headers: {},
    } as const;
    /** Resolves to the address that has responded, or to the kind of the failure. */
    const get = (withinMs = 3_600_000, method: 'GET' | 'PUT' = 'GET'): Promise<string> =>
      withDeadline(clock, withinMs, {}, ({ signal }) => transport.send({ ...request, method }, signal)).then(
        ({ body }) => body.toString(),
        (error: unknown) => (error as { kind: string }).kind,
      );
    /** Sends a request that the first node leaves open, and waits until it has arrived. */
    const hang = async (withinMs?: number) => {
      const { requests } = Object.assign(first, { status: 'hang' });
      const result = get(withinMs);
      await expect.poll(() => first.requests, { interval: 1 }).toBe(requests + 1);
      return { result };
    };
    const getEach = async (ms: number, times: number): Promise<void> => {
      for (let i = 0; i < times; i++) await get().then(() => clock.advance(ms));
    };
    await get();
    return { first, second, listed, clock, get, hang, getEach };
  }

  it('new connections stay with the node that works, whatever order the resolver gives', async () => {
    const { second, listed, clock, get } = await scene();
    listed.reverse();
    await clock.advance(10_000);
    await Promise.all([get(), get(), get()]);
    expect(second.connections).toBe(0);
  });

  it('after a timeout, the retry goes to another node although a connection to the first is idle', async () => {
    const { second, clock, get, hang } = await scene();
    await Promise.all([get(), get(), get()]);
    const { result } = await hang(1_000);
    await clock.advance(1_000);
    expect([await result, await get()]).toEqual(['timeout', second.address]);
  });

  it('a timeout on a new connection closes none of the connections that work', async () => {
    const { first, clock, get, hang } = await scene();
    const held = once(first.server, 'request') as Promise<[unknown, ServerResponse]>;
    const slow = await hang();
    await hang(1_000);
    await clock.advance(1_000);
    (await held)[1].end(first.address);
    first.status = 200;
    expect([await slow.result, await get()]).toEqual([first.address, first.address]);
  });

  it('a deadline that ends a request just after it was sent does not count against the node', async () => {
    const { first, clock, get, hang } = await scene();
    await hang(10);
    await clock.advance(10);
    first.status = 200;
    expect(await get()).toBe(first.address);
  });

  it.each([
    ['is ended if another node has taken over', 2, 'unavailable'],
    ['keeps its own timeout if the store has no other node', 1, 'timeout'],
  ])('a slow request to a node that has timed out %s', async (_, nodes, kind) => {
    const { first, listed, clock, get, hang } = await scene();
    listed.length = nodes;
    const slow = await hang(300_000);
    await hang(requestTimeoutMs);
    await clock.advance(requestTimeoutMs);
    first.status = 200;
    await get();
    await clock.advance(requestTimeoutMs);
    if (kind === 'timeout') await clock.advance(300_000);
    expect(await slow.result).toBe(kind);
  });

  it('one reset of a new connection neither moves the next one nor ends a slow request', async () => {
    const { first, clock, get, hang } = await scene();
    const held = once(first.server, 'request') as Promise<[unknown, ServerResponse]>;
    const slow = await hang();
    await held;
    first.status = 200;
    first.server.prependOnceListener('request', ({ socket }: IncomingMessage) => socket.resetAndDestroy());
    expect([await get(), await get()]).toEqual(['unavailable', first.address]);
    await clock.advance(3 * requestTimeoutMs);
    (await held)[1].end('done');
    expect(await slow.result).toBe('done');
  });

  it('a node that resets every new connection is left, but its slow request is not ended', async () => {
    const { first, second, clock, get, hang } = await scene();
    const held = once(first.server, 'request') as Promise<[unknown, ServerResponse]>;
    const slow = await hang();
    await held;
    first.server.prependListener('request', ({ socket }: IncomingMessage) => socket.resetAndDestroy());
    await get();
    await get();
    expect(await get()).toBe(second.address);
    await clock.advance(3 * requestTimeoutMs);
    (await held)[1].end('done');
    expect(await slow.result).toBe('done');
  });

  it('if errors persist while the host cannot be looked up, the connection stays', async () => {
    const { first, listed, get, getEach } = await scene();
    first.status = 503;
    listed.length = 0;
    await getEach(700, 5);
    first.status = 200;
    expect([await get(), first.connections]).toEqual([first.address, 1]);
  });

  it('if errors persist, the host is looked up again, and the retry follows it to its new node', async () => {
    const { first, second, listed, get, getEach } = await scene();
    first.status = 503;
    listed.shift();
    await getEach(700, 3);
    expect(await get()).toBe(second.address);
  });

  it('a store that throttles, but serves a request in each second, gets no new connection', async () => {
    const { first, second, getEach } = await scene();
    for (let seconds = 0; seconds < 3; seconds++) {
      first.status = 503;
      await getEach(240, 4);
      first.status = 200;
      await getEach(40, 1);
    }
    expect(first.connections + second.connections).toBe(1);
  });

  it.each([
    ['is left if it serves only reads', 'GET', 'second'],
    ['is kept if it also serves writes', 'PUT', 'first'],
  ] as const)('a node that fails writes %s', async (_, served, next) => {
    const { clock, get, ...nodes } = await scene();
    for (let tries = 0; tries < 3; tries++) {
      nodes.first.status = 500;
      await get(undefined, 'PUT');
      nodes.first.status = 200;
      await get(undefined, served);
      await clock.advance(700);
    }
    expect(await get(undefined, 'PUT')).toBe(nodes[next].address);
  });

  it('if all nodes fail, new connections become rare', async () => {
    const { first, second, getEach } = await scene();
    first.status = second.status = 503;
    await getEach(1_000, 30);
    expect([first.connections, second.connections]).toEqual([3, 2]);
  });
});
