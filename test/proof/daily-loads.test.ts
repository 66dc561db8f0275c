import { expect, it } from 'vitest';
import { byDepth } from '../../scripts/lib/depth.mjs';
import { testSeed } from '../../scripts/lib/seed.mjs';
import { repairDestination } from '../../src/app/job/repair-destination.js';
import { forgetKey } from '../../src/app/operator/forget-key.js';
import { parseUri } from '../../src/core/uri.js';
import { Driver, DriverDied, principal, type DriverOptions } from './driver.js';
import { bucket, World } from './world.js';

/** Each letter of a file's name, up to a dash, is a row. */
const input = ['h=0/a', 'h=0/b', 'h=1/c', 'h=1/d'];
const days = [0, 1, 2];
/** This day overwrites its partition with the same names in each run. It starts with drafts. The others append. */
const overwritten = 0;

/** A scheduler loads days with idempotency keys, while people delete and compact partitions. */
class History {
  readonly events: string[] = [];
  readonly world: World;
  #jobs = 0;

  constructor(seed: number) {
    this.world = new World({ seed, faults: [], retries: true });
    this.world.driversDieToo = true;
  }

  async play(): Promise<void> {
    const { random, raw } = this.world;
    for (const name of input)
      await raw.put({ bucket, key: `out/day=${overwritten}/${name}` }, Buffer.from('draft'), {});
    for (let step = 0; step < 16; step++) {
      const day = random.below(days.length);
      const hour = `out/day=${day}/h=${random.below(2)}`;
      const choice = random.below(12);
      if (choice < 3) await this.#load(day);
      else if (choice < 7) await this.#kill(day, choice === 3 ? [] : input);
      else if (choice === 7) await this.#run(day, []);
      else if (choice === 8) await this.#compact(hour);
      else await this.#delete([hour, `out/day=${day}`, 'out'][choice - 9]!);
      await this.world.pass(random.below(4) === 0 ? 2_000 : 200_000);
    }
    for (const day of days) await this.#load(day);
  }

  async #load(day: number): Promise<void> {
    let driver = await this.#run(day, input);
    if (driver.failure !== undefined) {
      const { reason, message } = driver.failure;
      expect(reason, message).toBe('KEY_IN_DOUBT');
      if (message.includes('first delete what is left')) await this.#delete(`out/day=${day}`);
      const [, key, destination] = /`commitbridge jobs forget-key (\S+) (\S+)`/.exec(message)!;
      await driver.call((ctx) => forgetKey(ctx, key!, parseUri(destination!, 'destination')));
      driver = await this.#run(day, input);
    }
    expect([driver.failure, this.#rowsIn(`out/day=${day}`)], this.events.join('; ')).toEqual([
      undefined,
      'abcd',
    ]);
  }

  async #run(day: number, names: readonly string[], beforeCommit?: () => void): Promise<Driver> {
    const options = { idempotencyKey: `orders/${day}` };
    const driver = this.#driver(
      day === overwritten
        ? { destination: `out/day=${day}`, options: { ...options, conflictMode: 'replace' } }
        : { options },
    );
    this.events.push(`run day ${day} with ${names.length} files`);
    driver.failure = await driver.trySetup();
    if (driver.failure === undefined && driver.committedBy === undefined) {
      await driver.runTask(
        0,
        day === overwritten ? names : names.map((name) => `day=${day}/${name}-${this.#jobs}`),
      );
      beforeCommit?.();
      await driver.commit();
    }
    this.events.push(driver.failure?.reason ?? (driver.committedBy === undefined ? 'published' : 'repeated'));
    if (driver.told !== 'committed') await driver.abort();
    return driver;
  }

  async #kill(day: number, names: readonly string[]): Promise<void> {
    const { world } = this;
    const { onEffect } = world;
    const daemon = world.daemon();
    let writes = world.random.below(16);
    try {
      await this.#run(day, names, () => {
        world.onEffect = (kind) => {
          if (!['get', 'head', 'list'].includes(kind) && writes-- === 0) daemon.die();
        };
      });
    } catch (error) {
      if (!(error instanceof DriverDied)) throw error;
      this.events.push('killed');
    }
    world.onEffect = onEffect;
  }

  async #compact(destination: string): Promise<void> {
    const driver = this.#driver({ destination, options: { conflictMode: 'replace' } });
    await driver.call((ctx) => repairDestination(ctx, driver.ref, principal, () => false));
    const rows = this.#rowsIn(destination);
    if (!/^[a-d]+$/.test(rows)) return;
    await driver.setup();
    await driver.runTask(0, [`${rows}-${this.#jobs}`]);
    await driver.commit();
    expect(driver.failure).toBeUndefined();
    this.events.push(`compact ${destination}`);
  }

  async #delete(directory: string): Promise<void> {
    this.events.push(`delete ${directory}`);
    for (const key of this.#keysIn(directory)) await this.world.raw.delete({ bucket, key }, {});
  }

  #driver(options: Omit<DriverOptions, 'token'>): Driver {
    return new Driver(this.world, { ...options, token: `job-${++this.#jobs}` });
  }

  #keysIn(directory: string): string[] {
    return Array.from(this.world.raw.entries(bucket), ([key]) => key).filter((key) =>
      key.startsWith(`${directory}/`),
    );
  }

  /** A draft counts as the row `?`. */
  #rowsIn(directory: string): string {
    const rowsOf = (key: string): string[] =>
      Buffer.from(this.world.raw.peek({ bucket, key })!.body).toString() === 'draft'
        ? ['?']
        : Array.from(/h=\d\/([a-d]+)/.exec(key)?.[1] ?? '');
    return this.#keysIn(directory).flatMap(rowsOf).sort().join('');
  }
}

async function play(seed: number): Promise<string[]> {
  const history = new History(seed);
  await history.world.settle(history.play());
  return history.events;
}

it.each(Array.from({ length: byDepth(20, 1_000) }, (_, index) => testSeed() + index))(
  'a keyed daily load has its rows once after each success, and after the advice of each refusal (seed %i)',
  async (seed) => {
    expect(await play(seed)).toContain('published');
  },
);

it('the histories have every kind of event', async () => {
  let events = '';
  for (let seed = 1; seed <= 10; seed++) events += `${(await play(seed)).join(';')};`;
  for (const kind of [
    'killed',
    'repeated',
    'KEY_IN_DOUBT',
    'with 0 files',
    'compact',
    'delete out;',
    'delete out/',
  ])
    expect(events).toContain(kind);
});
