import type { Scenario } from '../stage.js';
import { sharedTable, type TableJob } from './shared-table.js';

const old = ['out/day=1/old', 'out/day=2/hour=1/old', 'out/day=3/old'];

/** It has no rows for the second day. */
const backfill: TableJob = {
  token: 'backfill',
  mode: 'replace',
  files: ['day=1/new'],
  directories: ['out/day=1', 'out/day=2'],
  options: { conflictScope: 'named', replacePartitions: ['day=1', 'day=2'] },
};

export const namedPartitionScenarios: readonly Scenario[] = [
  sharedTable({
    name: 'named partitions, an append inside',
    about: 'an append to a day that the backfill empties is kept whole or deleted whole',
    old,
    // The append publishes in two waves, and the backfill arrives between them.
    completeMs: 2_000,
    jobs: [
      backfill,
      { token: 'append', mode: 'append', files: Array.from('1234', (n) => `day=2/hour=1/${n}`) },
    ],
    commit: ({ world }, named, append) =>
      Promise.all([append.commit(), world.pass(3_000).then(() => named.commit())]),
  }),
  sharedTable({
    name: 'named partitions, an append outside',
    about: 'the other days keep their old and their new rows, and the emptied one keeps a directory',
    old,
    jobs: [
      { ...backfill, options: { ...backfill.options, keepPartitionDirectories: true } },
      { token: 'append', mode: 'append', files: ['day=3/a', 'day=10/a'] },
    ],
  }),
];
