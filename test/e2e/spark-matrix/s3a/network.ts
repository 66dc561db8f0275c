import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import net, { type AddressInfo, type Server } from 'node:net';
import { join } from 'node:path';
import { pipeline, type Duplex } from 'node:stream';
import tls from 'node:tls';
import { S3Double } from '../../../support/s3-double/index.js';
import { repoRoot } from '../../../support/servers/index.js';

export const tlsFile = (name: string): string => join(repoRoot, 'test/e2e/daemon/tls', name);
export const buckets = ['one', 'two', 'three'];
export const secretKey = 'secret';
export const proxyLogin = { 'proxy.username': 'etl', 'proxy.password': 'hush' };

/** Servers on loopback. Each address is `host:port`. */
export interface Network {
  readonly stores: readonly S3Double[];
  /** The stores behind TLS, without which version 1 of the AWS SDK sends no KMS key. */
  readonly fronts: readonly [string, string];
  /** Closes every connection. The proxy takes it for the first store. */
  readonly blocked: string;
  readonly proxyPort: string;
  /** Grants the key `role-REGION`, which shows the region that a request was signed for. */
  readonly sts: string;
  stop(): Promise<void>;
}

export async function startNetwork(): Promise<Network> {
  const identity = { cert: readFileSync(tlsFile('server.pem')), key: readFileSync(tlsFile('server.key')) };
  const servers: Server[] = [];
  const listen = async (server: Server): Promise<string> => {
    servers.push(server);
    await once(server.listen(0, '127.0.0.1'), 'listening');
    return `127.0.0.1:${(server.address() as AddressInfo).port}`;
  };
  const front = (store: S3Double): Promise<string> =>
    listen(tls.createServer(identity, (socket) => forward(socket, store.endpoint)));

  const stores = [await startStore(), await startStore()] as const;
  const fronts = [await front(stores[0]), await front(stores[1])] as const;
  const proxy = http.createServer().on('connect', ({ headers }, socket) => {
    socket.on('error', () => undefined);
    if (headers['proxy-authorization'] === `Basic ${btoa(Object.values(proxyLogin).join(':'))}`) {
      socket.write('HTTP/1.1 200 OK\r\n\r\n');
      forward(socket, fronts[0]);
    } else
      socket.end('HTTP/1.1 407 Login\r\nProxy-Authenticate: Basic realm="test"\r\nConnection: close\r\n\r\n');
  });
  return {
    stores,
    fronts,
    blocked: await listen(net.createServer((socket) => socket.destroy())),
    proxyPort: portOf(await listen(proxy)),
    sts: await listen(https.createServer(identity, grantRole)),
    async stop() {
      for (const server of servers) server.close();
      await Promise.all(stores.map((store) => store.stop()));
    },
  };
}

/** The store admits any session token, because the test compares those that were sent. */
async function startStore(): Promise<S3Double> {
  const store = await S3Double.start({ buckets });
  for (const id of ['common', 'own', 'exported', 'role-eu-north-1'])
    store.keys.set(id, { secretKey, takesAnyToken: true });
  return store;
}

function grantRole({ headers }: http.IncomingMessage, response: http.ServerResponse): void {
  const elements = Object.entries({
    AccessKeyId: `role-${headers.authorization?.split('/')[2]}`,
    SecretAccessKey: secretKey,
    SessionToken: 'of-the-role',
    Expiration: new Date(Date.now() + 3_600_000).toISOString(),
  }).map(([name, value]) => `<${name}>${value}</${name}>`);
  response.end(
    `<AssumeRoleResponse><AssumeRoleResult><Credentials>${elements.join('')}</Credentials></AssumeRoleResult></AssumeRoleResponse>`,
  );
}

function forward(socket: Duplex, address: string): void {
  pipeline(socket, net.connect(Number(portOf(address)), '127.0.0.1'), socket, () => undefined);
}

function portOf(address: string): string {
  return address.slice(address.lastIndexOf(':') + 1);
}
