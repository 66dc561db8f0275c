import type { StatementResult } from '../../../support/spark/index.js';
import { consistentReadsKey } from '../bindings.js';
import { diff } from './diff.js';
import { reasonOf, refusals, warnings } from './documented-reasons.js';
import { captured, movedPartitions } from './facts.js';
import { takesCurrentFiles, wholeTable } from './mixed-listings.js';
import { dropsTable, isWrite, type Program, type Statement } from './program.js';

export interface Verdict {
  /** The first unexpected difference between the Commitbridge run and the stock run, if there is one. */
  difference?: { statement: number; kind: string; details: string[] };
  /** How each compared write ended, such as committed by the daemon, left to stock Spark, or refused. */
  outcomes: string[];
}

/**
 * Errors of stock Spark for a partition on another filesystem. Commitbridge supports that, so the runs cannot be
 * compared.
 */
const beyondStock = /Wrong FS|Failed to rename .* absolute locations/;

/**
 * Whether a statement is left out of the stock run. If a task fails, stock Spark may have deleted the old data, and it
 * leaves directories that change what the retry does. Commitbridge must behave as if the write had never been tried,
 * unless it warned that it took the stock path.
 */
export function leavesNoTrace({ isFaulty }: Statement, bridged: StatementResult | undefined): boolean {
  return isFaulty === true && bridged?.log.some(isWarning) === false;
}

/**
 * Checks the rule: a bridged statement gives the same state as stock, and the daemon commits it. Only for a documented
 * reason may it be refused before anything is lost, or be left to Spark with one warning.
 *
 * @param stock the results of the statements for which `leavesNoTrace` is false
 * @param keepsTables whether this Spark lets a failed `saveAsTable` keep the old table
 */
export function judge(
  program: Program,
  stock: StatementResult[],
  bridged: StatementResult[],
  keepsTables: boolean,
): Verdict {
  const outcomes: string[] = [];
  let before: string[] = [];
  /** A difference in metadata or file names. It is reported only if no later statement gives wrong rows. */
  let minor: Verdict['difference'];
  const ended = (...last: string[]): Verdict => ({
    outcomes: [...outcomes, ...last],
    ...(minor && { difference: minor }),
  });
  const remaining = [...stock];
  /** The test refreshes a table that stock cannot read, which also changes stock's DataFrames. */
  let wasRefreshed = false;
  for (const [index, statement] of program.statements.entries()) {
    const ours = bridged[index];
    if (ours === undefined) throw new Error(`Statement ${index} has no bridged result.`);
    const differs = (kind: string, details: string[]): Verdict => ({
      outcomes,
      difference: { statement: index, kind, details },
    });
    const state = ours.state ?? [];
    const changes = diff(before, state, 'before', 'after');
    const write = { store: program.store, statement, before, keepsTables };
    before = afterRefresh(state);

    const warned = ours.log.filter(isWarning);
    const reasons = warned.map((line) => reasonOf(line, warnings, write));
    if (reasons.includes(undefined)) return differs('a warning has no documented reason', warned);

    if (leavesNoTrace(statement, ours)) {
      const lost = dropsTable(statement) && !keepsTables ? [] : changes;
      if (lost.length > 0) return differs('a failed write changes the state', lost);
      // A write that Spark skips, for example because of IF NOT EXISTS, runs no task. Spark then skips the retry too.
      const written = diff(state, bridged[index + 1]?.state ?? state, 'before', 'after').filter(isFile);
      if (ours.error === undefined && written.length > 0) return differs('a failed task is ignored', written);
      outcomes.push(ours.error === undefined ? 'skipped' : 'failed task, nothing lost');
      continue;
    }

    const theirs = remaining.shift();
    if (theirs === undefined) throw new Error(`Statement ${index} has no stock result.`);
    const seen = theirs.state ?? [];
    const comparesFrames = !wasRefreshed;
    wasRefreshed ||= seen.some(isStale);
    // Consistent reads do not cover every table. If the bridged cache is stale too, both runs must agree as they are.
    const avoidsCache = program.conf[consistentReadsKey] === 'true' && !state.some(isStale);
    if (avoidsCache && seen.some(isStale)) outcomes.push('compared with stock after a refresh of its cache');
    const fromStock = withoutExtraSizes(
      diff(avoidsCache ? afterRefresh(seen) : seen, state, 'stock', 'bridged'),
    );
    const commits = ours.log.filter((line) => line.startsWith('INFO Job committed')).length;
    const leftToHive = reasons.filter((reason) => reason?.isLeftToHive === true).length;
    const isSkipped = commits === 0 && maySkip(statement) && !changes.some(isFile);
    const hasWritten = ours.error === undefined && isWrite(statement) && !isSkipped;
    if (hasWritten && commits + leftToHive < jobsOf(statement))
      return differs('a write bypasses the daemon', [...ours.log, ...changes]);
    /** Stock is no oracle from here on, but the table must have the rows that were just written. */
    const departs = (outcome: string): Verdict => {
      const lost = hasWritten ? missingIds(statement, afterRefresh(state)) : [];
      return lost.length > 0 ? differs('written rows are missing', lost) : ended(outcome);
    };
    if (ours.error === undefined && theirs.error !== undefined) {
      if (!beyondStock.test(theirs.error)) return differs('only stock fails', [theirs.error]);
      return departs('succeeds on another filesystem, where stock fails');
    }
    if (ours.error !== undefined && theirs.error === undefined) {
      const reason = reasonOf(ours.error, refusals, write);
      if (reason === undefined) return differs('only the bridged run fails', [ours.error]);
      if (changes.length > 0) return differs('a refused write changes the state', changes);
      return ended(`refused: ${reason.name}`);
    }
    if (ours.error === undefined) {
      if (keepsDefaultDirectory(statement, state, fromStock)) {
        return departs('keeps files outside the partition, which stock deletes');
      }
      if (updatesSerde(state, fromStock)) return departs('updates a SerDe that stock leaves stale');
      const rows = fromStock.filter((fact) => /^\w+: \w+ (row |cannot be read)/.test(fact));
      if (rows.length > 0) return differs('the rows differ', rows);
      for (const [number, frame] of (comparesFrames ? (theirs.frames ?? []) : []).entries()) {
        const cause = /FileNotFound|\[[A-Z_.]+]/.exec(frame.error ?? '')?.[0] ?? 'another error';
        outcomes.push(
          frame.error === undefined ? 'DataFrame compared' : `DataFrame fails in stock: ${cause}`,
        );
        if (frame.error !== undefined) continue;
        const { facts = [], error } = ours.frames?.[number] ?? { error: 'no result' };
        const isCurrent = takesCurrentFiles({ program, bridged, index, number }, frame.facts, changes);
        if (isCurrent) outcomes.push('DataFrame has the current table, where stock mixes two listings');
        const expected = isCurrent ? wholeTable(state) : frame.facts;
        const details =
          error === undefined ? diff(expected, facts, isCurrent ? 'table' : 'stock', 'bridged') : [error];
        if (details.length > 0) return differs('a DataFrame differs', [`DataFrame ${number}`, ...details]);
      }
      if (fromStock.length > 0) minor ??= differs('the metadata or the files differ', fromStock).difference;
      if (isWrite(statement)) {
        if (new Set(warned).size < warned.length) return differs('a warning is repeated', warned);
        if (reasons[0] === undefined) outcomes.push(isSkipped ? 'skipped' : 'committed');
        else outcomes.push(`warned: ${reasons[0].name}`);
      }
    } else if (fromStock.length > 0 && statement.isFaulty !== true) {
      const kept =
        dropsTable(statement) || beyondStock.test(theirs.error ?? '') ? changes.filter(isFile) : changes;
      if (kept.length > 0) return differs('both fail, and the states differ', [ours.error, ...fromStock]);
      return ended('both fail, and only stock loses data');
    } else if (isWrite(statement)) {
      outcomes.push('both fail');
    }
  }
  return ended();
}

/**
 * In a dynamic overwrite of an external Hive table, stock Spark deletes a partition's default directory even if the
 * partition is elsewhere. That directory may hold another partition, so Commitbridge keeps it.
 */
function keepsDefaultDirectory({ sql = '', save }: Statement, state: string[], fromStock: string[]): boolean {
  const isOverwrite =
    save?.mode === 'overwrite' || /insert overwrite \$db\.t (?!partition \([^)]*['1]\))/.test(sql);
  if (!isOverwrite || !state.includes('t type EXTERNAL Some(hive)')) return false;
  const unused = movedPartitions(state).map(({ defaultDirectory }) => `bridged: file ${defaultDirectory}/`);
  const files = fromStock.filter(isFile);
  return files.length > 0 && files.every((file) => unused.some((directory) => file.startsWith(directory)));
}

/** Hive 4 records no size when it loads an existing dynamic partition. Commitbridge has Hive record it. */
function withoutExtraSizes(fromStock: string[]): string[] {
  const unsized = fromStock.flatMap(
    (fact) => /^stock: (\w+ partition .* statistics) None$/.exec(fact)?.[1] ?? [],
  );
  return fromStock.filter(
    (fact) =>
      !unsized.some((name) => fact === `stock: ${name} None` || fact.startsWith(`bridged: ${name} Some`)),
  );
}

/** Hive 4 keeps an existing dynamic partition's old SerDe, although the new files were written with the table's. */
function updatesSerde(state: string[], fromStock: string[]): boolean {
  const options = fromStock.flatMap((fact) => /^bridged: t partition .* option (.*)$/.exec(fact)?.[1] ?? []);
  return (
    options.length > 0 &&
    options.every((option) => state.includes(`t option ${option}`)) &&
    !fromStock.some(isFile)
  );
}

/**
 * An overwrite by path leaves deleted files in the table's cached listing, so stock cannot read the table. A consistent
 * read lists again. It must give the rows that stock gives after a refresh.
 */
function afterRefresh(state: string[]): string[] {
  return state
    .filter((fact) => !isStale(fact))
    .map((fact) => fact.replace(' cannot be read until a refresh, then ', ' '));
}

function isStale(fact: string): boolean {
  return fact.endsWith(' cannot be read until a refresh');
}

/** A generated query takes its ids from a range. Stock cannot read a table either if a partition's directory is missing. */
function missingIds({ sql, save }: Statement, state: string[]): string[] {
  if (state.includes('t cannot be read')) return [];
  const [, first = 0, end = 0] = /range\((\d+), (\d+)/.exec(sql ?? save?.query ?? '')?.map(Number) ?? [];
  const found = captured(state, /^t row \[(\d+)/);
  return Array.from({ length: end - first }, (_, index) => String(first + index)).filter(
    (id) => !found.includes(id),
  );
}

function maySkip({ sql = '', save }: Statement): boolean {
  return save?.mode === 'ignore' || sql.includes(' if not exists ');
}

/** A multi-table insert has one job per table. */
function jobsOf({ sql = '' }: Statement): number {
  return sql.match(/\binsert (into|overwrite)\b/g)?.length ?? 1;
}

function isWarning(line: string): boolean {
  // A warning about a scan says nothing about how the write was committed.
  return line.startsWith('WARN ') && !line.includes('does not cover the scan');
}

function isFile(change: string): boolean {
  return /^\w+: file /.test(change);
}
