// Compares Spark's default reads, which are consistent, with stock Spark's own listing in one application.
import { alignTable } from '../../test/support/stack.js';
import { releaseAt, thisCheckout } from '../lib/builds.js';
import { options } from '../lib/options.js';
import { report, say } from '../lib/report.js';
import { Sink } from '../lib/sink.js';
import { Application } from './application.js';
import { compareBusyTimes } from './busy-table.js';
import { timeOutages } from './outages.js';
import { compareHeaps, compareTimes } from './quiet-tables.js';

const chosen = options({
  cases: 'quiet,heap',
  partitions: 2_000,
  files: 200_000,
  slots: 16,
  rounds: 3,
  repeats: 7,
  queries: 100,
  release: '',
});
const cases: Readonly<Record<string, (ours: Application, release?: Application) => Promise<string[][]>>> = {
  quiet: (ours, release) => compareTimes(chosen, ours, release),
  heap: (ours) => compareHeaps(chosen, ours),
  busy: (ours) => compareBusyTimes(ours, chosen.queries),
  outages: timeOutages,
};
const measurements = chosen.cases.split(',').map((name) => {
  const measure = cases[name];
  if (measure === undefined)
    throw new Error(`--cases takes ${Object.keys(cases).join(', ')}, not '${name}'.`);
  return measure;
});

const sink = await Sink.start();
const applications: Application[] = [];
try {
  for (const build of [thisCheckout, ...(chosen.release === '' ? [] : [releaseAt(chosen.release)])])
    applications.push(await Application.start(sink, build, chosen.slots));
  const rows = [['', 'stock', 'default', 'ratio', 'added round trips', 'LISTs of stock', 'LISTs of default']];
  if (chosen.release !== '') rows[0]!.push(chosen.release, 'its stock', 'its LISTs');
  for (const measure of measurements) {
    if (rows.length > 1) say(alignTable(rows));
    rows.push(...(await measure(applications[0]!, applications[1])));
  }
  report(chosen.json, rows, {});
} finally {
  for (const application of applications) await application.stop();
  await sink.stop();
}
