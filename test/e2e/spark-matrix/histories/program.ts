// Translates a history into Python that uses the functions of steps.py.
import type { History, LateRow, OtherWriter, Rewrite, Step } from './history.js';
import type { Verdict } from './judge.js';
import { eventsOf } from './model.js';

/** An append by another application. If it has a key, an operator commits it. */
export interface OtherJob {
  ids: number[];
  key?: string | undefined;
}

/** A line of Python, or another application's job. */
export type Action = string | OtherJob;

const list = (ids: number[]): string => `[${ids.join(', ')}]`;

export function actionsOf(history: History, step: Step): Action[] {
  const rows = (ids: number[]): string => `${history.source}(${list(ids)})`;
  const key = 'key' in step ? `, key="${step.key}", key_in="${history.keyIn}"` : '';
  const appendBy = (by: OtherWriter, ids: number[]): Action[] =>
    by === 'application'
      ? [{ ids }, `add_partitions(${list(ids)})`]
      : [`with other_session(): append(${rows(ids)})`];
  const race = (late: LateRow | undefined): Action[] => (late ? appendBy(late.by, [late.id]) : []);

  switch (step.do) {
    case 'append':
      if (step.as === 'batch') return [`append_in_stream(${list(step.ids)}, "${step.key}")`];
      if (step.as === 'manual commit')
        return [{ ids: step.ids, key: step.key }, `add_partitions(${list(step.ids)})`];
      return step.by ? appendBy(step.by, step.ids) : [`append(${rows(step.ids)}${key})`];
    case 'overwrite': {
      const source = `files(${list(step.ids)}${step.isSourceNew ? ', is_new=True' : ''})`;
      if (!step.late) return [`overwrite(${source}, "${step.scope}")`];
      return [`frame = from_last_day(${source}, read())`, ...race(step.late), 'overwrite(frame, "days")'];
    }
    case 'rewrite':
      return [`frame = ${queryOf(step)}`, ...race(step.late), writeBack(step)];
    case 'recreate':
      return ['sql("drop table if exists {t}")', key ? `create_as(${rows(step.ids)}${key})` : 'create()'];
    default: {
      const partition = step.day === undefined ? '' : ` partition (day = ${step.day})`;
      const verb = step.do === 'truncate' ? 'truncate table {t}' : 'alter table {t} drop if exists';
      const line = `${step.isForGood ? 'with other_session(): ' : ''}sql("${verb}${partition}")`;
      // Spark refuses to truncate a partition that does not exist.
      return step.do === 'truncate' && partition ? [`add_partitions([${step.day}])`, line] : [line];
    }
  }
}

function queryOf({ query, via, day, removes = [] }: Rewrite): string {
  const operator = {
    compact: 'coalesce(1)',
    deduplicate: 'dropDuplicates()',
    filter: `where("id not in (${removes.join(', ')})")`,
  }[query];
  const frame = `read()${day === undefined ? '' : `.where("day = ${day}")`}.${operator}`;
  return {
    scan: frame,
    'temporary path': `load(save_aside(${frame}))`,
    'staging table': `staged(${frame})`,
    checkpoint: `${frame}.localCheckpoint()`,
    reinsertion: `staged(${frame})`,
    'moved files': frame,
  }[via];
}

function writeBack({ via, scope, keepsNewFiles, changesLayout }: Rewrite): string {
  if (via === 'reinsertion') return 'sql("truncate table {t}"); append(frame)';
  if (via === 'moved files') return 'copy = save_aside(frame); sql("truncate table {t}"); move_in(copy)';
  const options = [keepsNewFiles && ', keeps_new_files=True', changesLayout && ', changes_layout=True'];
  return `overwrite(frame, "${scope}"${options.filter(Boolean).join('')})`;
}

/** Prints a verdict with its program. */
export function formatVerdict({ reason, played, incident }: Verdict): string {
  const { kind, isPartitioned } = played.table;
  const lines = [`${reason}, in a ${isPartitioned ? 'partitioned' : 'flat'} ${kind} table:`];
  for (const [index, { step, driver, session }] of eventsOf(played)!.entries()) {
    const previous = incident?.past[index - 1];
    if (session !== previous?.session)
      lines.push(`# a new ${driver === previous?.driver ? 'session' : 'driver'}`);
    for (const action of actionsOf(played, step))
      lines.push(
        typeof action === 'string' ? action : `# another application appends ${JSON.stringify(action)}`,
      );
  }
  if (incident !== undefined) {
    const { missing, surplus, error, warnings } = incident;
    lines.push(`missing: ${list(missing)}, surplus: ${list(surplus)}`, error, ...warnings);
  }
  return [...lines.filter(Boolean), `As JSON: ${JSON.stringify(played)}`].join('\n  ');
}
