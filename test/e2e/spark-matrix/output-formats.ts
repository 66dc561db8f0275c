import { parquetMetadata } from 'hyparquet';
import { expect, it } from 'vitest';
import type { OutputsStep } from '../../support/spark/index.js';
import { Gate } from '../spark/gate.js';
import { bindings, both, factory, stock, uploads } from './bindings.js';
import { DirectoryWatcher } from './directory-watcher.js';
import { uri, withoutUuid, type Stage } from './stage.js';

const hadoops = { 'mapred.output.committer.class': 'org.apache.hadoop.mapred.FileOutputCommitter' };

/** Tests of Hadoop output formats, their side files, and Parquet's summary files. */
export function outputFormats(stage: () => Stage): void {
  /**
   * Writes the same rows with Hadoop's committer and with Commitbridge. Checks that the files are equal and that none
   * is visible before the commit.
   */
  async function writesAsStock(
    name: string,
    write: Partial<OutputsStep> & Pick<OutputsStep, 'format'>,
    ours: Partial<OutputsStep>,
  ): Promise<[reference: string, written: string]> {
    const [reference, written] = [`stock/outputs-${name}`, `ours/outputs-${name}`];
    const step = { do: 'outputs', rows: 40, tasks: 2, ...write } as const;
    await stage().run({ ...step, path: uri(reference), hadoop: hadoops });
    const since = stage().observer.lastSeq;
    const watcher = new DirectoryWatcher(stage(), written);
    await stage().run({ ...step, path: uri(written), ...ours });
    watcher.end();

    expect(watcher.seen.filter((files) => files.length > 0)).toEqual([]);
    expect(stage().observer.counts({}, since)).not.toHaveProperty('copy');
    expect(await stage().files(written)).toEqual(await stage().files(reference));
    return [reference, written];
  }

  it.each([
    ['new API', 'side-files', { hadoop: factory }, ['other-r-00000', 'side/one-r-00000']],
    ['old API', 'old-side-files', {}, ['side/part-00000']],
  ] as const)(
    'RDD, %s: extra files that a task writes to its work directory are published as with stock Spark',
    async (_api, format, ours, side) => {
      const [reference, written] = await writesAsStock(format, { format }, ours);
      expect(await stage().files(written)).toEqual(expect.arrayContaining([...side]));
      expect(await stage().contents(written)).toEqual(await stage().contents(reference));
    },
  );

  it.each([
    ['new API', 'avro', { hadoop: factory }],
    ['old API', 'old-avro', {}],
  ] as const)(
    'RDD, %s: Avro output has the same files and rows as with stock Spark',
    async (_api, format, ours) => {
      const [reference, written] = await writesAsStock(format, { format }, ours);
      const rows = async (path: string): Promise<string[]> =>
        (await stage().run({ do: 'load-avro', path: uri(path) })).texts ?? [];
      expect(await rows(reference)).toHaveLength(40);
      expect(await rows(written)).toEqual(await rows(reference));
    },
  );

  it.each([
    ['ParquetOutputFormat', 'parquet', 'org.apache.parquet.hadoop.ParquetOutputFormat'],
    ['AvroParquetOutputFormat', 'avro-parquet', 'org.apache.parquet.avro.AvroParquetOutputFormat'],
  ] as const)(
    'RDD: BridgeParquetOutputFormat writes the same files, rows and summary files as %s',
    async (_name, format, theirs) => {
      const ours = { output_format: 'io.commitbridge.BridgeParquetOutputFormat' };
      const [reference, written] = await writesAsStock(format, { format, output_format: theirs }, ours);
      const rows = async (path: string): Promise<string[]> =>
        stage().sql(`select id, line from parquet.\`${uri(path)}\``);
      expect(await rows(reference)).toHaveLength(40);
      expect(await rows(written)).toEqual(await rows(reference));
      expect(await indexed(written)).toEqual(await indexed(reference));
    },
  );

  it('an RDD output format that creates its own committer still commits by rename, and the driver warns once', async () => {
    const output_format = 'org.apache.parquet.hadoop.ParquetOutputFormat';
    const step = { do: 'outputs', format: 'parquet', output_format, rows: 4, tasks: 2 } as const;
    for (const name of ['one', 'two']) await stage().run({ ...step, path: uri(`unchanged/${name}`) });
    const { spark } = stage();
    const warnings = (): string[] =>
      spark.log.split('\n').filter((line) => line.includes('its committer is org.apache.parquet'));
    await expect
      .poll(warnings)
      .toEqual([expect.stringContaining('io.commitbridge.BridgeParquetOutputFormat')]);
  });

  /** Returns the files that `_metadata` lists, and their total number of rows. */
  async function indexed(directory: string): Promise<{ files: string[]; rows: number }> {
    const bytes = await stage().object(`${directory}/_metadata`);
    const { row_groups: groups, num_rows: rows } = parquetMetadata(new Uint8Array(bytes).buffer);
    const files = new Set(groups.map(({ columns }) => withoutUuid(columns[0]?.file_path ?? '')));
    return { files: [...files].sort(), rows: Number(rows) };
  }

  it('Parquet summary files match stock Spark after a write, an append and an overwrite', async () => {
    const options = { 'parquet.summary.metadata.level': 'ALL' };
    const save = { do: 'save', format: 'parquet', partition_by: 'p', options } as const;
    const some = (from: number, to: number): string => `select id, id % 2 p from range(${from}, ${to}, 1, 2)`;
    const write = async (name: string, conf: Record<string, string>): Promise<unknown[]> => {
      const seen: unknown[] = [];
      const path = uri(`${name}/summaries`);
      for (const step of [
        { query: some(0, 10) },
        { query: some(10, 30) },
        { query: some(0, 4), mode: 'overwrite' },
      ]) {
        await stage().run({ ...save, path, conf, ...(step as { query: string; mode?: 'overwrite' }) });
        seen.push(await stage().files(`${name}/summaries`), await indexed(`${name}/summaries`));
      }
      return seen;
    };
    const reference = await write('stock', stock);
    expect(reference[0]).toEqual(expect.arrayContaining(['_common_metadata', '_metadata']));
    expect(reference[3]).toMatchObject({ rows: 30 });
    for (const binding of both) expect(await write(binding, bindings[binding]), binding).toEqual(reference);
  });

  it.each(both)(
    '%s: old Parquet summary files are deleted before new data files are published',
    async (binding) => {
      const directory = `${binding}/old-summaries`;
      const options = { 'parquet.summary.metadata.level': 'ALL' };
      const save = { do: 'save', format: 'parquet', path: uri(directory), options } as const;
      const conf = uploads[binding];
      await stage().run({ ...save, conf, query: 'select id from range(0, 10, 1, 2)' });
      const gate = new Gate(stage().observer, { kind: 'complete', key: new RegExp(`^${directory}/part`) });
      const written = stage().run({ ...save, conf, query: 'select id from range(10, 20, 1, 2)' });
      await Promise.race([gate.reached, written]);
      const during = await stage().files(directory);
      gate.open();
      await written;

      expect(during).toEqual([expect.stringMatching(/^part-00000/), expect.stringMatching(/^part-00001/)]);
      expect(await indexed(directory)).toMatchObject({ rows: 20 });
    },
  );
}
