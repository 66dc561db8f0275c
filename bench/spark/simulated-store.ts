import { setTimeout as sleep } from 'node:timers/promises';
import { storeConfig } from '../../test/support/daemon/daemon.js';
import { s3aConf } from '../../test/support/spark/index.js';
import { Sink } from '../lib/sink.js';
import { noDelay, profileOf } from '../lib/store-profiles.js';
import type { Observed, Store } from './store.js';

const bucket = 'bench';
/** The daemon checks whether a job has ended one second after the last task record, which may follow its task. */
const lastCheckMs = 1_500;
/** Longer than nearly every request that is still in flight when a job ends. */
const quietMs = 400;
const cleanupTimeoutMs = 60_000;
const removedAtTheEnd = /\/(tasks|opened|files|claims)\//;

export class SimulatedStore implements Store {
  readonly uri = `s3a://${bucket}`;
  readonly sparkConf: Store['sparkConf'];
  readonly daemonConf: object;

  private constructor(
    private readonly sink: Sink,
    readonly javaOptions: readonly string[],
  ) {
    this.sparkConf = s3aConf(sink.access);
    const roots = [{ uri: `${this.uri}/`, store: 'main' }];
    this.daemonConf = { stores: { main: storeConfig(sink.access) }, roots };
  }

  static async start(): Promise<SimulatedStore> {
    const sink = await Sink.start();
    await sink.set({ trace: true });
    return new SimulatedStore(sink, await sink.javaOptions());
  }

  async begin(profile: string): Promise<void> {
    await this.sink.set(profileOf(profile));
    await this.sink.forgetCounts();
  }

  async end(daemonCommitSeconds: number | undefined): Promise<Observed> {
    if (daemonCommitSeconds !== undefined) await this.cleanedUp(daemonCommitSeconds);
    return { window: (await this.sink.state()).window_seconds, requests: await this.sink.trace() };
  }

  async keys(directory: string): Promise<string[]> {
    return (await this.sink.objects(bucket, `${directory}/`)).map(({ key }) => key);
  }

  /** The sink keeps no large contents, so there is nothing to free. */
  discard(): Promise<void> {
    return Promise.resolve();
  }

  stop(): Promise<void> {
    return this.sink.stop();
  }

  private async cleanedUp(commitSeconds: number): Promise<void> {
    // The cleanup is not timed, so it needs no latency.
    await this.sink.set(noDelay);
    await sleep(Math.max(0, lastCheckMs - quietMs - 1_000 * commitSeconds));
    const deadline = Date.now() + cleanupTimeoutMs;
    while (Date.now() < deadline) {
      await this.sink.quiet(quietMs);
      if (!(await this.keys('.commitbridge')).some((key) => removedAtTheEnd.test(key))) return;
    }
    throw new Error('Timed out waiting for the daemon to delete the records of a finished job.');
  }
}
