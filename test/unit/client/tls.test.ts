import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { createSecureServer } from 'node:http2';
import { expect, it, onTestFinished } from 'vitest';
import type { Daemon } from '../../../src/client/api.js';
import { Channels } from '../../../src/client/daemon/channels.js';
import { jobService } from '../../../src/client/daemon/wire.js';

const file = (name: string): string => `test/e2e/daemon/tls/${name}`;

/** Makes one call to a server that requires a client certificate. */
async function call(changed: Partial<Daemon>): Promise<unknown> {
  const [cert, key, ca] = ['server.pem', 'server.key', 'ca.pem'].map((name) => readFileSync(file(name)));
  const server = createSecureServer({ cert, key, ca, requestCert: true }, (_request, response) => {
    response.writeHead(200, { 'content-type': 'application/grpc' }).addTrailers({ 'grpc-status': '0' });
    // An empty message.
    response.end(Buffer.alloc(5));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const channels = new Channels({
    endpoints: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    tls: true,
    caFile: file('ca.pem'),
    certFile: file('client.pem'),
    keyFile: file('client.key'),
    ...changed,
  });
  onTestFinished(() => {
    channels.close();
    server.close();
  });
  return channels.call(jobService.CommitJob, [{}]);
}

it('the Node client calls a daemon that requires a client certificate', async () => {
  await expect(call({})).resolves.toBeTypeOf('object');
});

it.each([
  [{ caFile: file('server.key') }, 'server.key contains no PEM certificate'],
  [{ certFile: file('client.key') }, 'client.key contains no PEM certificate'],
  [{ keyFile: file('client.pem') }, 'client.pem contains no unencrypted PEM private key'],
])('the Node client names the unusable file in %j', async (changed, message) => {
  await expect(call(changed)).rejects.toThrow(message);
});
