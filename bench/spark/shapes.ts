import { sampleJob, type Job } from './job.js';
import { jobOf } from './store-sales.js';

export interface Shape {
  readonly title: string;
  readonly job: Job;
  /** Creates the table in which the job replaces partitions. Without it, each write gets an empty directory. */
  readonly existing?: Job;
  /** A smaller shape that runs the same code, for the writes that are not timed. */
  readonly warmUp?: Shape;
}

const days = 300;
const factTable = jobOf({ from: 0, to: days, revision: 0 }, days);
const large: Shape = { title: '4 files of 128 MiB', job: sampleJob(4, 128) };

const shapes: Readonly<Record<string, Shape>> = {
  table: { title: `fact table, ${days} partitions`, job: factTable },
  medium: { title: '40 files of 4 MiB', job: sampleJob(40, 4) },
  sizable: { title: '16 files of 32 MiB', job: sampleJob(16, 32) },
  large,
  huge: { title: '2 files of 1 GiB', job: sampleJob(2, 1024), warmUp: large },
  single: { title: 'one file of 1 GiB', job: sampleJob(1, 1024), warmUp: large },
  tiny: { title: 'one tiny file', job: sampleJob(1) },
  small: { title: '2 files of 1 MiB', job: sampleJob(2, 1) },
  overwrite: {
    title: `dynamic overwrite, 100 of ${days} partitions`,
    job: jobOf({ from: 0, to: 100, revision: 1 }, days),
    existing: factTable,
  },
};

export function shapeOf(name: string): Shape {
  const found = shapes[name];
  if (found === undefined)
    throw new Error(`--shapes takes ${Object.keys(shapes).join(', ')}, not '${name}'.`);
  return found;
}
