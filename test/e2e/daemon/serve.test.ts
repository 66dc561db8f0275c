import { rm, stat, writeFile } from 'node:fs/promises';
import { status } from '@grpc/grpc-js';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { serviceNames } from '../../../src/rpc/proto.js';
import { TestClient } from './client.js';
import { type CliResult, memoryConfig, runCli, Sandbox, whyNotStarted, type Yaml } from './daemon.js';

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

/** Runs `serve` with a configuration that should keep it from starting. */
async function tryToServe(layer: Yaml): Promise<CliResult> {
  return runCli(['serve', '--config', await sandbox.config(memoryConfig, layer)]);
}

function clientOf(address: string): TestClient {
  const client = new TestClient(address);
  clients.push(client);
  return client;
}

describe('listening', () => {
  it('the daemon listens on a unix socket and on TCP, and reports every gRPC service as healthy', async () => {
    const socket = `unix://${sandbox.path('run/cb.sock')}`;
    const daemon = await sandbox.serve({ listen: [socket, '127.0.0.1:0'] });
    expect(daemon.addresses).toEqual([socket, expect.stringMatching(/^127\.0\.0\.1:\d+$/)]);
    for (const address of daemon.addresses) {
      const client = clientOf(address);
      expect((await client.serverInfo()).reply).toMatchObject({ version: expect.any(String) as string });
      for (const name of ['', ...serviceNames]) expect(await client.health(name)).toBe('SERVING');
    }
    expect((await stat(sandbox.path('run'))).mode & 0o777).toBe(0o750);
    expect((await stat(sandbox.path('run/cb.sock'))).mode & 0o777).toBe(0o660);
    expect(await daemon.stop()).toBe(0);
    await expect(stat(sandbox.path('run/cb.sock'))).rejects.toThrow('ENOENT');
  });

  it('the daemon logs JSON to stderr and writes nothing to stdout', async () => {
    const daemon = await sandbox.serve();
    await clientOf(daemon.tcp).serverInfo();
    expect(await daemon.stop()).toBe(0);
    expect(daemon.otherLines).toEqual([]);
    expect(daemon.stdout).toBe('');
    expect(daemon.logs.find((line) => line['rpc'] === 'GetServerInfo')).toMatchObject({
      message: 'rpc answered',
      level: 'debug',
      code: 'OK',
      request_id: expect.any(String) as string,
    });
    expect(daemon.logs.at(-1)).toMatchObject({ message: 'stopped' });
  });

  it('the daemon prints its addresses to stdout if the Spark plugin asks for them', async () => {
    sandbox.env = { _COMMITBRIDGE_PRINT_ADDRESSES: '1' };
    const daemon = await sandbox.serve();
    expect(await daemon.stop()).toBe(0);
    expect(JSON.parse(daemon.stdout)).toEqual({ message: 'listening', addresses: [daemon.tcp] });
  });

  it('the daemon of the Spark plugin ignores stop signals until its driver has removed a file', async () => {
    const file = sandbox.path('keep-alive');
    await writeFile(file, '');
    sandbox.env = { _COMMITBRIDGE_KEEP_ALIVE_FILE: file };
    const daemon = await sandbox.serve();
    daemon.signal('SIGINT');
    for (let calls = 0; calls < 2; calls++) expect(await clientOf(daemon.tcp).health()).toBe('SERVING');
    await rm(file);
    expect(await daemon.stop()).toBe(0);
    expect(daemon.logs.flatMap((line) => line['signal'] ?? [])).toEqual(['SIGTERM']);
  });

  it('replaces the stale socket file of a killed daemon', async () => {
    const listen = [`unix://${sandbox.path('cb.sock')}`];
    await (await sandbox.serve({ listen })).kill();
    expect((await stat(sandbox.path('cb.sock'))).isSocket()).toBe(true);
    const second = await sandbox.serve({ listen });
    expect(await clientOf(second.addresses[0]!).health()).toBe('SERVING');
  });

  it('a second daemon refuses to start on a socket that is in use, and the first daemon keeps running', async () => {
    const listen = [`unix://${sandbox.path('cb.sock')}`];
    const first = await sandbox.serve({ listen });
    const result = await tryToServe({ listen });
    expect(result.code).toBe(1);
    expect(whyNotStarted(result)).toBe(
      `can't listen on unix://${sandbox.path('cb.sock')}: another process is listening on ${sandbox.path('cb.sock')}: stop it, or change listen`,
    );
    expect(await clientOf(first.addresses[0]!).health()).toBe('SERVING');
  });

  it('refuses to start if the socket path is a regular file, and keeps the file', async () => {
    await writeFile(sandbox.path('cb.sock'), 'precious');
    const listen = [`unix://${sandbox.path('cb.sock')}`];
    const result = await tryToServe({ listen });
    expect(result.code).toBe(2);
    expect(whyNotStarted(result)).toContain('exists and is not a socket: remove it, or change listen');
    expect((await stat(sandbox.path('cb.sock'))).size).toBe(8);
  });

  it('the daemon exits with code 1 (retryable) if its port is in use', async () => {
    const first = await sandbox.serve();
    const result = await tryToServe({ listen: [first.tcp] });
    expect(result.code).toBe(1);
    expect(whyNotStarted(result)).toBe(
      `can't listen on ${first.tcp}: another process is listening there (EADDRINUSE): stop it, or change listen`,
    );
    expect(result.stderr).not.toContain('store probed');
    for (const line of result.stderr.trim().split('\n')) {
      expect(() => JSON.parse(line) as unknown, line).not.toThrow();
    }
    const admin = await tryToServe({ admin: { listen: first.tcp } });
    expect(admin.code).toBe(1);
    expect(whyNotStarted(admin)).toContain('stop it, or change admin.listen');
    expect(admin.stderr).not.toContain('store probed');
  });

  it.each<[string, (late: string) => Yaml]>([
    ['tokens', (tokensFile) => ({ auth: { tokensFile } })],
    ['a certificate', (cert) => ({ tls: { cert, key: 'test/e2e/daemon/tls/server.key' } })],
    [
      'a secret',
      (secretAccessKeyFile) => ({
        stores: { main: { type: 's3', credentials: { accessKeyId: 'a', secretAccessKeyFile } } },
      }),
    ],
  ])('the daemon exits with code 1 (retryable) if the file with %s does not exist yet', async (_, layer) => {
    const late = sandbox.path('late');
    const result = await tryToServe(layer(late));
    expect(result.code).toBe(1);
    expect(whyNotStarted(result)).toContain(late);
    // The probe writes to the store. It must not run first, because a supervisor may retry the start for hours.
    expect(result.stderr).not.toContain('store probed');
  });
});

describe('drain', () => {
  it('on shutdown, the daemon does not wait for drain.grace if no call is in flight', async () => {
    const daemon = await sandbox.serve({ drain: { notice: '0s', grace: '1h' } });
    expect(await daemon.stop()).toBe(0);
  });

  it('on shutdown, the daemon reports NOT_SERVING but still serves calls during the drain.notice period', async () => {
    const daemon = await sandbox.serve({
      drain: { notice: '5s', grace: '5s' },
      admin: { listen: '127.0.0.1:0' },
    });
    await daemon.waitForLog('admin listening');
    expect((await fetch(`${daemon.adminUrl}/readyz`)).status).toBe(200);
    daemon.signal('SIGTERM');
    await daemon.waitForLog('drain begun');
    const client = clientOf(daemon.tcp);
    expect(await client.health()).toBe('NOT_SERVING');
    expect(await client.health('commitbridge.v1.JobService')).toBe('NOT_SERVING');
    expect((await client.serverInfo()).error).toBeUndefined();
    const ready = await fetch(`${daemon.adminUrl}/readyz`);
    expect([ready.status, await ready.text()]).toEqual([503, 'the daemon is shutting down\n']);
    expect((await fetch(`${daemon.adminUrl}/healthz`)).status).toBe(200);
    expect(await daemon.exit()).toBe(0);
  });

  it('a draining daemon takes no new calls, and lets a running call finish', async () => {
    const daemon = await sandbox.serve({ drain: { notice: '0s', grace: '30s' } });
    const client = clientOf(daemon.tcp);
    const { stream, ended } = client.commitTask();
    await client.serverInfo();
    daemon.signal('SIGTERM');
    await daemon.waitForLog('drain begun');
    // Even a notice of 0 s ends slightly after the log line, so poll until calls are rejected.
    let { error } = await client.serverInfo();
    for (let tries = 0; error === undefined && tries < 50; tries++) ({ error } = await client.serverInfo());
    expect(error?.code).toBe(status.UNAVAILABLE);
    stream.end();
    // INVALID_ARGUMENT, for the missing header, shows that the handler ran and the drain did not cancel the call.
    expect((await ended).error?.code).toBe(status.INVALID_ARGUMENT);
    expect(await daemon.exit()).toBe(0);
  });

  it('on shutdown, the daemon cancels calls that are still running after the drain.grace period', async () => {
    const daemon = await sandbox.serve({ drain: { notice: '0s', grace: '1s' } });
    const client = clientOf(daemon.tcp);
    const { ended } = client.commitTask();
    await client.serverInfo();
    expect([await daemon.stop(), daemon.otherLines]).toEqual([0, []]);
    expect((await ended).error?.code).toBeDefined();
    expect(
      daemon.logs.find((line) => line['message'] === 'drain ended with calls still running'),
    ).toMatchObject({
      cut_calls: 1,
    });
  });

  it.each(['SIGTERM', 'SIGINT'] as const)(
    'a draining daemon exits immediately on a second %s',
    async (signal) => {
      const daemon = await sandbox.serve({ drain: { notice: '10m', grace: '1h' } });
      daemon.signal(signal);
      await daemon.waitForLog('drain begun');
      // A signal that follows the first at once counts as its forwarded copy.
      const repeating = setInterval(() => daemon.signal(signal), 1_000);
      void daemon.waitForLog('drain ended').finally(() => clearInterval(repeating));
      expect(await daemon.exit()).toBe(0);
    },
  );
});

describe('admin server', () => {
  it('the admin server exposes RPC and process metrics', async () => {
    const daemon = await sandbox.serve({ admin: { listen: '127.0.0.1:0' } });
    await daemon.waitForLog('admin listening');
    await clientOf(daemon.tcp).serverInfo();
    const text = await (await fetch(`${daemon.adminUrl}/metrics`)).text();
    expect(text).toMatch(
      /rpc_server_call_duration_seconds_count\{rpc_method="commitbridge.v1.AdminService\/GetServerInfo",rpc_response_status_code="OK"\} 1/,
    );
    expect(text).toMatch(/commitbridge_build_info\{version="[^"]+"\} 1/);
    expect(text).toContain('process_resident_memory_bytes');
    expect((await fetch(`${daemon.adminUrl}/`)).status).toBe(404);
    expect((await fetch(`${daemon.adminUrl}/metrics`, { method: 'POST' })).status).toBe(405);
  });

  it('the metrics count task and job commits by result, and errors by reason', async () => {
    const daemon = await sandbox.serve({
      admin: { listen: '127.0.0.1:0' },
      limits: { maxMessage: '64KiB' },
    });
    await daemon.waitForLog('admin listening');
    const scrape = async () => (await fetch(`${daemon.adminUrl}/metrics`)).text();
    const first = await scrape();
    for (const series of [
      'commitbridge_task_commits_total{result="ok"}',
      'commitbridge_job_commit_duration_seconds_count{result="ok"}',
      'commitbridge_job_commit_duration_seconds_count{result="DESTINATION_EXISTS"}',
      'commitbridge_errors_total{reason="OUTSIDE_ROOTS"}',
      'commitbridge_errors_total{reason="LIMIT_EXCEEDED"}',
      'commitbridge_handshake_failures_total',
      'commitbridge_store_retries_total{store="main",op="complete",reason="throttled"}',
      'rpc_server_call_duration_seconds_count{rpc_method="commitbridge.v1.JobService/CommitJob",rpc_response_status_code="OK"}',
    ]) {
      expect(first.split('\n')).toContain(`${series} 0`);
    }
    const client = clientOf(daemon.tcp);
    const job = { tokens: ['job'], jobAttempt: 0, destination: 's3a://bucket/tables/t' };
    const ask = (method: string, request = {}) =>
      client.unary('commitbridge.v1.JobService', method, { job, ...request });
    await ask('setupJob', { setupId: 'driver', protocolVersion: 1 });
    const { stream, ended } = client.commitTask();
    const attempt = { task: 'm-0', attemptNumber: 0, attemptId: 'a' };
    stream.write({ header: { job, attempt, fileCount: 0 } });
    stream.end();
    expect((await ended).error).toBeUndefined();
    expect((await ask('commitJob')).error).toBeUndefined();
    expect((await ask('abortJob', { job: { ...job, destination: 's3a://elsewhere/' } })).error).toBeDefined();
    // This request is too large, so it is rejected before it reaches a handler.
    expect((await ask('setupJob', { description: 'x'.repeat(100_000) })).error).toBeDefined();
    const text = await scrape();
    // The series that were initialized to zero must have the same labels as the real observations.
    expect(daemon.logs.filter(({ message }) => message === 'metric dropped')).toEqual([]);
    expect(text).toContain('commitbridge_task_commits_total{result="ok"} 1');
    expect(text).toContain('commitbridge_job_commit_duration_seconds_count{result="ok"} 1');
    expect(text).toContain('commitbridge_errors_total{reason="OUTSIDE_ROOTS"} 1');
    expect(text).toContain('commitbridge_errors_total{reason="LIMIT_EXCEEDED"} 1');
  });

  it('the daemon starts even if a store is unreachable, but reports that it is not ready', async () => {
    const daemon = await sandbox.serve({
      stores: {
        main: {
          type: 's3',
          endpoint: 'http://127.0.0.1:1',
          credentials: { accessKeyId: 'a', secretAccessKey: 'b' },
        },
      },
      retry: { attempts: 1 },
      admin: { listen: '127.0.0.1:0' },
    });
    await daemon.waitForLog('store does not answer');
    expect(daemon.logs.some((line) => line['message'] === 'staging root not checked')).toBe(true);
    const ready = await fetch(`${daemon.adminUrl}/readyz`);
    expect([ready.status, await ready.text()]).toEqual([
      503,
      'store main does not respond for bucket bucket\n',
    ]);
    expect(await daemon.stop()).toBe(0);
  });
});

describe('staging', () => {
  it('serve warns if table readers could mistake the staging root for data', async () => {
    const roots = [{ uri: 's3a://bucket/', store: 'main', staging: 's3a://bucket/jobs' }];
    const daemon = await sandbox.serve({ roots });
    const warned = daemon.logs.find(({ message }) => message === 'staging root is visible to table readers');
    expect(warned).toMatchObject({
      level: 'warn',
      why: expect.stringContaining('Give roots[0].staging a name'),
    });
    expect(await daemon.stop()).toBe(0);
  });

  it('serve starts and becomes ready if only some of its roots are unfit or missing', async () => {
    const stores = {
      main: { type: 'memory' },
      unfit: { type: 'memory', capabilities: { conditionalPut: false } },
      disk: { type: 'file' },
    };
    const roots = [
      { uri: 's3://good', store: 'main' },
      { uri: 's3://bad', store: 'unfit' },
      { uri: `file://${sandbox.path('unmounted')}`, store: 'disk' },
    ];
    const daemon = await sandbox.serve({ stores, roots, admin: { listen: '127.0.0.1:0' } });
    await daemon.waitForLog('admin listening');
    const text = async (path: string): Promise<string> => (await fetch(daemon.adminUrl + path)).text();
    await expect
      .poll(() => text('/metrics'))
      .toContain('commitbridge_root_up{root="s3://good",store="main"} 1');
    expect((await text('/metrics')).match(/^commitbridge_root_up.* 0$/gm)).toHaveLength(2);
    expect((await fetch(`${daemon.adminUrl}/readyz`)).status).toBe(200);
  });

  it('serve refuses to start if the staging store does not support conditional PUT', async () => {
    const stores = { main: { type: 'memory', capabilities: { conditionalPut: false } } };
    const result = await tryToServe({ stores });
    expect(result.code).toBe(2);
    expect(whyNotStarted(result)).toContain(
      'roots[0].staging (s3://bucket/.commitbridge/jobs) is on store main',
    );
  });
});
