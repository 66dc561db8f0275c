import type { OpenUpload } from '../app/uploads/open-uploads.js';
import { showAge } from '../core/text/amounts.js';
import { olderThanOption, parseAge, parseOlderThan } from './age.js';
import type { App } from './app.js';
import type { Command, CommandDeps } from './command.js';
import { CommandError, type ExitCode, exitCodes } from './exit-codes.js';
import { print, printJson, printJsonLines, printLine, table } from './io.js';
import { choiceOptions, parseLimit, parseStates } from './lists/choice.js';
import { pagerOption, printList } from './lists/pager.js';
import { type ParsedCommand, refuseOptionsOfOthers } from './options.js';
import { endpointOption, prefixOf, withRootArgument } from './root-argument.js';
import { withApp } from './with-app.js';

/** The possible states of the job that an upload belongs to. */
const states = ['running', 'ended', 'unknown'] as const;

const actions = {
  list: {
    argument: '[ROOT]',
    summary: 'List the open uploads under a prefix with their jobs, including uploads of other programs.',
  },
  abort: {
    argument: '[ROOT]',
    summary: 'Abort old uploads that belong to no running job. This is a dry run unless --yes is given.',
  },
};

export const uploadsCommand: Command = {
  name: 'uploads',
  usage: '(list | abort) [ROOT]',
  summary: 'List the open multipart uploads under a prefix, or abort old ones that belong to no running job.',
  actions,
  options: {
    prefix: {
      type: 'string',
      placeholder: 'URI',
      doc: 'The prefix to search. It must be inside a configured root. Default: ROOT.',
    },
    'older-than': olderThanOption(
      'Only include uploads that are older than this.',
      '0s for list, 7d for abort',
    ),
    ...choiceOptions('uploads whose job is', states),
    yes: {
      type: 'boolean',
      of: ['abort'],
      doc: 'With `abort`: abort the uploads instead of only listing them.',
    },
    json: {
      type: 'boolean',
      doc: 'Print JSON: one object per line for `list`, and a single object for `abort`.',
    },
    pager: pagerOption,
    ...endpointOption,
  },
  takesConfig: true,
  async run(command, deps) {
    const [action, ...rest] = command.positionals;
    if (action !== 'list' && action !== 'abort') {
      const given = action === undefined ? '' : `, not "${action}"`;
      throw new CommandError(
        exitCodes.usage,
        `uploads takes list or abort${given}. Start with: commitbridge uploads list s3://my-bucket`,
      );
    }
    const parsed = withRootArgument(`uploads ${action}`, command, rest, deps.io);
    const prefix = prefixOf(parsed);
    if (prefix === undefined) {
      throw new CommandError(
        exitCodes.usage,
        `uploads ${action} needs --prefix URI or a root, such as s3a://bucket/tables.`,
      );
    }
    refuseOptionsOfOthers('uploads', action, uploadsCommand.options, parsed);
    const query = { prefix, olderThanMs: parseOlderThan(parsed, action === 'list' ? '0s' : '7d') };
    if (action === 'list') return list(query, parsed, deps);
    return withApp(parsed, deps, (app) => abort(app, query, parsed, deps), {
      isReadOnly: parsed.values['yes'] !== true,
    });
  },
};

type Query = Parameters<App['cleanup']['listUploads']>[0];

async function list(query: Query, parsed: ParsedCommand, deps: CommandDeps): Promise<ExitCode> {
  const wanted = parseStates(parsed, states);
  const newerMs = parseAge(parsed, 'newer-than') ?? Infinity;
  const limit = parseLimit(parsed);
  const all = await withApp(parsed, deps, (app) => app.cleanup.listUploads(query), { isReadOnly: true });
  const uploads = all
    .filter((upload) => (upload.ageMs ?? 0) < newerMs && (wanted?.has(stateOf(upload)) ?? true))
    .slice(0, limit);
  if (parsed.values['json'] === true) printJsonLines(deps.io, uploads);
  else await printList(render(uploads), parsed, deps);
  return exitCodes.ok;
}

function stateOf({ token, isOfRunningJob }: OpenUpload): (typeof states)[number] {
  if (token === undefined) return 'unknown';
  return isOfRunningJob ? 'running' : 'ended';
}

async function abort(app: App, query: Query, parsed: ParsedCommand, { io }: CommandDeps): Promise<ExitCode> {
  const dryRun = parsed.values['yes'] !== true;
  const result = await app.cleanup.abortUploads(query, dryRun);
  const { aborted, kept, absent = [] } = result;
  if (parsed.values['json'] === true) {
    printJson(io, { dryRun, ...result });
    return exitCodes.ok;
  }
  if (aborted.length > 0) print(io, render(aborted));
  for (const { uri, token } of kept)
    printLine(io, `kept an upload of ${uri}: job ${token ?? ''} has not ended`);
  for (const { uri } of absent)
    printLine(io, `did not abort an upload of ${uri}: it no longer exists in the store`);
  print(
    io,
    dryRun
      ? `${aborted.length} uploads would be aborted. Nothing was changed. Add --yes to abort them.`
      : `${aborted.length} uploads aborted.`,
  );
  return exitCodes.ok;
}

function render(uploads: readonly OpenUpload[]): string {
  const rows = uploads.map((upload) => [
    upload.ageMs === undefined ? 'unknown' : showAge(upload.ageMs),
    upload.token === undefined ? '-' : `${upload.token} (${stateOf(upload)})`,
    upload.uri,
    upload.uploadId,
  ]);
  return table([['AGE', 'JOB', 'URI', 'UPLOAD'], ...rows]);
}
