// Makes the history of a nightly job from a seed.
import { SeededRandom } from '../../../proof/seeded-random.js';
import {
  dayOf,
  daysOf,
  keyOf,
  type History,
  type LateRow,
  type Rewrite,
  type Step,
  type Table,
} from './history.js';
import { Model } from './model.js';

const maxDrivers = 3;
const lastDay = 3;
/** The rows of day 0, which no nightly append has. */
const base = [900, 910];

class Dice extends SeededRandom {
  pick<T>(...items: T[]): T {
    return items[this.below(items.length)] as T;
  }

  chance(probability: number): boolean {
    return this.fraction() < probability;
  }
}

/** What a task knows when it runs. */
interface Night {
  table: Table;
  today: number;
  /** The rows that the table holds. */
  rows: readonly number[];
  /** The rows of each batch that was loaded on an earlier night. */
  earlierBatches: number[];
  /** The rows of today's batch. */
  batch: number[];
  /** Returns an ID that no other row has. */
  newId: (day: number) => number;
}

/** A part of a job. It makes the same choices every night, because its dice have the same seed. */
type Task = (dice: Dice, night: Night) => Step[];

function scopeOf(dice: Dice, { kind, isPartitioned }: Table): 'table' | 'days' {
  return isPartitioned && (dice.chance(0.6) || kind === 'hive') ? 'days' : 'table';
}

function lateRow(dice: Dice, { newId }: Night, day: number): LateRow {
  return { id: newId(day), by: dice.pick('session', 'application') };
}

function rewrite(dice: Dice, { table }: Night, query: Rewrite['query'], vias: Rewrite['via'][]): Rewrite {
  const via = dice.pick(...vias);
  if (via === 'reinsertion' || via === 'moved files') return { do: 'rewrite', query, via, scope: 'table' };
  const mustBeDynamic = via === 'scan' && table.kind !== 'path';
  const scope = mustBeDynamic ? 'days' : scopeOf(dice, table);
  return { do: 'rewrite', query, via, scope, ...(scope === 'days' && dice.chance(0.3) && { day: 1 }) };
}

/** The ways to rewrite a table with an overwrite. */
function overwritingVias({ kind, isPartitioned }: Table): Rewrite['via'][] {
  const scans = kind === 'path' || isPartitioned ? (['scan', 'scan', 'scan'] as const) : [];
  return [...scans, 'temporary path', 'staging table', 'checkpoint'];
}

const loadBase: Task = (dice, { table }) => [{ do: 'overwrite', ids: base, scope: scopeOf(dice, table) }];

const recompute: Task = (dice, { table, earlierBatches }) => {
  const [scope, isSourceNew, isWhole] = [scopeOf(dice, table), dice.chance(0.2), dice.chance(0.5)];
  const ids = isWhole ? [...base, ...earlierBatches] : earlierBatches.filter((id) => dayOf(id) === 1);
  return [{ do: 'overwrite', ids, scope, ...(isSourceNew && { isSourceNew }) }];
};

const tidy: Task = (dice, night) => [
  rewrite(dice, night, dice.pick('compact', 'deduplicate'), overwritingVias(night.table)),
];

const filter: Task = (dice, night) => {
  const step = rewrite(dice, night, 'filter', overwritingVias(night.table));
  const isForGood = dice.chance(0.5);
  const removes = isForGood || step.scope === 'days' ? [101] : [101, 111];
  return [{ ...step, removes, ...(isForGood && { isForGood }) }];
};

const appendElsewhere: Task = (dice, night) => {
  const { id, by } = lateRow(dice, night, night.today);
  return [{ do: 'append', ids: [id], by }];
};

/** A rewrite that another writer's append overlaps. */
const race: Task = (dice, night) => {
  const step = rewrite(dice, night, dice.pick('compact', 'deduplicate'), overwritingVias(night.table));
  const late = lateRow(dice, night, dice.pick(1, ...daysOf(night.rows)));
  const keepsNewFiles = step.via === 'scan' && night.table.kind !== 'hive' && dice.chance(0.5);
  return [{ ...step, late, ...(keepsNewFiles && { keepsNewFiles }) }];
};

const changeLayout: Task = (dice, night) => [
  {
    do: 'rewrite',
    query: 'compact',
    via: 'scan',
    scope: 'table',
    changesLayout: true,
    ...(dice.chance(0.8) && { keepsNewFiles: true }),
    ...(dice.chance(0.8) && { late: lateRow(dice, night, dice.pick(1, ...daysOf(night.rows))) }),
  },
];

const incremental: Task = (dice, night) => {
  const day = Math.max(0, ...daysOf(night.rows));
  const late = lateRow(dice, night, day);
  const ids = [...night.rows.filter((id) => dayOf(id) === day), late.id];
  return [{ do: 'overwrite', ids, scope: 'days', late }];
};

const truncate: Task = (dice) => [
  { do: 'truncate' },
  ...dice.pick<Step[]>([], [], [{ do: 'append', ids: base }]),
];

const recreate: Task = (dice) => [
  dice.pick<Step>({ do: 'recreate', ids: [] }, { do: 'recreate', ids: base, key: 'base' }),
];

/** Loads all batches under today's key, as dbt does for a model with a key. */
const fullRefresh: Task = (dice, { today, earlierBatches, batch }) => {
  const load = { key: `day-${today}`, ids: [...new Set([...earlierBatches, ...batch])] };
  return dice.chance(0.75) ? [{ do: 'recreate', ...load }] : [{ do: 'truncate' }, { do: 'append', ...load }];
};

const copyBack: Task = (dice, night) => [
  rewrite(dice, night, dice.pick('compact', 'deduplicate'), ['reinsertion', 'moved files', 'moved files']),
];

const reloadElsewhere: Task = (dice, { earlierBatches }) => [
  { do: 'truncate' },
  {
    do: 'append',
    ids: dice.pick(base, [...base, ...earlierBatches]),
    by: dice.pick('session', 'application', 'application'),
  },
];

const deleteDay: Task = (dice, { today }) => [
  dice.pick<Step>(
    { do: 'drop partition', day: today },
    { do: 'drop partition', day: 1 },
    { do: 'truncate', day: today },
    { do: 'drop partition', day: 1, isForGood: true },
  ),
];

function maintenanceOf({ kind, isPartitioned }: Table): Task[] {
  const tasks = [loadBase, recompute, recompute, tidy, tidy, filter, appendElsewhere];
  if (kind === 'path') return [...tasks, race];
  tasks.push(truncate, truncate, recreate, fullRefresh, fullRefresh, fullRefresh, copyBack, reloadElsewhere);
  return isPartitioned ? [...tasks, deleteDay, deleteDay] : tasks;
}

/** These tasks come last, because a refusal or another layout ends a history. */
function endingsOf({ kind, isPartitioned }: Table): Task[] {
  return [race, race, ...(kind === 'path' ? [changeLayout] : []), ...(isPartitioned ? [incremental] : [])];
}

export function generate(seed: number, { hasHive = false } = {}): History {
  const dice = new Dice(Math.imul(seed, 0xc2b2ae35));
  const kind = dice.chance(0.4) ? 'path' : dice.chance(0.6) && hasHive ? 'hive' : 'source';
  const table: Table = { kind, isPartitioned: dice.chance(0.65) };
  const history: History = {
    table,
    isServer: dice.chance(0.3),
    source: dice.pick('files', 'values'),
    keyIn: kind === 'path' ? 'option' : dice.pick('session', 'session', 'session', 'hint'),
    runs: [],
  };

  // A batch may have a row of the next day, so that one key covers two partitions.
  const spills = dice.chance(0.2);
  // The input of a key may have grown since its first run.
  const grows = dice.chance(0.1);
  const batch = (day: number): number[] => [
    101 * day,
    101 * day + 10,
    ...(spills ? [101 * day + 1] : []),
    ...(grows && day < today ? [101 * day + 20] : []),
  ];
  const loaded = new Set<number>();
  const model = new Model(table);
  let today = dice.pick(1, 1, 2);
  let otherRows = 0;

  const add = (step: Step): void => {
    const { steps } = history.runs.at(-1)!;
    // A session's key covers one write per destination, so a second use would be a bug of the program.
    const isReused = keyOf(step) !== undefined && steps.some((other) => keyOf(other) === keyOf(step));
    if (!model.allows(step) || (isReused && history.keyIn === 'session' && !history.isServer)) return;
    model.apply(step);
    steps.push(step);
  };
  const maybe = (probability: number, tasks: Task[]): (() => void) => {
    const task: Task = dice.chance(probability) ? dice.pick(...tasks) : () => [];
    const taskSeed = dice.below(2 ** 32);
    return () => {
      const earlierBatches = [...loaded].filter((day) => day < Math.max(today, 2)).flatMap(batch);
      const newId = (day: number): number => 1000 + 10 * otherRows++ + day;
      const night = { table, today, rows: model.rows, earlierBatches, batch: batch(today), newId };
      task(new Dice(taskSeed), night).forEach(add);
    };
  };

  const [before, after] = [maybe(0.55, maintenanceOf(table)), maybe(0.15, maintenanceOf(table))];
  const window = dice.pick(1, 2, 2, 3);
  const runs = dice.pick(2, 2, 2, 3, 3, 4);
  for (let run = 0, driver = 0; run < runs; run++) {
    if (run > 0 && driver < maxDrivers - 1 && dice.chance(0.65)) driver++;
    if (run > 0 && today < lastDay && dice.chance(0.5)) today++;
    history.runs.push({ driver, steps: [] });
    // An operator's backfill or cleanup makes this night differ from the others.
    if (run > 0) maybe(0.45, maintenanceOf(table))();
    before();
    const crashes = run < runs - 1 && dice.chance(0.1);
    for (let day = Math.max(1, today - window + 1); day <= today - Number(crashes); day++) {
      add({ do: 'append', key: `day-${day}`, ids: batch(day) });
      loaded.add(day);
    }
    if (!crashes) after();
  }
  maybe(0.5, endingsOf(table))();
  return history;
}

/** Names each history by its seed. */
export function generateAll(seeds: number[], options: { hasHive?: boolean } = {}): Record<string, History> {
  return Object.fromEntries(seeds.map((seed) => [seed, generate(seed, options)]));
}
