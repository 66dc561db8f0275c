import type { RootConfig } from '../config/config.js';
import { formatPlace } from '../core/uri.js';
import type { Clock } from '../ports/clock.js';
import type { Logger } from '../ports/logger.js';
import type { Metrics } from '../ports/metrics.js';
import type { ObjectStore } from '../ports/object-store.js';
import { explain } from './check/findings.js';
import { distinctStagings } from './check/staging-roots.js';

export interface StoreWatchDeps {
  readonly roots: readonly RootConfig[];
  readonly stores: ReadonlyMap<string, ObjectStore>;
  readonly intervalMs: number;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: Metrics;
}

/** Lists each staging root now and then, so that readiness knows whether the stores answer. */
export class StoreWatch {
  /** Staging root → why it doesn't answer. */
  private readonly down = new Map<string, string>();

  /** Those that were never asked to the end: a request to a store that is away is repeated for seconds. */
  private readonly unknown: Map<string, string>;

  constructor(private readonly deps: StoreWatchDeps) {
    this.unknown = new Map(
      distinctStagings(deps.roots).map((root) => [
        nameOf(root),
        `store ${root.store} has not answered yet for ${placeOf(root)}`,
      ]),
    );
  }

  /** A sentence where a store didn't answer the last time, or hasn't answered yet. */
  get problem(): string | undefined {
    return [...this.down.values(), ...this.unknown.values()][0];
  }

  /** Until the signal. */
  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      for (const root of distinctStagings(this.deps.roots)) await this.look(root, signal);
      try {
        await this.deps.clock.sleep(this.deps.intervalMs, signal);
      } catch {
        return;
      }
    }
  }

  private async look(root: RootConfig, signal: AbortSignal): Promise<void> {
    const store = this.deps.stores.get(root.store);
    const { bucket, key } = root.staging;
    const name = nameOf(root);
    try {
      await store?.list(bucket, `${key}/`, { maxKeys: 1 }, { signal });
      this.unknown.delete(name);
      if (this.down.delete(name)) this.deps.logger.info('store answers again', { store: root.store, bucket });
    } catch (error) {
      if (signal.aborted) return;
      const why = explain(error, root).message;
      if (!this.down.has(name)) {
        this.deps.logger.warn('store does not answer', { store: root.store, bucket, why });
      }
      this.unknown.delete(name);
      this.down.set(name, `store ${root.store} does not answer for ${placeOf(root)}`);
    }
    this.deps.metrics.gauge('commitbridge_store_up', this.isUp(root.store) ? 1 : 0, { store: root.store });
  }

  /** For all of its buckets: one that answers hides no other. */
  private isUp(store: string): boolean {
    return !this.deps.roots.some((root) => root.store === store && this.down.has(nameOf(root)));
  }
}

function placeOf({ staging }: RootConfig): string {
  return staging.scheme === 'file' ? formatPlace(staging) : `bucket ${staging.bucket}`;
}

function nameOf({ store, staging }: RootConfig): string {
  return `${store} ${staging.bucket}/${staging.key}`;
}
