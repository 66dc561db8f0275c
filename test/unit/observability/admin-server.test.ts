import { once } from 'node:events';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { startAdminServer, type AdminServer } from '../../../src/observability/admin-server.js';
import { silent } from '../../support/silent.js';

let server: AdminServer;
beforeEach(async () => {
  server = await startAdminServer({
    host: '127.0.0.1',
    port: 0,
    logger: silent,
    metrics: { contentType: 'text/plain', render: () => Promise.resolve('') },
    notReady: () => undefined,
  });
});
afterEach(() => server.close());

/** Sends the request over a raw socket, because an HTTP client would normalize the target. */
async function statusOf(target: string): Promise<string | undefined> {
  const socket = connect(server.port, '127.0.0.1');
  await once(socket, 'connect');
  socket.write(`GET ${target} HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\r\n`);
  return (await text(socket)).split(' ', 2)[1];
}

it.each(['//', '///', 'http://[', '//healthz', '/?'])(
  'the admin server returns 404 for the unusual request path %s',
  async (target) => {
    expect(await statusOf(target)).toBe('404');
  },
);

it('the admin server ignores the query string', async () => {
  expect(await statusOf('/healthz?from=probe')).toBe('200');
});
