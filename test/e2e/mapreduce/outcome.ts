import { setTimeout as sleep } from 'node:timers/promises';
import { pollingMs } from '../../support/patience.js';
import { fileOutputCommitter, type Conf, type Stage } from './stage.js';

const committers = { ours: {}, 'FileOutputCommitter v1': fileOutputCommitter } as const;
export type Committer = keyof typeof committers;

/** The outcome of a job with an injected failure. */
export interface Outcome {
  readonly result: 'succeeded' | 'failed';
  /** `one copy`, `none`, or a count of the rows that were found. */
  readonly output: string;
  readonly success: boolean;
  readonly left: readonly string[];
}

export interface Incident {
  readonly committer: Committer;
  readonly directory: string;
  /** The number of rows that the job writes. */
  readonly rows: number;
}

/** Returns what a reader finds after the job and its background cleanup have ended. */
export async function outcomeOf(
  stage: Stage,
  { committer, directory, rows }: Incident,
  exitCode: number | null,
): Promise<Outcome> {
  return {
    result: exitCode === 0 ? 'succeeded' : 'failed',
    output: describeRows(await stage.rows(directory), rows),
    success: (await stage.files(directory)).includes('_SUCCESS'),
    left: await leftoversAfterCleanup(stage, directory, committer),
  };
}

export function confOf(committer: Committer): Conf {
  return committers[committer];
}

function describeRows(rows: readonly number[], expected: number): string {
  if (rows.length === 0) return 'none';
  const distinct = new Set(rows).size;
  if (distinct !== rows.length) return `${rows.length} rows, ${distinct} distinct`;
  return rows.length === expected ? 'one copy' : `${rows.length} of ${expected} rows`;
}

/** Waits for Commitbridge's background cleanup and returns the leftovers. Hadoop's committer has no such cleanup. */
async function leftoversAfterCleanup(
  stage: Stage,
  directory: string,
  committer: Committer,
): Promise<string[]> {
  for (const deadline = Date.now() + (committer === 'ours' ? pollingMs : 0); ;) {
    const left = await stage.left(directory);
    if (left.length === 0 || Date.now() > deadline) return left;
    await sleep(500);
  }
}
