import { mkdir, readdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { ManagedChild } from '../../../support/servers/index.js';
import { Gate } from '../../spark/gate.js';
import { Notebook, range, withHive } from '../pyspark/notebook.js';
import { blocksOfSqlPage, keyedModel } from '../pyspark/sql-page.js';
import { pipVersions } from '../versions.js';
import { installDbt } from './install.js';

const [model = ''] = blocksOfSqlPage('jinja');
const [command = ''] = blocksOfSqlPage('sh');
const days = ['2026-03-01', '2026-03-02'];
const tables = ['raw_orders', 'orders', 'more_orders', 'by_day', 'all_orders'];

const project = {
  'dbt_project.yml': `{name: shop, profile: shop, seeds: {+file_format: parquet}, models: {+file_format: parquet}}`,
  'profiles.yml': `shop: {target: test, outputs: {test: {type: spark, method: session, host: localhost, schema: shop}}}`,
  'models/orders.sql': keyedModel,
  'models/more_orders.sql': keyedModel,
  'models/by_day.sql': model,
  'models/all_orders.sql': `{{ config(materialized='table') }} select * from {{ ref('orders') }}`,
  // The build fails unless Spark finds each row of the seed once in each table.
  'tests/each_row_once.sql': `
    select id, day from (${tables.map((name) => `select id, day from {{ ref('${name}') }}`).join(' union all ')})
    group by id, day having count(*) != ${tables.length}`,
};

it.each(pipVersions())(
  'a dbt project on two threads is killed, retried and fully refreshed twice, on PySpark %s',
  { timeout: 1_800_000 },
  async (_name, version) => {
    const notebook = new Notebook();
    onTestFinished(() => notebook.stop());
    await notebook.start(version, withHive);
    const directory = join(notebook.disk, 'shop');
    const save = async (name: string, text: string): Promise<void> => {
      await mkdir(dirname(join(directory, name)), { recursive: true });
      await writeFile(join(directory, name), text);
    };
    for (const [name, text] of Object.entries(project)) await save(name, text);
    const libraries = join(notebook.spark.home, 'python/lib');
    const env = {
      ...notebook.spark.env,
      PATH: `${dirname(await installDbt())}:${process.env['PATH']}`,
      PYTHONPATH: (await readdir(libraries)).map((name) => join(libraries, name)).join(':'),
      DBT_SEND_ANONYMOUS_USAGE_STATS: 'false',
      DBT_VERSION_CHECK: 'false',
      DO_NOT_TRACK: '1',
    };

    /** Starts the manual's command. The seed has ten rows for each day up to this one. */
    async function start(day: number, flags = ''): Promise<ManagedChild> {
      const rows = range(0, 10 * (day + 1)).map((id) => `${id},${days[Math.floor(id / 10)]}\n`);
      await save('seeds/raw_orders.csv', `id,day\n${rows.join('')}`);
      const line = `${command.trim().replace(days[0]!, days[day]!)} ${flags}`;
      const dbt = await ManagedChild.start('sh', ['-c', line], { cwd: directory, env });
      onTestFinished(() => dbt.kill());
      return dbt;
    }
    const rowsOf = async (table: string): Promise<number> =>
      (await notebook.reader.parquetRows(`warehouse/shop.db/${table}/`)).rows;
    async function build(day: number, flags?: string): Promise<void> {
      const dbt = await start(day, flags);
      expect((await dbt.exited).code, dbt.output).toBe(0);
      expect(dbt.output).toContain('Concurrency: 2 threads');
      expect(await Promise.all(tables.map(rowsOf)), dbt.output).toEqual(tables.map(() => 10 * (day + 1)));
    }

    await build(0);

    // dbt dies when both appends have published their rows, and one of them has not ended its commit.
    const gate = new Gate(notebook.observer, { kind: 'put', key: 'warehouse/shop.db/orders/_SUCCESS' });
    const killed = await start(1);
    await Promise.race([gate.reached, killed.exited.then(() => expect.fail(killed.output))]);
    await expect
      .poll(() => Promise.all(['orders', 'more_orders'].map(rowsOf)), { interval: 500 })
      .toEqual([20, 20]);
    killed.kill();
    await killed.exited;
    gate.drop();
    await build(1);

    for (const _ of [1, 2]) await build(1, '--full-refresh');
  },
);
