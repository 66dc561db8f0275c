import { appendFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Daemon } from '../../test/support/daemon/daemon.js';
import { defaultHadoop, Gateway, type GatewayOptions } from '../../test/support/hadoop/index.js';
import { ossConnectorConf } from '../../test/support/hadoop/oss-connector.js';
import { installTools, ToolShell } from '../../test/support/hadoop/tool-shell.js';
import { bundleJar } from '../../test/support/java/bundle-jar.js';
import { withoutUpkeep } from '../../test/support/stack.js';
import { installLocalFileSystem } from '../lib/bench-spark.js';
import { localRunnerWithMaps } from '../lib/java-programs.js';
import { cpuSeconds } from '../lib/process-usage.js';
import { committerOf, s3aSettings } from '../spark/committers.js';
import { bucket, startOss, startS3, type Request, type Store } from './stores.js';
import type { Contender, JobName, Run, StoreName } from './table.js';

export interface Size {
  readonly files: number;
  readonly rows: number;
  readonly slots: number;
}

const rowBytes = 100;
/** The daemon checks whether a job has ended one second after the last task record, and then cleans up. */
const quietMs = { ours: 1_500, peers: 100 };

/** Two Hadoop clients that run TeraGen and TeraSort in their own JVM, one with the site file and one without. */
export class TeraJobs {
  private outputs = 0;

  private constructor(
    private readonly size: Size,
    readonly stores: Readonly<Record<StoreName, Store>>,
    private readonly daemon: Daemon,
    private readonly bridged: ToolShell,
    private readonly stock: ToolShell,
  ) {}

  static async start(size: Size): Promise<TeraJobs> {
    const tools = await installTools(defaultHadoop);
    const moreJars = [...tools, await installLocalFileSystem(), ...(await localRunnerWithMaps())];
    const stores = { S3: await startS3(), OSS: await startOss() };
    // These settings keep the daemon's own requests out of the counts of the other committers.
    const upkeep = { health: { interval: '1h' }, ...withoutUpkeep };
    const daemon = await Daemon.startOnS3AndOss(stores.S3.access, stores.OSS.access, bucket, upkeep);
    const coreConf = {
      ...s3aSettings,
      'fs.s3a.bulk.delete.page.size': '1000',
      ...ossConnectorConf(stores.OSS.access),
    };
    const conf = runnerConf(size);
    const options = { bundleJar, s3: stores.S3.access, moreJars, coreConf, conf };
    const bridged = await startClient(stores.S3, {
      ...options,
      conf: { ...conf, 'commitbridge.endpoints': daemon.endpoint },
    });
    return new TeraJobs(
      size,
      stores,
      daemon,
      bridged,
      await startClient(stores.S3, { ...options, isStock: true }),
    );
  }

  /** Writes the rows that TeraSort reads. The sink keeps the bytes of a PUT, but not those of a multipart upload. */
  async writeInput(store: StoreName): Promise<void> {
    await this.write('TeraGen', { store, committer: 'foc_v2' }, 'input', this.size.slots);
  }

  run(job: JobName, contender: Contender): Promise<Run> {
    return this.write(job, contender, `output-${this.outputs++}`, this.size.files);
  }

  async stop(): Promise<void> {
    for (const shell of [this.bridged, this.stock]) {
      await shell.stop();
      await shell.gateway.remove();
    }
    await this.daemon.stop();
    for (const store of Object.values(this.stores)) await store.stop();
  }

  private async write(job: JobName, contender: Contender, directory: string, files: number): Promise<Run> {
    const store = this.stores[contender.store];
    const { ours, settings } = committerOf(contender.committer);
    const shell = ours ? this.bridged : this.stock;
    const hadoopKeys = Object.entries(ours ? {} : settings).filter(([key]) => !key.startsWith('spark.'));
    const source = job === 'TeraGen' ? String(this.size.rows) : `${store.uri}/input`;
    const args = [
      `-Dmapreduce.job.maps=${files}`,
      ...hadoopKeys.map(([key, value]) => `-D${key}=${value}`),
      source,
      `${store.uri}/${directory}`,
    ];
    const cpu = (): number => cpuSeconds(shell.pid) + cpuSeconds(this.daemon.pid);

    await store.takeRequests(0);
    const cpuBefore = cpu();
    const { start, end } = await shell.succeed(`org.apache.hadoop.examples.terasort.${job}`, ...args);
    const cpu_s = cpu() - cpuBefore;
    const requests = await store.takeRequests(ours ? quietMs.ours : quietMs.peers);
    await this.requireRows(store, directory, files);
    return {
      job_s: (end - start) / 1_000,
      window_s: windowOf(requests, directory),
      cpu_s,
      requests: requests.length,
    };
  }

  private async requireRows(store: Store, directory: string, files: number): Promise<void> {
    const { rows } = this.size;
    const parts = (await store.objects(`${directory}/`)).filter(({ key }) => isPart(key, directory));
    const bytes = parts.reduce((sum, part) => sum + part.bytes, 0);
    if (parts.length !== files || bytes !== rows * rowBytes)
      throw new Error(
        `${directory} should have ${rows} rows in ${files} files, but has ${bytes / rowBytes} in ${parts.length}.`,
      );
  }
}

function runnerConf({ files, slots }: Size): Record<string, string> {
  return {
    'mapreduce.framework.name': 'local-with-maps',
    'mapreduce.job.reduces': String(files),
    'mapreduce.local.map.tasks.maximum': String(slots),
    'mapreduce.local.reduce.tasks.maximum': String(slots),
    'mapreduce.task.io.sort.mb': '4',
    // The default partitioner writes a file through the connector. Each later task of this JVM would then list Hadoop's
    // work path, which a task on YARN does not do, because it has a JVM of its own.
    'mapreduce.terasort.simplepartitioner': 'true',
    // By default, a client notices the end of its job up to a second late.
    'mapreduce.client.progressmonitor.pollinterval': '20',
  };
}

async function startClient({ javaOptions }: Store, options: GatewayOptions): Promise<ToolShell> {
  const gateway = await Gateway.create(options);
  // The shuffle logs several lines for each pair of tasks.
  await appendFile(join(gateway.confDir, 'log4j.properties'), 'log4j.rootLogger=WARN,stderr\n');
  return ToolShell.start(gateway, javaOptions);
}

function isPart(key: string, directory: string): boolean {
  return key.startsWith(`${directory}/part-`);
}

/** Returns the seconds from the first output file that became visible to the last. */
function windowOf(requests: readonly Request[], directory: string): number {
  const times = requests
    .filter(({ kind, key }) => ['complete', 'copy', 'put'].includes(kind) && isPart(key, directory))
    .map(({ applied }) => applied);
  return (Math.max(...times) - Math.min(...times)) / 1_000;
}
