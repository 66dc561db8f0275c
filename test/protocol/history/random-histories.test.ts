import { setTimeout } from 'node:timers/promises';
import { afterEach, expect, it } from 'vitest';
import { byDepth } from '../../../scripts/lib/depth.mjs';
import { testSeed } from '../../../scripts/lib/seed.mjs';
import { isCommitterError } from '../../../src/core/errors.js';
import { SeededRandom } from '../../proof/seeded-random.js';
import { closeAllDaemons, killAt, type MemoryDaemon } from '../../support/memory-daemon/index.js';
import type { JobOptions } from '../../support/memory-daemon/wire.js';
import { append, dynamic, overwrite, Scene, type Files } from './scene.js';

afterEach(closeAllDaemons);

const seeds = Array.from({ length: byDepth(6, 300) }, (_, index) => testSeed() + index);

interface Around {
  readonly before: Files;
  readonly after: Files;
}

interface Write {
  readonly files: Files;
  readonly options: JobOptions;
}

const directoryOf = (path: string): string => path.slice(0, path.indexOf('/'));

function afterWrite(table: Files, { files, options }: Write): Files {
  const written = new Set(Object.keys(files).map(directoryOf));
  const stays = (path: string): boolean =>
    options === append || (options === dynamic && !written.has(directoryOf(path)));
  return { ...Object.fromEntries(Object.entries(table).filter(([path]) => stays(path))), ...files };
}

/** Reverts the names whose content a job has changed, and fails if that is unsafe. No two writes are equal. */
function afterUndo(table: Files, { before, after }: Around): Files {
  const changed = Object.keys({ ...before, ...after }).filter((path) => before[path] !== after[path]);
  const regaining = new Set(changed.filter((path) => path in before).map(directoryOf));
  const beside = Object.keys(table).filter((path) => regaining.has(directoryOf(path)));
  for (const path of [...changed, ...beside]) expect(table[path], `${path} before an undo`).toBe(after[path]);
  return Object.fromEntries([
    ...Object.entries(table).filter(([path]) => !changed.includes(path)),
    ...Object.entries(before).filter(([path]) => changed.includes(path)),
  ]);
}

/** Runs random jobs on one table, and remembers the table's content around each of them. */
class RandomHistory {
  readonly #around = new Map<string, Around>();

  constructor(
    private readonly scene: Scene,
    private readonly random: SeededRandom,
  ) {}

  async step(name: string): Promise<void> {
    const { scene, random } = this;
    const before = scene.files();
    const tokens = [...this.#around.keys()];
    const target = random.below(3) === 0 ? tokens.at(-1 - random.below(3)) : undefined;
    await this.#mayDie((on) => (target === undefined ? this.#write(name, on) : this.#undo(target, on)));
    const [newest] = await scene.history();
    const after = scene.files();
    if (newest?.result !== 'committed' || this.#around.has(newest.token)) {
      expect(after, `${name} has left no committed record`).toEqual(before);
      return;
    }
    this.#around.set(newest.token, { before, after });
    if (target !== undefined) expect(after).toEqual(afterUndo(before, this.#around.get(target)!));
  }

  /**
   * A writer commits at a random request of the newest job's undo. The table must end as if those that the
   * history names had run one after the other.
   */
  async race(name: string): Promise<void> {
    const { scene, random } = this;
    const target = [...this.#around.keys()].at(-1);
    if (target === undefined) return;
    let table = scene.files();
    const write = this.#chooseWrite(name);
    const writer = await scene.ready(name, write.files, write.options);
    let written: Promise<unknown> | undefined;
    const commit = (): Promise<unknown> => (written ??= writer.commit().catch(() => writer.abort()));
    const [operator, at] = [await scene.newDaemon(), 1 + random.below(90)];
    operator.faults.watch(({ index }) => {
      scene.clock.aheadMs++;
      // The pause is limited, because the writer may have to wait for the undo.
      return index === at ? { hold: 'before', until: Promise.race([commit(), setTimeout(30)]) } : undefined;
    });
    await this.#undo(target, operator);
    await commit();
    await scene.daemon.idle();
    await operator.close();
    for (const { token, result, undoes } of (await scene.history()).reverse()) {
      if (result !== 'committed' || this.#around.has(token)) continue;
      const before = table;
      table = undoes === undefined ? afterWrite(table, write) : afterUndo(table, this.#around.get(undoes)!);
      this.#around.set(token, { before, after: table });
    }
    expect(scene.files(), `${name} beside the undo of ${target}`).toEqual(table);
  }

  #chooseWrite(token: string): Write {
    const { random } = this;
    const paths = Array.from({ length: random.below(4) }, (_, index) => {
      return `day=${random.below(3)}/${random.below(3) === 0 ? 'fixed' : `${token}-${index}`}`;
    });
    const files = Object.fromEntries(paths.map((path) => [path, `${path} of ${token}`]));
    return { files, options: [append, append, dynamic, overwrite][random.below(4)]! };
  }

  async #write(token: string, on: MemoryDaemon): Promise<void> {
    const { scene, random } = this;
    const { files, options } = this.#chooseWrite(token);
    const job = await scene.ready(token, files, options, { on });
    const [removed] = Object.keys(scene.files()).slice(random.below(20));
    if (removed !== undefined) await job.client.addRemovals({ job: job.ref, files: [removed] });
    await job.commit();
  }

  async #undo(token: string, on: MemoryDaemon): Promise<void> {
    await this.scene.undo(token, {}, on).catch((error: unknown) => {
      if (!isCommitterError(error, 'UNSUPPORTED')) throw error;
    });
  }

  /** Every third job loses its daemon at a random request, and is then repaired. */
  async #mayDie(work: (on: MemoryDaemon) => Promise<void>): Promise<void> {
    const { scene, random } = this;
    const on = await scene.newDaemon();
    const fatal = random.below(3) === 0 ? 10 + random.below(70) : Infinity;
    on.faults.watch(killAt(fatal, random.below(2) === 0 ? 'before' : 'after'));
    const done = work(on).then(() => on.idle());
    await Promise.race([done, on.faults.reached(({ index }) => index === fatal)]);
    done.catch(() => undefined);
    await on.faults.quiet();
    on.kill();
    await on.close();
    scene.clock.aheadMs += 600_000;
    const { admin } = scene.daemon.app;
    for (const { token } of await admin.list({ open: true })) await admin.repair(token, 'its daemon died');
    await scene.daemon.idle();
  }
}

async function replay(scene: Scene, first: Files): Promise<string[]> {
  const paths = new Set(Object.keys(first));
  for (const { token, result } of (await scene.history()).reverse()) {
    for (const [path, change] of Object.entries(result === 'committed' ? await scene.changes(token) : {})) {
      expect(paths.has(path), `${token} has ${change} ${path}`).toBe(change !== 'added');
      if (change === 'deleted') paths.delete(path);
      else paths.add(path);
    }
  }
  return [...paths].sort();
}

it.each(seeds)(
  'the history replays to the table, and its undos to the first table, with the seed %i',
  async (seed) => {
    const scene = await Scene.start();
    await scene.put('day=0/foreign', 'of another program');
    await scene.put('day=1/fixed', 'also of another program');
    const first = scene.files();
    const history = new RandomHistory(scene, new SeededRandom(seed));
    for (let step = 0; step < 20; step++) {
      await (step % 4 === 3 ? history.race(`job-${step}`) : history.step(`job-${step}`));
      expect(await replay(scene, first)).toEqual(Object.keys(scene.files()).sort());
    }
    const committed = (await scene.history()).filter(({ result }) => result === 'committed');
    expect(committed.length).toBeGreaterThan(2);
    for (const { token } of committed) await scene.undo(token);
    expect(scene.files()).toEqual(first);
    expect(await replay(scene, first)).toEqual(Object.keys(first).sort());
  },
);
