import { setTimeout as sleep } from 'node:timers/promises';
import { Daemon } from '../../test/support/daemon/daemon.js';
import { DaemonClient } from '../../test/support/memory-daemon/client.js';
import type * as wire from '../../test/support/memory-daemon/wire.js';
import { cpuProfile } from '../lib/cpu-profile.js';
import { prepareJob } from '../lib/job.js';
import { options } from '../lib/options.js';
import { median, quantile, report, rounded, say } from '../lib/report.js';
import { Sink } from '../lib/sink.js';

/** Measures the latency of other jobs' small calls while a large job commits. */

const bucket = 'bench';
const calls = ['setupTask', 'openFile'] as const;
type Times = Readonly<Record<(typeof calls)[number], { readonly p50: number; readonly p99: number }>>;

const chosen = options({
  files: 20_000,
  concurrency: 256,
  'latency-ms': 30,
  rounds: 3,
  records: 'listed',
  /** The value of `limits.commitRateBesideCalls`. 0 means no limit. */
  rate: 0,
  'cpu-prof': '',
});
const { files, concurrency, rounds, records, rate } = chosen;
if (records !== 'listed' && records !== 'handed-over')
  throw new Error(`--records takes listed or handed-over, not '${records}'.`);
/** Each pendingset lists 100 files, so this keeps a message below 1 MiB. */
const pendingsetsInBatch = 20;

const sink = await Sink.start();
const daemon = await Daemon.start({
  store: sink.access,
  bucket,
  config: {
    store: { maxConnections: concurrency },
    limits: { completeConcurrency: concurrency, ...(rate > 0 && { commitRateBesideCalls: rate }) },
  },
  nodeArgs: cpuProfile(chosen['cpu-prof']),
});
const client = new DaemonClient(daemon.endpoint);
try {
  const idle: Times[] = [];
  const beside: Times[] = [];
  const commitMs: number[] = [];
  for (let round = 0; round < rounds; round++) {
    await sink.set({ latency_ms: 0 });
    const destination = `s3a://${bucket}/large-${round}`;
    const pendingsets = records === 'listed' ? undefined : [];
    const large = await prepareJob(client, {
      pendingsets,
      token: `large-${round}`,
      destination,
      files,
      tasks: files / 100,
    });
    await sink.set({ latency_ms: chosen['latency-ms'] });
    await callUntil(`warm-up-${round}`, sleep(1_000));
    const started = performance.now();
    beside.push(await callUntil(`beside-${round}`, commit(large, pendingsets)));
    commitMs.push(performance.now() - started);
    await sink.quiet(1_500);
    // Measure the idle daemon for as long as the commit took, so that both samples have a similar size.
    idle.push(await callUntil(`idle-${round}`, sleep(commitMs[round])));
    say(`round ${round + 1} of ${rounds}: ${JSON.stringify({ idle: idle[round], beside: beside[round] })}`);
  }
  const of = (times: readonly Times[], call: keyof Times, p: 'p50' | 'p99'): number =>
    rounded(median(times.map((each) => each[call][p])), 1);
  const figures = calls.map((call) => {
    const p50 = [of(idle, call, 'p50'), of(beside, call, 'p50')] as const;
    const p99 = [of(idle, call, 'p99'), of(beside, call, 'p99')] as const;
    return { call, p50, p99, ratio: rounded(p99[1] / p99[0], 2) };
  });
  say(
    `${files} files, ${concurrency} at a time; ${chosen['latency-ms']} ms per request; median of ${rounds}`,
  );
  report(
    chosen.json,
    [
      ['ms', 'idle p50', 'p50 during the commit', 'idle p99', 'p99 during the commit', 'p99 ratio'],
      ...figures.map(({ call, p50, p99, ratio }) => [call, ...[...p50, ...p99, ratio].map(String)]),
    ],
    { n: files, c: concurrency, records, commit_s: rounded(median(commitMs) / 1_000), calls: figures },
  );
} finally {
  client.close();
  await daemon.stop();
  await sink.stop();
}

function commit(job: wire.JobRef, pendingsets: readonly Buffer[] | undefined): Promise<unknown> {
  if (pendingsets === undefined) return client.commitJob({ job });
  const batches = Array.from({ length: Math.ceil(pendingsets.length / pendingsetsInBatch) }, (_, batch) =>
    pendingsets.slice(batch * pendingsetsInBatch, (batch + 1) * pendingsetsInBatch),
  );
  return client.commitJobWithPendingsets(job, batches);
}

/** Sets up one task after another and opens one file in each, until `end` settles. */
async function callUntil(token: string, end: Promise<unknown>): Promise<Times> {
  const destination = `s3a://${bucket}/${token}`;
  const job = { tokens: [token], jobAttempt: 0, destination };
  await client.setupJob({ job, setupId: token, protocolVersion: 1 });
  let isOver = false;
  const over = end.finally(() => (isOver = true));
  const times = { setupTask: [] as number[], openFile: [] as number[] };
  for (let task = 0; !isOver; task++) {
    const attempt = { task: `m-${String(task).padStart(6, '0')}`, attemptNumber: 0, attemptId: `a_${task}` };
    times.setupTask.push(await timed(() => client.setupTask({ job, attempt })));
    const uri = `${destination}/${task}`;
    times.openFile.push(await timed(() => client.openFile({ job, attempt, uri, partsToSign: 1 })));
  }
  await over;
  const summary = (list: number[]): { p50: number; p99: number } => {
    const sorted = list.sort((a, b) => a - b);
    return { p50: quantile(sorted, 0.5), p99: quantile(sorted, 0.99) };
  };
  return { setupTask: summary(times.setupTask), openFile: summary(times.openFile) };
}

async function timed(call: () => Promise<unknown>): Promise<number> {
  // Pause first, so that the call does not always arrive right after the previous response.
  await sleep(3);
  const started = performance.now();
  await call();
  return performance.now() - started;
}
