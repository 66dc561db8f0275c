import { spawn } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { Daemon } from '../../test/support/daemon/daemon.js';
import { mapLimit } from '../../src/app/support/map-limit.js';
import { serviceDefinition } from '../../src/rpc/proto.js';
import { DaemonClient } from '../../test/support/memory-daemon/client.js';
import { repoRoot } from '../../test/support/servers/index.js';
import { runTool } from '../../test/support/servers/run-tool.js';
import { cpuProfile } from '../lib/cpu-profile.js';
import { options } from '../lib/options.js';
import { buildPrograms } from '../lib/programs.js';
import { median, report, rounded, say } from '../lib/report.js';
import { Sink } from '../lib/sink.js';

/** The number of sequential store round trips that the protocol allows for each call. */
const roundTrips = { setupTask: 0, commitTask: 2 } as const;
type Call = keyof typeof roundTrips;

/** The percentiles are call latencies in milliseconds, minus the time of the store round trips. */
interface Times {
  /** The number of calls sent, including warm-up calls that were not timed. */
  readonly sent: number;
  readonly perSecond: number;
  readonly p50: number;
  readonly p99: number;
}

interface Row {
  readonly over: string;
  readonly call: Call;
  readonly inFlight: number;
  readonly daemon: Times;
  /** The same measurement on a grpc-js server that does no work. */
  readonly bare: Times;
  /** The daemon's latency minus the bare server's. */
  readonly own: { readonly p50: number; readonly p99: number };
}

const bucket = 'bench';
/** A placeholder task number. `bench/go/cmd/caller` replaces it with a different number in each call. */
const anyTask = 999_999;
const chosen = options({
  calls: 4_000,
  rounds: 3,
  'latency-ms': 30,
  'in-flight': '1,16,64,256',
  'cpu-prof': '',
});
const latencyMs = chosen['latency-ms'];
const levels = chosen['in-flight'].split(',').map(Number);

const { caller } = await buildPrograms();
const sink = await Sink.start();
const home = await mkdtemp(join(tmpdir(), 'commitbridge-bench-'));
const socket = `unix://${join(home, 'daemon.sock')}`;
const bareSocket = `unix://${join(home, 'bare.sock')}`;
const start = (): Promise<Daemon> =>
  Daemon.start({
    store: sink.access,
    bucket,
    config: { listen: ['127.0.0.1:0', socket], store: { maxConnections: 512 } },
    nodeArgs: cpuProfile(chosen['cpu-prof']),
  });
try {
  await sink.set({ latency_ms: latencyMs });
  const tripMs = await sink.roundTripMs();
  const daemon = await start();
  const bare = await startBare();
  const rows: Row[] = [];
  try {
    for (const [over, address, bareAddress] of [
      ['unix socket', socket, bareSocket],
      ['TCP', daemon.endpoint, bare.endpoint],
    ] as const) {
      const client = new DaemonClient(address);
      const bareClient = new DaemonClient(bareAddress);
      await warmUp(client, over);
      await warmUpBare(bareClient);
      for (const inFlight of levels)
        for (const call of ['setupTask', 'commitTask'] as const) {
          const waits = roundTrips[call] * tripMs;
          const ours: Times[] = [];
          const floors: Times[] = [];
          for (let round = 0; round < chosen.rounds; round++) {
            const token = `${over.replace(' ', '-')}-${call}-${inFlight}-${round}`;
            ours.push(await measureDaemon(client, token, call, inFlight, waits));
            floors.push(await measure(bareAddress, 'bare', call, inFlight, roundTrips[call] * latencyMs));
          }
          const [times, floor] = [medians(ours), medians(floors)];
          const own = { p50: times.p50 - floor.p50, p99: times.p99 - floor.p99 };
          rows.push({ over, call, inFlight, daemon: times, bare: floor, own });
        }
      client.close();
      bareClient.close();
    }
  } finally {
    bare.stop();
    await daemon.stop();
  }
  say(
    `store: ${latencyMs} ms per request (${rounded(tripMs, 1)} ms measured). Times include the client and exclude ` +
      'store round trips. "own" is the time that the daemon adds to a grpc-js server that does no work.',
  );
  const headline = rows.filter(({ inFlight, over }) => inFlight === 64 && over === 'unix socket');
  const of = (call: Call): Row | undefined => headline.find((row) => row.call === call);
  const ms = (value: number): string => value.toFixed(1);
  report(
    chosen.json,
    [
      [
        '',
        'call',
        'in flight',
        'calls per second',
        'p50 ms',
        'p99',
        'gRPC alone p50',
        'p99',
        'own p50',
        'p99',
      ],
      ...rows.map((row) => [
        row.over,
        row.call,
        String(row.inFlight),
        String(Math.round(row.daemon.perSecond)),
        ...[row.daemon, row.bare, row.own].flatMap(({ p50, p99 }) => [ms(p50), ms(p99)]),
      ]),
    ],
    {
      in_flight: 64,
      latency_ms: latencyMs,
      rounds: chosen.rounds,
      p50_ms: rounded(of('commitTask')?.own.p50 ?? NaN),
      p99_ms: rounded(of('commitTask')?.own.p99 ?? NaN),
      calls_per_s: Math.round(of('commitTask')?.daemon.perSecond ?? NaN),
      setup_task: {
        p50_ms: rounded(of('setupTask')?.own.p50 ?? NaN),
        p99_ms: rounded(of('setupTask')?.own.p99 ?? NaN),
        calls_per_s: Math.round(of('setupTask')?.daemon.perSecond ?? NaN),
      },
      rows,
    },
  );
} finally {
  await sink.stop();
  await rm(home, { recursive: true, force: true });
}

async function startBare(): Promise<{ readonly endpoint: string; stop(): void }> {
  const program = join(repoRoot, 'bench/rpc/bare-server.ts');
  const args = [
    '--import',
    'tsx',
    program,
    `127.0.0.1:0,${bareSocket}`,
    String(roundTrips.commitTask * latencyMs),
  ];
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  for await (const line of createInterface({ input: child.stdout })) {
    const [port] = line.split(' ');
    return { endpoint: `127.0.0.1:${port ?? ''}`, stop: () => void child.kill() };
  }
  throw new Error('The bare gRPC server exited before it printed its port.');
}

async function measureDaemon(
  client: DaemonClient,
  token: string,
  call: Call,
  inFlight: number,
  waitsMs: number,
): Promise<Times> {
  await setUp(client, token);
  await sink.set({ latency_ms: latencyMs });
  await sink.forgetCounts();
  const times = await measure(client.address, token, call, inFlight, waitsMs);
  const { counts } = await sink.state();
  const requests = Object.values(counts).reduce((sum, count) => sum + count, 0);
  // Allow a few extra requests, because the ledger reads the store's clock.
  if (requests > roundTrips[call] * times.sent + 10)
    throw new Error(`${call} sent ${requests} requests for ${times.sent} calls: ${JSON.stringify(counts)}`);
  return times;
}

async function measure(
  address: string,
  token: string,
  call: Call,
  inFlight: number,
  waitsMs: number,
): Promise<Times> {
  const ref = { job: jobOf(token), attempt: attemptOf(token, anyTask) };
  const name = call === 'setupTask' ? 'SetupTask' : 'CommitTask';
  const method = serviceDefinition('commitbridge.v1.JobService')[name];
  if (method === undefined) throw new Error(`The contract has no ${name}.`);
  const message = method.requestSerialize(call === 'setupTask' ? ref : { header: { ...ref, fileCount: 0 } });
  const args = [
    '-address',
    address,
    '-method',
    method.path,
    '-message',
    message.toString('hex'),
    '-calls',
    String(callsAt(inFlight)),
    '-in-flight',
    String(inFlight),
    '-waits-ms',
    String(waitsMs),
  ];
  return JSON.parse(await runTool(caller, args, { purpose: 'the benchmark' })) as Times;
}

function medians(rounds: readonly Times[]): Times {
  const of = (which: keyof Times): number => median(rounds.map((times) => times[which]));
  return { sent: of('sent'), perSecond: of('perSecond'), p50: of('p50'), p99: of('p99') };
}

/** Sends fewer calls at low concurrency, because each call waits for the store and the run would take too long. */
function callsAt(inFlight: number): number {
  return Math.max(inFlight, Math.min(chosen.calls, 60 * inFlight));
}

async function warmUp(client: DaemonClient, over: string): Promise<void> {
  const token = `${over.replace(' ', '-')}-warm`;
  await setUp(client, token);
  await callEach(client, token);
}

async function warmUpBare(client: DaemonClient): Promise<void> {
  await callEach(client, 'bare-warm');
}

async function callEach(client: DaemonClient, token: string): Promise<void> {
  const job = jobOf(token);
  const tasks = Array.from({ length: 2_000 }, (_, task) => task);
  await mapLimit(tasks, 64, async (task) => {
    const attempt = attemptOf(token, task);
    await client.setupTask({ job, attempt });
    await client.commitTask({ job, attempt, fileCount: 0 });
  });
}

async function setUp(client: DaemonClient, token: string): Promise<void> {
  await sink.set({ latency_ms: 0 });
  await client.setupJob({ job: jobOf(token), setupId: token, protocolVersion: 1 });
}

function jobOf(token: string) {
  return { tokens: [token], jobAttempt: 0, destination: `s3a://${bucket}/${token}` };
}

function attemptOf(token: string, task: number) {
  const name = String(task).padStart(6, '0');
  return { task: `m-${name}`, attemptNumber: 0, attemptId: `attempt_${token}_m_${name}_0` };
}
