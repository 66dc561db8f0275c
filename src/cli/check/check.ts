import { allEnded } from '../../adapters/probe/trial.js';
import type { Config, RootConfig } from '../../config/config.js';
import { stagingSideOf } from '../../config/staging.js';
import { noMetrics } from '../../ports/metrics.js';
import { problemsOfFiles } from '../../rpc/server/identity-files.js';
import { resolveStagings } from '../../staging/resolve-stagings.js';
import { checkJobs } from './check-jobs.js';
import { checkRoot, type Side } from './check-root.js';
import { subjectOf, type Finding, type Outcome } from './findings.js';
import { guaranteeTable } from './guarantees.js';
import { checkOtherWriters } from './other-writers.js';
import { rootAccess } from './root-access.js';
import { sdkTrial } from './sdk-trial.js';
import { checkUrlExpiry } from './url-expiry.js';
import type { Command, CommandDeps } from '../command.js';
import { CommandError, type ExitCode, exitCodes } from '../exit-codes.js';
import { type CliIo, printJson, printLine, printNotice } from '../io.js';
import { loadCommandConfig } from '../load-config.js';
import { openQuietLogger } from '../open-logger.js';
import type { ParsedCommand } from '../options.js';
import { endpointOption, withRootArgument } from '../root-argument.js';
import { stopOnSignal } from '../stop-signals.js';

export const checkCommand: Command = {
  name: 'check',
  usage: '[ROOT]',
  summary:
    'Test the configuration, the credentials and the features of each store, and run small jobs in each ' +
    'root. Prints which guarantees hold there. Writes temporary objects and uploads named .commitbridge-check-… and removes them.',
  options: {
    json: { type: 'boolean', doc: 'Print one JSON object per line.' },
    endpoint: {
      type: 'string',
      placeholder: 'ADDRESS',
      doc: 'Only check that the daemon at unix:///path or host:port accepts calls. Does not support TLS.',
    },
    ...endpointOption,
  },
  takesConfig: true,
  async run(given, deps) {
    const parsed = withRootArgument('check', given, given.positionals, deps.io, { isExact: true });
    const isJson = parsed.values['json'] === true;
    const endpoint = parsed.values['endpoint'];
    if (endpoint !== undefined && parsed.root !== undefined) {
      throw new CommandError(
        exitCodes.usage,
        '--endpoint checks a daemon, not a root. To name the URL of a store, use --endpoint-url.',
      );
    }
    const findings =
      typeof endpoint === 'string'
        ? [await (await import('./check-daemon.js')).checkDaemon(endpoint)]
        : await checkAll(parsed, deps);
    for (const finding of findings) printFinding(deps.io, finding, isJson);
    return exitCodeOf(findings);
  },
};

/**
 * The most attempts per store request. It is lower than the daemon's default because a user is waiting for
 * the result.
 */
const attempts = 3;

async function checkAll(parsed: ParsedCommand, deps: CommandDeps): Promise<Finding[]> {
  const loaded = loadCommandConfig(parsed, deps).config;
  const logger = openQuietLogger(loaded, deps.io);
  const config = await resolveStagings(loaded, { buildApp: deps.buildApp, logger, mustStart: true });
  await logger.close();
  const findings = await checkRoots(config, config.roots, deps);
  const passes = (found: readonly Finding[], root: RootConfig): boolean =>
    exitCodeOf(found.filter(({ subject }) => subject === subjectOf(root))) === exitCodes.ok;
  for (const root of config.roots.filter((each) => !passes(findings, each))) {
    const trial = sdkTrial(config, root);
    if (trial === undefined || !passes(await checkRoots(trial.config, [root], deps), root)) continue;
    // The store may have recovered before the SDK's turn, so the built-in client must fail again.
    if (!passes(await checkRoots(config, [root], deps), root)) findings.push(trial.advice);
  }
  return findings;
}

const noJobs: Outcome = {
  status: 'skipped',
  message: 'no job was run, because of the findings above.',
  gap: { what: 'jobs' },
};

async function checkRoots(
  config: Config,
  roots: readonly RootConfig[],
  deps: CommandDeps,
): Promise<Finding[]> {
  const logger = openQuietLogger(config, deps.io);
  const retry = { ...config.retry, attempts: Math.min(config.retry.attempts, attempts) };
  const parts = { config: { ...config, retry }, logger, metrics: noMetrics };
  // A read-only app skips the daemon's own probes. `check` runs the probes itself so that it can report each
  // result.
  const app = await deps.buildApp({ ...parts, isReadOnly: true });
  const { stop, forgetSignals } = stopOnSignal(deps, 'The check is incomplete.', () =>
    printNotice(deps.io, 'Stopping after the current check has removed its test data.'),
  );
  const checkSide = (root: RootConfig, side: Side): Promise<Finding[]> => {
    const store = app.stores.get(root.store);
    if (store === undefined) throw new CommandError(exitCodes.failed, `There is no store ${root.store}.`);
    const configured = config.stores.get(root.store)?.capabilities ?? {};
    return checkRoot(root, store, { ...app, configured, stop }, side);
  };
  try {
    const findings = checkConfig(config, app.clock.nowMs());
    for (const root of [...roots].sort((a, b) => a.index - b.index)) {
      const found =
        root.stagingStore === undefined
          ? await checkSide(root, 'both')
          : [
              ...(await checkSide(stagingSideOf(root), 'staging')),
              ...(await checkSide({ ...root, staging: root.location }, 'files')),
            ];
      stop.throwIfAborted();
      // Run test jobs only if the file check passed. In an archive storage class or under a retention policy,
      // their files could not be read or deleted.
      const canRun =
        exitCodeOf(found) === exitCodes.ok &&
        found.some(({ check, status }) => check === 'file of a job' && status === 'ok');
      const store = app.stores.get(root.store);
      const hasUrls = store?.capabilities.presign === true && root.location.scheme !== 'file';
      // The test of the expiry mostly waits, so it runs concurrently with the jobs.
      const [jobs, expiry] = await allEnded([
        canRun
          ? checkJobs(root, app, (trial) =>
              deps.buildApp({ ...parts, config: { ...parts.config, roots: [trial] } }),
            )
          : noJobs,
        canRun && hasUrls ? checkUrlExpiry(root, store, app) : undefined,
      ]);
      const subject = subjectOf(root);
      if (expiry !== undefined) found.push({ subject, check: 'expiry of URLs', ...expiry });
      if (found.every(({ check, status }) => check !== 'reach' || status === 'ok')) {
        const others = await checkOtherWriters(config, root, app.stores);
        found.push(...others.map((outcome) => ({ subject, check: 'other writers', ...outcome })));
        found.push({ subject, check: 'jobs', ...jobs });
      }
      findings.push({ subject, check: 'access', ...rootAccess(root) }, ...found);
      // A root that has failed a check has no guarantee.
      if (exitCodeOf(found) === exitCodes.ok)
        findings.push(...guaranteeTable(config, root, app.stores, found));
    }
    return findings;
  } finally {
    forgetSignals();
    await app.close();
    await logger.close();
  }
}

/**
 * Checks the TLS and token files that `serve` reads at startup. The configuration keys were already validated
 * on loading.
 */
function checkConfig(config: Config, nowMs: number): Finding[] {
  const finding = { subject: 'config', check: 'load' } as const;
  const problems = problemsOfFiles(config, nowMs);
  if (problems.length === 0) return [{ ...finding, status: 'ok', message: 'is valid' }];
  return problems.map((message) => ({ ...finding, status: 'failed', message }));
}

function printFinding(io: CliIo, { weakness: _, gap: _gap, ...finding }: Finding, isJson: boolean): void {
  if (isJson) printJson(io, finding);
  else printLine(io, `${finding.status.padEnd(7)} ${finding.subject}: ${finding.check}: ${finding.message}`);
}

function exitCodeOf(findings: readonly Outcome[]): ExitCode {
  const statuses = new Set(findings.map((finding) => finding.status));
  if (statuses.has('unreachable')) return exitCodes.unreachable;
  if (statuses.has('failed')) return exitCodes.failed;
  if (statuses.has('unmet')) return exitCodes.expectation;
  return exitCodes.ok;
}
