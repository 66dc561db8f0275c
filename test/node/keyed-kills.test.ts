import { it } from 'vitest';
import { byDepth } from '../../scripts/lib/depth.mjs';
import fc, { seed } from '../support/fast-check.js';
import { Host, type Run, type Victim } from './keyed-kills/host.js';
import { lakeOnDisk, lakeOnS3, type WatchedLake } from './keyed-kills/watched-lakes.js';
import { Disk } from './lakes.js';

/**
 * Appends start in waves, and a SIGKILL hits each wave while it publishes. Each wave has its own tables, so the waits of
 * all reruns overlap, and later kills also hit those reruns. The seed selects the kills, but not the timing of the processes.
 */

const disk = new Disk();
const [waveCount, tablesPerWave, filesPerRun, maxRuns] = [byDepth(10, 20), 5, 4, 50];
const keys = ['monday', 'tuesday'];
const victims = ['both', 'client', 'both', 'daemon'] as const;
const appendsPerWave = tablesPerWave * keys.length;

const anyWave = fc.record({
  host: fc.nat(1),
  killAtFile: fc.integer({ min: 1, max: appendsPerWave * filesPerRun }),
  startedTwice: fc.uniqueArray(fc.nat(appendsPerWave - 1), { minLength: 2, maxLength: 2 }),
});
const waves = fc.sample(fc.noBias(anyWave), { numRuns: waveCount, seed }).map((wave, number) => ({
  ...wave,
  victim: victims[number % victims.length]!,
  tables: Array.from({ length: tablesPerWave }, (_, index) => `t-${number}-${index}`),
}));
const allTables = waves.flatMap(({ tables }) => tables);
const rowsOf = (key: string): string[] => Array.from({ length: filesPerRun }, (_, row) => `${key} ${row}`);

interface RunRecord extends Run {
  readonly host: number;
  result?: string;
  /** How many of its files were visible when its daemon or its client was killed. */
  visibleAtKill?: number;
}

/** Reruns each append at once on the other host, until it succeeds. */
class Scheduler {
  readonly runs: RunRecord[] = [];
  #isStopped = false;

  constructor(
    private readonly lake: WatchedLake,
    private readonly hosts: readonly Host[],
  ) {}

  async append(table: string, key: string, firstHost: number): Promise<void> {
    for (let count = 0; count < maxRuns && !this.#isStopped; count++) {
      const id = this.runs.length;
      // Each run has its own file names, as in Spark. Odd files are uploaded, and even ones are inline.
      const files = rowsOf(key).map(
        (row, index) => [`part-${id}-${index}`, row.padEnd((index % 2) * 20_000)] as const,
      );
      const run: RunRecord = {
        id,
        table,
        key,
        files: Object.fromEntries(files),
        host: (firstHost + count) % 2,
      };
      this.runs.push(run);
      run.result = await this.hosts[run.host]!.run({ ...run, table: `${this.lake.root}/${table}` });
      if (run.result === 'published' || run.result === 'already committed') return;
    }
  }

  async kill(host: number, victim: Victim): Promise<void> {
    const hit = this.runs.filter((run) => run.host === host && run.result === undefined);
    await this.hosts[host]!.kill(victim);
    for (const run of hit) run.visibleAtKill = this.visibleFiles(run);
    await this.hosts[host]!.start();
  }

  visibleFiles({ table, files }: Run): number {
    return this.lake.names(table).filter((name) => name in files).length;
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.hosts.map((host) => host.kill('both')));
  }
}

it.concurrent.for(['S3', 'disk'])(
  `${waveCount * appendsPerWave} keyed appends on %s have each row once, despite kills and simultaneous runs (seed ${seed})`,
  { timeout: 1_800_000 },
  async (store, { expect, onTestFinished }) => {
    let onFile = (_table: string): unknown => undefined;
    const onChange = (table: string, name: string): unknown => name.startsWith('part-') && onFile(table);
    const changesIn = (tables: readonly string[], count: number): Promise<void> =>
      new Promise((resolve) => {
        let seen = 0;
        onFile = (table) => tables.includes(table) && ++seen === count && resolve();
      });
    const lake = store === 'S3' ? await lakeOnS3(onChange) : lakeOnDisk(disk, allTables, onChange);
    const hosts = [0, 1].map(
      (host) => new Host(lake.root, `unix://${disk.home}/${store}-${host}.sock`, lake.env),
    );
    const scheduler = new Scheduler(lake, hosts);
    onTestFinished(() => scheduler.stop().then(() => lake.close()));
    await Promise.all(hosts.map((host) => host.start()));

    const appends: Promise<void>[] = [];
    for (const { tables, host, victim, killAtFile, startedTwice } of waves) {
      const wave = tables
        .flatMap((table) => keys.map((key) => ({ table, key })))
        .flatMap(({ table, key }, index) =>
          (startedTwice.includes(index) ? [0, 1] : [host]).map((first) =>
            scheduler.append(table, key, first),
          ),
        );
      appends.push(...wave);
      await Promise.race([changesIn(tables, killAtFile), Promise.all(wave)]);
      await scheduler.kill(host, victim);
    }
    // From now on, only repairs and reruns change the tables.
    for (const host of [0, 1]) {
      await Promise.race([changesIn(allTables, 30), Promise.all(appends)]);
      await scheduler.kill(host, 'both');
    }
    await Promise.all(appends);

    const { runs } = scheduler;
    const endedAs = (result: string): RunRecord[] => runs.filter((run) => run.result === result);
    const [published, repeated, killed] = [
      endedAs('published'),
      endedAs('already committed'),
      endedAs('killed'),
    ];
    const errors = runs.flatMap(({ result }) => (result?.includes(': ') ? [result] : []));
    const hits = {
      halfPublished: runs.filter(({ visibleAtKill = 0 }) => visibleAtKill % filesPerRun > 0).length,
      rolledBack: killed.filter((run) => run.visibleAtKill !== 0 && scheduler.visibleFiles(run) === 0).length,
      // Without a key, the reruns of these would have doubled their rows.
      publishedUnnoticed: killed.filter((run) => scheduler.visibleFiles(run) === filesPerRun).length,
    };
    console.log(store, {
      runs: runs.length,
      killed: killed.length,
      repeated: repeated.length,
      ...hits,
      errors,
    });

    for (const table of allTables) {
      const names = lake.names(table).filter((name) => name !== '_SUCCESS');
      const rows = names.map((name) => lake.read(table, name).trimEnd());
      expect(rows.toSorted(), `${table}: ${names.join(' ')}`).toEqual(keys.flatMap(rowsOf));
    }
    expect(published.length + repeated.length).toBe(appends.length);
    for (const run of published) expect(scheduler.visibleFiles(run)).toBe(filesPerRun);
    for (const run of repeated) expect(scheduler.visibleFiles(run)).toBe(0);
    for (const [name, count] of Object.entries(hits)) expect(count, name).toBeGreaterThan(0);
    expect(allTables.filter((table) => !lake.names(table).includes('_SUCCESS'))).toEqual([]);
  },
);
