import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { bundleJar } from '../../support/java/bundle-jar.js';
import { Disk } from '../../node/lakes.js';
import { tableOnDisk, tableOnS3 } from '../../node/reruns/tables.js';
import { repoRoot } from '../../support/servers/index.js';
import { SparkRun, type SparkStep } from '../../support/spark/index.js';

const disk = new Disk();
const rounds = [
  { store: 'S3', mode: 'append', hitsDaemon: true },
  { store: 'S3', mode: 'append', hitsDaemon: false },
  { store: 'S3', mode: 'overwrite', hitsDaemon: true },
  { store: 'a disk', mode: 'append', hitsDaemon: true },
] as const;

/** The plugin needs a configuration file for any store but S3. */
function diskSettings(): Record<string, string> {
  const config = {
    stores: { disk: { type: 'file' } },
    roots: [{ uri: `file://${disk.home}`, store: 'disk' }],
  };
  const directory = disk.directoryWith({ 'daemon.yaml': JSON.stringify(config) });
  return {
    'spark.hadoop.commitbridge.daemon.config': join(directory, 'daemon.yaml'),
    'spark.hadoop.commitbridge.schemes': 'file',
  };
}

it.each(rounds)(
  'a rerun with BridgePlugin right after kill -9 in the commit gives each row once: %j',
  async ({ store, mode, hitsDaemon }) => {
    const s3 = store === 'S3' ? await tableOnS3() : undefined;
    const table = s3 ?? tableOnDisk(disk);
    onTestFinished(() => table.close());
    const path = s3 === undefined ? `file://${table.uri}` : table.uri.replace('s3:', 's3a:');
    const start = async (steps: SparkStep[], env = {}): Promise<SparkRun> => {
      const spark = await SparkRun.start({
        steps,
        bundleJar,
        master: 'local[2]',
        env: { ...table.env, ...env },
        ...(s3 && { s3: s3.server }),
        conf: {
          'spark.plugins': 'io.commitbridge.spark.BridgePlugin',
          ...(s3 === undefined
            ? diskSettings()
            : { 'spark.hadoop.commitbridge.daemon.roots': 's3a://lake/' }),
          'spark.hadoop.commitbridge.daemon.executable': join(repoRoot, 'dist/main.js'),
          'spark.hadoop.commitbridge.inline-limit': '0',
        },
      });
      onTestFinished(() => spark.kill());
      return spark;
    };
    const write = {
      do: 'write',
      path,
      mode,
      format: 'parquet',
      rows: 60,
      tasks: 4,
      partition_by: 'day',
    } as const;
    const killed: SparkRun = await start(
      [write],
      table.arm({ atWrite: 10, hitsDaemon }, () => {
        killed.kill();
        // A JVM takes a while to die. A daemon that publishes all files in that time keeps them.
        return killed.result;
      }),
    );
    const died = await killed.result;
    expect(died.steps, died.log).toEqual([]);
    if (hitsDaemon) expect(Object.keys(await table.read()).join(), died.log).toContain('part-');

    const { steps, log } = await (await start([write, { do: 'read', path, format: 'parquet' }])).result;
    expect(
      steps.map(({ error }) => error),
      log,
    ).toEqual([undefined, undefined]);
    expect(steps[1]).toMatchObject({ rows: 60, distinct_ids: 60, wrong_values: 0 });
    expect(await table.read()).toHaveProperty('_SUCCESS');
    if (hitsDaemon) expect(log).toContain('its process died during the commit');
  },
);
