// The refusals and the wrong rows that the manual admits. The judge accepts each only in a history of its shape.
import {
  clears,
  dayOf,
  daysOf,
  hasChangedRows,
  idsOf,
  keyOf,
  lateRowOf,
  type History,
  type Rewrite,
  type Step,
  type Table,
} from './history.js';
import type { Event } from './model.js';

/** A step that was refused or has left wrong rows. */
export interface Incident {
  table: Table;
  source: History['source'];
  past: Event[];
  now: Event;
  missing: number[];
  /** The doubled rows, and those that must not be there. */
  surplus: number[];
  error: string;
  /** What the step has logged about the table. */
  warnings: string[];
}

export interface Exception {
  /** A page of the manual, and words from the place that admits this case. */
  manual: [page: string, words: string];
  applies: (incident: Incident) => boolean;
}

/** What has happened to one day of a repeated keyed append. */
interface Repetition {
  day: number;
  /** The write that has last published rows of the key in this day. */
  published: Event;
  /** The deletions and rewrites of the day by the driver that published its rows, before it did so. */
  beforePublication: Step[];
  /** The deletions and rewrites of the day by this driver since then, from the last deletion on. */
  replacements: Event[];
  /** The writes that have filled the directory again since the first of those that is no compaction. */
  writes: Event[];
  /** Those of them whose key, if they have one, was not used before. */
  refills: Event[];
  /** Whether the day's directory has any rows. */
  hasRows: boolean;
  /** Whether this driver has emptied the day's directory or the whole table, which has rows again. */
  isFilledAgain: boolean;
}

function repetitions({ table, past, now }: Incident): Repetition[] {
  const key = keyOf(now.step);
  if (now.step.do !== 'append' || key === undefined) return [];
  const runs = past.filter(({ step }) => keyOf(step) === key);
  return daysOf(runs.flatMap(({ step }) => idsOf(step))).flatMap((day): Repetition[] => {
    const isInDirectory = (id: number): boolean => !table.isPartitioned || dayOf(id) === day;
    const publishes = ({ step, before, after }: Event): boolean =>
      after.some((id) => dayOf(id) === day && (step.do === 'recreate' || !before.includes(id)));
    const published = runs.findLast(publishes);
    if (published === undefined) return [];
    const at = past.indexOf(published);

    const deletes = ({ step }: Event): boolean => clears(step, day);
    const replaces = (event: Event): boolean => deletes(event) || rewrites(event, day);
    const inThisDriver = past.slice(at + 1).filter(({ driver }) => driver === now.driver);
    const since = inThisDriver.slice(Math.max(0, inThisDriver.findLastIndex(deletes)));
    const replacements = since.filter(replaces);
    const deletions = replacements.filter(({ step }) => !isCompaction(step));
    const isWhole = deletions.some(({ step }) => replacesTable(step));
    const isInEmptied = (id: number): boolean => isWhole || isInDirectory(id);
    const writes = since
      .slice(deletions.length === 0 ? Infinity : since.indexOf(deletions[0]!))
      .filter(({ step }) => idsOf(step).some(isInEmptied));
    return [
      {
        day,
        published,
        // A keyed CREATE TABLE AS SELECT follows the drop that is a part of its own step.
        beforePublication: past
          .slice(0, at + 1)
          .filter((event) => event.driver === published.driver && replaces(event))
          .map(({ step }) => step),
        replacements,
        writes,
        refills: writes.filter((event) => !isRepeated(event, past)),
        hasRows: now.before.some(isInDirectory),
        isFilledAgain: deletions.length > 0 && now.before.some(isInEmptied),
      },
    ];
  });
}

/** A dynamic overwrite replaces only the days of which it has read rows. */
function rewrites({ step, before }: Event, day: number): boolean {
  if (step.do !== 'rewrite') return false;
  return step.scope === 'table' || ((step.day ?? day) === day && daysOf(before).includes(day));
}

function isRepeated(event: Event, past: Event[]): boolean {
  const key = keyOf(event.step);
  return key !== undefined && past.find(({ step }) => keyOf(step) === key) !== event;
}

function isCreatedByOtherSession({ writes }: Repetition, { past, now }: Incident): boolean {
  return writes.some((it) => it.step.do === 'recreate' && isRepeated(it, past) && it.session !== now.session);
}

function replacesTable(step: Step): boolean {
  return 'scope' in step ? step.scope === 'table' : !('day' in step);
}

function keyInDoubt(test: (repetition: Repetition, incident: Incident) => boolean): Exception['applies'] {
  return (incident) =>
    incident.error.includes('KEY_IN_DOUBT') && repetitions(incident).some((it) => test(it, incident));
}

/** A directory that is still empty, or that was only compacted, is no reason for these refusals. */
function inDoubtAfterRefill(test: Parameters<typeof keyInDoubt>[0]): Exception['applies'] {
  return keyInDoubt((repetition, incident) => repetition.isFilledAgain && test(repetition, incident));
}

/** For a refusal whose reason is the first run of the key. */
function inDoubtAfter(test: (firstRun: Step) => boolean): Exception['applies'] {
  return ({ error, past, now }) => {
    const key = keyOf(now.step);
    const first = past.find(({ step }) => key !== undefined && keyOf(step) === key);
    return error.includes('KEY_IN_DOUBT') && first !== undefined && test(first.step);
  };
}

const keys = 'docs/reference/keys.md';
const commits = 'docs/reference/commits.md';
const upgrading = 'docs/tasks/upgrading.md';

/** Programs that a release ran correctly. Each differs only in its rows from one that got wrong rows there. */
export const listedRefusals: Record<string, Exception> = {
  'Filtered rewrite': {
    manual: [upgrading, '**Filtered rewrite**'],
    applies: inDoubtAfterRefill(
      ({ replacements, refills }, { source, past, now }) =>
        replacements.some(({ step }) => step.do === 'rewrite' && isFilteredOrCheckpointed(step)) ||
        refills.some(({ step }) => 'isSourceNew' in step) ||
        (source === 'values' && refills.some((refill) => mayBeCollectedRows(refill, past))) ||
        refills.some(
          ({ step, session }) => session !== now.session || ('by' in step && step.by === 'session'),
        ),
    ),
  },
  'Other files': {
    manual: [upgrading, '**Other files**'],
    applies: inDoubtAfterRefill(
      ({ replacements, refills }) =>
        replacements.some(({ step }) => step.do === 'rewrite' && step.via === 'moved files') ||
        refills.some(({ step }) => step.do === 'append' && step.by === 'application'),
    ),
  },
  'Overwrite, then append': {
    manual: [upgrading, '**Overwrite, then append**'],
    applies: inDoubtAfterRefill(
      ({ refills, beforePublication }) => refills.length > 0 && beforePublication.every(isCompaction),
    ),
  },
};

/** The programs that only 0.3.0 runs correctly. Every other refusal must be one that 0.3.0 has too. */
export const newRefusals: Record<string, Exception> = {
  'Recreated table': {
    manual: [upgrading, '**Recreated table**'],
    applies: inDoubtAfterRefill(isCreatedByOtherSession),
  },
};

/** Every other deletion or rewrite is a deleting statement in the words of the manual. */
function isCompaction(step: Step): boolean {
  return step.do === 'rewrite' && step.via !== 'moved files' && !isFilteredOrCheckpointed(step);
}

/** A driver that has read the table could have put its rows into the text of a later statement. */
function mayBeCollectedRows(refill: Event, past: Event[]): boolean {
  const earlier = past.slice(0, past.indexOf(refill)).filter(({ driver }) => driver === refill.driver);
  return refill.step.do !== 'overwrite' && earlier.some(({ step }) => step.do === 'rewrite');
}

function isFilteredOrCheckpointed({ query, via, day }: Rewrite): boolean {
  // The copy of a single day is made with a filter too.
  return query === 'filter' || via === 'checkpoint' || (day !== undefined && via !== 'scan');
}

/** Refusals that the README's guarantees promise, so no release needs to be asked. */
export const promisedRefusals: Record<string, Exception> = {
  'an earlier driver has emptied the directory': {
    manual: [keys, 'has no data file any more'],
    applies: keyInDoubt(({ hasRows, replacements }) => !hasRows && replacements.length === 0),
  },
  'the first run was a different write': {
    manual: [keys, 'The first run was a different write'],
    applies: inDoubtAfter((first) => first.do === 'append' && first.as === 'batch'),
  },
  'an operator committed the first run': {
    manual: [keys, 'An operator committed the first run'],
    applies: inDoubtAfter((first) => first.do === 'append' && first.as === 'manual commit'),
  },
  'the first run had no data': {
    manual: [keys, 'used up its key without data'],
    applies: inDoubtAfter((first) => idsOf(first).length === 0),
  },
  'the rewrite would lose an append': {
    manual: [commits, 'A data file has appeared since the read'],
    applies: ({ now: { step }, error }) =>
      error.includes('STALE_READ') &&
      step.do === 'rewrite' &&
      step.late !== undefined &&
      (step.day ?? dayOf(step.late.id)) === dayOf(step.late.id) &&
      (!step.keepsNewFiles || step.changesLayout === true),
  },
};

function isOnly(wrong: number[], allowed: readonly number[], others: number[]): boolean {
  return others.length === 0 && wrong.every((id) => allowed.includes(id));
}

/** Whether no row is surplus, and each missing row is one of the write's own whose day passes the test. */
function losesOnly(incident: Incident, test: (repetition: Repetition, id: number) => boolean): boolean {
  const { missing, surplus, now } = incident;
  const days = repetitions(incident);
  return (
    isOnly(missing, idsOf(now.step), surplus) &&
    missing.every((id) => days.some((it) => it.day === dayOf(id) && test(it, id)))
  );
}

/** Whether the write is skipped in this day, because its directory has rows and this driver has deleted none. */
function isSkipped({ hasRows, replacements }: Repetition): boolean {
  return hasRows && replacements.every(({ step }) => step.do === 'rewrite' && step.query !== 'filter');
}

/**
 * 0.2.0 refuses every used key after a deduplication, even if the key's rows are unchanged. 0.3.0 skips that correct
 * program, and so must this release. A skipped write has no rows by which the daemon could tell the two apart.
 */
export function isSkippedAfterDeduplication(incident: Incident): boolean {
  const deduplicates = ({ step }: Event): boolean => step.do === 'rewrite' && step.query === 'deduplicate';
  return (
    incident.missing.length > 0 &&
    losesOnly(incident, (it) => isSkipped(it) && it.replacements.some(deduplicates))
  );
}

export const wrongRows: Record<string, Exception> = {
  'Unseen deletion': {
    manual: [keys, '**Unseen deletion**'],
    applies: (incident) =>
      losesOnly(
        incident,
        (it, id) =>
          isSkipped(it) && idsOf(it.published.step).includes(id) && !incident.now.before.includes(id),
      ),
  },
  'Changed rows': {
    manual: [keys, '**Changed rows**'],
    applies(incident) {
      const { past, now, missing, surplus } = incident;
      const steps = past.map(({ step }) => step);
      // The rows of a full refresh that runs twice do not change, so no release is asked about its silence.
      const isWarned = incident.warnings.some((warning) => warning.includes('twice'));
      const hasDoubled = ({ step }: Event): boolean =>
        ((isWarned && keyOf(step) !== keyOf(now.step)) || hasChangedRows(step, steps)) &&
        idsOf(step).some((id) => surplus.includes(id));
      return (
        // An unseen deletion may have taken the key's other rows too.
        (hasChangedRows(now.step, steps) &&
          losesOnly(incident, (it, id) => isSkipped(it) && !now.before.includes(id))) ||
        (isOnly(surplus, idsOf(now.step), missing) &&
          repetitions(incident).some(
            (it) =>
              !isCreatedByOtherSession(it, incident) &&
              it.writes.some((write) => isRepeated(write, past) && hasDoubled(write)),
          ))
      );
    },
  },
  'Overlapping reload': {
    manual: [keys, '**Overlapping reload**'],
    applies: (incident) =>
      isOnly(incident.surplus, idsOf(incident.now.step), incident.missing) &&
      incident.warnings.some((warning) => warning.includes('twice')) &&
      repetitions(incident).some(
        ({ beforePublication, refills }) =>
          !beforePublication.every(isCompaction) &&
          refills.some((refill) => idsOf(refill.step).some((id) => incident.surplus.includes(id))),
      ),
  },
  'Late retry': {
    manual: [keys, '**Late retry**'],
    applies: (incident) =>
      isOnly(incident.surplus, idsOf(incident.now.step), incident.missing) &&
      incident.surplus.every((id) => !incident.now.after.includes(id)) &&
      incident.warnings.some((warning) => warning.includes('another session')) &&
      repetitions(incident).some(({ replacements }) =>
        replacements.some(({ step }) => step.do === 'drop partition' && step.isForGood),
      ),
  },
  'Unchecked rewrite': {
    manual: ['docs/reference/spark.md', 'It is **not checked**'],
    applies: ({ table, now: { step }, missing, surplus, warnings }) =>
      step.do === 'rewrite' &&
      (step.via !== 'scan' || table.kind === 'hive') &&
      isOnly(missing, [lateRowOf(step)?.id ?? NaN], surplus) &&
      warnings.some((warning) => warning.includes('not checked')),
  },
};
