import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Daemon } from '../../../support/daemon/daemon.js';
import { Gateway, HadoopCluster, type GatewayOptions } from '../../../support/hadoop/index.js';
import { ossConnectorConf } from '../../../support/hadoop/oss-connector.js';
import { installTools, ownTools, ToolShell } from '../../../support/hadoop/tool-shell.js';
import { bundleJar } from '../../../support/java/bundle-jar.js';
import { committedDirectories, StoreReader, type TableReader } from '../../../support/observer/index.js';
import { OssDouble, OssReader } from '../../../support/oss-double/index.js';
import { startS3Proxy } from '../../../support/servers/index.js';

export const stores = ['HDFS', 'S3', 'OSS'] as const;
export type Store = (typeof stores)[number];

const bucket = 'programs';
const quickJobs = {
  'mapreduce.client.completion.pollinterval': '50',
  'mapreduce.client.progressmonitor.pollinterval': '50',
  'mapreduce.task.io.sort.mb': '4',
};

/** HDFS, a real S3 server, a fake OSS server, a daemon, and gateways with and without the site file. */
export class Site {
  stock!: ToolShell;
  bridged!: ToolShell;
  daemon!: Daemon;
  private gatewayOptions!: GatewayOptions;
  private cluster: HadoopCluster | undefined;
  private readonly roots = { HDFS: 'hdfs://', S3: `s3a://${bucket}`, OSS: `oss://${bucket}` };
  private readonly readers = new Map<Store, TableReader>();
  private readonly storesWithInput = new Set<Store>();
  private readonly cleanups: (() => Promise<void> | void)[] = [];

  static async start(version: string, onYarn: boolean): Promise<Site> {
    const site = new Site();
    try {
      await site.startStores(version);
      await site.startHadoop(onYarn);
      return site;
    } catch (error) {
      await site.stop();
      throw error;
    }
  }

  async stop(): Promise<void> {
    for (const cleanup of this.cleanups.splice(0).reverse()) await cleanup();
  }

  uri(store: Store, path: string): string {
    return `${this.roots[store]}/${path}`;
  }

  /** Returns the directory that the programs read, and copies it to the store on its first use. */
  async inputOn(store: Store): Promise<string> {
    const input = this.uri(store, 'lines');
    if (!this.storesWithInput.has(store)) {
      const local = join(this.stock.gateway.home, `lines-for-${store}`);
      await mkdir(local);
      // The sizes differ, because Hadoop numbers the map tasks by the size of their input.
      await writeFile(join(local, 'a'), lines('a', 2_000));
      await writeFile(join(local, 'b'), lines('b', 20));
      await this.stock.succeed('org.apache.hadoop.fs.FsShell', '-put', '-d', local, input);
      this.storesWithInput.add(store);
    }
    return input;
  }

  async openUploads(store: Store): Promise<string[]> {
    return ((await this.readers.get(store)?.listUploads()) ?? []).map(({ key }) => key);
  }

  /** Counts the jobs that the daemon has decided to commit or to abort on a store. */
  async decidedJobs(store: Store): Promise<number> {
    const objects = (await this.readers.get(store)?.listObjects('.commitbridge/jobs/')) ?? [];
    return objects.filter(({ key }) => key.endsWith('/decision.json')).length;
  }

  /** The directories that the daemon has committed on a store. */
  async committed(store: Store): Promise<string[]> {
    const reader = this.readers.get(store);
    return reader === undefined ? [] : committedDirectories(reader);
  }

  /** Adds a gateway for local jobs whose default file system is the store. */
  addGatewayOn(store: Store, isStock: boolean): Promise<Gateway> {
    const coreConf = { ...this.gatewayOptions.coreConf, 'fs.defaultFS': this.uri(store, '') };
    const conf = isStock ? {} : { 'commitbridge.endpoints': this.daemon.endpoint };
    return this.addGateway({ isStock, coreConf, conf });
  }

  /** Adds a gateway that knows the stores and the cluster, but not Commitbridge. */
  async addStockGateway(): Promise<Gateway> {
    const gateway = await this.addGateway({ isStock: true });
    await this.cluster?.connect(gateway);
    return gateway;
  }

  private async startStores(version: string): Promise<void> {
    const moreJars = await installTools(version);
    const s3 = this.stopLater(await startS3Proxy());
    const oss = this.stopLater(await OssDouble.start({ buckets: [bucket] })).access;
    const s3Reader = new StoreReader(s3, bucket);
    this.cleanups.push(() => s3Reader.close());
    await s3Reader.createBucket();
    this.readers.set('S3', s3Reader).set('OSS', new OssReader(oss, bucket));
    this.daemon = this.stopLater(await Daemon.startOnS3AndOss(s3, oss, bucket));
    this.gatewayOptions = { version, bundleJar, s3, moreJars, coreConf: ossConnectorConf(oss), conf: {} };
  }

  private async startHadoop(onYarn: boolean): Promise<void> {
    const conf = { 'commitbridge.endpoints': this.daemon.endpoint };
    const bridged = await this.addGateway({ conf, onlySubmits: onYarn });
    if (onYarn) {
      this.cluster = this.stopLater(await HadoopCluster.start(bridged));
      await bridged.archiveClasses(async () => {
        const args = ['wordcount', `file://${bridged.optionsFile}`, this.uri('S3', 'training')];
        await (
          await bridged.startJar('mapreduce-examples', args)
        ).result;
      });
    }
    this.bridged = this.stopLater(await ToolShell.start(bridged));
    this.stock = this.stopLater(await ToolShell.start(await this.addStockGateway()));
    if (!onYarn) this.roots.HDFS = (await this.stock.succeed(`${ownTools}.StartHdfs`)).stdout;
  }

  private async addGateway({ conf, ...options }: Partial<GatewayOptions>): Promise<Gateway> {
    const gateway = await Gateway.create({
      ...this.gatewayOptions,
      ...options,
      conf: { ...quickJobs, ...conf },
    });
    this.cleanups.push(() => gateway.remove());
    return gateway;
  }

  private stopLater<T extends { stop(): Promise<void> }>(started: T): T {
    this.cleanups.push(() => started.stop());
    return started;
  }
}

function lines(prefix: string, count: number): string {
  const line = (i: number): string => `${prefix}${String(i).padStart(5, '0')}\tto be or not ${i % 7}\n`;
  return Array.from({ length: count }, (_, i) => line(i)).join('');
}
