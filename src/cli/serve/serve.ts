import { setMaxListeners } from 'node:events';
import { formatListen } from '../../config/addresses.js';
import type { Config } from '../../config/config.js';
import { renderEffective } from '../../config/print.js';
import { type AdminServer, startAdminServer } from '../../observability/admin-server.js';
import { PrometheusMetrics } from '../../observability/prometheus-metrics.js';
import { RecentErrors } from '../../observability/recent-errors.js';
import { startTracing, type Tracing } from '../../observability/tracing.js';
import type { PageServer } from '../../page/page-server.js';
import type { Logger } from '../../ports/logger.js';
import { bindError } from '../../rpc/server/bind.js';
import { type GrpcService, type RunningServer, startServer } from '../../rpc/server/server.js';
import { StartError } from '../../rpc/server/start-error.js';
import { tryToStart } from '../../rpc/server/try-to-start.js';
import { createServices } from '../../rpc/services.js';
import { countedStatusOf } from '../../rpc/status.js';
import { traced } from '../../rpc/traced-service.js';
import { resolveStagings } from '../../staging/resolve-stagings.js';
import type { App } from '../app.js';
import { explain } from '../check/findings.js';
import { rootAccess } from '../check/root-access.js';
import type { CommandDeps } from '../command.js';
import { CommandError, type ExitCode, exitCodes } from '../exit-codes.js';
import { print, printJson } from '../io.js';
import { loadCommandConfig } from '../load-config.js';
import { beginMetrics } from './first-metrics.js';
import { openLogger } from '../open-logger.js';
import type { ParsedCommand } from '../options.js';
import { distinctStagings, placeOfStaging, probeStaging } from '../check/staging-roots.js';
import { reload } from './reload.js';
import { withRootArgument } from '../root-argument.js';
import { startPage, type StartPageDeps } from './start-page.js';
import { StopSignals } from '../stop-signals.js';
import { StoreWatch } from './store-watch.js';
import { growHeapSlowly, disableParallelScavenge } from './heap.js';

/** If a store's probe has no result after this time, the daemon starts without waiting for it. */
const probeDeadlineMs = 5_000;

export async function runServe(given: ParsedCommand, deps: CommandDeps): Promise<ExitCode> {
  const parsed = withRootArgument('serve', given, given.positionals, deps.io, { isExact: true });
  // Handle SIGHUP from the start, so that closing the terminal does not kill the daemon while it loads.
  let hangUp = (): void => undefined;
  const isPrinting = parsed.values['print-config'] === true;
  if (!isPrinting) deps.onHangUp(() => hangUp());
  const { config, effective } = loadCommandConfig(parsed, deps);
  if (isPrinting) {
    print(deps.io, renderEffective(effective));
    return exitCodes.ok;
  }
  const log = openLogger(config, deps.io);
  const errors = config.page === undefined ? undefined : new RecentErrors(log, () => Date.now());
  const logger = errors ?? log;
  const onServing = (server: RunningServer): void => {
    hangUp = () => {
      logger.info('signal', { signal: 'SIGHUP' });
      reload(server, config, () => loadCommandConfig(parsed, deps).config, logger);
    };
  };
  try {
    await serve(config, logger, deps, onServing, { isDerived: parsed.root !== undefined, errors });
    logger.info('stopped');
    return exitCodes.ok;
  } finally {
    hangUp = () => undefined;
    await log.close();
  }
}

async function serve(
  loaded: Config,
  logger: Logger,
  deps: CommandDeps,
  onServing: (server: RunningServer) => void,
  forPage: Pick<StartPageDeps, 'isDerived' | 'errors'>,
): Promise<void> {
  const stop = new StopSignals(deps, logger);
  const metrics = new PrometheusMetrics(logger);
  metrics.gauge('commitbridge_build_info', 1, { version: deps.version });
  logger.info('starting', { version: deps.version, commit: deps.commit, pid: process.pid });
  await asCommandError(() => tryToStart(loaded));
  const config = await resolveStagings(loaded, { buildApp: deps.buildApp, logger, mustStart: true });
  const tracer = await startTracing(deps.io.env, deps.version, logger);
  // Python and the Spark plugin set this for their private daemons.
  const driverPid = Number(deps.io.env['_COMMITBRIDGE_DRIVER_PID']) || undefined;
  const app = await deps.buildApp({ config, logger, metrics, tracer, driverPid });
  const services = createServices(app.engine).map((each) => (tracer ? traced(each, tracer) : each));
  if (config.admin.listen !== undefined) beginMetrics(metrics, config.stores.keys(), services);
  let server: RunningServer | undefined;
  let admin: AdminServer | undefined;
  let page: PageServer | undefined;
  const watching = new AbortController();
  // The watch and the maintenance of every root listen to this signal.
  setMaxListeners(0, watching.signal);
  try {
    // A Python program has not written this configuration, so advice about its keys would not help.
    if (deps.io.env['_COMMITBRIDGE_TEMPORARY_CONFIG'] === undefined) reportRoots(config, logger);
    await refuseUnfitStagings(config, app, logger);
    server = await listen(config, app, services, logger, metrics);
    onServing(server);
    // The Spark plugin takes its port from this line, whatever the log's level and format are.
    if (deps.io.env['_COMMITBRIDGE_PRINT_ADDRESSES'] !== undefined)
      printJson(deps.io, { message: 'listening', addresses: server.addresses });
    // Set the V8 flags only now: after a flag changes, V8 rejects the code cache of Node's own modules.
    growHeapSlowly(app.engine.partBuffers);
    disableParallelScavenge();
    void app.maintain(watching.signal);
    const watch = new StoreWatch({
      roots: config.roots,
      stores: app.stores,
      probes: app.probes,
      intervalMs: config.health.intervalMs,
      clock: app.clock,
      logger,
      metrics,
    });
    if (config.admin.listen !== undefined) {
      const running = server;
      void watch.run(watching.signal);
      admin = await startAdmin(config, logger, metrics, () =>
        running.isServing ? watch.problem : 'the daemon is shutting down',
      );
    }
    const { version } = deps;
    const pageDeps = { ...forPage, config, version, app, server, logger };
    page = await asCommandError(() => startPage(pageDeps));
    await stop.first;
    await server.drain(stop.second);
  } finally {
    watching.abort();
    server?.close();
    await admin?.close();
    await page?.close();
    await closeApp(app, tracer, config, stop.second);
    stop.forget();
  }
}

/**
 * Waits up to `drain.grace` for background work to end. The state in the store stays consistent if that work
 * is cut short.
 */
async function closeApp(
  app: App,
  tracing: Tracing | undefined,
  config: Config,
  hurry: AbortSignal,
): Promise<void> {
  const over = new AbortController();
  const patience = app.clock.sleep(config.drain.graceMs, AbortSignal.any([hurry, over.signal]));
  const close = async (): Promise<void> => {
    await app.close();
    // The exporter has already logged any problem with the trace collector.
    await tracing?.close().catch(() => undefined);
  };
  await Promise.race([close(), patience.catch(() => undefined)]);
  over.abort();
}

async function listen(
  config: Config,
  app: App,
  services: readonly GrpcService[],
  logger: Logger,
  metrics: PrometheusMetrics,
): Promise<RunningServer> {
  if (config.insecure)
    logger.warn('insecure is set: other machines may call without encryption or authentication');
  return asCommandError(() =>
    startServer({
      config,
      logger,
      metrics,
      services,
      statusOf: (error) => countedStatusOf(metrics, error),
      clock: app.clock,
      random: app.random,
    }),
  );
}

async function asCommandError<T>(start: () => Promise<T>): Promise<T> {
  try {
    return await start();
  } catch (error) {
    if (!(error instanceof StartError)) throw error;
    throw new CommandError(error.isTransient ? exitCodes.failed : exitCodes.usage, error.message);
  }
}

async function startAdmin(
  config: Config,
  logger: Logger,
  metrics: PrometheusMetrics,
  notReady: () => string | undefined,
): Promise<AdminServer | undefined> {
  const address = config.admin.listen;
  if (address === undefined) return undefined;
  const admin = await asCommandError(() =>
    startAdminServer({ ...address, logger, metrics, notReady }).catch((error: unknown) => {
      throw bindError(error, address, 'admin.listen');
    }),
  );
  logger.info('admin listening', { address: formatListen({ ...address, port: admin.port }) });
  return admin;
}

function reportRoots({ roots }: Config, logger: Logger): void {
  for (const root of roots) {
    const access = rootAccess(root);
    if (access.status === 'warn')
      logger.warn('root admits no writer', { root: root.uri, why: access.message });
    else if (root.principals !== undefined)
      logger.info('root is restricted', { root: root.uri, access: access.message });
    const { status, message } = placeOfStaging(root);
    if (status === 'warn')
      logger.warn('staging root is visible to table readers', { root: root.uri, why: message });
  }
}

/**
 * Refuses to start if probes prove that every staging root lacks a required feature. An unreachable store is
 * only a warning, because the outage may be brief.
 */
async function refuseUnfitStagings(config: Config, app: App, logger: Logger): Promise<void> {
  const refusals = await Promise.all(
    distinctStagings(config.roots).map(async (root) => {
      try {
        return await probeStaging(root, app.probes.get(root.index), AbortSignal.timeout(probeDeadlineMs));
      } catch (error) {
        const why = explain(error, root).message;
        logger.warn('staging root not checked', { root: root.uri, store: root.store, why });
        return undefined;
      }
    }),
  );
  const messages = refusals.filter((refusal) => refusal !== undefined);
  if (messages.length === refusals.length) throw new CommandError(exitCodes.usage, messages.join('\n'));
  for (const why of messages)
    logger.error('staging root is unfit: its jobs fail until it is fixed and the daemon restarts', { why });
}
