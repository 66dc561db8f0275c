import { MemoryObjectStore } from '../../../src/adapters/memory/memory-object-store.js';
import { collectGarbage, type GcReport } from '../../../src/app/gc/collect-garbage.js';
import { Maintenance } from '../../../src/app/gc/maintenance.js';
import {
  bucket,
  smallParts,
  startMemoryDaemon,
  type MemoryDaemon,
  type MemoryDaemonOptions,
} from './memory-daemon.js';
import { append, SharedTable } from './shared-table.js';
import type { TestJob } from './test-job.js';
import type { JobOptions } from './wire.js';

const day = 86_400_000;

/** The table `t`, whose jobs died a day ago, and a daemon that finds them now. */
export class CrashedTable {
  readonly uri = `s3a://${bucket}/t`;
  readonly memory = new MemoryObjectStore({
    buckets: [bucket, 'backup'],
    capabilities: smallParts,
    clock: { nowMs: () => Date.now() + this.aheadMs },
  });
  readonly shared = new SharedTable(this.memory, this.uri);
  aheadMs = -day;
  daemon!: MemoryDaemon;

  async start(options: MemoryDaemonOptions = {}): Promise<this> {
    this.daemon = await startMemoryDaemon({ memory: this.memory, ...options });
    return this;
  }

  /** A job dies after its first file, or before its first write or deletion of the name `before`. */
  async crash(names: readonly string[], options: JobOptions, before?: string): Promise<TestJob> {
    const dead = await this.shared.job(names, options, { token: 'dead' });
    if (before === undefined) await dead.dieHalfway();
    else await dead.dieAt(({ op, key }) => key === `t/${before}` && op !== 'head' && op !== 'get');
    this.aheadMs = 0;
    return dead.job.through(this.daemon.client);
  }

  async commit(
    names: readonly string[],
    options: JobOptions = append,
    below?: string,
  ): Promise<{ warnings: string[]; hasMarker: boolean }> {
    const { job } = await this.shared.job(names, options, { on: this.daemon, ...(below && { below }) });
    const { warnings } = await job.commit();
    await this.daemon.idle();
    return { warnings, hasMarker: job.marker() !== undefined };
  }

  async listed(below = ''): Promise<string[]> {
    const messages = await this.daemon.client.listCommittedFiles({ directories: [`${this.uri}/${below}`] });
    return messages.flatMap(({ files }) => files.map(({ path }) => path)).sort();
  }

  async put(...names: string[]): Promise<void> {
    for (const name of names) await this.memory.put({ bucket, key: `t/${name}` }, Buffer.from('other'), {});
  }

  async remove(...names: string[]): Promise<void> {
    await this.memory.deleteMany(
      bucket,
      names.map((name) => `t/${name}`),
    );
  }

  keys(part: string): string[] {
    return Array.from(this.memory.entries(bucket), ([key]) => key).filter((key) => key.includes(part));
  }

  /** One pass of the daemon's repair loop. */
  async poll(): Promise<void> {
    const { context } = this.daemon.app;
    for (const root of context.roots.all)
      await new Maintenance(context, root, { intervalMs: 0, ttlMs: day }).poll();
    await this.daemon.idle();
  }

  gc({ dryRun = false, ttlMs = 7 * day } = {}): Promise<GcReport> {
    return collectGarbage(this.daemon.app.context, { olderThanMs: -1, ttlMs, dryRun });
  }
}
