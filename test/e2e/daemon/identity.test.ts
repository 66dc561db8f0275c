import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { copyFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { connect as tlsConnect } from 'node:tls';
import { fileURLToPath } from 'node:url';
import { credentials, Metadata, status } from '@grpc/grpc-js';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { detailsOf, TestClient } from './client.js';
import { runCli, memoryConfig, Sandbox, whyNotStarted } from './daemon.js';

const tokenA = 'token-of-etl-0123456789';
const tokenB = 'token-of-bi-0123456789';

let sandbox: Sandbox;
let clients: TestClient[];

beforeEach(async () => {
  sandbox = await Sandbox.make();
  clients = [];
});

afterEach(async () => {
  for (const client of clients) client.close();
  await sandbox.close();
});

function clientOf(...args: ConstructorParameters<typeof TestClient>): TestClient {
  const client = new TestClient(...args);
  clients.push(client);
  return client;
}

function bearer(token: string): Metadata {
  const metadata = new Metadata();
  metadata.set('authorization', `Bearer ${token}`);
  return metadata;
}

function tlsFile(name: string): string {
  return fileURLToPath(new URL(`tls/${name}`, import.meta.url));
}

function tlsCredentials(client?: string) {
  const ca = readFileSync(tlsFile('ca.pem'));
  if (client === undefined) return credentials.createSsl(ca);
  return credentials.createSsl(
    ca,
    readFileSync(tlsFile(`${client}.key`)),
    readFileSync(tlsFile(`${client}.pem`)),
  );
}

const bucketRoot = (principals: readonly string[]) => [
  { uri: 's3a://bucket/tables', store: 'main', principals },
];

const setupJob = (token: string) => ({
  job: { tokens: [token], jobAttempt: 0, destination: 's3a://bucket/tables/t' },
  setupId: `setup-${token}`,
  protocolVersion: 1,
});

describe('bearer tokens', () => {
  it('bearer tokens are required over TCP, but not for health checks or on a unix socket', async () => {
    const tokensFile = await sandbox.write('tokens', `# callers\netl ${tokenA}\n`);
    const daemon = await sandbox.serve({
      listen: ['127.0.0.1:0', `unix://${sandbox.path('cb.sock')}`],
      auth: { tokensFile },
    });
    const client = clientOf(daemon.tcp);
    const { error } = await client.serverInfo();
    expect(error?.code).toBe(status.UNAUTHENTICATED);
    expect(error?.details).toContain('the daemon requires a bearer token');
    expect(detailsOf(error!)).toContain('UNAUTHENTICATED');
    expect((await client.serverInfo(bearer('wrong'))).error?.details).toBe('the bearer token is not known');
    expect((await client.serverInfo(bearer(tokenA))).error).toBeUndefined();
    expect(await client.health()).toBe('SERVING');
    const local = clientOf(`unix://${sandbox.path('cb.sock')}`);
    expect((await local.serverInfo()).error).toBeUndefined();
    expect((await local.serverInfo(bearer('wrong'))).error?.code).toBe(status.UNAUTHENTICATED);
    const refusedFrom = () =>
      daemon.logs.filter(({ message }) => message === 'rpc refused').map(({ peer }) => peer);
    await expect.poll(refusedFrom).toContain(`unix://${sandbox.path('cb.sock')}`);
    const logged = JSON.stringify(daemon.logs);
    expect(logged).not.toContain(tokenA);
  });

  it('the log line of a rejected call names the peer, and the principal if the token is valid', async () => {
    const tokensFile = await sandbox.write('tokens', `etl ${tokenA}\nbi ${tokenB}\n`);
    const daemon = await sandbox.serve({ auth: { tokensFile }, roots: bucketRoot(['etl']) });
    const client = clientOf(daemon.tcp);
    await client.serverInfo(bearer('wrong'));
    const stranger = await daemon.waitForLog('rpc refused');
    expect(stranger).toMatchObject({
      code: 'UNAUTHENTICATED',
      peer: expect.stringMatching(/^127\.0\.0\.1:\d+$/),
    });
    expect(stranger).not.toHaveProperty('principal');
    await client.unary('commitbridge.v1.JobService', 'setupJob', setupJob('b'), bearer(tokenB));
    await expect
      .poll(() => daemon.logs.filter(({ message }) => message === 'rpc refused'))
      .toMatchObject([{}, { code: 'PERMISSION_DENIED', principal: 'bi', peer: stranger['peer'] }]);
  });

  it('the log line of each job call names the token’s principal and the Hadoop user', async () => {
    const tokensFile = await sandbox.write('tokens', `etl ${tokenA}\n`);
    const daemon = await sandbox.serve({ auth: { tokensFile }, log: { level: 'info' } });
    const client = clientOf(daemon.tcp);
    const metadata = bearer(tokenA);
    metadata.set('x-hadoop-user', 'alice via hive/host@EXAMPLE.ORG');
    const { job } = setupJob('a');
    await client.unary('commitbridge.v1.JobService', 'setupJob', setupJob('a'), metadata);
    await client.unary('commitbridge.v1.JobService', 'abortJob', { job }, metadata);
    const answered = () => daemon.logs.filter(({ message }) => message === 'rpc answered');
    await expect.poll(answered).toHaveLength(2);
    const who = { principal: 'etl', user: 'alice via hive/host@EXAMPLE.ORG' };
    const what = { job: 'a', destination: 's3a://bucket/tables/t' };
    expect(answered()).toMatchObject([
      { rpc: 'SetupJob', ...who, ...what },
      { rpc: 'AbortJob', ...who, ...what },
    ]);
  });

  it('a bearer token gives access only to the roots that list its principal', async () => {
    const tokensFile = await sandbox.write('tokens', `etl ${tokenA}\nbi ${tokenB}\n`);
    const daemon = await sandbox.serve({ auth: { tokensFile }, roots: bucketRoot(['etl']) });
    const client = clientOf(daemon.tcp);
    const setup = (id: string, token: string) =>
      client.unary('commitbridge.v1.JobService', 'setupJob', setupJob(id), bearer(token));
    expect((await setup('a', tokenA)).error).toBeUndefined();
    const { error } = await setup('b', tokenB);
    expect(error?.code).toBe(status.PERMISSION_DENIED);
    expect(detailsOf(error!)).toContain('PRINCIPAL_NOT_ALLOWED');
  });

  it('the daemon reloads bearer tokens when their file changes, and keeps the old tokens if the new file is invalid', async () => {
    const tokensFile = await sandbox.write('tokens', `etl ${tokenA}\n`);
    const daemon = await sandbox.serve({ auth: { tokensFile } });
    const client = clientOf(daemon.tcp);
    expect((await client.serverInfo(bearer(tokenB))).error?.code).toBe(status.UNAUTHENTICATED);
    await sandbox.write('tokens', `etl ${tokenB}\n`);
    await daemon.waitForLog('tokens reloaded');
    expect((await client.serverInfo(bearer(tokenB))).error).toBeUndefined();
    expect((await client.serverInfo(bearer(tokenA))).error?.code).toBe(status.UNAUTHENTICATED);
    await sandbox.write('tokens', 'nonsense\n');
    await daemon.waitForLog('could not reload the tokens');
    expect((await client.serverInfo(bearer(tokenB))).error).toBeUndefined();
  });

  it.each([
    ['etl short', 'line 1 has a token of less than 16 characters'],
    ['lonely', 'line 1 must be PRINCIPAL TOKEN'],
    [`a ${tokenA}\nb ${tokenA}`, 'line 2 repeats the token of an earlier line'],
  ])('serve exits with code 2 if the tokens file is invalid: %j', async (text, sentence) => {
    const tokensFile = await sandbox.write('tokens', text);
    const config = await sandbox.config(memoryConfig, { auth: { tokensFile } });
    const result = await runCli(['serve', '--config', config]);
    expect(result.code).toBe(2);
    expect(whyNotStarted(result)).toBe(`auth.tokensFile can't be used: ${tokensFile} ${sentence}`);
  });
});

describe('a unix socket', () => {
  it.each([
    ['local', undefined],
    ['etl', status.PERMISSION_DENIED],
  ])(
    'a unix socket client may use a root only if the root allows the principal "local" (allowed principal: %s)',
    async (principal, code) => {
      const daemon = await sandbox.serve({
        listen: [`unix://${sandbox.path('cb.sock')}`],
        roots: bucketRoot([principal]),
      });
      const client = clientOf(daemon.addresses[0] ?? '');
      const { error } = await client.unary('commitbridge.v1.JobService', 'setupJob', setupJob('a'));
      expect(error?.code).toBe(code);
    },
  );
});

describe('TLS', () => {
  const serverTls = { cert: tlsFile('server.pem'), key: tlsFile('server.key') };

  it('a daemon with TLS accepts TLS clients and rejects plaintext clients', async () => {
    const daemon = await sandbox.serve({ tls: serverTls });
    expect((await clientOf(daemon.tcp, tlsCredentials()).serverInfo()).error).toBeUndefined();
    expect((await clientOf(daemon.tcp).serverInfo()).error?.code).toBe(status.UNAVAILABLE);
  });

  it('the daemon requires TLS 1.3 unless tls.minVersion allows 1.2', async () => {
    const daemon = await sandbox.serve({ tls: serverTls });
    expect(await handshake(daemon.tcp, 'TLSv1.2')).not.toBe('TLSv1.2');
    expect(await handshake(daemon.tcp, 'TLSv1.3')).toBe('TLSv1.3');
    await daemon.stop();
    const older = await sandbox.serve({ tls: { ...serverTls, minVersion: '1.2' } });
    expect(await handshake(older.tcp, 'TLSv1.2')).toBe('TLSv1.2');
  });

  it('with tls.clientCa, the daemon accepts only client certificates signed by that CA', async () => {
    const daemon = await sandbox.serve({
      tls: { ...serverTls, clientCa: tlsFile('ca.pem') },
      roots: bucketRoot(['spiffe://test/etl']),
    });
    const known = clientOf(daemon.tcp, tlsCredentials('client'));
    const set = await known.unary('commitbridge.v1.JobService', 'setupJob', setupJob('job-1'));
    expect(set.error).toBeUndefined();
    expect((await clientOf(daemon.tcp, tlsCredentials('stranger')).serverInfo()).error?.code).toBe(
      status.UNAVAILABLE,
    );
    expect((await clientOf(daemon.tcp, tlsCredentials()).serverInfo()).error?.code).toBe(status.UNAVAILABLE);
  });

  it('a client certificate gives access only to the roots that list its identity', async () => {
    const daemon = await sandbox.serve({
      tls: { ...serverTls, clientCa: tlsFile('ca.pem') },
      roots: [
        ...bucketRoot(['spiffe://test/bi']),
        { uri: 's3a://bucket/tables/etl', store: 'main', principals: ['spiffe://test/etl'] },
      ],
    });
    const client = clientOf(daemon.tcp, tlsCredentials('client'));
    const setup = async (destination: string) => {
      const { job, ...rest } = setupJob('job-1');
      const request = { job: { ...job, destination }, ...rest };
      return (await client.unary('commitbridge.v1.JobService', 'setupJob', request)).error;
    };
    const error = await setup('s3a://bucket/tables/t');
    expect(error?.code).toBe(status.PERMISSION_DENIED);
    expect(error?.details).toContain('spiffe://test/etl may not use the root s3://bucket/tables');
    expect(await setup('s3a://bucket/tables/etl/t')).toBeUndefined();
  });

  it('the daemon logs and counts failed TLS handshakes, but ignores connections that send nothing', async () => {
    const daemon = await sandbox.serve({
      tls: { ...serverTls, clientCa: tlsFile('ca.pem') },
      admin: { listen: '127.0.0.1:0' },
    });
    await daemon.waitForLog('admin listening');
    const failures = () => daemon.logs.filter(({ message }) => message === 'handshake failed');
    await connectSilently(daemon.tcp);
    const reasons = [
      "the client's certificate was rejected: DEPTH_ZERO_SELF_SIGNED_CERT",
      'the client does not use TLS',
    ];
    await clientOf(daemon.tcp, tlsCredentials('stranger')).serverInfo();
    await expect.poll(() => failures().map(({ why }) => why)).toContain(reasons[0]);
    await expect(fetch(`http://${daemon.tcp}/`)).rejects.toThrow();
    await expect.poll(() => failures().map(({ why }) => why)).toContain(reasons[1]);
    // The gRPC client reconnects automatically, so each reason may be logged more than once.
    expect(reasons).toEqual(expect.arrayContaining(failures().map(({ why }) => why)));
    for (const { peer } of failures()) expect(peer).toMatch(/^127\.0\.0\.1:\d+$/);
    const metrics = await (await fetch(`${daemon.adminUrl}/metrics`)).text();
    const [, count] = /^commitbridge_handshake_failures_total (\d+)$/m.exec(metrics) ?? [];
    expect(Number(count)).toBeGreaterThanOrEqual(2);
  });

  it('logs a failed handshake if a plaintext client connects to a TLS address', async () => {
    const daemon = await sandbox.serve({ tls: serverTls });
    await clientOf(daemon.tcp, credentials.createInsecure()).serverInfo();
    expect(await daemon.waitForLog('handshake failed')).toMatchObject({ why: 'the client does not use TLS' });
  });

  it('logs a failed handshake if a TLS client connects to a plaintext address', async () => {
    const daemon = await sandbox.serve();
    await clientOf(daemon.tcp, tlsCredentials()).serverInfo();
    expect(await daemon.waitForLog('handshake failed')).toMatchObject({
      why: 'this address expects HTTP/2 without TLS, but the client sent TLS or another protocol',
      peer: expect.stringMatching(/^127\.0\.0\.1:\d+$/),
    });
  });

  it('the daemon uses renewed TLS certificates without a restart', async () => {
    const tls = { cert: sandbox.path('tls.crt'), key: sandbox.path('tls.key') };
    await copyFile(serverTls.cert, tls.cert);
    await copyFile(serverTls.key, tls.key);
    const daemon = await sandbox.serve({ tls });
    expect(await commonName(daemon.tcp)).toBe('server');
    await copyFile(tlsFile('renewed.key'), tls.key);
    await copyFile(tlsFile('renewed.pem'), tls.cert);
    await daemon.waitForLog('certificates reloaded');
    await expect.poll(() => commonName(daemon.tcp)).toBe('renewed');
  });

  it('serve exits with code 1 if the TLS private key does not match the certificate', async () => {
    const tls = { cert: tlsFile('server.pem'), key: tlsFile('renewed.key') };
    const result = await runCli(['serve', '--config', await sandbox.config(memoryConfig, { tls })]);
    expect(result.code).toBe(1);
    expect(whyNotStarted(result)).toContain("tls.cert, tls.key or tls.clientCa can't be used: ");
  });
});

/** Opens and closes a connection without sending anything, as a load balancer's health probe does. */
async function connectSilently(address: string): Promise<void> {
  const socket = connect(Number(address.split(':')[1]), '127.0.0.1');
  await once(socket, 'connect');
  socket.end();
  await once(socket, 'close');
}

/** Returns the negotiated TLS version, or the error message if the handshake fails. */
async function handshake(address: string, version: 'TLSv1.2' | 'TLSv1.3'): Promise<string> {
  const port = Number(address.split(':')[1]);
  return new Promise((resolve) => {
    const socket = tlsConnect(
      {
        port,
        host: '127.0.0.1',
        servername: 'localhost',
        ca: readFileSync(tlsFile('ca.pem')),
        minVersion: version,
        maxVersion: version,
        ALPNProtocols: ['h2'],
      },
      () => {
        resolve(socket.getProtocol() ?? 'none');
        socket.destroy();
      },
    );
    socket.once('error', (error: Error) => {
      resolve(error.message);
    });
  });
}

async function commonName(address: string): Promise<string> {
  const port = Number(address.split(':')[1]);
  return new Promise((resolve, reject) => {
    const ca = readFileSync(tlsFile('ca.pem'));
    const socket = tlsConnect(
      { port, host: '127.0.0.1', servername: 'localhost', ca, ALPNProtocols: ['h2'] },
      () => {
        resolve(String(socket.getPeerCertificate().subject.CN));
        socket.destroy();
      },
    );
    socket.once('error', reject);
  });
}
