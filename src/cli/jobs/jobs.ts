import { shownState } from '../../app/operator/job-summary.js';
import type { Config } from '../../config/config.js';
import { jobCommand } from '../../core/text/job-command.js';
import { printable } from '../../core/text/printable.js';
import type { App, JobView } from '../app.js';
import type { Command, CommandDeps } from '../command.js';
import { CommandError, type ExitCode, exitCodes } from '../exit-codes.js';
import { runForgetKey } from './forget-key.js';
import { type CliIo, print, printJson, printNotice, table } from '../io.js';
import { listJobs, listOptions } from '../lists/list-jobs.js';
import { type ParsedCommand, refuseOptionsOfOthers } from '../options.js';
import { repairJob } from './repair-job.js';
import { endpointOption, withRootArgument } from '../root-argument.js';
import { withApp } from '../with-app.js';

type Action = 'list' | 'show' | 'commit' | 'abort' | 'repair' | 'forget-key';

const actions: NonNullable<Command['actions']> & Record<Action, unknown> = {
  list: { argument: '[ROOT]', summary: 'List the jobs in all staging roots, newest first.' },
  show: {
    argument: 'TOKEN [ROOT]',
    summary: 'Show the state of a job, its decision and its remaining records.',
  },
  commit: { argument: 'TOKEN [ROOT]', summary: 'Finish a job commit that was interrupted.' },
  abort: { argument: 'TOKEN [ROOT]', summary: 'Abort an unpublished job, and remove its files and uploads.' },
  repair: { argument: 'TOKEN [ROOT]', summary: 'End a dead job in the way that is safe for its table now.' },
  'forget-key': {
    argument: 'KEY DESTINATION',
    summary: 'Free an idempotency key, so that its next run publishes.',
  },
};

export const jobsCommand: Command = {
  name: 'jobs',
  usage:
    '(list | show TOKEN | commit TOKEN | abort TOKEN | repair TOKEN) [ROOT] | forget-key KEY DESTINATION',
  summary: 'List and inspect jobs, and end a job whose driver has died.',
  actions,
  options: {
    json: { type: 'boolean', doc: 'Print JSON: one object, or for `list` one object per line.' },
    ...listOptions,
    force: {
      type: 'boolean',
      of: ['abort'],
      doc:
        'With `abort`: end a job even if it can be neither committed nor rolled back, or has unreadable records. ' +
        'Prints every key and record that is left behind.',
    },
    accept: {
      type: 'boolean',
      of: ['repair'],
      doc: 'With `repair`: keep a damaged table as it is. Consistent reads work again, and the next job writes _SUCCESS.',
    },
    yes: {
      type: 'boolean',
      of: ['commit'],
      doc: 'With `commit`: publish the tasks committed so far, even if the driver never started the job commit.',
    },
    ...endpointOption,
  },
  takesConfig: true,
  async run(given, deps) {
    const { action, token } = parseAction(given);
    if (action === 'forget-key') return runForgetKey(given, deps);
    const rest = given.positionals.slice(action === 'list' ? 1 : 2);
    const parsed = withRootArgument(`jobs ${action}`, given, rest, deps.io);
    if (action === 'list') return listJobs(parsed, deps);
    return withApp(parsed, deps, (app, config) => runAction(action, token, { app, config }, parsed, deps), {
      isReadOnly: action === 'show',
    });
  },
};

function parseAction(parsed: ParsedCommand): { action: Action; token: string } {
  const [word, token] = parsed.positionals;
  const action = (Object.keys(actions) as Action[]).find((candidate) => candidate === word);
  if (action === undefined) {
    const given = word === undefined ? '' : `, not "${word}"`;
    throw new CommandError(
      exitCodes.usage,
      `jobs takes one of ${Object.keys(actions).join(', ')}${given}. Start with: commitbridge jobs list`,
    );
  }
  if (action !== 'list' && action !== 'forget-key' && (token === undefined || token.includes('/'))) {
    throw new CommandError(
      exitCodes.usage,
      `jobs ${action} takes one token. Run commitbridge jobs list to see the tokens.`,
    );
  }
  refuseOptionsOfOthers('jobs', action, jobsCommand.options, parsed);
  return { action, token: token ?? '' };
}

async function runAction(
  action: Exclude<Action, 'list' | 'forget-key'>,
  token: string,
  { app, config }: { readonly app: App; readonly config: Config },
  parsed: ParsedCommand,
  { io }: CommandDeps,
): Promise<ExitCode> {
  const { jobs } = app;
  const isJson = parsed.values['json'] === true;
  switch (action) {
    case 'show': {
      printView(io, await jobs.show(token), isJson);
      return exitCodes.ok;
    }
    case 'commit': {
      // Warn first, because the commit deletes the ledger that lists these files.
      const unrecorded = await jobs.unrecordedFiles(token);
      if (unrecorded.length > 0) printNotice(io, unrecordedFilesWarning(unrecorded));
      if (parsed.values['yes'] !== true) refuseUndecided(await jobs.show(token), config);
      const view = await jobs.commit(token);
      if (view['byHand'] === true) printNotice(io, manualCommitWarning(view) + uncheckedCommitWarning(view));
      printView(io, view, isJson);
      return exitCodes.ok;
    }
    case 'abort':
    case 'repair': {
      const force = parsed.values['force'] === true;
      const accept = parsed.values['accept'] === true;
      const view = await (action === 'abort'
        ? jobs.abort(token, { force })
        : repairJob(app, token, accept, io));
      if (action === 'abort' && view.state === 'done')
        printNotice(io, `Job ${token} was already published. Nothing was aborted, and its output stays.`);
      if (typeof view['advice'] === 'string') printNotice(io, `${printable(view['advice'])}.`);
      const unreadable = view['unreadable'];
      if (Array.isArray(unreadable)) printNotice(io, unreadableRecordsWarning(unreadable));
      printView(io, view, isJson);
      return exitCodes.ok;
    }
  }
}

/**
 * Requires `--yes` for an undecided job. Its output may be incomplete, but a `replace` would still delete all
 * the old data.
 */
function refuseUndecided(
  { token, state, destination, records, conflictMode }: JobView,
  { commandOptions = [] }: Config,
): void {
  if (state !== 'undecided') return;
  const abort = printable(jobCommand('abort', token, [destination, ...commandOptions]));
  const deletes =
    conflictMode === 'replace' ? ` and delete the files that it replaces in ${printable(destination)}` : '';
  throw new CommandError(
    exitCodes.expectation,
    `Job ${token} is undecided: its driver has not started the job commit, so some tasks may be missing. ` +
      'Nothing was changed. Add --yes to publish the committed tasks as the whole job (task attempts on ' +
      `record: ${String(records)})${deletes}. Run \`${abort}\` to discard the job and ` +
      'keep the existing data. Do that if the job rewrites data that it has read, because a manual commit does ' +
      'not check for lost updates.',
  );
}

/**
 * The warning after an operator commits an undecided job. Only the driver knew how many tasks the job had.
 */
function manualCommitWarning({ token, tasks }: JobView): string {
  return (
    `Job ${token} was neither committed nor aborted by its driver. It is now committed with the ` +
    `${typeof tasks === 'number' ? tasks : 'known'} tasks that had committed. Only the driver knew whether ` +
    'these were all of its tasks, so the output may be incomplete despite its success marker. Check the ' +
    'output before you rerun the job, because a rerun writes all the data again.'
  );
}

/** Only the driver knew which files its job had read. */
function uncheckedCommitWarning({ replaced = 0, deleted = 0 }: JobView): string {
  if (replaced === 0 && deleted === 0) return '';
  return (
    ' The commit has also deleted or overwritten files without a check for lost updates. If the job had read those ' +
    'files, as a compaction does, then whatever other jobs wrote there since is lost.'
  );
}

function unrecordedFilesWarning(uris: readonly string[]): string {
  return (
    'A manual commit leaves out the task attempts that opened the following files, because the store has no record ' +
    'of them. Either they did not finish, or they succeeded and their daemon failed to store the record. ' +
    'Unless another attempt of each task has committed, the output is incomplete, so abort and rerun the job ' +
    `if you need all of it:\n${uris.map((uri) => `  ${printable(uri)}`).join('\n')}`
  );
}

function unreadableRecordsWarning(unreadable: readonly unknown[]): string {
  return (
    `${unreadable.length} records could not be read and were left in place. The uploads and objects that ` +
    'only these records list were also left, because they may not belong to this job. The table may still hold ' +
    'a part of the job, so check it or overwrite it. Then delete these records manually:' +
    `\n${unreadable.map((why) => `  ${printable(String(why))}`).join('\n')}`
  );
}

/** Counts of records that only cleanup needs. They say nothing about the table, so only `--json` has them. */
const cleanupCounts = ['ledgerSegments', 'closedFiles', 'claims'];

function printView(io: CliIo, view: JobView, isJson: boolean): void {
  const fields = Object.entries({ ...view, state: shownState(view) }).filter(
    ([key]) => !cleanupCounts.includes(key),
  );
  if (isJson) printJson(io, view);
  else print(io, table(fields.map(([key, value]) => [key, showValue(shortened(key, value))])));
}

const shownFiles = 20;

/** A table can have very many files and directories. */
function shortened(key: string, value: unknown): unknown {
  if (
    !/Files$|Published$|^(?:unpublished|written|emptied)$/.test(key) ||
    !Array.isArray(value) ||
    value.length <= shownFiles
  )
    return value;
  return `${JSON.stringify(value.slice(0, shownFiles))} and ${value.length - shownFiles} more (see --json)`;
}

function showValue(value: unknown): string {
  return typeof value === 'string' ? value : JSON.stringify(value);
}
