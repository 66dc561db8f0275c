import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { bindings } from './bindings.js';
import { Stage, uri } from './stage.js';
import { versions } from './versions.js';

/** Matches the jars of hadoop-aws and the AWS SDK. */
const storesJars = /^(hadoop-aws|aws-java-sdk-bundle|bundle)-\d/;

describe.each(versions())('stock Spark %s with executors that lack the S3A classes', (_name, version) => {
  let stage: Stage;
  beforeAll(async () => {
    stage = await Stage.start(version, { executorJars: (jar) => !storesJars.test(jar) });
  });
  afterAll(async () => {
    await stage.stop();
  });

  const write = { do: 'write', rows: 60, tasks: 2, partition_by: 'p' } as const;
  it.each(['parquet', 'orc', 'csv', 'json', 'text'] as const)(
    'BridgeCommitProtocol writes %s files even if the executors lack the S3A classes',
    async (format) => {
      const directory = `protocol/${format}`;
      await stage.run({ ...write, format, path: uri(directory) });

      expect(await stage.files(directory)).toHaveLength(7);
      if (format !== 'parquet') return;
      const ids = Array.from({ length: 60 }, (_, id) => `p=${id % 3}/${id}`).sort();
      expect(await stage.parquetIds(directory)).toEqual(ids);
    },
  );

  it('the Hadoop committer classes fail with ClassNotFoundException and write nothing if the executors lack S3A', async () => {
    const conf = bindings.committers;
    const error = await stage.fails({ ...write, format: 'parquet', path: uri('committers/parquet'), conf });

    expect(error).toMatch(/ClassNotFoundException.*org\.apache\.hadoop\.fs\.s3a\.S3AFileSystem/);
    expect(await stage.files('committers/parquet')).toEqual([]);
  });

  it('no open uploads or task records remain after all jobs in this suite', async () => {
    await stage.expectNothingLeft();
  });
});
