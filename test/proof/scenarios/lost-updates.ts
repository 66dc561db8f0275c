import { ReadFiles } from '../../../src/core/job/read-files.js';
import type { DriverOptions } from '../driver.js';
import { expectRows, runOnce, untilSuccess } from '../rerunning-users.js';
import type { Scenario, Stage } from '../stage.js';
import { bucket } from '../world.js';
import { readyJob } from './dead-job-support.js';

interface Listing {
  readonly rows: readonly string[];
  readonly options: Omit<DriverOptions, 'token'>;
}

/** Reads the whole table for an overwrite. */
function readTable({ world }: Stage, keepsNewFiles: boolean): Listing {
  const files = [...world.raw.entries(bucket)]
    .filter(([key]) => /^out\/[a-z]/.test(key))
    .map(([key, { body, etag }]) => ({ name: key.slice('out/'.length), sizeBytes: body.length, etag }));
  const readFiles = new ReadFiles(keepsNewFiles);
  readFiles.add({ scheme: 's3', bucket, key: 'out' }, 'tree', files);
  const rows = files.map(({ name }) => name.charAt(0));
  return { rows, options: { options: { conflictMode: 'replace' }, readFiles } };
}

interface Rewrite extends Pick<Scenario, 'name' | 'about'> {
  readonly old: readonly string[];
  readonly keepsNewFiles: boolean;
  /** The job that commits between the first run's read and its commit. */
  readonly other: { readonly conflictMode: 'append' | 'replace'; readonly files: readonly string[] };
  /** A row that the user adds unless the table has it. */
  readonly adds?: string;
  readonly rows: readonly string[];
  /** How many runs must fail with STALE_READ if no fault is injected. */
  readonly staleReads: number;
}

/** A user who reads the table and overwrites it, until a run succeeds. */
function rewrite({ old, keepsNewFiles, other, adds, rows, staleReads, ...scenario }: Rewrite): Scenario {
  const firstReads = new WeakMap<Stage, Listing>();
  return {
    ...scenario,
    async prepare(stage) {
      for (const name of old) await stage.checks.addForeignObject(`out/${name}`, true);
      firstReads.set(stage, readTable(stage, keepsNewFiles));
      const options = { conflictMode: other.conflictMode };
      await (await readyJob(stage, { token: 'other', options }, [...other.files])).commit();
    },
    async run(stage) {
      await untilSuccess(stage, rows, () => {
        const read = firstReads.get(stage) ?? readTable(stage, keepsNewFiles);
        firstReads.delete(stage);
        const added = adds === undefined || read.rows.includes(adds) ? [] : [adds];
        return runOnce(stage, read.options, [...read.rows, ...added]);
      });
      const stale = stage.drivers.filter(({ failure }) => failure?.reason === 'STALE_READ').length;
      if (stage.world.injector.triggered.length === 0 && stale !== staleReads)
        stage.checks.violate(`${stale} runs failed with STALE_READ instead of ${staleReads}`);
    },
  };
}

const append = { conflictMode: 'append', files: ['b-new'] } as const;

export const lostUpdateScenarios: readonly Scenario[] = [
  rewrite({
    name: 'lost update, a new file',
    about: 'an append commits between the read and the commit of a compaction',
    old: ['a-old'],
    keepsNewFiles: false,
    other: append,
    rows: ['a', 'b'],
    staleReads: 1,
  }),
  rewrite({
    name: 'lost update, a kept file',
    about: 'a compaction keeps the file of an append that it has not read',
    old: ['a-old'],
    keepsNewFiles: true,
    other: append,
    rows: ['a', 'b'],
    staleReads: 0,
  }),
  rewrite({
    name: 'lost update, a file is gone',
    about: 'two compactions that keep new files have read the same file',
    old: ['a-old'],
    keepsNewFiles: true,
    other: { conflictMode: 'replace', files: ['a-new'] },
    rows: ['a'],
    staleReads: 1,
  }),
  rewrite({
    name: 'lost update, a changed file',
    about: 'another job corrects a file that a compaction has read',
    old: ['a-old'],
    keepsNewFiles: true,
    other: { conflictMode: 'append', files: ['a-old'] },
    rows: ['a'],
    staleReads: 1,
  }),
  rewrite({
    name: 'lost update, an empty table',
    about: 'two runs of one merge that keeps new files have both read the table as empty',
    old: [],
    keepsNewFiles: true,
    other: append,
    adds: 'b',
    rows: ['b'],
    staleReads: 1,
  }),
  {
    name: 'lost update, an append during the commit',
    about: 'an append and a compaction that keeps new files commit at the same time',
    isRace: true,
    repairs: true,
    async prepare(stage) {
      stage.daemons(2);
      await stage.checks.addForeignObject('out/a-old', true);
      await readyJob(stage, { ...readTable(stage, true).options, token: 'compaction', daemon: 0 }, ['a-new']);
      await readyJob(stage, { token: 'append', daemon: 1 }, ['b-new']);
    },
    run: raceToCommit,
    check(stage) {
      const [compaction, appended] = stage.drivers.map(({ told }) => told === 'committed');
      if (compaction === true && appended === true) expectRows(stage, ['a', 'b'], 'after both commits');
      else if (stage.world.injector.triggered.length === 0) stage.checks.violate('a commit has failed');
    },
  },
  {
    name: 'lost update, a counter',
    about: 'two appends have read one file, and write it back at the same time',
    isRace: true,
    repairs: true,
    async prepare(stage) {
      stage.daemons(2);
      await stage.checks.addForeignObject('out/n', true);
      for (const daemon of [0, 1])
        await readyJob(
          stage,
          { ...readTable(stage, false).options, options: {}, token: `job-${daemon}`, daemon },
          ['n'],
        );
    },
    run: raceToCommit,
    check({ drivers, checks }) {
      if (drivers.every(({ told }) => told === 'committed')) checks.violate('both increments were committed');
    },
  },
];

async function raceToCommit(stage: Stage): Promise<void> {
  await Promise.all(
    stage.drivers.map(async (driver) => {
      await stage.moments(20);
      await driver.commit();
      if (driver.told === 'failed') await driver.abort();
    }),
  );
}
