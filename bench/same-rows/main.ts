// The sink discards file contents, so this checks on a real S3 server that the jobs of bench:spark write the right rows.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Daemon } from '../../test/support/daemon/daemon.js';
import { StoreReader } from '../../test/support/observer/index.js';
import { startVersityGw } from '../../test/support/servers/index.js';
import { s3aConf, type SparkRun } from '../../test/support/spark/index.js';
import { options } from '../lib/options.js';
import { report, say } from '../lib/report.js';
import { committerNames, committerOf, overwriterOf, type Committer } from '../spark/committers.js';
import { runStep, startSpark, withCommitter } from '../spark/session.js';
import { daysPerTask, jobOf, queryOf, type Sales } from '../spark/store-sales.js';

const bucket = 'bench';
const loaded: Sales = { from: 0, to: 2 * daysPerTask, revision: 0 };
const replaced: Sales = { from: daysPerTask, to: loaded.to, revision: 1 };
const { json, committers } = options({ committers: committerNames.join(',') });

const stops: (() => unknown)[] = [];
try {
  const home = await mkdtemp(join(tmpdir(), 'commitbridge-bench-rows-'));
  stops.push(() => rm(home, { recursive: true, force: true }));
  const server = await startVersityGw();
  stops.push(() => server.stop());
  const reader = new StoreReader(server, bucket);
  await reader.createBucket().finally(() => reader.close());
  const daemon = await Daemon.start({ store: server, bucket });
  stops.push(() => daemon.stop());
  const spark = await startSpark(s3aConf(server), home, 2);
  stops.push(() => {
    spark.kill();
    return spark.result;
  });
  report(
    json,
    [['', 'after the load', 'after the overwrite'], ...(await compare(spark, daemon.endpoint))],
    {},
  );
} finally {
  for (const stop of stops.reverse()) await stop();
}

async function compare(spark: SparkRun, endpoint: string): Promise<string[][]> {
  const digestOf = async (relation: string): Promise<string> => {
    const statement = `SELECT count(*) || ' rows, checksum ' || sum(hash(*)) FROM ${relation}`;
    return (
      (await runStep(spark, { do: 'sql', statements: [statement] })).texts
        ?.join()
        .replaceAll(/^\[|\]$/g, '') ?? ''
    );
  };
  const afterLoad = await digestOf(`(${queryOf(loaded)})`);
  const afterOverwrite = await digestOf(
    `(${queryOf({ ...loaded, to: replaced.from })} UNION ALL ${queryOf(replaced)})`,
  );
  const rows: string[][] = [];
  for (const name of committers.split(',')) {
    const path = `s3a://${bucket}/${name}`;
    const write = async (
      committer: Committer | undefined,
      sales: Sales,
      expected: string,
    ): Promise<string> => {
      if (committer === undefined) return 'not supported';
      await runStep(spark, withCommitter(jobOf(sales, loaded.to).stepAt(path), committer, endpoint));
      const found = await digestOf(`parquet.\`${path}\``);
      if (found !== expected)
        throw new Error(`The table of ${name} has ${found}, but should have ${expected}.`);
      say(`${name}: ${found}`);
      return 'right rows';
    };
    rows.push([
      name,
      await write(committerOf(name), loaded, afterLoad),
      await write(overwriterOf(name), replaced, afterOverwrite),
    ]);
  }
  return rows;
}
