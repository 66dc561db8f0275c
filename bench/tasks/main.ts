// npm run bench:tasks: what one daemon spends on the tasks of a large cluster.
import { mapLimit } from '../../src/app/support/map-limit.js';
import { Daemon } from '../../test/support/daemon/daemon.js';
import { DaemonClient } from '../../test/support/memory-daemon/client.js';
import { cpuProfile } from '../lib/cpu-profile.js';
import { options } from '../lib/options.js';
import { cpuSeconds, rssMb } from '../lib/process-usage.js';
import { median, report, say, withSpread } from '../lib/report.js';
import { Sink } from '../lib/sink.js';
import { defaultProfile, profileOf } from '../lib/store-profiles.js';
import { runTask } from './task.js';

interface Run {
  /** The daemon's CPU time per task, including the job's commit. */
  readonly cpuMs: number;
  readonly parts: number;
  readonly calls: number;
  readonly recordBytes: number;
  readonly peakMb: number;
}

interface Contender {
  readonly writerMbS: number;
}

const bucket = 'bench';
const chosen = options({
  tasks: 4_000,
  'at-once': 2_000,
  /** Each executor has its own connection to the daemon. */
  executors: 500,
  'file-mib': 128,
  /** Parquet writes a row group from memory, at about the speed of a copy. */
  'writer-mb-s': 1_000,
  store: defaultProfile,
  rounds: 3,
  'cpu-prof': '',
});
const fileBytes = chosen['file-mib'] * 2 ** 20;
const pendingsetsPerMessage = 200;
const contenders = new Map<string, Contender>([
  ['commitbridge', { writerMbS: chosen['writer-mb-s'] }],
  ['commitbridge, one call per part', { writerMbS: 0 }],
]);

const sink = await Sink.start();
try {
  await sink.set(profileOf(chosen.store));
  const runs = new Map<string, Run[]>([...contenders.keys()].map((name) => [name, []]));
  for (let round = 0; round < chosen.rounds; round++) {
    for (const [index, [name, contender]] of [...contenders].entries()) {
      const run = await measure(contender, `job-${round}-${index}`);
      runs.get(name)?.push(run);
      say(`round ${round + 1}: ${name} ${run.cpuMs.toFixed(2)} ms per task`);
    }
  }
  report(chosen.json, tableOf([...runs]), { options: chosen });
} finally {
  await sink.stop();
}

async function measure({ writerMbS }: Contender, token: string): Promise<Run> {
  const nodeArgs = cpuProfile(chosen['cpu-prof']);
  const daemon = await Daemon.start({ store: sink.access, bucket, nodeArgs });
  const driver = new DaemonClient(daemon.endpoint);
  const executors = Array.from({ length: chosen.executors }, () => new DaemonClient(daemon.endpoint));
  try {
    const job = { tokens: [token], jobAttempt: 0, destination: `s3a://${bucket}/${token}` };
    await driver.setupJob({ job, setupId: token, protocolVersion: 1, mayGroupRecords: true });
    const cpuBefore = cpuSeconds(daemon.pid);
    const numbers = Array.from({ length: chosen.tasks }, (_, number) => number);
    const tasks = await mapLimit(numbers, chosen['at-once'], (number) =>
      runTask(executors[number % executors.length] ?? driver, { job, number, fileBytes, writerMbS }),
    );
    const pendingsets = tasks.map(({ pendingset }) => pendingset);
    const messages = Array.from({ length: Math.ceil(tasks.length / pendingsetsPerMessage) }, (_, index) =>
      pendingsets.slice(index * pendingsetsPerMessage, (index + 1) * pendingsetsPerMessage),
    );
    await driver.commitJobWithPendingsets(job, messages);
    const cpuMs = (1_000 * (cpuSeconds(daemon.pid) - cpuBefore)) / tasks.length;
    const files = (await sink.objects(bucket, `${token}/part-`)).length;
    if (files !== tasks.length) throw new Error(`${tasks.length} tasks have published ${files} files.`);
    const recordBytes = median(pendingsets.map(({ length }) => length));
    const calls = tasks.reduce((sum, task) => sum + task.calls, 0) / tasks.length;
    return { cpuMs, calls, parts: tasks[0]?.parts ?? NaN, recordBytes, peakMb: rssMb(daemon.pid, 'peak') };
  } finally {
    for (const client of [driver, ...executors]) client.close();
    await daemon.stop();
  }
}

function tableOf(results: readonly (readonly [string, readonly Run[]])[]): string[][] {
  const of = (runs: readonly Run[], field: keyof Run): number => median(runs.map((run) => run[field]));
  const head = ['CPU ms per task', 'output per core, GB/s', 'parts', 'calls', 'task record, bytes'];
  return [
    ['daemon', ...head, 'peak MiB'],
    ...results.map(([name, runs]) => [
      name,
      withSpread(
        of(runs, 'cpuMs'),
        runs.map(({ cpuMs }) => cpuMs),
        2,
      ),
      (fileBytes / 1e6 / of(runs, 'cpuMs')).toFixed(0),
      ...(['parts', 'calls', 'recordBytes', 'peakMb'] as const).map((field) => of(runs, field).toFixed(0)),
    ]),
  ];
}
