import { mkdir, mkdtemp, readdir, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Daemon } from '../../test/support/daemon/daemon.js';
import { s3aConf } from '../../test/support/spark/index.js';
import { cpuProfile } from '../lib/cpu-profile.js';
import { dataPlane } from '../lib/java-programs.js';
import { options } from '../lib/options.js';
import { cpuSeconds, rssMb } from '../lib/process-usage.js';
import { median, report, rounded, say } from '../lib/report.js';
import { Sink } from '../lib/sink.js';
import { defaultProfile, profileOf } from '../lib/store-profiles.js';
import { runExecutor } from './executor.js';
import { planes, type Plane } from './planes.js';

interface Run {
  readonly executorCpu: number;
  readonly daemonCpu: number;
  readonly seconds: number;
  readonly executorPeakMb: number;
  readonly daemonPeakMb: number;
}

const bucket = 'bench';
const mebibyte = 1024 * 1024;
const gigabyte = 1e9;
/** Longer than the interval at which the daemon writes its ledger. */
const quietMs = 1_500;

const chosen = options({
  mib: 1024,
  'file-mib': 128,
  'files-of-task': 1,
  'heap-mib': 1024,
  'small-mib': 64,
  'small-kib': 16,
  writers: 2,
  rounds: 3,
  store: defaultProfile,
  /** A value for commitbridge.upload.parallelism. */
  parallelism: '',
  'cpu-prof': '',
  planes: Object.keys(planes).join(','),
});
const smallBytes = chosen['small-kib'] * 1024;
/** A task may send 1 MiB inline, so that is what its small files add up to. */
const smallFiles = mebibyte / smallBytes;
const names = chosen.planes.split(',').map((name) => name.trim());
const home = await mkdtemp(join(tmpdir(), 'commitbridge-bench-data-'));
const disk = join(home, 'disk');
const sink = await Sink.start();
const daemons = new Map<string, Daemon>();
try {
  const program = await dataPlane();
  await mkdir(disk);
  for (const name of names)
    if (plane(name).writer === 'commitbridge') daemons.set(name, await startDaemon(plane(name)));
  await sink.set(profileOf(chosen.store));
  const runs = new Map<string, Run[]>(names.map((name) => [name, []]));
  for (let round = 0; round < chosen.rounds; round++)
    for (const name of names) {
      const run = await write(program, name, round);
      runs.get(name)?.push(run);
      say(`round ${round + 1} of ${chosen.rounds}: ${name} ${run.seconds.toFixed(1)} s`);
    }
  conclude(runs);
} finally {
  for (const daemon of daemons.values()) await daemon.stop();
  await sink.stop();
  await rm(home, { recursive: true, force: true });
}

function startDaemon({ store, unchecked }: Plane): Promise<Daemon> {
  return Daemon.start({
    store: sink.access,
    bucket,
    nodeArgs: cpuProfile(chosen['cpu-prof']),
    config: {
      ...(unchecked && { store: { capabilities: { verifiesPartMd5: false } } }),
      ...(store === 'disk' && {
        stores: { main: { type: 'file' } },
        roots: [{ uri: `file://${disk}`, store: 'main' }],
      }),
      // The long interval keeps health checks out of the measurements.
      health: { interval: '1h' },
      upload: { inlineLimit: '1MiB' },
    },
  });
}

function plane(name: string): Plane {
  const found = planes[name];
  if (found === undefined)
    throw new Error(`--planes takes ${Object.keys(planes).join(', ')}, not '${name}'.`);
  return found;
}

function bytesOf({ small }: Plane): number {
  return (small ? chosen['small-mib'] : chosen.mib) * mebibyte;
}

async function write(program: readonly string[], name: string, round: number): Promise<Run> {
  const chosenPlane = plane(name);
  const { writer, store, small, settings } = chosenPlane;
  const fileBytes = small ? smallBytes : chosen['file-mib'] * mebibyte;
  const filesOfTask = small ? smallFiles : chosen['files-of-task'];
  const tasks = bytesOf(chosenPlane) / (fileBytes * filesOfTask);
  if (!Number.isInteger(tasks)) throw new Error('--mib takes a multiple of --file-mib × --files-of-task.');
  const daemon = daemons.get(name);
  const daemonCpu = (): number => (daemon === undefined ? 0 : cpuSeconds(daemon.pid));
  const hadoop = {
    ...Object.fromEntries(
      Object.entries(s3aConf(sink.access)).map(
        ([key, value]) => [key.replace('spark.hadoop.', ''), value] as const,
      ),
    ),
    'hadoop.tmp.dir': home,
    ...(daemon && { 'commitbridge.endpoints': daemon.endpoint }),
    ...(chosen.parallelism !== '' && { 'commitbridge.upload.parallelism': chosen.parallelism }),
    ...settings,
  };
  const folder = `${name}-${round}`;
  const directory = store === 'disk' ? `file://${disk}/${folder}` : `s3a://${bucket}/${folder}`;
  const counts = [fileBytes, filesOfTask, tasks, chosen.writers].map(String);
  let cpuBefore = NaN;
  const written = await runExecutor(
    [
      `-Xmx${chosen['heap-mib']}m`,
      ...(await sink.javaOptions()),
      ...program,
      writer,
      directory,
      ...counts,
      ...Object.entries(hadoop).map(([key, value]) => `${key}=${value}`),
    ],
    () => (cpuBefore = daemonCpu()),
  );
  // The daemon's cleanup after the commit is part of the cost.
  await sink.quiet(quietMs);
  const run = {
    executorCpu: written.cpuSeconds,
    daemonCpu: daemonCpu() - cpuBefore,
    seconds: written.seconds,
    executorPeakMb: written.peakMb,
    daemonPeakMb: daemon === undefined ? 0 : rssMb(daemon.pid, 'peak'),
  };
  const stored = await storedBytes(store, `${folder}/measured/`);
  if (stored !== bytesOf(chosenPlane))
    throw new Error(`${name} wrote ${bytesOf(chosenPlane)} bytes, but the store holds ${stored}.`);
  await rm(join(disk, folder), { recursive: true, force: true });
  return run;
}

async function storedBytes(store: Plane['store'], prefix: string): Promise<number> {
  const onDisk = async (name: string): Promise<{ key: string; bytes: number }> => ({
    key: prefix + name,
    bytes: (await stat(join(disk, prefix, name))).size,
  });
  const files =
    store === 'disk'
      ? await Promise.all((await readdir(join(disk, prefix))).map(onDisk))
      : await sink.objects(bucket, prefix);
  return files.filter(({ key }) => key.includes('/part-')).reduce((sum, { bytes }) => sum + bytes, 0);
}

function conclude(runs: ReadonlyMap<string, readonly Run[]>): void {
  const results = new Map(
    [...runs].map(([name, list]) => {
      const gigabytes = bytesOf(plane(name)) / gigabyte;
      const of = (value: (run: Run) => number): number => median(list.map(value));
      return [
        name,
        {
          cpu_s_per_gb: rounded(of((run) => run.executorCpu + run.daemonCpu) / gigabytes, 3),
          executor_cpu_s_per_gb: rounded(of((run) => run.executorCpu) / gigabytes, 3),
          daemon_cpu_s_per_gb: rounded(of((run) => run.daemonCpu) / gigabytes, 3),
          mb_per_s: rounded((gigabytes * 1_000) / of((run) => run.seconds), 1),
          executor_peak_mb: Math.max(...list.map((run) => run.executorPeakMb)),
          daemon_peak_mb: Math.max(...list.map((run) => run.daemonPeakMb)),
        },
      ] as const;
    }),
  );
  const ratio = (name: string, other = ''): number | null => {
    const found = (results.get(name)?.cpu_s_per_gb ?? NaN) / (results.get(other)?.cpu_s_per_gb ?? NaN);
    return Number.isNaN(found) ? null : rounded(found, 3);
  };
  const rows = [...results].map(([name, figures]) => ({
    name,
    ...figures,
    vs_s3a: ratio(name, plane(name).peer),
    settings: plane(name).settings,
  }));
  say(
    [
      `Large files: ${chosen.mib} MiB in files of ${chosen['file-mib']} MiB.`,
      `Small files: ${chosen['small-mib']} MiB in files of ${smallBytes} bytes.`,
      `${chosen.writers} writers upload to a store with the profile '${chosen.store}'.`,
      `The figures are medians of ${chosen.rounds} rounds. A GB is 10^9 bytes.`,
    ].join('\n'),
  );
  report(
    chosen.json,
    [
      ['', 'MB/s', 'CPU s per GB', '÷ S3A', 'in the executor', 'in the daemon', 'daemon’s peak MB'],
      ...rows.map((row) => [
        row.name,
        String(Math.round(row.mb_per_s)),
        row.cpu_s_per_gb.toFixed(2),
        row.vs_s3a?.toFixed(2) ?? '',
        row.executor_cpu_s_per_gb.toFixed(2),
        row.daemon_cpu_s_per_gb.toFixed(2),
        row.daemon_peak_mb === 0 ? '' : String(row.daemon_peak_mb),
      ]),
    ],
    { planes: Object.fromEntries(rows.map(({ name, ...row }) => [name, row])) },
  );
}
