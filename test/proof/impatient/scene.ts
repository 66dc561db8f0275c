import { isDeepStrictEqual } from 'node:util';
import { listFiles } from '../../../src/app/job/list-files.js';
import type { JobOptions } from '../../../src/core/records/job-record.js';
import { contentOf, Driver, principal } from '../driver.js';
import { bucket, type World } from '../world.js';

/** The content of each data file, by name. */
export type Table = Readonly<Record<string, string>>;

export interface Write {
  readonly mode: JobOptions['conflictMode'];
  /** The files that the table holds before the job. */
  readonly old: readonly string[];
  readonly isInline: boolean;
}

export const deadToken = 'dead';
/** More files than a daemon publishes at once. */
export const deadNames = ['a', 'b', 'c', 'd'];

export function filesOf(token: string, names: readonly string[]): Table {
  return Object.fromEntries(names.map((name) => [name, contentOf(token, 'm-000000', 0, name)]));
}

/** One table, as its user sees and changes it. The checks read only the table, never the records of a job. */
export class Scene {
  readonly before: Table;
  /** The table that the dead job would have left if it had succeeded. */
  readonly after: Table;

  constructor(
    readonly world: World,
    readonly write: Write,
  ) {
    this.before = filesOf('old', write.old);
    this.after = this.committed(this.before, filesOf(deadToken, deadNames));
  }

  committed(table: Table, files: Table): Table {
    return this.write.mode === 'append' ? { ...table, ...files } : files;
  }

  get table(): Table {
    const data = [...this.world.raw.entries(bucket)].filter(([key]) => /^out\/[^_]/.test(key));
    return Object.fromEntries(data.map(([key, { body }]) => [key.slice(4), Buffer.from(body).toString()]));
  }

  get marker(): string | undefined {
    const found = this.world.raw.peek({ bucket, key: 'out/_SUCCESS' });
    return found && Buffer.from(found.body).toString();
  }

  get visibleOfDead(): string[] {
    const { table, after } = this;
    return deadNames.filter((name) => table[name] === after[name]);
  }

  async put(files: Table): Promise<void> {
    const { raw } = this.world;
    await Promise.all(
      Object.entries(files).map(([name, text]) =>
        raw.put({ bucket, key: `out/${name}` }, Buffer.from(text), {}),
      ),
    );
  }

  async remove(names: readonly string[]): Promise<void> {
    await Promise.all(names.map((name) => this.world.raw.delete({ bucket, key: `out/${name}` }, {})));
  }

  /** Runs a job up to its commit. With `skipsExisting`, the job writes only the files that it does not find. */
  async prepare(
    token: string,
    names: readonly string[],
    { mode = this.write.mode, skipsExisting = false } = {},
  ): Promise<Driver> {
    const driver = new Driver(this.world, { token, options: { conflictMode: mode } });
    await driver.setup();
    const query = { job: driver.ref, path: '', recursive: true, pageSize: 0, pageToken: '' };
    const found = skipsExisting ? (await driver.call((ctx) => listFiles(ctx, query, principal))).files : [];
    const attempt = driver.attempt(0);
    for (const name of names.filter((each) => !found.some(({ path }) => path === each))) {
      if (this.write.isInline) attempt.writeInline(name);
      else await attempt.write(name);
    }
    await attempt.commit();
    return driver;
  }

  async succeed(driver: Driver): Promise<void> {
    await driver.commit();
    this.expect(driver.told === 'committed', `${driver.options.token} failed: ${driver.failure?.message}`);
  }

  expect(holds: boolean, violation: string): void {
    if (!holds) this.world.violations.push(violation);
  }

  expectTable(when: string, allowed: readonly Table[], table = this.table): void {
    const isAllowed = allowed.some((each) => isDeepStrictEqual(each, table));
    this.expect(isAllowed, `${when}, the table holds [${Object.values(table).join(', ')}]`);
  }
}
