import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { Daemon } from '../support/daemon/daemon.js';
import { account, adapterAt, container } from '../support/azure/account.js';
import { startAzurite } from '../support/azure/azurite.js';
import { DaemonClient } from '../support/memory-daemon/client.js';
import { repoRoot } from '../support/servers/index.js';

const tlsFile = (name: string) => join(repoRoot, 'test/e2e/daemon/tls', name);
const caFile = tlsFile('ca.pem');

/** Builds a token response. Azurite checks the claims of the token, but not its signature. */
function tokenAnswer(resource: string | null) {
  const now = Math.floor(Date.now() / 1_000);
  const claims = {
    aud: resource,
    iss: 'https://sts.windows.net/tenant/',
    iat: now,
    nbf: now - 60,
    exp: now + 3_600,
    oid: 'daemon',
    tid: 'tenant',
  };
  const token = [{ alg: 'RS256', typ: 'JWT' }, claims, {}].map((part) =>
    Buffer.from(JSON.stringify(part)).toString('base64url'),
  );
  return JSON.stringify({
    access_token: token.join('.'),
    expires_on: claims.exp,
    resource,
    token_type: 'Bearer',
  });
}

it('the built daemon commits a job with a managed identity, signing URLs with a user delegation key', async () => {
  let tokens = 0;
  const double = createServer((request, response) => {
    tokens++;
    response.end(tokenAnswer(new URLSearchParams(request.url?.split('?')[1]).get('resource')));
  });
  await once(double.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void double.close());
  // These three variables make the library contact only the fake identity server.
  vi.stubEnv('AZURE_TOKEN_CREDENTIALS', 'ManagedIdentityCredential');
  vi.stubEnv('IDENTITY_ENDPOINT', `http://127.0.0.1:${(double.address() as AddressInfo).port}/token`);
  vi.stubEnv('IDENTITY_HEADER', 'secret');

  const azurite = await startAzurite({ cert: tlsFile('server.pem'), key: tlsFile('server.key'), caFile });
  onTestFinished(() => azurite.stop());
  const root = `abfss://${container}@${account}.dfs.cloud.invalid`;
  const main = { type: 'azure', endpoint: azurite.endpoint, pathStyle: true, caFile, storageClass: 'Cool' };
  const daemon = await Daemon.serve({ stores: { main }, roots: [{ uri: root, store: 'main' }] });
  onTestFinished(() => daemon.stop());
  const client = new DaemonClient(daemon.endpoint);
  onTestFinished(() => client.close());

  const job = { tokens: ['job'], jobAttempt: 0, destination: `${root}/t` };
  await client.setupJob({ job, setupId: 'driver', protocolVersion: 1 });
  const attempt = { task: 'm-000000', attemptNumber: 0, attemptId: 'first' };
  await client.commitTask({ job, attempt }, [{ inline: { uri: `${root}/t/a`, content: Buffer.from('x') } }]);
  await client.commitJob({ job });

  const reader = adapterAt(azurite.endpoint, { caFile });
  onTestFinished(() => reader.close());
  expect((await reader.list(container, 't/', {})).objects.map(({ key }) => key)).toEqual([
    't/_SUCCESS',
    't/a',
  ]);
  expect(tokens).toBe(1);
});
