// npm run bench:mapreduce: TeraGen and TeraSort with each committer, on a simulated S3 and a simulated OSS.
import { loadavg } from 'node:os';
import { defaultHadoop } from '../../test/support/hadoop/index.js';
import { options } from '../lib/options.js';
import { median, report, rounded, say } from '../lib/report.js';
import { isSlow } from '../spark/committers.js';
import { TeraJobs } from './jobs.js';
import { jobNames, ours, tableOf, type Contender, type Result, type StoreName } from './table.js';

const chosen = options({
  files: 40,
  rows: 40_000,
  slots: 4,
  's3-peers': 'magic,foc_v2,foc_v1',
  'oss-peers': 'foc_v2,foc_v1',
  rounds: 3,
  'slow-rounds': 1,
});
const contenders = [...contendersOn('S3', chosen['s3-peers']), ...contendersOn('OSS', chosen['oss-peers'])];
const results = jobNames.flatMap((job) =>
  contenders.map((contender): Result => ({ job, ...contender, runs: [] })),
);
const loads: number[] = [];

const jobs = await TeraJobs.start(chosen);
try {
  say('The jobs first run without latency, to warm up the JIT compiler.');
  for (const store of new Set(contenders.map((contender) => contender.store))) await jobs.writeInput(store);
  // FileOutputCommitter has already written the input.
  for (const result of results) if (!isSlow(result.committer)) await jobs.run(result.job, result);
  for (const store of Object.values(jobs.stores)) await store.slowDown();
  for (let round = 0; round < chosen.rounds; round++) await runRound(round);
  const load_average = rounded(median(loads), 1);
  report(chosen.json, tableOf(results), { hadoop: defaultHadoop, options: chosen, load_average, results });
} finally {
  await jobs.stop();
}

/** An empty list of peers leaves the store out. */
function contendersOn(store: StoreName, peers: string): Contender[] {
  return peers === '' ? [] : [ours, ...peers.split(',')].map((committer) => ({ store, committer }));
}

async function runRound(round: number): Promise<void> {
  const due = results.filter(({ committer }) => !isSlow(committer) || round < chosen['slow-rounds']);
  // The order alternates, so that a change of the machine's load favours no committer.
  for (const result of round % 2 === 0 ? due : due.toReversed()) {
    const { job, store, committer } = result;
    const run = await jobs.run(job, result);
    result.runs.push(run);
    loads.push(loadavg()[0] ?? NaN);
    say(`Round ${round + 1}, ${job} on ${store}, ${committer}: ${run.job_s} s, window ${run.window_s} s`);
  }
}
