import { setTimeout as sleep } from 'node:timers/promises';
import { Daemon } from '../../test/support/daemon/daemon.js';
import { DaemonClient } from '../../test/support/memory-daemon/client.js';
import type * as wire from '../../test/support/memory-daemon/wire.js';
import { prepareJob } from '../lib/job.js';
import { options } from '../lib/options.js';
import { median, quantile, report, rounded, say } from '../lib/report.js';
import { Sink } from '../lib/sink.js';
import { rollbackFiles, timeRollback } from './rollback.js';

/** Times a commit with default settings: alone, while another job makes calls, as an overwrite, and rolled back. */

const bucket = 'bench';
const callsPerSecond = 20;

const chosen = options({ files: 10_000, 'latency-ms': 30, rounds: 3 });
const { files, rounds } = chosen;

const sink = await Sink.start();
const daemon = await Daemon.start({
  store: sink.access,
  bucket,
  config: { upload: { inlineLimit: '16KiB' } },
});
const client = new DaemonClient(daemon.endpoint);
try {
  const seconds = { append: [] as number[], overwrite: [] as number[], beside: [] as number[] };
  const callMs: number[] = [];
  const windows = { append: [] as number[], overwrite: [] as number[] };
  let overwriteRequests = {};
  for (let round = 0; round < rounds; round++) {
    const table = `table-${round}`;
    seconds.append.push(await commit(await prepare(`append-${round}`, table)));
    windows.append.push((await sink.state()).window_seconds);

    const overwrite = await prepare(`overwrite-${round}`, table, { conflictMode: 'CONFLICT_MODE_REPLACE' });
    seconds.overwrite.push(await commit(overwrite));
    const { counts, window_seconds: window } = await sink.state();
    overwriteRequests = counts;
    windows.overwrite.push(window);
    const left = (await sink.objects(bucket, `${table}/part-`)).length;
    if (left !== files) throw new Error(`The overwrite left ${left} files instead of ${files}.`);

    const other = await prepare(`other-${round}`, `other-${round}`, {}, 1);
    const committed = commit(await prepare(`beside-${round}`, `beside-${round}`));
    callMs.push(...(await callUntil(other, committed)));
    seconds.beside.push(await committed);
    say(`round ${round + 1} of ${rounds}`);
  }
  const append = median(seconds.append);
  const overwrite = median(seconds.overwrite);
  const rollback = await timeRollback(sink, client, bucket, chosen['latency-ms']);
  callMs.sort((a, b) => a - b);
  const figures: readonly (readonly [field: string, label: string, value: number])[] = [
    ['append_s', 'append, s', append],
    [
      'beside_ratio_to_alone',
      `append while another job makes ${callsPerSecond} calls per second ÷ alone`,
      median(seconds.beside) / append,
    ],
    ['other_calls_p99_ms', `p99 of those ${callMs.length} calls, ms`, quantile(callMs, 0.99)],
    ['overwrite_ratio_to_append', 'overwrite ÷ append', overwrite / append],
    ['append_window_s', 'window of the append, s', median(windows.append)],
    ['overwrite_window_s', 'window of the overwrite, s', median(windows.overwrite)],
    [
      'rollback_window_s',
      `window of a commit of ${rollbackFiles} inline files that is rolled back, s`,
      rollback.visible,
    ],
    ['rollback_call_s', 'whole call with that rollback, s', rollback.call],
  ];
  report(
    chosen.json,
    [['measure', 'value'], ...figures.map(([, label, value]) => [label, value.toFixed(2)])],
    {
      n: files,
      ...Object.fromEntries(figures.map(([field, , value]) => [field, rounded(value, 3)])),
      overwrite_requests: overwriteRequests,
    },
  );
} finally {
  client.close();
  await daemon.stop();
  await sink.stop();
}

async function prepare(
  token: string,
  table: string,
  jobOptions: wire.JobOptions = {},
  count = files,
): Promise<wire.JobRef> {
  await sink.set({ latency_ms: 0 });
  const destination = `s3a://${bucket}/${table}`;
  const tasks = Math.ceil(count / 100);
  const job = await prepareJob(client, { token, destination, files: count, tasks, options: jobOptions });
  await sink.quiet(300);
  await sink.set({ latency_ms: chosen['latency-ms'] });
  await sink.forgetCounts();
  return job;
}

/** Returns the seconds that the whole CommitJob call takes. */
async function commit(job: wire.JobRef): Promise<number> {
  const started = performance.now();
  await client.commitJob({ job });
  return (performance.now() - started) / 1_000;
}

/** Opens files at a fixed rate, however long each call takes, and returns the milliseconds of each call. */
async function callUntil(job: wire.JobRef, end: Promise<unknown>): Promise<number[]> {
  const attempt = { task: 'm-000001', attemptNumber: 0, attemptId: 'other' };
  const open = async (file: number): Promise<number> => {
    const started = performance.now();
    await client.openFile({ job, attempt, uri: `${job.destination}/${file}`, partsToSign: 1 });
    return performance.now() - started;
  };
  const calls: Promise<number>[] = [];
  const ended = end.then(() => true);
  do calls.push(open(calls.length));
  while (!(await Promise.race([ended, sleep(1_000 / callsPerSecond, false)])));
  return Promise.all(calls);
}
