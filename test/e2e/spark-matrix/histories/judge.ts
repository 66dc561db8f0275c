// Compares what a build does in a history with the model, and its refusals with earlier releases.
import {
  isSkippedAfterDeduplication,
  listedRefusals,
  newRefusals,
  promisedRefusals,
  wrongRows,
  type Exception,
  type Incident,
} from './exceptions.js';
import { hasChangedRows, lateRowOf, withSteps, type History } from './history.js';
import { eventsOf, type Event } from './model.js';

/** The table and the driver's log after one step. */
export interface Observation {
  rows: number[];
  warnings: string[];
  error?: string;
}

/** A build of Commitbridge. It plays each history on a new table, and only as far as it is asked to. */
export interface Player {
  readonly name: string;
  play(history: History): AsyncIterable<Observation>;
}

export interface Verdict {
  kind: 'right' | 'admitted' | 'refused' | 'fault';
  /** The same for all verdicts of one sort. */
  reason: string;
  /** The history up to the step that has ended it. */
  played: History;
  incident?: Incident;
  /** What the build has done in each of those steps. */
  observed: Observation[];
}

/** The releases with which a build is compared. Each plays only the histories that need its result. */
export interface Releases {
  /** A refusal that the manual does not list is a fault if one of these runs the history correctly. */
  all: Player[];
  /** So is a listed refusal if one of these does, unless the manual calls that refusal new. */
  withListedRefusals: Player[];
  /** If a key's rows change, wrong rows without a warning are a fault if one of these does better. */
  withOwnDeletions: Player[];
}

export async function judge(history: History, build: Player, releases: Releases): Promise<Verdict> {
  const observed: Observation[] = [];
  const incident = await firstIncident(history, build, observed);
  if (incident === undefined) return { kind: 'right', reason: 'each row once', played: history, observed };
  const played = withSteps(history, (_, index) => index <= incident.past.length);
  const judgeIncident = incident.error === '' ? judgeWrongRows : judgeRefusal;
  const [kind, reason] = await judgeIncident(incident, played, releases);
  return { kind, reason, played, incident, observed };
}

type Ruling = [kind: Verdict['kind'], reason: string];

function find(exceptions: Record<string, Exception>, incident: Incident): string | undefined {
  return Object.keys(exceptions).find((name) => exceptions[name]!.applies(incident));
}

async function judgeWrongRows(incident: Incident, played: History, releases: Releases): Promise<Ruling> {
  const harm = incident.missing.length > 0 ? 'lost rows' : 'surplus rows';
  const admitted = find(wrongRows, incident);
  if (admitted === undefined) return ['fault', harm];
  const steps = played.runs.flatMap((run) => run.steps);
  if (isSilent(incident) && steps.some((step) => hasChangedRows(step, steps))) {
    for (const release of releases.withOwnDeletions) {
      const its = await firstIncident(played, release);
      if (its?.error.includes('KEY_IN_DOUBT') && isSkippedAfterDeduplication(incident)) continue;
      // A release that fails at an earlier step shows nothing about this one.
      if (its === undefined || (its.past.length === incident.past.length && !isSilent(its)))
        return ['fault', `${harm} without a warning, unlike in ${release.name}`];
    }
  }
  return ['admitted', admitted];
}

/** The line that a write was skipped does not say that rows may be wrong. */
function isSilent({ error, warnings }: Incident): boolean {
  return error === '' && !warnings.some((line) => /twice|another session|not checked/.test(line));
}

async function judgeRefusal(incident: Incident, played: History, releases: Releases): Promise<Ruling> {
  const refusal = /KEY_IN_DOUBT|STALE_READ/.exec(incident.error)?.[0];
  if (refusal === undefined) return ['fault', 'an error that is no refusal'];
  if (hasWrongRows(incident)) return ['fault', 'a refusal that has changed the table'];
  const promised = find({ ...promisedRefusals, ...newRefusals }, incident);
  if (promised !== undefined) return ['refused', promised];
  const listed = find(listedRefusals, incident);
  for (const release of listed === undefined ? releases.all : releases.withListedRefusals) {
    if ((await firstIncident(played, release)) === undefined)
      return ['fault', `${refusal} in a program that ${release.name} runs correctly`];
  }
  return ['refused', listed ?? 'no release runs the program correctly'];
}

/** Plays a history until a step fails or leaves wrong rows. The model cannot follow it any further. */
async function firstIncident(
  history: History,
  player: Player,
  observed: Observation[] = [],
): Promise<Incident | undefined> {
  const events = eventsOf(history);
  if (events === undefined) throw new Error(`The model does not allow ${JSON.stringify(history)}`);
  let played = 0;
  for await (const observation of player.play(history)) {
    observed.push(observation);
    const { rows, warnings, error = '' } = observation;
    const past = events.slice(0, played);
    const now = events[played++]!;
    const expected = error === '' ? now.after : rowsAfterRefusal(now);
    const incident: Incident = {
      table: history.table,
      source: history.source,
      past,
      now,
      missing: expected.filter((id) => !rows.includes(id)),
      surplus: rows.filter((id, index) => !expected.includes(id) || rows.indexOf(id) < index),
      error,
      warnings,
    };
    if (error !== '' || hasWrongRows(incident)) return incident;
  }
  if (played < events.length) throw new Error(`${player.name} has played only ${played} steps`);
  return undefined;
}

function rowsAfterRefusal({ step, before }: Event): readonly number[] {
  const late = lateRowOf(step);
  return late === undefined ? before : [...before, late.id];
}

function hasWrongRows({ missing, surplus }: Incident): boolean {
  return missing.length + surplus.length > 0;
}

/** Removes the steps that a fault does not need. */
export async function shrink(
  fault: Verdict,
  judgeOf: (history: History) => Promise<Verdict>,
): Promise<Verdict> {
  let smallest = fault;
  for (let index = fault.incident!.past.length - 1; index >= 0; index--) {
    const candidate = withSteps(smallest.played, (_, other) => other !== index);
    if (index >= smallest.incident!.past.length || eventsOf(candidate) === undefined) continue;
    const verdict = await judgeOf(candidate);
    if (verdict.reason === fault.reason) smallest = verdict;
  }
  return smallest;
}
