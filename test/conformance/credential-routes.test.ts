import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { createServer, request as forward } from 'node:http';
import { connect, type AddressInfo } from 'node:net';
import { pipeline } from 'node:stream';
import { gcpMetadata } from 'google-auth-library';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { CredentialsTransport } from '../../src/adapters/credentials/credentials-transport.js';
import { GcsObjectStore } from '../../src/adapters/gcs/gcs-object-store.js';
import type { TransportOptions } from '../../src/adapters/http/lean-transport.js';
import { SystemClock } from '../../src/adapters/system/clock.js';
import { adapterAt } from '../support/azure/account.js';
import { fakeResolver } from '../support/fake-resolver.js';
import { startDeafPort } from '../support/servers/deaf-port.js';
import { StoreNode, tlsFile } from '../support/servers/store-node.js';
import {
  awsKeys,
  azure,
  azureSource,
  home,
  isolateLibraries,
  oauthToken,
  s3,
  sources,
  stsResponse,
  tokenFile,
  type Source,
} from '../unit/adapters/credential-sources.js';
import { startScriptedServer } from '../unit/adapters/scripted-server.js';

isolateLibraries();

const profileRole: Source = {
  name: 'a role in an AWS profile',
  open(endpoint, clock, more) {
    vi.stubEnv('AWS_ENDPOINT_URL_STS', endpoint);
    const role = '[default]\nrole_arn = arn:aws:iam::1:role/r\nsource_profile = user\n';
    writeFileSync(
      `${home}/config`,
      `${role}[profile user]\naws_access_key_id = U\naws_secret_access_key = s\n`,
    );
    return s3(endpoint, clock, more);
  },
  // The chain must ask the STS of the store's region.
  respond: ({ headers }) =>
    headers.authorization?.includes('/eu-west-1/sts/') ? stsResponse('AssumeRole') : '',
};

const singleSignOn: Source = {
  name: 'SSO on AWS',
  open(endpoint, clock, more) {
    vi.stubEnv('AWS_ENDPOINT_URL_SSO', endpoint);
    const keys = `sso_start_url = ${endpoint}\nsso_region = eu-west-1\nsso_account_id = 1\nsso_role_name = r\n`;
    writeFileSync(`${home}/config`, `[default]\n${keys}`);
    const cache = `${home}/.aws/sso/cache`;
    mkdirSync(cache, { recursive: true });
    const token = JSON.stringify({ accessToken: 't', expiresAt: awsKeys.Expiration });
    writeFileSync(`${cache}/${createHash('sha1').update(endpoint).digest('hex')}.json`, token);
    return s3(endpoint, clock, more);
  },
  respond() {
    const keys = { accessKeyId: 'A', secretAccessKey: 's', sessionToken: 't' };
    return JSON.stringify({ roleCredentials: { ...keys, expiration: Date.parse(awsKeys.Expiration) } });
  },
};

const federation: Source = {
  name: 'workload identity federation on Google Cloud',
  open(endpoint, clock, more) {
    const path = `${tokenFile}.json`;
    const account = {
      type: 'external_account',
      audience: 'pool',
      subject_token_type: 'urn:ietf:params:oauth:token-type:jwt',
      token_url: `${endpoint}/v1/token`,
      credential_source: { file: tokenFile },
    };
    writeFileSync(path, JSON.stringify(account));
    return new GcsObjectStore({ endpoint, credentials: { kind: 'file', path }, ...more }, clock);
  },
  respond: () => JSON.stringify(oauthToken),
};

const workloadIdentity: Source = {
  name: 'a workload identity on Azure',
  open(endpoint, clock, more) {
    vi.stubEnv('AZURE_TOKEN_CREDENTIALS', 'WorkloadIdentityCredential');
    vi.stubEnv('AZURE_AUTHORITY_HOST', endpoint);
    // For any other tenant, the library would ask Microsoft whether it knows this authority.
    vi.stubEnv('AZURE_TENANT_ID', 'adfs');
    vi.stubEnv('AZURE_CLIENT_ID', 'daemon');
    vi.stubEnv('AZURE_FEDERATED_TOKEN_FILE', tokenFile);
    return adapterAt(endpoint, { accountKey: undefined, ...more }, clock);
  },
  respond({ headers }) {
    const issuer = `https://${headers.host}/adfs`;
    const [authorization_endpoint, token_endpoint, jwks_uri] = ['authorize', 'token', 'keys'].map(
      (name) => `${issuer}/oauth2/${name}`,
    );
    return JSON.stringify({ ...oauthToken, issuer, authorization_endpoint, token_endpoint, jwks_uri });
  },
};

const managedIdentity: Source = { name: 'a managed identity on Azure', open: azure, respond: azureSource };
const viaSts = [profileRole, ...sources.filter(({ isLocal }) => isLocal !== true)];
const remote = [...viaSts, singleSignOn, federation, workloadIdentity];
const local = [...sources.filter(({ isLocal }) => isLocal === true), managedIdentity];

/** The store responds with a status that no service for credentials uses. */
const reachedStore = { details: { status: 418 } };

/** One server is both the store and the service that issues its credentials. */
async function startService({ respond }: Source) {
  const service = { status: 200, endpoint: '' };
  const { endpoint, stop } = await startScriptedServer((request) => {
    if (request.method === 'HEAD') return { status: reachedStore.details.status };
    const headers = { 'metadata-flavor': 'Google', 'content-type': 'application/json' };
    return { status: service.status, headers, body: service.status === 200 ? respond(request) : '{}' };
  });
  onTestFinished(stop);
  return Object.assign(service, { endpoint });
}

/** Starts a proxy that sends everything to one port of 127.0.0.1, and records the URLs that it was asked for. */
async function startProxy(port: number) {
  const asked: string[] = [];
  const server = createServer((request, response) => {
    const { method, headers, url = '' } = request;
    asked.push(`${method} ${url}`);
    const path = url.slice(new URL(url).origin.length);
    const passed = forward({ host: '127.0.0.1', port, method, headers, path }, (answer) =>
      pipeline(answer, response.writeHead(answer.statusCode!, answer.headers), () => undefined),
    );
    pipeline(request, passed, () => undefined);
  });
  server.on('connect', ({ url }, socket) => {
    asked.push(`CONNECT ${url}`);
    socket.write('HTTP/1.1 200 OK\r\n\r\n');
    pipeline(socket, connect(port, '127.0.0.1'), socket, () => undefined);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return { asked, origin: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
}

/** Returns a function that sends a request which needs credentials, and resolves to its error. */
function open(source: Source, endpoint: string, options: TransportOptions): () => Promise<unknown> {
  const store = source.open(endpoint, new SystemClock(), options);
  onTestFinished(() => store.close());
  return () => store.head({ bucket: 'lake', key: 'k' }).catch((error: unknown) => error);
}

/** The service has a name that is not local, and the store's `caFile` has its certificate. */
async function remoteScene(source: Source, scheme = 'https') {
  const service = await startService(source);
  const node = await new StoreNode(
    '127.0.0.1',
    service.endpoint,
    scheme === 'https' ? 'sts' : undefined,
  ).listen();
  onTestFinished(() => node.stop());
  const { port } = node;
  const ask = (options: TransportOptions) =>
    open(source, `${scheme}://sts.test:${port}`, { caFile: tlsFile('sts.pem'), ...options });
  return { service, port, proxy: await startProxy(port), ask };
}

describe('a network that allows only a proxy', () => {
  it.each(remote)('$name goes through the store’s proxy if its name does not resolve', async (source) => {
    const { proxy, ask } = await remoteScene(source);
    fakeResolver(() => []);
    expect(await ask({ proxy: { origin: proxy.origin } })()).toMatchObject(reachedStore);
  });

  it.each([profileRole, federation])('$name does so if a firewall drops its packets', async (source) => {
    const { port, proxy, ask } = await remoteScene(source);
    const firewall = await startDeafPort('127.0.0.2', port);
    onTestFinished(() => firewall.stop());
    fakeResolver(() => ['127.0.0.2']);
    const head = ask({ proxy: { origin: proxy.origin }, connectTimeoutMs: 500 });
    // On a busy machine, the short timeout can also end the connection through the proxy.
    await expect.poll(head).toMatchObject(reachedStore);
  });

  it.each(viaSts)(
    '$name goes through HTTPS_PROXY if only the store can be reached directly',
    async (source) => {
      const { port, proxy, ask } = await remoteScene(source);
      vi.stubEnv('HTTPS_PROXY', proxy.origin);
      fakeResolver(() => (proxy.asked.length === 0 ? [] : ['127.0.0.1']));
      expect(await ask({})()).toMatchObject(reachedStore);
      expect(proxy.asked).toEqual([`CONNECT sts.test:${port}`]);
    },
  );

  it.each([federation, workloadIdentity])(
    '$name tries the store’s proxy after HTTPS_PROXY',
    async (source) => {
      const { proxy, ask } = await remoteScene(source);
      const broken = await startScriptedServer(['reset']);
      onTestFinished(broken.stop);
      vi.stubEnv('HTTPS_PROXY', broken.endpoint);
      const names = fakeResolver(() => []);
      expect(await ask({ proxy: { origin: proxy.origin } })()).toMatchObject(reachedStore);
      expect(names).toEqual([]);
    },
  );

  it.each(remote)('if $name has no route, the error is transient and names the setting', async (source) => {
    const { ask } = await remoteScene(source);
    fakeResolver(() => []);
    expect(await ask({})()).toMatchObject({
      kind: 'unavailable',
      message: expect.stringMatching(
        /https:\/\/sts\.test:\d+ directly .*ENOTFOUND.* stores\.NAME\.proxy/,
      ) as string,
    });
  });
});

it('the AWS SDK’s default chain keeps its direct route if that works', async () => {
  const { proxy, ask } = await remoteScene(profileRole, 'http');
  fakeResolver(() => ['127.0.0.1']);
  await ask({ proxy: { origin: proxy.origin } })();
  expect(proxy.asked).toEqual([expect.stringMatching(/^HEAD /)]);
});

describe('a service that is down for a moment', () => {
  it('does not get its unencrypted request through the proxy of the environment', async () => {
    const { proxy, ask } = await remoteScene(profileRole, 'http');
    for (const name of ['HTTP_PROXY', 'ALL_PROXY']) vi.stubEnv(name, proxy.origin);
    fakeResolver(() => []);
    expect(await ask({})()).toMatchObject({ kind: 'unavailable' });
    expect(proxy.asked).toEqual([]);
  });

  /** Each request first tries the direct route. The store's proxy allows only the store. */
  async function behindStrictProxy(direct: Parameters<typeof startScriptedServer>[0]) {
    const service = await startScriptedServer(direct);
    const proxy = await startScriptedServer(() => ({ status: 403 }));
    onTestFinished(service.stop);
    onTestFinished(proxy.stop);
    fakeResolver(() => ['127.0.0.1']);
    const transport = new CredentialsTransport({}, { proxy: { origin: proxy.endpoint } }, new SystemClock());
    const origin = `http://sts.test:${new URL(service.endpoint).port}`;
    return () => transport.send({ origin, method: 'POST', path: '/', headers: {} }, undefined);
  }

  it('is asked directly again after a proxy has refused the request', async () => {
    const send = await behindStrictProxy(['reset', { status: 200 }]);
    expect(await send()).toMatchObject({ status: 403 });
    expect(await send()).toMatchObject({ status: 200 });
  });

  it('is reported as unavailable if its route has worked, and another one is refused', async () => {
    const send = await behindStrictProxy([{ status: 200 }, 'reset', { status: 200 }, { status: 403 }]);
    await send();
    await expect(send()).rejects.toMatchObject({ kind: 'unavailable' });
    expect(await send()).toMatchObject({ status: 200 });
    expect(await send()).toMatchObject({ status: 403 });
  });
});

describe('a service that throttles', () => {
  it.each(local)('$name is asked again, and never through a proxy', async (source) => {
    gcpMetadata.resetIsAvailableCache();
    const service = Object.assign(await startService(source), { status: 429 });
    const proxy = await startProxy(Number(new URL(service.endpoint).port));
    for (const name of ['HTTP_PROXY', 'HTTPS_PROXY']) vi.stubEnv(name, proxy.origin);
    const head = open(source, service.endpoint, { proxy: { origin: proxy.origin } });
    expect(await head()).toMatchObject({ isTransient: true });
    service.status = 200;
    expect(await head()).toMatchObject(reachedStore);
    expect(proxy.asked).toEqual([expect.stringMatching(/^HEAD /)]);
  });

  it.each(remote)('$name is asked again, but a denial is final', async (source) => {
    const { service, ask } = await remoteScene(source);
    fakeResolver(() => ['127.0.0.1']);
    const head = ask({});
    service.status = 403;
    expect(await head()).toMatchObject({ kind: 'no-credentials' });
    service.status = 429;
    expect(await head()).toMatchObject({ isTransient: true });
  });
});
