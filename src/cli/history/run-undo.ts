import { planUndo, type UndoPlan } from '../../app/undo/plan-undo.js';
import { runUndo } from '../../app/undo/run-undo.js';
import { partitionClause, type Partition } from '../../core/destination/partition-values.js';
import { showDirectories, uriIn } from '../../core/history/changes.js';
import { withoutPartitions } from '../../core/history/layout.js';
import { showSize } from '../../core/text/amounts.js';
import { formatUri, quote } from '../../core/uri.js';
import type { CommandDeps } from '../command.js';
import { CommandError, exitCodes, type ExitCode } from '../exit-codes.js';
import { printJson, printLine, printNotice, type CliIo } from '../io.js';
import type { ParsedCommand } from '../options.js';
import { stopOnSignal } from '../stop-signals.js';
import { withTable } from './with-table.js';

export function runUndoCommand(parsed: ParsedCommand, deps: CommandDeps): Promise<ExitCode> {
  const { io } = deps;
  const [token] = parsed.positionals;
  if (token === undefined || parsed.positionals.length !== 2) {
    throw new CommandError(
      exitCodes.usage,
      "undo takes a job's token and its table. Run commitbridge history URI to see the tokens.",
    );
  }
  const [isJson, isConfirmed] = [parsed.values['json'] === true, parsed.values['yes'] === true];
  const say = (lines: readonly string[]): void => lines.forEach((line) => isJson || printLine(io, line));
  const use = { isReadOnly: !isConfirmed, runsJob: isConfirmed };
  return withTable('undo', parsed, deps, use, async ({ engine }, directory) => {
    if (!isConfirmed) {
      const plan = await planUndo(engine, directory, token);
      say([
        ...describePlan(plan),
        ...describePartitions(plan),
        'Nothing was changed. Add --yes to carry this out.',
      ]);
      if (isJson) printJson(io, jsonOf(plan, plan.undoneBy));
      return exitCodes.ok;
    }
    const { stop, forgetSignals } = stopOnSignal(deps, 'Nothing was changed.', () =>
      printNotice(io, 'Stopping, unless the commit has begun.'),
    );
    let onCopied = (_bytes: number, _files: number): void => undefined;
    const result = await runUndo(engine, {
      token,
      directory,
      stop,
      by: io.env['USER'] ?? io.env['LOGNAME'] ?? 'operator',
      onCopied: (bytes, files) => onCopied(bytes, files),
      onPlan(plan) {
        say(describePlan(plan));
        onCopied = progressOf(io, plan);
      },
    }).finally(forgetSignals);
    for (const warning of result.warnings) printNotice(io, warning);
    // Only now, because a statement that drops a partition must not be run unless the undo has emptied it.
    say(describePartitions(result.plan));
    if (isJson) printJson(io, jsonOf(result.plan, result.token));
    else if (result.plan.undoneBy === undefined) say([`Job ${result.token} has undone job ${token}.`]);
    return exitCodes.ok;
  });
}

function bytesOf({ restores }: UndoPlan): number {
  return restores.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
}

function jsonOf(plan: UndoPlan, undoneBy: string | undefined): unknown {
  const { job, removals, restores, isReversible } = plan;
  const uris = (partitions: readonly Partition[]): string[] =>
    partitions.map((each) => uriIn(job, each.directory));
  return {
    token: job.token,
    destination: job.destination,
    undoneBy,
    removed: removals.length,
    restored: restores.length,
    restoredBytes: bytesOf(plan),
    isFinal: !isReversible,
    returningPartitions: uris(plan.returningPartitions),
    vanishingPartitions: uris(plan.vanishingPartitions),
    statements: statementsOf(plan),
  };
}

function describePlan(plan: UndoPlan): string[] {
  const { job, removals, restores, undoneBy, isReversible } = plan;
  const frees =
    job.idempotencyKey && `It frees the idempotency key ${quote(job.idempotencyKey)}, if this job holds it.`;
  if (undoneBy !== undefined)
    return [`Job ${undoneBy} has already undone job ${job.token}.`, frees ?? []].flat();
  const files = (count: number): string =>
    `${count.toLocaleString('en-US')} ${count === 1 ? 'file' : 'files'}`;
  return [
    `The undo of job ${job.token} removes ${files(removals.length)} from ${job.destination}, and restores ${files(restores.length)} (${showSize(bytesOf(plan))}).`,
    isReversible ? [] : 'This deletion is final, because the store keeps no version of the removed files.',
    frees ?? [],
    job.undo?.freesKey === undefined ? [] : `It uses the idempotency key ${quote(job.undo.freesKey)} again.`,
  ].flat();
}

function describePartitions(plan: UndoPlan): string[] {
  const list = (what: string, partitions: readonly Partition[]): string[] => {
    const uris = partitions.map(({ directory }) => uriIn(plan.job, directory));
    return uris.length === 0
      ? []
      : [`Partitions that ${what}: ${showDirectories(uris, formatUri(plan.table), 20)}`];
  };
  return [
    list('come back', plan.returningPartitions),
    list('go', plan.vanishingPartitions),
    "If Spark's catalog has this table, run this after the undo, with the table's name:",
    statementsOf(plan).map((statement) => `  ${statement};`),
  ].flat();
}

/** They name the partitions, because MSCK REPAIR would also bring back those that were dropped on purpose. */
function statementsOf({ returningPartitions, vanishingPartitions }: UndoPlan): string[] {
  const alter = (action: string, all: readonly Partition[], separator: string): string[] => {
    // A partition below a plain subdirectory belongs to another table, which may have the same values.
    const clauses = all.filter(({ directory }) => withoutPartitions(directory) === '').map(partitionClause);
    return clauses.length === 0 ? [] : [`ALTER TABLE my_table ${action} ${clauses.join(separator)}`];
  };
  return [
    ...alter('ADD IF NOT EXISTS', returningPartitions, ' '),
    ...alter('DROP IF EXISTS', vanishingPartitions, ', '),
    'REFRESH TABLE my_table',
  ];
}

/** Prints a line for each tenth of the files or of the bytes, so that a log shows the progress too. */
function progressOf(io: CliIo, plan: UndoPlan): (bytes: number, files: number) => void {
  const total = { files: plan.restores.length, bytes: bytesOf(plan) };
  const done = { files: 0, bytes: 0, tenths: 0 };
  return (bytes, files) => {
    done.files += files;
    done.bytes += bytes;
    const tenths = Math.floor(5 * (done.files / total.files + (done.bytes + 1) / (total.bytes + 1)));
    const isWorthIt = total.files >= 100 || total.bytes >= 2 ** 30;
    if (!isWorthIt || tenths === done.tenths) return;
    done.tenths = tenths;
    printNotice(
      io,
      `Copied ${done.files} of ${total.files} files, ${showSize(done.bytes)} of ${showSize(total.bytes)}.`,
    );
  };
}
