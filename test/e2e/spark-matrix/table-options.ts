import { expect, it } from 'vitest';
import { bindings, both } from './bindings.js';
import { parquet, uri, type Stage } from './stage.js';

/** Tests of Commitbridge options that are passed with a write or stored with a table. */
export function tableOptions(stage: () => Stage): void {
  it.each(both.flatMap((binding) => ['replace', 'fail'].map((mode) => [binding, mode] as const)))(
    '%s: later inserts append to a table that was created with conflict-mode %s',
    async (binding, mode) => {
      const table = `created_${binding}_${mode}`;
      const conf = bindings[binding];
      const save = { do: 'save', format: 'parquet', path: uri(`${binding}/created-${mode}`), conf } as const;
      // Spark stores every option with the table, including the job token, which later jobs must not reuse.
      const options = { 'commitbridge.conflict-mode': mode, 'commitbridge.job.token': table };
      await stage().run({ ...save, table, options, query: 'select id from range(0, 2, 1, 1)' });
      expect(await stage().sql(`show create table ${table}`)).toEqual([
        expect.stringContaining(`'commitbridge.conflict-mode' = '${mode}'`),
      ]);
      await stage().run({ do: 'sql', conf, statements: [`insert into ${table} select 2`] });
      await stage().run({ ...save, table, query: 'select 3L as id' });
      expect(await stage().sql(`select id from ${table}`)).toEqual(['[0]', '[1]', '[2]', '[3]']);
    },
  );

  it.each(both)(
    '%s: conflict-mode takes effect when it is passed as an option of a single write',
    async (binding) => {
      const save = { do: 'save', format: 'parquet', path: uri(`${binding}/options`) } as const;
      const write = { ...save, conf: bindings[binding] };
      await stage().run({ ...write, query: 'select 1 as id' });
      const fail = { 'commitbridge.conflict-mode': 'fail' };
      expect(await stage().fails({ ...write, query: 'select 2 as id', options: fail })).toContain(
        'DESTINATION_EXISTS',
      );
      const replace = { 'commitbridge.conflict-mode': 'replace' };
      await stage().run({ ...write, query: 'select 3 as id', options: replace });
      expect(await stage().sql(`select id from ${parquet(`${binding}/options`)}`)).toEqual(['[3]']);
    },
  );

  it('setting a spark.hadoop.commitbridge.* key in a running session logs a warning that names it', async () => {
    const late = { 'spark.hadoop.commitbridge.conflict-mode': 'fail' };
    const save = { do: 'save', format: 'parquet', path: uri('protocol/late'), conf: late } as const;
    await stage().run({ ...save, query: 'select 1 as id' });
    expectWarnings('set in a running session', ['spark.hadoop.commitbridge.conflict-mode']);
  });

  /** Checks that the driver's log has exactly one line about the subject for each expected text. */
  function expectWarnings(about: string, texts: string[]): void {
    const { log } = stage().spark;
    const warnings = log.split('\n').filter((line) => line.includes(about));
    expect(warnings).toEqual(texts.map((text) => expect.stringContaining(text) as string));
  }
}
