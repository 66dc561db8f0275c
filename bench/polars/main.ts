// npm run bench:polars: the time and peak memory of a partitioned Polars sink, for outputs of several sizes.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { installVenv, repoRoot } from '../../test/support/servers/index.js';
import { thisCheckout } from '../lib/builds.js';
import { bucket } from '../first/job.js';
import { runProcess } from '../first/new-process.js';
import { options } from '../lib/options.js';
import { report, say } from '../lib/report.js';
import { Sink } from '../lib/sink.js';
import { defaultProfile, profileOf } from '../lib/store-profiles.js';

interface Run {
  readonly megabytes: number;
  readonly writer: string;
  readonly seconds: number;
  readonly peak_mib: number;
}

const chosen = options({
  megabytes: '400,4000',
  /** Times are compared with the first writer's. */
  writers: 'Polars,Commitbridge,job.open,delta-rs',
  store: defaultProfile,
});
const profile = profileOf(chosen.store);
const program = join(repoRoot, 'clients/python/benchmarks/polars_sink.py');
const requirements = join(repoRoot, 'bench/first/requirements.txt');
const python = await installVenv('bench-python', requirements, 'the Python writers of bench:polars');
const home = await mkdtemp(join(tmpdir(), 'commitbridge-bench-polars-'));
const sink = await Sink.start();
try {
  await sink.set(profile);
  await write('source', '', 0);
  const runs: Run[] = [];
  for (const megabytes of chosen.megabytes.split(',').map(Number)) {
    for (const writer of chosen.writers.split(',')) runs.push(await measure(writer, megabytes));
  }
  const head = ['output, MB', 'writer', 's', 'time ÷ first writer', 'peak MiB', 'peak ÷ first size'];
  report(chosen.json, [head, ...runs.map((run) => cellsOf(run, runs))], {
    store: chosen.store,
    ...profile,
    runs,
  });
} finally {
  await sink.stop();
  await rm(home, { recursive: true, force: true });
}

async function write(writer: string, directory: string, megabytes: number): Promise<string> {
  const args = [writer, `s3://${bucket}/${directory}`, join(home, 'source.parquet'), String(megabytes)];
  const variables = {
    AWS_ENDPOINT_URL: sink.access.endpoint,
    PYTHONPATH: await thisCheckout.pythonPath(),
  };
  return (await runProcess({ sink, home }, [python, program, ...args], variables)).stdout;
}

async function measure(writer: string, megabytes: number): Promise<Run> {
  const directory = `${writer}-${megabytes}`;
  const figures = await write(writer, directory, megabytes);
  say(`${megabytes} MB, ${writer}: ${figures.trim()}`);
  const bytes = (await sink.objects(bucket, `${directory}/`)).reduce((sum, file) => sum + file.bytes, 0);
  if (bytes < megabytes * 1e6) throw new Error(`${writer} stored ${bytes} bytes, which is too little.`);
  return { megabytes, writer, ...(JSON.parse(figures) as Pick<Run, 'seconds' | 'peak_mib'>) };
}

function cellsOf(run: Run, runs: readonly Run[]): string[] {
  const firstWriter = runs.find(({ megabytes }) => megabytes === run.megabytes) ?? run;
  const firstSize = runs.find(({ writer }) => writer === run.writer) ?? run;
  return [
    String(run.megabytes),
    run.writer,
    run.seconds.toFixed(1),
    (run.seconds / firstWriter.seconds).toFixed(2),
    run.peak_mib.toFixed(0),
    (run.peak_mib / firstSize.peak_mib).toFixed(2),
  ];
}
