import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import type { JobWatch } from '../app/operator/job-watch.js';
import type { RecordsContext } from '../app/records/context.js';
import { formatListen } from '../config/addresses.js';
import type { PageConfig } from '../config/config.js';
import { printable } from '../core/text/printable.js';
import { formatUri } from '../core/uri.js';
import type { RecentErrors } from '../observability/recent-errors.js';
import type { Clock } from '../ports/clock.js';
import type { Logger } from '../ports/logger.js';
import { BoundedLog } from '../rpc/server/bounded-log.js';
import type { Identity } from '../rpc/server/server.js';
import type { TlsFiles } from '../rpc/server/tls-files.js';
import { Board } from './board.js';
import { historyOf } from './history.js';
import { refreshSeconds, renderPage } from './render.js';
import { style } from './style.js';
import { type PageView, viewOf } from './view.js';
import { type Refusal, refusalOf } from './visitor.js';

export interface PageDeps {
  readonly config: PageConfig;
  readonly engine: RecordsContext;
  /** Whether {@link commandOptions} name the roots. */
  readonly hasOwnRoots: boolean;
  /** The options with which a suggested command reaches the same stores. */
  readonly commandOptions?: readonly string[] | undefined;
  readonly version: string;
  readonly identity: Identity;
  readonly isServing: () => boolean;
  readonly watch: Pick<JobWatch, 'look' | 'seen'>;
  readonly errors: Pick<RecentErrors, 'all'>;
  readonly clock: Clock;
  readonly logger: Logger;
}

export interface PageServer {
  readonly url: string;
  close(): Promise<void>;
}

const styleHash = createHash('sha256').update(style.markup).digest('base64');

/** Security headers that forbid scripts, external resources, framing and caching. */
const headers = {
  'content-security-policy':
    `default-src 'none'; style-src 'sha256-${styleHash}'; img-src data:; base-uri 'none'; form-action 'self'; ` +
    "frame-ancestors 'none'",
  'cache-control': 'no-store',
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'no-referrer',
  'x-content-type-options': 'nosniff',
  'x-frame-options': 'DENY',
};

/** Serves the read-only status page over HTTP, or over HTTPS if the daemon has a TLS certificate. */
export async function startPageServer(deps: PageDeps): Promise<PageServer> {
  const { clock, config, identity, logger } = deps;
  const board = new Board(deps.watch, clock);
  const policy = identity.policyFor(config.listen);
  const refusals = new BoundedLog(logger, clock);

  const view = async (table: string): Promise<PageView> => {
    const { engine, commandOptions = [] } = deps;
    const [seen, history] = await Promise.all([
      board.read(),
      table === '' ? undefined : historyOf(engine, table, commandOptions),
    ]);
    const overview = viewOf({
      ...seen,
      nowMs: clock.nowMs(),
      errors: deps.errors.all,
      isServing: deps.isServing(),
      version: deps.version,
      stuckAfterMs: config.stuckAfterMs,
      ttlMs: engine.options.retention?.ttlMs,
      hasOwnRoots: deps.hasOwnRoots,
      rootUris: engine.roots.all.map(({ uri }) => formatUri(uri)),
      commandOptions,
    });
    return { ...overview, ...(history && { history }) };
  };

  const respond = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const refusal = await refusalOf(request, policy, config.principals);
    if (refusal !== undefined) {
      const peer = request.socket.remoteAddress ?? 'unknown';
      const { principal, message } = refusal;
      // Do not log the 401 for a request without credentials, because a browser's first request never has
      // them.
      if (request.headers.authorization !== undefined || refusal.status !== 401)
        refusals.info(peer, 'page refused', { peer, principal, why: message });
      refuse(response, refusal, policy.tokens !== undefined);
      return;
    }
    const [path, search] = (request.url ?? '/').split('?', 2);
    const query = new URLSearchParams(search);
    const table = query.get('table')?.trim() ?? '';
    if (request.method !== 'GET' && request.method !== 'HEAD') {
      response.setHeader('allow', 'GET, HEAD');
      send(response, 405, 'This page is read-only and supports only GET and HEAD.\n');
    } else if (path === '/') {
      send(
        response,
        200,
        renderPage(await view(table), query.get('refresh') === String(refreshSeconds)),
        'text/html',
      );
    } else if (path === '/overview.json') {
      send(response, 200, `${printable(JSON.stringify(await view(table)))}\n`, 'application/json');
    } else {
      send(response, 404, 'Not found. This server has / and /overview.json.\n');
    }
  };

  const server = createServerWith(identity.tls, (request, response) => {
    respond(request, response).catch((error: unknown) => {
      logger.error('page request failed', { error });
      if (response.headersSent) response.destroy();
      else send(response, 500, 'Internal error. See the daemon log for the cause.\n');
    });
  });
  server.listen(config.listen.port, config.listen.host);
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const scheme = identity.tls === undefined ? 'http' : 'https';
  return {
    url: `${scheme}://${formatListen({ ...config.listen, port })}/`,
    async close() {
      const closed = once(server, 'close');
      server.close();
      server.closeAllConnections();
      await closed;
    },
  };
}

type Listener = (request: IncomingMessage, response: ServerResponse) => void;

function createServerWith(tls: TlsFiles | undefined, listener: Listener) {
  if (tls === undefined) return createServer(listener);
  const hasClients = tls.config.clientCa !== undefined;
  const clientAuth = { requestCert: hasClients, rejectUnauthorized: hasClients };
  const server = createTlsServer({ ...tls.options, ...clientAuth }, listener);
  tls.onChange((options) => {
    server.setSecureContext(options);
  });
  return server;
}

function refuse(response: ServerResponse, { status, message }: Refusal, hasTokens: boolean): void {
  if (status === 401 && hasTokens)
    response.setHeader('www-authenticate', 'Basic realm="Commitbridge", charset="UTF-8"');
  send(response, status, `${message}\n`);
}

function send(response: ServerResponse, status: number, body: string, type = 'text/plain'): void {
  response.writeHead(status, {
    ...headers,
    'content-type': `${type}; charset=utf-8`,
    'content-length': Buffer.byteLength(body),
  });
  response.end(body);
}
