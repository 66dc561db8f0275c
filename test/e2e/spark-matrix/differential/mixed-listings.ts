// Stock's DataFrame of a table can combine cached partitions with newly listed ones, and so show part of a job. A
// consistent read takes the table's current files instead. See
// docs/design/reads.md#a-dataframe-keeps-its-files.
import type { StatementResult } from '../../../support/spark/index.js';
import { consistentReadsKey } from '../bindings.js';
import { diff } from './diff.js';
import { captured } from './facts.js';
import type { Program } from './program.js';

/** A read of the held DataFrame `number` after the statement `index`. */
interface Read {
  program: Program;
  bridged: StatementResult[];
  index: number;
  number: number;
}

/**
 * Whether the read is compared with the current table instead of with stock's DataFrame. That is required if stock shows
 * part of the last write. It is allowed if the table has gained a directory since the DataFrame was last used.
 */
export function takesCurrentFiles(
  { program: { conf, statements }, bridged, index, number }: Read,
  stock: string[],
  changes: string[],
): boolean {
  const hold = holdOf(statements, number);
  if (hold?.source !== 'name' || conf[consistentReadsKey] !== 'true') return false;
  const written = captured(changes, /^after: t (row .*)$/);
  const shown = written.filter((row) => stock.includes(row));
  if (shown.length > 0 && shown.length < written.length) return true;

  const lastRead = statements.slice(0, index).findLastIndex(({ reuses }) => reuses === true);
  const known = directoriesOf(bridged[Math.max(hold.at, lastRead)]?.state ?? []);
  const { state = [], frames = [] } = bridged[index] ?? {};
  return (
    directoriesOf(state).some((directory) => !known.includes(directory)) &&
    diff(stock, frames[number]?.facts ?? [], 'stock', 'bridged').length > 0
  );
}

/** Returns what a held DataFrame reads, and the statement after which it was made. */
export function holdOf(statements: Program['statements'], number: number) {
  return statements.flatMap(({ holds = [] }, at) => holds.map((source) => ({ source, at })))[number];
}

/** Compares a DataFrame with the last state. It keeps its old columns, so only ids are compared if they have changed. */
export function diffFromTable(results: StatementResult[], frame: string[]): string[] {
  const schemas = new Set(results.flatMap(({ state = [] }) => captured(state, /^t schema (.*)$/)));
  const compared = (facts: string[]): string[] =>
    schemas.size > 1 ? facts.map((fact) => fact.replace(/^(row \[\w+).*/, '$1')) : facts;
  return diff(compared(wholeTable(results.at(-1)?.state ?? [])), compared(frame), 'table', 'bridged');
}

/** Returns the rows and input files of a new DataFrame of the partitioned table. */
function wholeTable(state: string[]): string[] {
  const directories = directoriesOf(state);
  const inputs = captured(state, /^file (.*\/[^._/][^/]*)$/)
    .map((file) => encodeURI(file))
    .filter((file) => directories.some((directory) => file.startsWith(`${directory}/`)));
  return [...captured(state, /^t (row .*)$/), ...inputs.map((file) => `input ${file}`)];
}

function directoriesOf(state: string[]): string[] {
  return captured(state, /^t partition .* location Some\((.*)\)$/);
}
