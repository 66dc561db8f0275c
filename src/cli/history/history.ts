import { findInHistory, newestJobs, notInHistory } from '../../app/history/read-history.js';
import { describePastJob, showDirectories, uriIn, type JobInHistory } from '../../core/history/changes.js';
import { formatUri } from '../../core/uri.js';
import type { Command } from '../command.js';
import { CommandError, exitCodes } from '../exit-codes.js';
import { print, printJson, printJsonLines, printLine, printNotice, table } from '../io.js';
import { parseLimit } from '../lists/choice.js';
import { endpointOption } from '../root-argument.js';
import { withTable } from './with-table.js';

const defaultLimit = 20;

export const historyCommand: Command = {
  name: 'history',
  usage: '[TOKEN] URI',
  summary:
    "List a table's jobs of the last 30 days, or the files of one job. It lacks the writes of other programs and the jobs of older daemons.",
  options: {
    json: { type: 'boolean', doc: 'Print one JSON object per job, or with a token one per file.' },
    limit: {
      type: 'string',
      placeholder: 'NUMBER',
      doc: `List at most this many jobs. Default: ${defaultLimit}.`,
    },
    ...endpointOption,
  },
  takesConfig: true,
  run(parsed, deps) {
    const { io } = deps;
    const { positionals, values } = parsed;
    if (positionals.length !== 1 && positionals.length !== 2) {
      throw new CommandError(
        exitCodes.usage,
        "history takes a table, and before it a token to list that job's files. For example: commitbridge history s3://lake/orders",
      );
    }
    const token = positionals.at(-2);
    const limit = values['limit'] === undefined ? defaultLimit : parseLimit(parsed);
    return withTable('history', parsed, deps, { isReadOnly: true }, async ({ engine }, directory) => {
      if (token !== undefined) {
        const record = await findInHistory(engine, directory, token);
        if (record === undefined) throw notInHistory(token, directory);
        const { result } = record.job;
        if (result !== 'committed')
          printNotice(io, `Job ${token} ended as ${result}. These are the changes that it had planned.`);
        for (const file of record.files()) {
          const [change, uri] = [file.change, uriIn(record.job, file.path)];
          if (values['json'] === true)
            printJson(io, { change, uri, ...('size' in file && { size: file.size }) });
          else printLine(io, `${change.padEnd(8)}  ${uri}`);
        }
        return exitCodes.ok;
      }
      const found = await newestJobs(engine, directory, limit + 1);
      const jobs = found.jobs.slice(0, limit).map(describePastJob);
      const name = formatUri(directory);
      if (values['json'] === true) printJsonLines(io, jobs);
      else if (jobs.length > 0) print(io, table([heading, ...jobs.map((job) => rowOf(job, name))]));
      else
        printNotice(
          io,
          `The history has no job that changed ${name}. It covers the last 30 days, and only the jobs of this staging root.`,
        );
      if (found.jobs.length > limit) printNotice(io, 'There are older jobs. Raise --limit to see them.');
      for (const problem of found.problems) printNotice(io, problem);
      return found.problems.length === 0 ? exitCodes.ok : exitCodes.failed;
    });
  },
};

const heading = 'TIME,TOKEN,MODE,RESULT,ADDED,REPLACED,DELETED,WRITTEN,EMPTIED,WHO'.split(',');

function rowOf(job: JobInHistory, directory: string): string[] {
  return [
    job.decidedAt.replace(/\.\d+Z$/, 'Z'),
    job.token,
    job.mode,
    job.result,
    ...[job.added, job.replaced, job.deleted].map(String),
    showDirectories(job.written, directory) || '-',
    job.deletedFrom.length > 0
      ? `${showDirectories(job.deletedFrom, directory)} (perhaps in part)`
      : showDirectories(job.emptied, directory) || '-',
    [job.principal, job.description, job.applicationId].filter(Boolean).join(', '),
  ];
}
