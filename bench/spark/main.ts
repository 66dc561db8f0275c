import { requestKinds, type RequestCounts } from '../../test/support/observer/index.js';
import { benchSpark } from '../lib/bench-spark.js';
import { cpuProfile } from '../lib/cpu-profile.js';
import { options } from '../lib/options.js';
import { dollars, priceSource } from '../lib/prices.js';
import { median, report, rounded, say } from '../lib/report.js';
import { Application, type Run } from './application.js';
import { committerOf, defaultCommitters, s3aSettings } from './committers.js';
import { sampleJob, tasksOf } from './job.js';

const chosen = options({
  files: 200,
  committers: defaultCommitters.join(','),
  rounds: 3,
  'latency-ms': 30,
  'file-mib': 0,
  partitions: 0,
  cores: 8,
  store: 'sink',
  'cpu-prof': '',
});
const { files, rounds, cores, partitions } = chosen;
const stores = ['sink', 'disk', 'disk-unflushed'];
if (!stores.includes(chosen.store)) throw new Error(`--store takes ${stores.join(', ')}.`);
const latencyMs = chosen.store === 'sink' ? chosen['latency-ms'] : 0;
const job = { files, partitions, fileMib: chosen['file-mib'] };
const tasks = tasksOf(job);
const named = chosen.committers.split(',').map((name) => name.trim());
/** Commitbridge's committers run first, so that any advantage from a warmer JIT compiler goes to the others. */
const names = [true, false].flatMap((ours) => named.filter((name) => committerOf(name).ours === ours));
/** A small-file job warms up by running the same job. A large-file job warms up with 64 small files. */
const warmUp = job.fileMib === 0 ? job : { files: 64, partitions: 0, fileMib: 0 };
/** Above this share of the sink's maximum request rate, the benchmark measures the sink instead of the committer. */
const ceilingShare = 0.8;

const application = await Application.start(chosen.store, cores, cpuProfile(chosen['cpu-prof']));
try {
  const ceiling = await application.sink.ceiling(64);
  say(
    `Spark ${benchSpark.spark}, Hadoop ${benchSpark.hadoop}. Each committer first writes without latency to warm up the JIT compiler.`,
  );
  for (const name of names)
    await application.write(committerOf(name), sampleJob(warmUp), `warm-up/${name}`, 0);
  const runs = new Map<string, Run[]>(names.map((name) => [name, []]));
  for (let round = 0; round < rounds; round++) {
    // Rotate the order, so that a different committer runs first in each round.
    const order = names.map((_, i) => names[(i + round) % names.length] ?? '');
    for (const name of order) {
      const run = await application.write(
        committerOf(name),
        sampleJob(job),
        `round-${round}/${name}`,
        latencyMs,
      );
      runs.get(name)?.push(run);
      say(`round ${round + 1} of ${rounds}: ${name} ${run.wall.toFixed(1)} s`);
    }
  }
  conclude(runs, ceiling);
} finally {
  await application.stop();
}

function conclude(runs: ReadonlyMap<string, readonly Run[]>, ceiling: number): void {
  const results = [...runs].map(([name, list]) => ({
    name,
    ...committerOf(name),
    ...summary(list, ceiling),
  }));
  const byWall = [...results].sort((a, b) => a.wall_s - b.wall_s);
  const bestPeer = byWall.find(({ ours }) => !ours);
  const bestOurs = byWall.find(({ ours }) => ours);
  const ratio = (wall: number | undefined): number | null =>
    wall === undefined || bestPeer === undefined ? null : rounded(wall / bestPeer.wall_s, 3);
  for (const { name, settings, why } of results)
    say(
      `${name}: ${why}${Object.entries(settings)
        .map(([key, value]) => `\n    ${key}=${value}`)
        .join('')}`,
    );
  say(
    `all: ${Object.entries(s3aSettings)
      .map(([key, value]) => `${key}=${value}`)
      .join(' ')}`,
  );
  say(`prices: ${priceSource}`);
  say(
    `${files} files${job.fileMib > 0 ? ` of ${job.fileMib} MiB` : ''}${partitions > 0 ? ` over ${partitions} partitions` : ''} in ${tasks} tasks, ${cores} at a time, ${latencyMs} ms per request; median of ${rounds}`,
  );
  const kinds = requestKinds.filter((kind) => results.some(({ requests }) => requests[kind] !== undefined));
  report(
    chosen.json,
    [
      [
        '',
        'wall s',
        '÷ best peer',
        'tasks s',
        'job commit s',
        'window s',
        'CPU s',
        'requests per file',
        '$ for 1,000 files',
        ...kinds,
      ],
      ...results.map((row) => [
        row.name,
        row.wall_s.toFixed(2),
        ratio(row.wall_s)?.toFixed(2) ?? '',
        row.task_s.toFixed(2),
        row.job_commit_s.toFixed(2),
        chosen.store === 'sink' ? row.window_s.toFixed(2) : '',
        row.cpu_s.toFixed(1),
        row.requests_per_file.toFixed(2),
        row.dollars_per_1000_files.toFixed(4),
        ...kinds.map((kind) => String(row.requests[kind] ?? 0)),
      ]),
    ],
    {
      files,
      tasks,
      file_mib: job.fileMib,
      partitions,
      latency_ms: latencyMs,
      cores,
      rounds,
      store: chosen.store,
      spark: benchSpark.spark,
      hadoop: benchSpark.hadoop,
      prices: priceSource,
      committers: Object.fromEntries(
        results.map(({ name, ours, settings, why, ...figures }) => [
          name,
          {
            settings: { ...s3aSettings, ...settings },
            why,
            ...figures,
            wall_vs_best_peer: ratio(figures.wall_s),
          },
        ]),
      ),
      best_peer: bestPeer?.name ?? null,
      best_ours: bestOurs?.name ?? null,
      wall_vs_best_peer: ratio(bestOurs?.wall_s),
      sink_requests_per_s: Math.round(ceiling),
      counts: results.every(({ sink_share }) => sink_share <= ceilingShare),
    },
  );
}

function summary(list: readonly Run[], ceiling: number) {
  const of = (value: (run: Run) => number): number => rounded(median(list.map(value)), 3);
  const requests: RequestCounts = {};
  for (const kind of requestKinds) {
    const count = median(list.map((run) => run.requests[kind] ?? 0));
    if (count > 0) requests[kind] = count;
  }
  const all = Object.values(requests).reduce((sum, count) => sum + count, 0);
  const wall = of((run) => run.wall);
  return {
    requests,
    requests_per_file: rounded(all / files, 3),
    dollars_per_1000_files: rounded((dollars(requests) / files) * 1_000, 5),
    setup_s: of((run) => run.setup),
    task_s: of((run) => run.tasks),
    job_commit_s: of((run) => run.commit),
    window_s: of((run) => run.window),
    wall_s: wall,
    cpu_s: of((run) => run.cpu),
    sink_share: rounded(all / wall / ceiling, 3),
  };
}
