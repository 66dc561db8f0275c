// Compares the daemon's live heap after few and after many ended jobs.
import { setTimeout as sleep } from 'node:timers/promises';
import { eachLimit } from '../../src/app/support/map-limit.js';
import { Daemon } from '../../test/support/daemon/daemon.js';
import { DaemonClient } from '../../test/support/memory-daemon/client.js';
import { prepareJob } from '../lib/job.js';
import { options } from '../lib/options.js';
import { report, rounded, say } from '../lib/report.js';
import { Sink } from '../lib/sink.js';

const bucket = 'bench';
const { few, many, json } = options({ few: 2_000, many: 20_000 });
const jobsAtOnce = 4;

const sink = await Sink.start();
const nodeArgs = ['--expose-gc', '--import', new URL('report-heap.mjs', import.meta.url).href];
const config = { cleanup: { interval: '0s' } };
const daemon = await Daemon.start({ store: sink.access, bucket, nodeArgs, config });
const client = new DaemonClient(daemon.endpoint);
let measurements = 0;
try {
  const before = await heapAfterJobs(0, few);
  const after = await heapAfterJobs(few, many);
  const [ratio, bytesPerJob] = [rounded(after / before), Math.round((after - before) / (many - few))];
  const rows = [
    [`MB after ${few} jobs`, `MB after ${many} jobs`, 'ratio', 'bytes per further job'],
    [rounded(before / 1e6), rounded(after / 1e6), ratio, bytesPerJob].map(String),
  ];
  report(json, rows, { few, many, ratio, bytes_per_job: bytesPerJob });
} finally {
  client.close();
  await daemon.stop();
  await sink.stop();
}

/** Each job has a table of its own. One job in ten is aborted before it writes a file. */
async function heapAfterJobs(from: number, to: number): Promise<number> {
  const numbers = Array.from({ length: to - from }, (_, index) => from + index);
  await eachLimit(numbers, jobsAtOnce, async (number) => {
    const files = number % 10 === 0 ? 0 : 1;
    const destination = `s3a://${bucket}/table-${number}`;
    const job = await prepareJob(client, { token: `job-${number}`, destination, files, tasks: files });
    await (files === 0 ? client.abortJob({ job }) : client.commitJob({ job }));
    if ((number + 1) % 2_000 === 0) say(`${number + 1} jobs have ended.`);
  });
  await sink.quiet(2_000);
  const line = new RegExp(`heap ${++measurements}: (\\d+)\n`);
  process.kill(daemon.pid, 'SIGUSR2');
  while (!line.test(daemon.log)) await sleep(50);
  return Number(line.exec(daemon.log)?.[1]);
}
