import type { StatementResult } from '../../../support/spark/index.js';
import { consistentReadsKey } from '../bindings.js';
import {
  beyondStock,
  failsOnOthersWork,
  keepsDefaultDirectory,
  updatesSerde,
  withoutExtraSizes,
  withoutOthersWork,
} from './departures.js';
import { diff } from './diff.js';
import {
  hasTrueUncheckedWarnings,
  isUncheckedWarning,
  reasonOf,
  refusals,
  staleRead,
  warnings,
  type Write,
} from './documented-reasons.js';
import { captured, isFile, tableLocation } from './facts.js';
import { diffFromTable, holdOf, takesCurrentFiles } from './mixed-listings.js';
import { dropsTable, isWrite, replacesCachedTable, type Program, type Statement } from './program.js';

/** The outcome of an overwrite whose commit has named its reads, in addition to its other outcome. */
export const checked = 'checked for lost updates';

export interface Verdict {
  /** The first unexpected difference between the Commitbridge run and the stock run, if there is one. */
  difference?: { statement: number; kind: string; details: string[] };
  /** How each compared write ended, such as committed by the daemon, left to stock Spark, or refused. */
  outcomes: string[];
}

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
 */
export function judge(program: Program, stock: StatementResult[], bridged: StatementResult[]): Verdict {
  const trial = new Trial(program, [...stock], bridged);
  for (const index of program.statements.keys()) {
    const verdict = trial.check(index);
    if (verdict !== undefined) return verdict;
  }
  return trial.ended();
}

/** One statement of the bridged run. */
interface Step extends Write {
  index: number;
  ours: StatementResult;
  state: string[];
  changes: string[];
}

/** Each check returns a verdict if the comparison ends at its statement. */
class Trial {
  private readonly outcomes: string[] = [];
  /** A difference in metadata or file names. It is reported only if no later statement gives wrong rows. */
  private minor: Verdict['difference'];
  /** False once only stock's DataFrames have been refreshed, by the test or through stock's cache. */
  private comparesFrames = true;

  constructor(
    private readonly program: Program,
    private readonly remainingStock: StatementResult[],
    private readonly bridged: StatementResult[],
  ) {}

  ended(...last: string[]): Verdict {
    return { outcomes: [...this.outcomes, ...last], ...(this.minor && { difference: this.minor }) };
  }

  check(index: number): Verdict | undefined {
    const step = this.stepAt(index);
    const { statement, ours } = step;
    const warned = ours.log.filter(isWarning);
    if (reasonsOf(step).includes(undefined))
      return this.differs(step, 'a warning has no documented reason', warned);
    if (!hasTrueUncheckedWarnings(statement, ours.log, jobsOf(statement)))
      return this.differs(step, 'a warning of an unchecked overwrite is not true', ours.log);
    if (statement.denies !== undefined && ours.error === undefined)
      return this.differs(step, 'a denied write succeeds', step.changes);
    if (replacesCachedTable(this.program.statements, index)) this.comparesFrames = false;
    if (leavesNoTrace(statement, ours)) return this.checkFault(step);
    if (bypassesDaemon(step))
      return this.differs(step, 'a write bypasses the daemon', [...ours.log, ...step.changes]);

    const theirs = this.remainingStock.shift();
    if (theirs === undefined) throw new Error(`Statement ${index} has no stock result.`);
    const verdict =
      ours.error === undefined
        ? this.checkSuccess(step, theirs)
        : this.checkFailure(step, ours.error, theirs);
    if (theirs.state?.some(isStale) === true) this.comparesFrames = false;
    return verdict;
  }

  private stepAt(index: number): Step {
    const [statement, ours] = [this.program.statements[index], this.bridged[index]];
    if (statement === undefined || ours === undefined)
      throw new Error(`Statement ${index} has no bridged result.`);
    const before = afterRefresh(this.bridged[index - 1]?.state ?? []);
    const state = ours.state ?? [];
    const changes = diff(before, state, 'before', 'after');
    return {
      store: this.program.store,
      index,
      statement,
      ours,
      before,
      state,
      changes,
    };
  }

  private checkFault(step: Step): Verdict | undefined {
    const { statement, ours, state, index } = step;
    const traces = tracesOf(step);
    if (traces.length > 0) return this.differs(step, 'a failed write changes the state', traces);
    // A write that Spark skips, for example because of IF NOT EXISTS, runs no task. Spark then skips the retry too.
    const written = diff(state, this.bridged[index + 1]?.state ?? state, 'before', 'after').filter(isFile);
    if (ours.error === undefined && written.length > 0)
      return this.differs(step, 'a failed task is ignored', written);
    const fault = statement.denies === undefined ? 'failed task' : 'denied';
    this.outcomes.push(ours.error === undefined ? 'skipped' : `${fault}, nothing lost`);
    return undefined;
  }

  private checkFailure(step: Step, error: string, theirs: StatementResult): Verdict | undefined {
    const { statement, changes } = step;
    if (theirs.error === undefined) {
      const reason = reasonOf(error, refusals, step);
      if (reason === undefined) return this.differs(step, 'only the bridged run fails', [error]);
      // STALE_READ refreshes Spark's listings, so the session then sees the rows that it had missed.
      const changed = tracesOf(step).filter(
        (fact) => reason.name !== staleRead || !/^after: \w+ row /.test(fact),
      );
      if (changed.length > 0) return this.differs(step, 'a refused write changes the state', changed);
      return this.ended(`refused: ${reason.name}`);
    }
    const fromStock = this.compareStates(step, theirs);
    if (fromStock.length > 0 && statement.isFaulty !== true) {
      const kept = dropsTable(statement) || beyondStock.test(theirs.error) ? changes.filter(isFile) : changes;
      if (kept.length > 0)
        return this.differs(step, 'both fail, and the states differ', [error, ...fromStock]);
      return this.ended('both fail, and only stock loses data');
    }
    if (isWrite(statement)) this.outcomes.push('both fail');
    return undefined;
  }

  private checkSuccess(step: Step, theirs: StatementResult): Verdict | undefined {
    const { statement, ours, state } = step;
    if (theirs.error !== undefined) {
      if (beyondStock.test(theirs.error))
        return this.departs(step, 'succeeds on another filesystem, where stock fails');
      if (failsOnOthersWork.test(theirs.error))
        return this.departs(step, 'succeeds next to another job’s work, where stock fails');
      if (
        replacesCachedTable(this.program.statements, step.index) &&
        theirs.error.includes('NoSuchTableException')
      )
        return this.departs(step, 'keeps a cached table, which stock loses');
      return this.differs(step, 'only stock fails', [theirs.error]);
    }
    const unseen = diff(theirs.inspected ?? [], ours.inspected ?? [], 'stock', 'bridged');
    if (unseen.length > 0) return this.differs(step, 'an extension sees other commands', unseen);
    const fromStock = this.compareStates(step, theirs);
    if (keepsDefaultDirectory(statement, state, fromStock))
      return this.departs(step, 'keeps files outside the partition, which stock deletes');
    if (updatesSerde(state, fromStock)) return this.departs(step, 'updates a SerDe that stock leaves stale');
    const rows = fromStock.filter((fact) => /^\w+: \w+ (row |cannot be read)/.test(fact));
    if (rows.length > 0) return this.differs(step, 'the rows differ', rows);
    if (fromStock.length > 0)
      this.minor ??= this.differs(step, 'the metadata or the files differ', fromStock).difference;
    return this.checkFrames(step, theirs) ?? this.countWrite(step);
  }

  private compareStates({ state }: Step, { state: seen = [] }: StatementResult): string[] {
    // Consistent reads do not cover every table. If the bridged cache is stale too, both runs must agree as they are.
    const avoidsCache = this.program.conf[consistentReadsKey] === 'true' && !state.some(isStale);
    if (avoidsCache && seen.some(isStale))
      this.outcomes.push('compared with stock after a refresh of its cache');
    const fromStock = diff(avoidsCache ? afterRefresh(seen) : seen, state, 'stock', 'bridged');
    return withoutOthersWork(withoutExtraSizes(fromStock));
  }

  private checkFrames(step: Step, { frames = [] }: StatementResult): Verdict | undefined {
    const { program, bridged, outcomes } = this;
    for (const [number, frame] of (this.comparesFrames ? frames : []).entries()) {
      const cause = /FileNotFound|\[[A-Z_.]+]/.exec(frame.error ?? '')?.[0] ?? 'another error';
      outcomes.push(frame.error === undefined ? 'DataFrame compared' : `DataFrame fails in stock: ${cause}`);
      if (frame.error !== undefined || mayReadRandomBytes(program, number, step.index)) continue;
      const { facts = [], error } = step.ours.frames?.[number] ?? { error: 'no result' };
      const isCurrent = takesCurrentFiles(
        { program, bridged, index: step.index, number },
        frame.facts,
        step.changes,
      );
      if (isCurrent) outcomes.push('DataFrame has the current table, where stock mixes two listings');
      const found = isCurrent
        ? diffFromTable(bridged.slice(0, step.index + 1), facts)
        : diff(frame.facts, facts, 'stock', 'bridged');
      const details = error === undefined ? found : [error];
      if (details.length > 0)
        return this.differs(step, 'a DataFrame differs', [`DataFrame ${number}`, ...details]);
    }
    return undefined;
  }

  private countWrite(step: Step): Verdict | undefined {
    if (!isWrite(step.statement)) return undefined;
    const warned = step.ours.log.filter(isWarning);
    if (new Set(warned).size < warned.length) return this.differs(step, 'a warning is repeated', warned);
    if (step.ours.log.some((line) => line.includes(' checked='))) this.outcomes.push(checked);
    const [reason] = reasonsOf(step);
    if (reason === undefined) this.outcomes.push(hasWritten(step) ? 'committed' : 'skipped');
    else this.outcomes.push(`warned: ${reason.name}`);
    return undefined;
  }

  /** Stock is no oracle from here on, but the table must have the rows that were just written. */
  private departs(step: Step, outcome: string): Verdict {
    const lost = hasWritten(step) ? missingRows(step) : [];
    return lost.length > 0 ? this.differs(step, 'written rows are missing', lost) : this.ended(outcome);
  }

  private differs({ index }: Step, kind: string, details: string[]): Verdict {
    return { outcomes: this.outcomes, difference: { statement: index, kind, details } };
  }
}

/**
 * Returns what a failed write has changed. Spark's own insert command creates Hive's staging directory inside the table's
 * before any committer runs. A Hive table that had no directory therefore has an empty one afterwards, as in stock.
 */
function tracesOf({ statement, before, changes }: Step): string[] {
  const directory = tableLocation(before);
  const isCreated =
    statement.denies === undefined &&
    before.some((fact) => /^t type \w+ Some\(hive\)$/.test(fact)) &&
    !before.some((fact) => fact.startsWith(`file ${directory}/`) || fact.startsWith('t partition '));
  const created = isCreated ? ['before: t cannot be read', `after: directory ${directory}`] : [];
  return changes.filter((change) => !created.includes(change));
}

function reasonsOf(step: Step): ReturnType<typeof reasonOf>[] {
  return step.ours.log.filter(isWarning).map((line) => reasonOf(line, warnings, step));
}

function commitsOf({ log }: StatementResult): number {
  return log.filter((line) => line.startsWith('INFO Job committed')).length;
}

function hasWritten({ statement, ours, changes }: Step): boolean {
  const isSkipped = commitsOf(ours) === 0 && maySkip(statement) && !changes.some(isFile);
  return ours.error === undefined && isWrite(statement) && !isSkipped;
}

function bypassesDaemon(step: Step): boolean {
  const leftToHive = reasonsOf(step).filter((reason) => reason?.isLeftToHive === true).length;
  return hasWritten(step) && commitsOf(step.ours) + leftToHive < jobsOf(step.statement);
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

/** A generated query takes its ids from a range. An unreadable table still reports the rows of its readable partitions. */
function missingRows({ statement: { sql, save }, state, changes }: Step): string[] {
  // As in stock Spark, the session's listing of the table lacks a write by path, so only its files show it.
  const isByPath = save !== undefined && save.table === undefined;
  if (isByPath && changes.some((fact) => fact.startsWith(`after: file ${save.path}/`))) return [];
  const [, first = 0, end = 0] = /range\((\d+), (\d+)/.exec(sql ?? save?.query ?? '')?.map(Number) ?? [];
  const found = captured(afterRefresh(state), /^t (?:cannot be read, but has )?row \[(\d+)/);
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
  // A warning about a scan or about unchecked reads says nothing about how the write was committed.
  return line.startsWith('WARN ') && !line.includes('does not cover the scan') && !isUncheckedWarning(line);
}

/**
 * A DataFrame of a Hive table keeps its SerDe if the table gets another format. These two formats have a random sync
 * marker, so two runs of stock Spark find different line breaks in their files.
 */
function mayReadRandomBytes({ statements }: Program, frame: number, index: number): boolean {
  const hold = holdOf(statements, frame);
  const later = hold?.source === 'name' ? statements.slice(hold.at + 1, index + 1) : [];
  return later.some(({ sql = '' }) => /(stored as|fileformat) (sequencefile|rcfile)/.test(sql));
}
