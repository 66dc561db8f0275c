import type { MemoryObjectStore } from '../../../src/adapters/memory/memory-object-store.js';
import { SystemClock } from '../../../src/adapters/system/clock.js';
import { findInHistory, newestJobs } from '../../../src/app/history/read-history.js';
import { runUndo, type UndoRequest, type UndoResult } from '../../../src/app/undo/run-undo.js';
import { describePastJob, uriIn, type JobInHistory } from '../../../src/core/history/changes.js';
import { parseUri, type StoreUri } from '../../../src/core/uri.js';
import { buildApp } from '../../../src/wiring/build-app.js';
import { runInProcess } from '../../support/daemon/command.js';
import { bucket, startMemoryDaemon, TestJob, type MemoryDaemon } from '../../support/memory-daemon/index.js';
import type { JobOptions } from '../../support/memory-daemon/wire.js';
import { VersionedStore } from './versioned-store.js';

export type Files = Readonly<Record<string, string>>;

export const append: JobOptions = { conflictMode: 'CONFLICT_MODE_APPEND' };
export const overwrite: JobOptions = { conflictMode: 'CONFLICT_MODE_REPLACE' };
export const dynamic: JobOptions = { ...overwrite, conflictScope: 'CONFLICT_SCOPE_PARTITIONS' };

/** Each reading is later than the one before, so that quick jobs have an order. */
export class TickingClock extends SystemClock {
  aheadMs = 0;
  #lastMs = 0;

  override nowMs(): number {
    this.#lastMs = Math.max(this.#lastMs + 0.01, super.nowMs() + this.aheadMs);
    return Math.floor(this.#lastMs);
  }
}

/** The table `t`, with a daemon that also runs the operator's commands. */
export class Scene<Store extends MemoryObjectStore = VersionedStore> {
  daemon!: MemoryDaemon;

  private constructor(
    readonly memory: Store,
    readonly clock: TickingClock,
  ) {}

  static start(): Promise<Scene> {
    return Scene.on((clock) => new VersionedStore({ clock }));
  }

  static async on<Store extends MemoryObjectStore>(
    make: (clock: TickingClock) => Store,
  ): Promise<Scene<Store>> {
    const clock = new TickingClock();
    const scene = new Scene(make(clock), clock);
    scene.daemon = await scene.newDaemon();
    return scene;
  }

  newDaemon(): Promise<MemoryDaemon> {
    return startMemoryDaemon({ memory: this.memory, clock: this.clock, isDirect: true });
  }

  /** Sets a job up and runs its task. The path is relative to the bucket. */
  async ready(
    token: string,
    files: Files,
    options = append,
    { path = 't', on = this.daemon } = {},
  ): Promise<TestJob> {
    this.clock.aheadMs += 5;
    const job = new TestJob(on.client, this.memory, { token, destination: `s3a://${bucket}/${path}` });
    await job.setup(options, { description: `${token}.py (ada)` });
    await job.runTask(0, files);
    return job;
  }

  async write(token: string, files: Files, options = append, path = 't'): Promise<void> {
    await (await this.ready(token, files, options, { path })).commit();
    await this.daemon.idle();
  }

  async undo(token: string, more: Partial<UndoRequest> = {}, on = this.daemon): Promise<UndoResult> {
    this.clock.aheadMs += 5;
    const quiet = { onPlan: () => undefined, onCopied: () => undefined, stop: new AbortController().signal };
    const result = await runUndo(on.app.context, {
      token,
      directory: uriOf('t'),
      by: 'olga',
      ...quiet,
      ...more,
    });
    await on.idle();
    return result;
  }

  /** Runs a command line on the table, with this scene's engine. */
  run(...args: string[]): ReturnType<typeof runInProcess> {
    this.clock.aheadMs += 5;
    const settings = {
      COMMITBRIDGE_STORES_MAIN_TYPE: 'memory',
      COMMITBRIDGE_ROOTS: `[{uri: s3://${bucket}/, store: main}]`,
    };
    return runInProcess([...args, `s3://${bucket}/t`], settings, undefined, undefined, async (deps) => ({
      ...(await buildApp(deps)),
      engine: this.daemon.app.context,
    }));
  }

  async history(path = 't', limit = Infinity): Promise<JobInHistory[]> {
    return (await newestJobs(this.daemon.app.context, uriOf(path), limit)).jobs.map(describePastJob);
  }

  /** What a job did to each file, by the file's path in the table. */
  async changes(token: string): Promise<Record<string, string>> {
    const record = await findInHistory(this.daemon.app.context, uriOf('t'), token);
    const nameOf = (path: string): string => uriIn(record!.job, path).slice(`s3://${bucket}/t/`.length);
    return Object.fromEntries(Array.from(record!.files(), ({ path, change }) => [nameOf(path), change]));
  }

  /** The content of the table's data files, read from the store. */
  files(): Files {
    const entries = [...this.memory.entries(bucket)].filter(([key]) => /^t\/(?!(?:.*\/)?_).*[^/]$/.test(key));
    return Object.fromEntries(entries.map(([key, { body }]) => [key.slice(2), Buffer.from(body).toString()]));
  }

  keys(part: string): string[] {
    return Array.from(this.memory.entries(bucket), ([key]) => key).filter((key) => key.includes(part));
  }

  /** Writes a file as another program would. */
  async put(path: string, content: string): Promise<void> {
    this.clock.aheadMs += 5;
    await this.memory.put({ bucket, key: `t/${path}` }, Buffer.from(content), {});
  }
}

export function uriOf(path: string): StoreUri {
  return parseUri(`s3://${bucket}/${path}`, 'uri');
}
