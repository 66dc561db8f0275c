import { expect, it, onTestFinished } from 'vitest';
import { bundleJar } from '../support/java/bundle-jar.js';
import { Stack } from '../support/stack.js';
import { SparkRun } from '../support/spark/index.js';
import { stopSpark, succeed } from '../support/spark/table-on-a-store.js';

it.each(['s3proxy', 'oss'] as const)(
  'with `client: sdk`, Spark writes and overwrites a table on %s',
  async (store) => {
    const stack = await Stack.start('lake', store, { store: { client: 'sdk' } });
    onTestFinished(() => stack.stop());
    const conf = stack.protocolConf;
    const spark = await SparkRun.start({
      steps: [],
      follow: true,
      master: 'local[2]',
      bundleJar,
      conf,
      ...stack.sparkStore,
    });
    onTestFinished(() => stopSpark(spark));

    const table = { path: `${stack.uri}/t`, format: 'parquet' } as const;
    const write = { do: 'write', ...table, tasks: 2, partition_by: 'p' } as const;
    await succeed(spark, { ...write, rows: 600 });
    expect(await stack.reader.parquetRows('t')).toMatchObject({ rows: 600 });
    await succeed(spark, {
      ...write,
      first: 1_000,
      rows: 100,
      mode: 'overwrite',
      conf: { 'commitbridge.inline-limit': '0' },
    });
    expect(await succeed(spark, { do: 'read', ...table })).toMatchObject({
      rows: 100,
      sum_ids: 104_950,
      wrong_values: 0,
    });
    expect(stack.observer.counts({ kind: 'part', key: /^t\// }).part).toBeGreaterThan(0);
  },
);
