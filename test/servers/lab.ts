import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { MemoryObjectStore } from '../../src/adapters/memory/memory-object-store.js';
import { sendPartByFetch } from '../conformance/put-by-fetch.js';
import { runCli, type CliResult } from '../e2e/daemon/daemon.js';
import { Daemon } from '../support/daemon/daemon.js';
import { DaemonClient, TestJob } from '../support/memory-daemon/index.js';
import { Observer, StoreReader } from '../support/observer/index.js';
import type { S3Access } from '../support/servers/index.js';

const bucket = `jobs-${process.pid}`;

/** The built daemon on a real server, with a proxy between them for faults. The AWS SDK reads the results. */
export class Lab {
  private constructor(
    readonly daemon: Daemon,
    readonly observer: Observer,
    readonly reader: StoreReader,
    private readonly directory: string,
  ) {}

  static async start(server: S3Access, staging: 'bucket' | 'disk'): Promise<Lab> {
    const reader = new StoreReader(server, bucket);
    await reader.createBucket();
    const observer = await Observer.start({ endpoint: server.endpoint });
    const directory = await mkdtemp(join(tmpdir(), 'commitbridge-staging-'));
    const root = {
      uri: `s3a://${bucket}/tables`,
      store: 'main',
      ...(staging === 'disk' && { staging: `file://${directory}` }),
    };
    const { region, accessKey, secretKey } = server;
    const store = { endpoint: observer.endpoint, region, accessKey, secretKey };
    // The daemon's automatic gc writes a lease, which would look like a leftover of a slow `check`.
    const config = { roots: [root], cleanup: { interval: '0s' } };
    const daemon = await Daemon.startOnTables({ store, bucket, config });
    return new Lab(daemon, observer, reader, directory);
  }

  async stop(): Promise<void> {
    await this.daemon.stop();
    await this.observer.stop();
    this.reader.close();
    await rm(this.directory, { recursive: true });
  }

  uriOf(table: string): string {
    return `s3a://${bucket}/tables/${table}`;
  }

  /** Runs a command with the daemon's configuration. */
  run(...args: string[]): Promise<CliResult> {
    return runCli([...args, '--config', this.daemon.configFile]);
  }

  /** Sets a job up and commits its tasks. Each file is an upload, and holds the job's token. */
  async write(
    table: string,
    paths: readonly string[],
    mode: 'APPEND' | 'REPLACE' = 'APPEND',
  ): Promise<TestJob> {
    const client = new DaemonClient(this.daemon.endpoint);
    onTestFinished(() => client.close());
    const unused = new MemoryObjectStore({ buckets: [] });
    const job = new TestJob(client, unused, { destination: this.uriOf(table), sendPart: sendPartByFetch });
    await job.setup({ conflictMode: `CONFLICT_MODE_${mode}` });
    const tasks = Math.min(paths.length, 16);
    const filesOf = (task: number) =>
      paths.filter((_, index) => index % tasks === task).map((path) => [path, job.token] as const);
    await Promise.all(
      Array.from({ length: tasks }, (_, task) => job.runTask(task, Object.fromEntries(filesOf(task)))),
    );
    return job;
  }

  /** The paths of a table's files, sorted. */
  async paths(table: string): Promise<string[]> {
    const prefix = `tables/${table}/`;
    const paths = (await this.reader.listObjects(prefix)).map(({ key }) => key.slice(prefix.length));
    return paths.filter((path) => !/(?:^|\/|^_SUCCESS)$/.test(path)).sort();
  }

  /** The content of each file of a table, by its path. */
  async files(table: string): Promise<Record<string, string>> {
    const files: Record<string, string> = {};
    for (const path of await this.paths(table))
      files[path] = String(await this.reader.getObject(`tables/${table}/${path}`));
    return files;
  }

  /** Kills the daemon while it commits a job: the file `first` is visible, and the Complete of `second` never arrives. */
  async killDuringCommit(job: TestJob): Promise<void> {
    const first = this.observer.holdAfter({ kind: 'complete', key: /\/first$/ });
    const second = this.observer.holdBefore({ kind: 'complete', key: /\/second$/ });
    const commit = job.commit().catch(() => undefined);
    await Promise.all([first.held, second.held]);
    await this.daemon.kill();
    for (const hold of [first, second]) hold.drop();
    await commit;
    await this.daemon.restart();
  }
}
