import type { FileChanges, Published } from '../../client/api.js';
import type { Connection } from '../../client/connection.js';
import { connectToEngine } from '../../client/engine-connection.js';
import { CommitbridgeError, engineFailure } from '../../client/errors.js';
import { setupOf } from '../../client/job-options.js';
import { runJobOn } from '../../client/job.js';
import { ConfigError } from '../../config/config.js';
import { showSize } from '../../core/text/amounts.js';
import { isCommitterError } from '../../core/errors.js';
import { printable } from '../../core/text/printable.js';
import { quote } from '../../core/uri.js';
import { noMetrics } from '../../ports/metrics.js';
import { resolveStagings } from '../../staging/resolve-stagings.js';
import { checkDaemonStore, exitCodeOf } from '../client-commands.js';
import type { CommandDeps } from '../command.js';
import { CommandError, type ExitCode, exitCodes } from '../exit-codes.js';
import { growHeapSlowly } from '../serve/heap.js';
import { type CliIo, print } from '../io.js';
import { loadCommandConfig } from '../load-config.js';
import { openClientLogger, openLogger } from '../open-logger.js';
import type { ParsedCommand } from '../options.js';
import { stopOnSignal } from '../stop-signals.js';
import { withConfiguration, withoutConfiguration } from '../wording.js';
import { checkChanges, checkNames, plannedChanges } from './dry-run.js';
import { ProgressBar } from './progress-bar.js';
import { parseRequest, type PublishRequest } from './request.js';
import { guardOtherFiles } from './single-file.js';
import { Inventory, pathOf, sourceFiles, type Source } from './source.js';
import { uploadSource } from './upload.js';

/** Prints one line of the result, as JSON or as text. */
type Output = (value: object, text: string) => void;

const namedSkips = 5;

export async function runPublish(parsed: ParsedCommand, deps: CommandDeps): Promise<ExitCode> {
  try {
    await run(parsed, deps);
    return exitCodes.ok;
  } catch (error) {
    throw commandErrorOf(error) ?? error;
  }
}

async function run(parsed: ParsedCommand, deps: CommandDeps): Promise<void> {
  const { io } = deps;
  const request = parseRequest(parsed, io);
  // The whole source is checked before the job is set up, so a bad entry leaves the destination untouched.
  const { inventory, skipped } = scan(request.source, io);
  if (inventory.dataFiles === 0 && parsed.values['allow-empty'] !== true) throw emptySource(request);
  const output: Output = (value, text) =>
    print(io, printable(parsed.values['json'] === true ? JSON.stringify(value) : text));
  const { destination } = request;
  const { files, bytes } = inventory;
  const amount = `${files} ${files === 1 ? 'file' : 'files'} (${showSize(bytes)}) to ${destination}`;
  await checkDaemonStore(request.daemon, destination, io.env, {
    readOnly: parsed.values['dry-run'] === true,
  });
  await withConnection(request, parsed, deps, async (connection) => {
    if (parsed.values['dry-run'] === true) {
      const committedBy = await previewSetup(
        connection,
        request,
        bytes === 0 || inventory.dataFiles === 0,
        io,
      );
      if (committedBy !== undefined) {
        const nothing = { files: 0, bytes: 0, deleted: 0, skipped };
        output(
          { dryRun: true, destination, ...nothing, alreadyCommitted: true, committedBy },
          alreadyCommitted(destination, committedBy),
        );
        return;
      }
      const deleted = await preview(connection, request, io, output);
      await guardOtherFiles(connection, request, undefined);
      output(
        { dryRun: true, destination, files, bytes, deleted, skipped },
        `Would publish ${amount}. Nothing was changed.`,
      );
    } else {
      const guarded = await guardOtherFiles(connection, request, io.confirm);
      const published = await publish(connection, guarded, inventory, deps);
      const { committedBy, changes } = published;
      output(
        { dryRun: false, ...published, skipped, ...changes, partitions: published.partitions },
        committedBy === undefined ? `Published ${amount}` : alreadyCommitted(destination, committedBy),
      );
      if (changes !== undefined && !asksForJson(parsed, io)) noteChanges(io, changes);
    }
  });
}

/** With a log in JSON, a program may parse every line of stderr. */
function asksForJson({ values, configFlags }: ParsedCommand, { env }: CliIo): boolean {
  const flag = configFlags.findLast(({ path }) => path === 'log.format');
  return values['json'] === true || (flag?.value ?? env['COMMITBRIDGE_LOG_FORMAT']) === 'json';
}

/** This goes to stderr, because scripts parse the single line on stdout. */
function noteChanges(io: CliIo, { added, replaced, deleted }: FileChanges): void {
  if (replaced + deleted > 0) note(io, `Files: ${added} added, ${replaced} replaced, ${deleted} deleted.`);
}

function alreadyCommitted(destination: string, token: string): string {
  return `Already committed: job ${token} has published to ${destination} with this idempotency key. This run published nothing.`;
}

function scan(source: Source, io: CliIo): { inventory: Inventory; skipped: number } {
  const inventory = new Inventory();
  const names: string[] = [];
  let skipped = 0;
  const onSkip = (path: string): void => {
    if (++skipped <= namedSkips) names.push(quote(path));
  };
  for (const file of sourceFiles(source, onSkip)) inventory.add(file);
  const more = skipped > namedSkips ? ` and ${skipped - namedSkips} more` : '';
  if (skipped > 0) note(io, `Skipping ${names.join(', ')}${more}.`);
  return { inventory, skipped };
}

/** An empty directory usually means that the step before has failed. */
function emptySource({ source, options, destination }: PublishRequest): CommandError {
  const emptied = options.replacePartitions === undefined ? destination : 'the named partitions';
  const effect = options.conflictMode === 'replace' ? `would empty ${emptied}` : 'would publish no data';
  return new CommandError(
    exitCodes.expectation,
    `${quote(pathOf(source))} has no data files, so the job ${effect}. If you intend that, add --allow-empty.`,
  );
}

async function withConnection(
  { daemon, source }: PublishRequest,
  parsed: ParsedCommand,
  deps: CommandDeps,
  use: (connection: Connection) => Promise<void>,
): Promise<void> {
  const useAndClose = (connection: Connection): Promise<void> =>
    use(connection).finally(() => connection.close());
  if (daemon !== undefined) {
    const { connectToDaemon } = await import('../../client/daemon/daemon-connection.js');
    return useAndClose(connectToDaemon(daemon, deps.io.env, withConfiguration));
  }
  const isReadOnly = parsed.values['dry-run'] === true;
  const {
    config: loaded,
    isDerived,
    effective,
  } = loadCommandConfig(
    { ...parsed, root: { location: source.destination, isExact: false, isWritten: !isReadOnly } },
    deps,
  );
  const wording = isDerived ? withoutConfiguration : withConfiguration;
  // A level from a file or the environment may be meant for a daemon.
  const asksForInfo = effective.some(
    ({ path, shown, origin }) => path === 'log.level' && shown === 'info' && origin.startsWith('flag '),
  );
  const logger = asksForInfo ? openLogger(loaded, deps.io) : openClientLogger(loaded, deps.io, wording);
  try {
    const search = { buildApp: deps.buildApp, logger, destination: source.destination, isReadOnly };
    const config = await resolveStagings(loaded, search);
    await useAndClose(
      connectToEngine(
        await deps.buildApp({ config, logger, metrics: noMetrics, isReadOnly, driverPid: process.pid }),
        wording,
      ),
    );
  } catch (error) {
    throw isCommitterError(error) ? engineFailure(error, wording, error) : error;
  } finally {
    await logger.close();
  }
}

/** Returns the token of an earlier run with the same idempotency key, if that run was published. */
async function previewSetup(
  connection: Connection,
  { destination, options }: PublishRequest,
  isEmpty: boolean,
  io: CliIo,
): Promise<string | undefined> {
  await connection.limits(destination);
  if (connection.previewSetup === undefined && options.idempotencyKey !== undefined)
    note(io, 'The idempotency key was not checked, because a daemon checks it only for a running job.');
  return (await connection.previewSetup?.(destination, setupOf(options).options, isEmpty))?.committedBy;
}

/** Returns the number of files that the job would delete, if that is known. */
async function preview(
  connection: Connection,
  request: PublishRequest,
  io: CliIo,
  output: Output,
): Promise<number | undefined> {
  let deleted = 0;
  for await (const change of plannedChanges(connection, request.source, request.options)) {
    if (change.action === 'delete') deleted++;
    output(change, `${change.action} ${change.path}`);
  }
  await checkNames(connection, request.source, request.options);
  if (connection.dataFiles !== undefined || request.options.conflictMode === 'append') return deleted;
  note(io, 'Existing files were not checked, because a daemon lists them only for a running job.');
  return undefined;
}

async function publish(
  connection: Connection,
  { source, destination, options }: PublishRequest,
  inventory: Inventory,
  { io, onStopSignal }: CommandDeps,
): Promise<Published> {
  // Parts are read into reused buffers, so they need no allowance for streamed bytes.
  growHeapSlowly({ totalBytes: 0 });
  const bar = new ProgressBar(io, inventory);
  let notice =
    'Stopping. If the commit has begun, it is rolled back. A commit that replaces files is finished instead. Another Ctrl-C exits at once, and it is then unknown whether the job is published.';
  // The handler outlasts the job. Without it, a signal during the cleanup would give a published job the exit
  // code 130.
  const { stop } = stopOnSignal({ onStopSignal }, 'Nothing was published.', () => {
    bar.stop();
    note(io, notice);
  });
  const onWait = (explanation: string): void => bar.interrupt(() => note(io, explanation));
  try {
    const request = {
      destination,
      client: 'publish',
      // `parseRequest` has refused such a destination, unless the command has `--force`.
      allowWideOverwrite: true,
      listPaths: true,
      onWait,
      options: { ...options, signal: stop },
      refuseExistingPartitions: () => checkChanges(connection, source, options),
    };
    return await runJobOn(connection, request, async (job) => {
      await uploadSource(job, source, inventory, bar);
      bar.setPhase('committing');
    });
  } finally {
    bar.stop();
    notice = 'The job has ended. Another Ctrl-C skips its cleanup.';
  }
}

function commandErrorOf(error: unknown): CommandError | undefined {
  // File names may contain characters that a terminal would obey.
  const withText = (exitCode: ExitCode, text: string): CommandError =>
    new CommandError(exitCode, text.split('\n').map(printable).join('\n'));
  if (error instanceof CommandError) return withText(error.exitCode, error.message);
  if (error instanceof ConfigError) return withText(exitCodes.usage, error.message);
  if (!(error instanceof CommitbridgeError) && !isCommitterError(error)) return undefined;
  const { reason, message } = error;
  const outcome = reason === 'OUTCOME_UNKNOWN' ? '' : ' Nothing was published.';
  return withText(exitCodeOf(reason), `Cannot publish: ${message} (${reason}).${outcome}`);
}

function note(io: CliIo, text: string): void {
  io.stderr.write(`${printable(text)}\n`);
}
