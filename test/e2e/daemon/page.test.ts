import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { Agent, get, type RequestOptions } from 'node:https';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, expect, it } from 'vitest';
import type { DaemonProcess } from '../../support/daemon/daemon-process.js';
import { memoryConfig, runCli, Sandbox, whyNotStarted } from './daemon.js';

let sandbox: Sandbox;
beforeEach(async () => {
  sandbox = await Sandbox.make();
});
afterEach(() => sandbox.close());

const tlsFile = (name: string): string => fileURLToPath(new URL(`tls/${name}`, import.meta.url));
const tls = { cert: tlsFile('server.pem'), key: tlsFile('server.key') };

async function urlOf(daemon: DaemonProcess): Promise<string> {
  return String((await daemon.waitForLog('page listening'))['url']);
}

async function ask(url: string, options: RequestOptions = {}) {
  const request = get(url, { ca: readFileSync(tlsFile('ca.pem')), agent: false, ...options });
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  return { status: response.statusCode, body: await text(response) };
}

it('the status page is served at page.listen and shows problems that the daemon logged', async () => {
  const daemon = await sandbox.serve({ page: { listen: '127.0.0.1:0' } });
  const url = await urlOf(daemon);
  daemon.signal('SIGHUP');
  await daemon.waitForLog('signal');
  await sandbox.write('config.yaml', 'listen: nonsense');
  daemon.signal('SIGHUP');
  await daemon.waitForLog('configuration is invalid: the daemon would not start with it');
  const response = await fetch(url);
  expect(response.status).toBe(200);
  expect(await response.text()).toContain('configuration is invalid: the daemon would not start with it');
  expect(await daemon.stop()).toBe(0);
});

it('the status page uses the daemon’s TLS certificate and bearer tokens', async () => {
  const tokensFile = await sandbox.write('tokens', 'ops token-of-ops-0123456789\n');
  const daemon = await sandbox.serve({
    tls,
    auth: { tokensFile },
    page: { listen: '127.0.0.1:0', principals: ['ops'] },
  });
  const url = await urlOf(daemon);
  expect(url).toMatch(/^https:/);
  expect(await ask(url)).toMatchObject({ status: 401 });
  expect(await ask(url, { auth: 'me:token-of-ops-0123456789' })).toMatchObject({
    status: 200,
    body: expect.stringContaining('No job is stuck.'),
  });
});

it('the status page rejects a client whose certificate is missing or not listed in page.principals', async () => {
  const withCa = { tls: { ...tls, clientCa: tlsFile('ca.pem') } };
  const client = { cert: readFileSync(tlsFile('client.pem')), key: readFileSync(tlsFile('client.key')) };
  const open = await sandbox.serve(withCa, {
    page: { listen: '127.0.0.1:0', principals: ['spiffe://test/etl'] },
  });
  // The second request resumes the first one's TLS session, as a browser would.
  const agent = new Agent();
  for (let i = 0; i < 2; i++)
    expect(await ask(await urlOf(open), { ...client, agent })).toMatchObject({ status: 200 });
  await expect(ask(await urlOf(open))).rejects.toThrow();
  const closed = await sandbox.serve(withCa, { page: { listen: '127.0.0.1:0', principals: ['ops'] } });
  expect(await ask(await urlOf(closed), client)).toMatchObject({ status: 403 });
});

it('serve refuses to expose the status page on all interfaces without authentication', async () => {
  const config = await sandbox.config(memoryConfig, { page: { listen: '0.0.0.0:0' } });
  const result = await runCli(['serve', '--config', config]);
  expect(result.code).toBe(2);
  expect(whyNotStarted(result)).toContain('without authentication: set auth.tokensFile or tls.clientCa');
});
