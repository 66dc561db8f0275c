import { expect, it, onTestFinished } from 'vitest';
import { byDepth } from '../../../scripts/lib/depth.mjs';
import { startNginx } from '../../support/servers/nginx.js';
import { Gate } from '../spark/gate.js';
import { uploaded } from './bindings.js';
import { uri, type Stage } from './stage.js';

/** Tests of commits that are cancelled, as the Thrift server does it, or that pass through a proxy. */
export function longCommits(stage: () => Stage): void {
  const create = (table: string, format: string): string =>
    `create table ${table} (id bigint, p bigint) ${format} partitioned by (p) location '${uri(table)}'`;

  it('an overwrite that is cancelled before its decision leaves the table as it was', async () => {
    await stage().sql(create('kept', 'using parquet'), 'insert into kept values (1, 1)');
    const gate = new Gate(stage().observer, { kind: 'put', key: /\/plan-/ });
    onTestFinished(() => gate.open());
    const statements = ['insert overwrite kept values (2, 2)'];
    const failed = stage().fails({ do: 'sql', statements, conf: uploaded });
    await Promise.race([gate.reached, failed]);
    await stage().run({ do: 'interrupt' });
    expect(await failed).toContain('The job is aborted');
    gate.open();
    await gate.settled();
    expect(await stage().sql('select * from kept')).toEqual(['[1,1]']);
    expect(await stage().parquetIds('kept')).toEqual(['p=1/1']);
    expect(await stage().openUploads('kept')).toBe(0);
  });

  const rows = 'select id, id p from range(0, 2, 1, 1)';
  it.each([
    ['inserted', [create('inserted', 'using parquet')], `insert into inserted ${rows}`],
    ['loaded', [create('loaded', 'stored as textfile')], `insert into loaded ${rows}`],
    [
      'created',
      [],
      `create table created using parquet partitioned by (p) location '${uri('created')}' as ${rows}`,
    ],
  ])(
    'a statement that is cancelled after its decision registers the partitions of the table %s',
    async (table, before, statement) => {
      if (before.length > 0) await stage().sql(...before);
      const gate = new Gate(stage().observer, { kind: 'complete', key: new RegExp(`^${table}/p=1/`) });
      onTestFinished(() => gate.open());
      const warnings = (): number => stage().spark.log.split('cannot be cancelled').length;
      const earlier = warnings();
      const written = stage().run({ do: 'sql', statements: [statement], conf: uploaded });
      await Promise.race([gate.reached, written]);
      await stage().run({ do: 'interrupt' });
      await expect.poll(warnings).toBeGreaterThan(earlier);
      // Progress is logged only after three seconds, so one case is enough.
      if (table === 'inserted')
        await expect.poll(() => stage().spark.log).toMatch(/inserted for \d+ s: publishing files, 1 of 2/);
      gate.open();
      await written;
      expect(await stage().sql(`select * from ${table}`)).toEqual(['[0,0]', '[1,1]']);
    },
  );

  it("a job of small tasks commits although their records exceed nginx's limit for a request", async () => {
    // The deep run has nginx's default limit.
    const [tasks, maxRequestBytes] = byDepth([8, 64 * 1024], [120, 1024 * 1024]);
    const nginx = await startNginx({ daemons: [stage().daemon.endpoint], maxRequestBytes });
    onTestFinished(() => nginx.stop());
    await stage().run({
      do: 'save',
      query: `select repeat('x', 10000) from range(0, ${tasks}, 1, ${tasks})`,
      format: 'text',
      path: uri('proxied'),
      conf: { 'commitbridge.endpoints': nginx.address },
    });
    expect(await stage().bytes('proxied')).toBe(tasks * 10_001);
    expect((await nginx.calls()).join()).toContain('/CommitJobWithPendingsets 413');
  });
}
