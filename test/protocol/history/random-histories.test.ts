import { afterEach, expect, it } from 'vitest';
import { byDepth } from '../../../scripts/lib/depth.mjs';
import { testSeed } from '../../../scripts/lib/seed.mjs';
import { isCommitterError } from '../../../src/core/errors.js';
import { SeededRandom } from '../../proof/seeded-random.js';
import { closeAllDaemons, killAt, type MemoryDaemon } from '../../support/memory-daemon/index.js';
import { append, dynamic, overwrite, Scene, type Files } from './scene.js';

afterEach(closeAllDaemons);

const seeds = Array.from({ length: byDepth(6, 300) }, (_, index) => testSeed() + index);

/** Runs random jobs on one table. It knows the table's content around each job only from the store. */
class RandomHistory {
  readonly #around = new Map<string, { readonly before: Files; readonly after: Files }>();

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
    if (target === undefined) return;
    // The undo has reverted exactly the names whose content the job had changed. No two writes are equal.
    const job = this.#around.get(target)!;
    for (const path of Object.keys({ ...before, ...after, ...job.before, ...job.after })) {
      const isChanged = job.before[path] !== job.after[path];
      expect(after[path], `${path} after the undo of ${target}`).toBe(
        (isChanged ? job.before : before)[path],
      );
      if (isChanged) expect(before[path], `${path} before the undo of ${target}`).toBe(job.after[path]);
    }
  }

  async #write(token: string, on: MemoryDaemon): Promise<void> {
    const { scene, random } = this;
    const paths = Array.from({ length: random.below(4) }, (_, index) => {
      return `day=${random.below(3)}/${random.below(3) === 0 ? 'fixed' : `${token}-${index}`}`;
    });
    const files = Object.fromEntries(paths.map((path) => [path, `${path} of ${token}`]));
    const job = await scene.ready(token, files, [append, append, dynamic, overwrite][random.below(4)], {
      on,
    });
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
      await history.step(`job-${step}`);
      expect(await replay(scene, first)).toEqual(Object.keys(scene.files()).sort());
    }
    const committed = (await scene.history()).filter(({ result }) => result === 'committed');
    expect(committed.length).toBeGreaterThan(2);
    for (const { token } of committed) await scene.undo(token);
    expect(scene.files()).toEqual(first);
    expect(await replay(scene, first)).toEqual(Object.keys(first).sort());
  },
);
