import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { byDepth } from '../../../scripts/lib/depth.mjs';
import { testSeed } from '../../../scripts/lib/seed.mjs';
import { SeededRandom } from '../../proof/seeded-random.js';
import { startVersityGw } from '../../support/servers/index.js';
import { Daemon } from '../../support/daemon/daemon.js';
import { root, Stage } from './stage.js';

const jobs = byDepth(5, 50);
const restartsOfEach = byDepth(10, 100);
const rowsPerJob = 400;
/** The maximum number of store requests between the restart of one daemon and the stop of the other. */
const requestsBetween = 60;
/** The inline limit of each table, which decides whether its files are uploaded or sent inline. */
const tables = { uploaded: '0', inline: '16k' } as const;
type Table = keyof typeof tables;

const random = new SeededRandom(testSeed());

const name = 'daemons.test';
let home: string;
let stage: Stage;
let other: Daemon | undefined;
beforeAll(async () => {
  home = await mkdtemp(join(tmpdir(), 'commitbridge-names-'));
  const hosts = join(home, 'hosts');
  const addresses = { '127.0.0.1': `localhost ${hostname()} ${name}`, '127.0.0.2': name };
  await writeFile(
    hosts,
    Object.entries(addresses).map((line) => `${line.join(' ')}\n`),
  );
  stage = await Stage.start({
    // In this mode Spark does not retry tasks, so any task failure fails the test.
    conf: { 'spark.master': 'local[4]' },
    driverOptions: [`-Djdk.net.hosts.file=${hosts}`],
    startServer: startVersityGw,
  });
  const endpoint = stage.daemon.endpoint.replace('127.0.0.1', '127.0.0.2');
  other = await Daemon.startOnRoots({ store: stage.access, root, endpoint });
});
afterAll(async () => {
  await other?.stop();
  await stage.stop();
  await rm(home, { recursive: true });
});

it(`${jobs} jobs succeed and lose no rows while two daemons behind one host name restart ${restartsOfEach} times each`, async () => {
  const daemons = [stage.daemon, other!];
  const endpoints = stage.daemon.endpoint.replace('127.0.0.1', name);
  const written: Record<Table, number> = { uploaded: 0, inline: 0 };
  let restarts = 0;
  let isOver = false;
  const fill = async (table: Table): Promise<void> => {
    while (!isOver) {
      const conf = { 'commitbridge.endpoints': endpoints, 'commitbridge.inline-limit': tables[table] };
      const first = rowsPerJob * written[table];
      await stage.writeSuccessfully(table, { first, rows: rowsPerJob, tasks: 4, conf });
      written[table] += 1;
    }
  };
  const filled = Promise.all([fill('uploaded'), fill('inline')]);
  const someRequest = async (): Promise<void> => {
    const nth = 1 + random.below(requestsBetween);
    const come = new Promise<void>((resolve) => {
      stage.observer.on({ nth }, () => {
        resolve();
        return undefined;
      });
    });
    await Promise.race([filled, come]);
    stage.observer.clearRules();
  };
  try {
    while (restarts < 2 * restartsOfEach || written.uploaded + written.inline < jobs) {
      await someRequest();
      const daemon = daemons[restarts % 2]!;
      await (random.below(2) === 0 ? daemon.kill() : daemon.end());
      await daemon.restart();
      restarts += 1;
    }
  } finally {
    isOver = true;
  }
  await filled;
  for (const table of ['uploaded', 'inline'] as const) {
    await stage.expectRows(table, { format: 'parquet' }, { first: 0, rows: rowsPerJob * written[table] });
  }
  // A SIGKILL can orphan a newly opened upload or interrupt a job's cleanup. Only gc removes those leftovers.
  for (const args of [
    ['--older-than', '0s'],
    ['--prefix', root, '--older-than', '0s'],
  ]) {
    const { code, output } = await stage.daemon.command('gc', ...args, '--yes');
    expect(code, output).toBe(0);
  }
  await stage.expectNothingLeft();
}, 1_800_000);
