import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import type { StepConf, StreamStep } from '../../support/spark/index.js';
import { recommended, stock, uploaded } from './bindings.js';
import { uri, withoutUuid, type Stage } from './stage.js';

const schema = 'id long, p string';
const sparksProtocol = {
  'spark.sql.streaming.commitProtocolClass':
    'org.apache.spark.sql.execution.streaming.ManifestFileCommitProtocol',
};
/** The first two configurations set no streaming key, because Commitbridge sets it when the session starts. */
const ways: [name: string, conf: StepConf][] = [
  ['protocol', recommended],
  ['protocol-uploads', { ...recommended, ...uploaded }],
  ['stock', { ...stock, ...sparksProtocol }],
];

/** Tests of Structured Streaming's file sink, whose readers find the files through the sink's log. */
export function streaming(stage: () => Stage): void {
  const stream = (name: string, path: string, more: Partial<StreamStep>): StreamStep => ({
    do: 'stream',
    source: uri('stream/source'),
    schema,
    path,
    format: 'json',
    partition_by: 'p',
    checkpoint: uri(`stream/checkpoints/${name}`),
    trigger: 'available-now',
    files_per_batch: 2,
    ...more,
  });
  const addToSource = async (first: number): Promise<void> => {
    const query = `select id, array('a b', '%41', 'é', '?#')[id % 4] p from range(${first}, ${first + 20}, 1, 2)`;
    await stage().run({ do: 'save', query, format: 'json', path: uri('stream/source') });
  };
  /** Returns the entries of the sink's log for a batch, without the fields that differ between any two writes. */
  const logged = async (name: string, batch: number): Promise<object[]> => {
    const [version, ...entries] = (await stage().text(`${name}/stream`, `_spark_metadata/${batch}`)).split(
      '\n',
    );
    expect(version).toBe('v1');
    const files = entries.map((entry) => {
      const { path, modificationTime, ...same } = JSON.parse(entry) as Record<string, unknown>;
      expect(Math.abs(Date.now() - Number(modificationTime))).toBeLessThan(3_600_000);
      return { path: withoutUuid(String(path)).replace(`/${name}/`, '/'), ...same };
    });
    return files.sort((a, b) => (a.path < b.path ? -1 : 1));
  };

  it('Structured Streaming writes the same files, rows and sink log as stock Spark with both triggers', async () => {
    for (const [batch, trigger] of (['available-now', 'processing-time'] as const).entries()) {
      await addToSource(100 * batch);
      for (const [name, conf] of ways) {
        const since = stage().observer.lastSeq;
        await stage().run(stream(name, uri(`${name}/stream`), { trigger, conf }));
        if (name === 'stock') continue;
        const data = new RegExp(`^${name}/stream/p=.*part-`);
        const kind = name === 'protocol' ? 'put' : 'complete';
        const published = stage().observer.select({ kind, key: data }, since);
        expect(published, name).not.toEqual([]);
        const log = new RegExp(`^${name}/stream/_spark_metadata/.`);
        const [named] = stage().observer.select({ kind: 'put', key: log }, since);
        expect(named?.seq, name).toBeGreaterThan(Math.max(...published.map(({ seq }) => seq)));
        expect(stage().observer.counts({ kind: 'copy', key: data }, since), name).toEqual({});
      }
    }

    const load = async (name: string): Promise<string[] | undefined> =>
      (await stage().run({ do: 'load', path: uri(`${name}/stream`), format: 'json', schema })).texts;
    const rows = await load('stock');
    expect(rows).toHaveLength(40);
    for (const [name] of ways.slice(0, 2)) {
      expect(await stage().files(`${name}/stream`), name).toEqual(await stage().files('stock/stream'));
      expect(await load(name), name).toEqual(rows);
      for (const batch of [0, 1])
        expect(await logged(name, batch), name).toEqual(await logged('stock', batch));
    }
  });

  it('Structured Streaming rejects a query at startup if it would bypass Commitbridge', async () => {
    const step = stream('refused', uri('refused'), { conf: { ...recommended, ...sparksProtocol } });
    expect(await stage().fails(step)).toContain(
      'Set it to io.commitbridge.spark.BridgeStreamingCommitProtocol',
    );
    expect(await stage().files('refused')).toEqual([]);
  });

  it('Structured Streaming to a file:// sink uses Spark’s own commit protocol', async () => {
    const home = await mkdtemp(join(tmpdir(), 'commitbridge-matrix-'));
    try {
      const since = stage().observer.lastSeq;
      await stage().run(stream('file', `file://${home}/sink`, {}));
      expect(stage().observer.counts({ kind: 'put', key: /\/job\.json$/ }, since)).toEqual({});
      expect(await readdir(join(home, 'sink/_spark_metadata'))).toContain('0');
      expect(await stage().sql(`select count(*) from json.\`file://${home}/sink\``)).toEqual(['[40]']);
    } finally {
      await rm(home, { recursive: true, force: true });
    }
  });
}
