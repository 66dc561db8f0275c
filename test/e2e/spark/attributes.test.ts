import { expect, it, onTestFinished } from 'vitest';
import { bundleJar } from '../../support/java/bundle-jar.js';
import { StoreReader } from '../../support/observer/index.js';
import { startVersityGw } from '../../support/servers/index.js';
import { SparkRun } from '../../support/spark/index.js';
import { Daemon } from '../../support/daemon/daemon.js';

it('Spark writes report.csv with tags and a content type, and the AWS SDK sees them', async () => {
  // The other Spark tests use S3Proxy, which has no tags.
  const server = await startVersityGw();
  onTestFinished(() => server.stop());
  const reader = new StoreReader(server, 'lake');
  onTestFinished(() => reader.close());
  await reader.createBucket();
  const daemon = await Daemon.startOnRoots({ store: server, root: 's3a://lake/' });
  onTestFinished(() => daemon.stop());
  const spark = await SparkRun.start({
    steps: [],
    follow: true,
    s3: server,
    bundleJar,
    master: 'local[2]',
    conf: {
      'spark.sql.sources.commitProtocolClass': 'io.commitbridge.spark.BridgeCommitProtocol',
      'spark.hadoop.commitbridge.endpoints': daemon.endpoint,
    },
  });
  onTestFinished(async () => {
    spark.kill();
    await spark.result;
  });

  for (const [directory, inlineLimit] of Object.entries({ inline: '16k', uploaded: '0' })) {
    const { error } = await spark.step({
      do: 'save',
      format: 'csv',
      path: `s3a://lake/${directory}`,
      query: 'select /*+ coalesce(1) */ id from range(0, 3, 1, 3)',
      options: {
        'commitbridge.file-name': 'report.csv',
        'commitbridge.object.content-type': 'text/csv; charset=utf-8',
        'commitbridge.object.cache-control': 'max-age=60',
        'commitbridge.object.tags': 'Team=Data Platform,keep=30d',
        'commitbridge.object.metadata.Source': 'orders, 2026',
        'commitbridge.inline-limit': inlineLimit,
      },
    });
    expect(error).toBeUndefined();

    const [marker, report] = [`${directory}/_SUCCESS`, `${directory}/report.csv`];
    expect((await reader.listObjects(`${directory}/`)).map(({ key }) => key)).toEqual([marker, report]);
    expect(String(await reader.getObject(report))).toBe('0\n1\n2\n');
    expect(await reader.attributesOf(report)).toEqual({
      contentType: 'text/csv; charset=utf-8',
      cacheControl: 'max-age=60',
      tags: { Team: 'Data Platform', keep: '30d' },
      metadata: { source: 'orders, 2026' },
    });
    expect((await reader.attributesOf(marker)).tags).toEqual({});
  }
});
