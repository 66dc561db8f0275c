import { request } from 'node:http';
import { text } from 'node:stream/consumers';
import { afterEach, describe, expect, it } from 'vitest';
import { JobWatch } from '../../../src/app/operator/job-watch.js';
import type { PageServer } from '../../../src/page/page-server.js';
import { startPageServer } from '../../../src/page/page-server.js';
import { RecordingLogger } from '../../support/recording-logger.js';
import { closeAllDaemons, startMemoryDaemon, TestJob } from '../../support/memory-daemon/index.js';

const [ops, etl] = ['token-of-ops-0123456789', 'token-of-etl-0123456789'];

let page: PageServer;
const logger = new RecordingLogger();

afterEach(async () => {
  await page.close();
  await closeAllDaemons();
  logger.lines.length = 0;
});

async function startPage(tokens?: Record<string, string>) {
  const daemon = await startMemoryDaemon(tokens === undefined ? {} : { tokens });
  const { context } = daemon.app;
  page = await startPageServer({
    config: {
      listen: { kind: 'tcp', host: '127.0.0.1', port: 0 },
      principals: tokens === undefined ? [] : ['ops'],
      stuckAfterMs: 3_600_000,
    },
    engine: context,
    hasOwnRoots: false,
    version: '0.0.0',
    identity: daemon.identity,
    isServing: () => true,
    watch: new JobWatch(context),
    errors: { all: [] },
    clock: context.clock,
    logger,
  });
  return daemon;
}

/** Sends a raw request, because `fetch` cannot override the Host header and normalizes the path. */
async function ask(path: string, headers: Record<string, string> = {}, method = 'GET') {
  const { hostname, port } = new URL(page.url);
  return new Promise<{ status: number | undefined; headers: Record<string, unknown>; body: string }>(
    (resolve, reject) => {
      request({ hostname, port, path, headers, method, agent: false }, (response) => {
        text(response).then((body) => {
          resolve({ status: response.statusCode, headers: response.headers, body });
        }, reject);
      })
        .on('error', reject)
        .end();
    },
  );
}

const basic = (user: string, password: string) => ({
  authorization: `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`,
});

describe('the status page with token authentication', () => {
  it.each([
    ['rejects a request without a token', {}, 401],
    ['rejects a wrong token', basic('ops', 'token-of-nobody-012345'), 401],
    ['rejects a token sent as the user name', basic(ops, ''), 401],
    ['rejects a principal that may not view the page', basic('ops', etl), 403],
    ['accepts an allowed token with any user name', basic('me', ops), 200],
    ['accepts an allowed bearer token', { authorization: `Bearer ${ops}` }, 200],
  ])(
    'with token authentication, the status page %s',
    async (_what, headers: Record<string, string>, status) => {
      const daemon = await startPage({ [ops]: 'ops', [etl]: 'etl' });
      await new TestJob(daemon.connect(etl), daemon.memory, { token: 'secret-job' }).setup();
      for (const path of ['/', '/overview.json', '/none']) {
        const answer = await ask(path, headers);
        expect(answer.status).toBe(path === '/none' && status === 200 ? 404 : status);
        expect(answer.body.includes('secret-job')).toBe(status === 200 && path !== '/none');
        expect(answer.headers['www-authenticate']).toBe(
          status === 401 ? 'Basic realm="Commitbridge", charset="UTF-8"' : undefined,
        );
      }
      const isTold = status === 403 || (status === 401 && 'authorization' in headers);
      expect(logger.shown.includes('info page refused')).toBe(isTold);
      expect(JSON.stringify(logger.lines)).not.toContain('token-of');
    },
  );
});

describe('the status page without authentication', () => {
  it.each([
    ['localhost:1234', 200],
    ['127.0.0.1', 200],
    ['[::1]:1', 200],
    ['attacker.example', 421],
    ['localhost.attacker.example:80', 421],
  ])('without authentication, a request with the Host header %s gets status %i', async (host, status) => {
    await startPage();
    expect((await ask('/', { host })).status).toBe(status);
  });

  it('the status page sends security headers, disables caching and rejects write methods', async () => {
    await startPage();
    const { headers } = await ask('/');
    expect(headers).toMatchObject({
      'content-security-policy': expect.stringMatching(
        /^default-src 'none'; style-src 'sha256-[\w+/]+='; img-src data:;/,
      ),
      'cache-control': 'no-store',
      'x-content-type-options': 'nosniff',
      'x-frame-options': 'DENY',
      'referrer-policy': 'no-referrer',
      'content-type': 'text/html; charset=utf-8',
    });
    for (const method of ['POST', 'PUT', 'DELETE']) expect((await ask('/', {}, method)).status).toBe(405);
    for (const path of ['//', '/?x=<script>', '/%', '/../etc/passwd'])
      expect((await ask(path)).status).toBe(path.startsWith('/?') ? 200 : 404);
  });

  it('/overview.json escapes control characters, because operators print it with curl', async () => {
    const daemon = await startPage();
    await new TestJob(daemon.client, daemon.memory).setup({}, { description: 'a\u009b\u202ez' });
    expect((await ask('/overview.json')).body).toContain('"a\\u009b\\u202ez"');
  });

  it('/overview.json returns the status page’s data as JSON', async () => {
    const daemon = await startPage();
    const job = new TestJob(daemon.client, daemon.memory, { token: 'job-1' });
    await job.setup({}, { description: 'nightly' });
    await job.runTask(0, { a: 'one' });
    const overview = JSON.parse((await ask('/overview.json')).body) as object;
    expect(overview).toMatchObject({
      problems: [],
      jobs: [
        { standing: 'stuck' },
        { standing: 'failed' },
        { standing: 'committing' },
        { standing: 'running', count: 1, jobs: [{ token: 'job-1', description: 'nightly', tasks: 1 }] },
        { standing: 'done' },
      ],
    });
  });
});
