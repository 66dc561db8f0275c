import { benchSpark } from '../lib/bench-spark.js';
import { cpuProfile } from '../lib/cpu-profile.js';
import { options } from '../lib/options.js';
import { median, report, rounded, say } from '../lib/report.js';
import { Application, type Run } from '../spark/application.js';
import { s3aSettings, type Committer } from '../spark/committers.js';
import { sampleJob, type Job } from '../spark/job.js';
import { contenderNames, loaderOf, overwriterOf, threadsKey, variantsOf } from './contenders.js';
import { daysPerTask, jobOf } from './store-sales.js';

interface Case {
  readonly title: string;
  readonly job: Job;
  readonly warmUp: Job;
  /** Creates the table that all writes of this case change. Without it, each write gets an empty directory. */
  readonly existing?: Job;
  readonly committerOf: (name: string) => Committer | undefined;
}

interface Contender {
  readonly name: string;
  readonly committer: Committer;
  readonly runs: Run[];
}

const chosen = options({
  scale: 1,
  cases: 'load,overwrite,large',
  committers: contenderNames.join(','),
  rounds: 3,
  'latency-ms': 30,
  cores: 8,
  's3a-buffer': 'disk',
  'cpu-prof': '',
});
const scaled = (count: number, step: number): number =>
  step * Math.max(1, Math.round((chosen.scale * count) / step));
const days = scaled(1_800, daysPerTask);
const replacedDays = scaled(500, daysPerTask);
const warmUpDays = scaled(200, daysPerTask);
const largeFiles = scaled(16, 1);
const load = (count: number): Job => jobOf({ from: 0, to: count, revision: 0 }, count);
const overwrite = (count: number): Job => jobOf({ from: days - count, to: days, revision: 1 }, days);
const cases: Readonly<Record<string, Case>> = {
  load: {
    title: `load ${days} partitions`,
    job: load(days),
    warmUp: load(warmUpDays),
    committerOf: loaderOf,
  },
  overwrite: {
    title: `overwrite ${replacedDays} of ${days}`,
    job: overwrite(replacedDays),
    warmUp: overwrite(warmUpDays),
    existing: load(days),
    committerOf: overwriterOf,
  },
  large: {
    title: `${largeFiles} × 128 MiB`,
    job: sampleJob({ files: largeFiles, fileMib: 128, partitions: 0 }),
    warmUp: sampleJob({ files: scaled(2, 1), fileMib: 128, partitions: 0 }),
    committerOf: loaderOf,
  },
};
const planned = chosen.cases.split(',').map((key) => {
  const found = cases[key];
  if (found === undefined) throw new Error(`--cases takes ${Object.keys(cases).join(', ')}, not '${key}'.`);
  const contenders = chosen.committers.split(',').flatMap((name): Contender[] => {
    const committer = found.committerOf(name);
    return committer === undefined ? [] : [{ name, committer, runs: [] }];
  });
  return { key, ...found, contenders };
});

const hadoop = { 'fs.s3a.fast.upload.buffer': chosen['s3a-buffer'] };
const application = await Application.start('sink', chosen.cores, cpuProfile(chosen['cpu-prof']), hadoop);
try {
  const rows: string[][] = [];
  const figures: Record<string, object> = {};
  for (const { key, contenders, ...each } of planned) {
    const measured = await measure(key, each, contenders);
    rows.push(...measured.map((contender) => rowOf(each, contender, measured)));
    const results = measured.map((contender) => {
      const { name, committer, runs } = contender;
      return [
        name,
        { settings: committer.settings, wall_s: rounded(medianOf(contender, 'wall'), 3), runs },
      ] as const;
    });
    figures[key] = Object.fromEntries(results);
  }
  const head = [
    'job',
    'committer',
    'whole job s',
    '÷ best peer',
    'job commit s',
    '÷ best peer',
    'CPU s',
    'requests',
  ];
  report(chosen.json, [head, ...rows], {
    partitions: days,
    latency_ms: chosen['latency-ms'],
    cores: chosen.cores,
    spark: benchSpark.spark,
    hadoop: benchSpark.hadoop,
    s3a: { ...s3aSettings, ...hadoop },
    cases: figures,
  });
} finally {
  await application.stop();
}

/** The first round tries each variant of a committer's settings, and the other rounds use the fastest one. */
async function measure(
  key: string,
  { job, warmUp, existing }: Case,
  untuned: readonly Contender[],
): Promise<Contender[]> {
  let writes = 0;
  const directory = (): string => (existing === undefined ? `${key}-${writes++}` : key);
  const run = async (contender: Contender): Promise<Contender> => {
    const done = await application.write(contender.committer, job, directory(), chosen['latency-ms']);
    contender.runs.push(done);
    say(`${key}, round ${contender.runs.length}: ${labelOf(contender)} ${done.wall.toFixed(1)} s`);
    return contender;
  };
  if (existing !== undefined) await application.write(loaderOf('commitbridge'), existing, key, 0);
  for (const { committer } of untuned) await application.write(committer, warmUp, directory(), 0);
  const tuned: Contender[] = [];
  for (const { name, committer } of untuned) {
    const tried: Contender[] = [];
    for (const variant of variantsOf(committer))
      tried.push(await run({ name, committer: variant, runs: [] }));
    tuned.push(tried.reduce((a, b) => (medianOf(b, 'wall') < medianOf(a, 'wall') ? b : a)));
  }
  for (let round = 1; round < chosen.rounds; round++) {
    // Rotate the order, so that a different committer runs first in each round.
    const first = round % tuned.length;
    for (const contender of [...tuned.slice(first), ...tuned.slice(0, first)]) await run(contender);
  }
  return tuned;
}

function medianOf({ runs }: Contender, phase: 'wall' | 'commit' | 'cpu'): number {
  return median(runs.map((run) => run[phase]));
}

function labelOf({ name, committer }: Contender): string {
  const threads = committer.settings[threadsKey];
  return threads === undefined ? name : `${name}, ${threads} threads`;
}

function rowOf({ title }: Case, contender: Contender, all: readonly Contender[]): string[] {
  const peers = all.filter(({ committer }) => !committer.ours);
  const cellsOf = (phase: 'wall' | 'commit'): string[] => {
    const seconds = contender.runs.map((run) => run[phase]);
    const best = Math.min(...peers.map((peer) => medianOf(peer, phase)));
    return [
      `${median(seconds).toFixed(1)} (${Math.min(...seconds).toFixed(1)}–${Math.max(...seconds).toFixed(1)})`,
      peers.length === 0 ? '' : (median(seconds) / best).toFixed(2),
    ];
  };
  const requests = contender.runs.map((run) =>
    Object.values(run.requests).reduce((sum, count) => sum + count, 0),
  );
  return [
    title,
    labelOf(contender),
    ...cellsOf('wall'),
    ...cellsOf('commit'),
    medianOf(contender, 'cpu').toFixed(1),
    String(median(requests)),
  ];
}
