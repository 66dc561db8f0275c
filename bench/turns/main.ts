import { Daemon } from '../../test/support/daemon/daemon.js';
import { DaemonClient } from '../../test/support/memory-daemon/client.js';
import { prepareJob } from '../lib/job.js';
import { options } from '../lib/options.js';
import { median, report, rounded } from '../lib/report.js';
import { Sink } from '../lib/sink.js';

/** Measures the cost of the commit queue by comparing this build with another release on a store with fixed latency. */

const chosen = options({ against: '', files: 20, appends: 20, 'latency-ms': 50, rounds: 7 });
if (chosen.against === '')
  throw new Error('--against must name the dist/main.js of the release to compare with.');
const bucket = 'bench';

interface Case {
  readonly jobs: number;
  readonly conflictMode: 'CONFLICT_MODE_APPEND' | 'CONFLICT_MODE_REPLACE';
  /** The driver submits the task records, as Spark does. */
  readonly isSpark: boolean;
}

const cases: Readonly<Record<string, Case>> = {
  'overwrite, Spark': { jobs: 1, conflictMode: 'CONFLICT_MODE_REPLACE', isSpark: true },
  'overwrite, other clients': { jobs: 1, conflictMode: 'CONFLICT_MODE_REPLACE', isSpark: false },
  'append, Spark': { jobs: 1, conflictMode: 'CONFLICT_MODE_APPEND', isSpark: true },
  'append, other clients': { jobs: 1, conflictMode: 'CONFLICT_MODE_APPEND', isSpark: false },
  'simultaneous appends, Spark': {
    jobs: chosen.appends,
    conflictMode: 'CONFLICT_MODE_APPEND',
    isSpark: true,
  },
  'simultaneous appends, other clients': {
    jobs: chosen.appends,
    conflictMode: 'CONFLICT_MODE_APPEND',
    isSpark: false,
  },
};

interface Cost {
  readonly ms: number;
  /** Per job, including the cleanup in the background. */
  readonly requests: number;
}

const sink = await Sink.start();
const daemons = [
  await Daemon.start({
    store: sink.access,
    bucket,
    installed: { command: chosen.against, path: process.env['PATH'] ?? '' },
  }),
  await Daemon.start({ store: sink.access, bucket }),
];
const clients = daemons.map(({ endpoint }) => new DaemonClient(endpoint));
let tables = 0;
try {
  await sink.set({ latency_ms: chosen['latency-ms'] });
  const roundTripMs = await sink.roundTripMs(20);
  const figures: Record<string, { ratio: number; more_round_trips: number; more_requests: number }> = {};
  for (const [name, shape] of Object.entries(cases)) {
    const costs = clients.map((): Cost[] => []);
    for (let round = 0; round < chosen.rounds; round++)
      for (const [index, client] of clients.entries()) costs[index]?.push(await commit(client, shape));
    const [msBefore = NaN, ms = NaN] = costs.map((runs) => median(runs.map((run) => run.ms)));
    const [requestsBefore = NaN, requests = NaN] = costs.map((runs) =>
      median(runs.map((run) => run.requests)),
    );
    figures[name] = {
      ratio: rounded(ms / msBefore),
      more_round_trips: rounded((ms - msBefore) / roundTripMs, 1),
      more_requests: rounded(requests - requestsBefore, 1),
    };
  }
  const rows = Object.entries(figures).map(([name, row]) => [name, ...Object.values(row).map(String)]);
  report(
    chosen.json,
    [['', 'time ÷ other release', 'more round trips', 'more requests per job'], ...rows],
    figures,
  );
} finally {
  for (const client of clients) client.close();
  await Promise.all(daemons.map((daemon) => daemon.stop()));
  await sink.stop();
}

async function commit(client: DaemonClient, { jobs, conflictMode, isSpark }: Case): Promise<Cost> {
  await sink.set({ latency_ms: 0 });
  const table = `t${tables++}`;
  const commits: (() => Promise<unknown>)[] = [];
  for (let index = 0; index < jobs; index++) {
    const pendingsets: Buffer[] | undefined = isSpark ? [] : undefined;
    const shape = { destination: `s3a://${bucket}/${table}`, files: chosen.files, tasks: 2, pendingsets };
    const job = await prepareJob(client, { ...shape, token: `${table}-${index}`, options: { conflictMode } });
    commits.push(() =>
      pendingsets === undefined
        ? client.commitJob({ job })
        : client.commitJobWithPendingsets(job, [pendingsets]),
    );
  }
  // Let the ledger and the other background work of the tasks finish.
  await sink.quiet(1_200);
  await sink.set({ latency_ms: chosen['latency-ms'] });
  await sink.forgetCounts();
  const started = performance.now();
  await Promise.all(commits.map((send) => send()));
  const ms = performance.now() - started;
  await sink.quiet(4 * chosen['latency-ms']);
  const { counts } = await sink.state();
  return { ms, requests: Object.values(counts).reduce((sum, count) => sum + count, 0) / jobs };
}
