import { MemoryObjectStore } from '../../src/adapters/memory/memory-object-store.js';
import { SystemRandom } from '../../src/adapters/system/random.js';
import { CommitterApp, type AppDependencies } from '../../src/app/app.js';
import type { AppOptions } from '../../src/app/context.js';
import type { JobOptions, JobWork, Published } from '../../src/client/api.js';
import { connectToEngine } from '../../src/client/engine-connection.js';
import { runJobOn } from '../../src/client/job.js';
import { parseUri } from '../../src/core/uri.js';
import { GcShares } from '../../src/wiring/gc-shares.js';
import { settle, VirtualClock } from '../unit/adapters/virtual-clock.js';
import { day } from './gc-scene.js';
import { bucket, FaultyStore, staging, type StoreCall } from './memory-daemon/index.js';
import { RecordingLogger } from './recording-logger.js';
import { unmeasured } from './silent.js';

const schedule = { intervalMs: 3_600_000, ttlMs: 7 * day };
const defaults: AppOptions = {
  version: '0.0.0-test',
  completeConcurrency: 64,
  recordConcurrency: 64,
  signedUrlSeconds: 900,
  firstPartBytes: 8 * 1024 * 1024,
  maxInlineBytes: 0,
  maxInlineBytesPerAttempt: 0,
  requestBoundMs: 45_000,
  heldBytes: 1024 * 1024,
  cleanup: true,
  ledgerIntervalMs: 500,
  maxMessageBytes: 1024 * 1024,
  recovery: { enabled: true, afterMs: 150_000 },
  isPrivate: true,
};

/** A bucket whose time passes only when a test says so, and that no daemon serves. */
export class Lake {
  nowMs = Date.UTC(2026, 0, 1);
  readonly memory = new MemoryObjectStore({ buckets: [bucket], clock: { nowMs: () => this.nowMs } });

  get staged(): string[] {
    return this.memory
      .objects(bucket)
      .map(({ key }) => key)
      .filter((key) => key.startsWith(staging));
  }

  get jobCount(): number {
    return this.staged.filter((key) => key.endsWith('/decision.json')).length;
  }
}

/** The timers of one program. Only those without a delay fire by themselves, so a killed program stays silent. */
class ProgramClock extends VirtualClock {
  constructor(private readonly nowMsOf: () => number) {
    super();
  }

  override nowMs(): number {
    return this.nowMsOf();
  }

  override after(ms: number, run: () => void): () => void {
    if (ms === 0) setImmediate(() => this.turn());
    return super.after(ms, run);
  }
}

/** One run of `publish` or of the Node library, with a new engine. */
export class Program {
  readonly logger = new RecordingLogger();
  readonly clock: VirtualClock;
  /** All requests of the program. */
  readonly faults: FaultyStore;
  /** Only the requests of its share of `gc`. */
  readonly gcFaults: FaultyStore;
  readonly #app: CommitterApp;
  readonly #shares: GcShares;

  constructor(lake: Lake, options: Partial<AppOptions> = {}, clockAheadMs = 0) {
    this.clock = new ProgramClock(() => lake.nowMs + clockAheadMs);
    this.faults = new FaultyStore(lake.memory);
    this.gcFaults = new FaultyStore(this.faults.store);
    const root = {
      uri: parseUri(`s3://${bucket}`, 'uri'),
      storeName: 'main',
      store: this.faults.store,
      staging: { bucket, key: staging },
      principals: undefined,
    };
    const gcRoot = { ...root, store: this.gcFaults.store };
    const { clock, logger } = this;
    const common: Omit<AppDependencies, 'roots'> = {
      clock,
      logger,
      random: new SystemRandom(),
      metrics: unmeasured,
      options: { ...defaults, ...options },
    };
    this.#shares = new GcShares({ ...common, roots: [gcRoot] }, schedule);
    this.#app = new CommitterApp({
      ...common,
      roots: [root],
      onSetUp: (_, leases) => this.#shares.start(gcRoot, leases),
    });
  }

  async run(table: string, options: JobOptions = {}, work: JobWork = writeFiles(2)): Promise<Published> {
    const close = async (): Promise<void> => {
      await Promise.all([this.#app.close(), this.#shares.close()]);
    };
    const connection = connectToEngine({ engine: this.#app.context, close });
    const request = { destination: `s3://${bucket}/${table}`, options, client: 'publish' };
    return runJobOn(connection, request, work).finally(() => connection.close());
  }

  /** Runs a job, and kills the program before the first request that matches. Its share only takes the lease. */
  async die(table: string, isFatal: (call: StoreCall) => boolean, options: JobOptions = {}): Promise<void> {
    let isDead = false;
    this.gcFaults.watch(() => ({ kill: 'after' }));
    this.faults.watch((call) => {
      isDead ||= isFatal(call);
      return isDead ? { kill: 'before' } : undefined;
    });
    await Promise.race([this.run(table, options), this.faults.reached(() => isDead)]);
    await settle();
  }
}

function writeFiles(count: number): JobWork {
  return (job) => Promise.all(Array.from({ length: count }, (_, n) => job.writeFile(`part-${n}`, 'rows')));
}
