import { SeededRandom } from '../../../proof/seeded-random.js';
import type { SparkFormat, StepConf } from '../../../support/spark/index.js';
import { partitionings, settings, sourceFormats, values } from './choices.js';
import { afterAppend } from './documented-reasons.js';
import type { Program, Statement } from './program.js';

/**
 * Makes a program whose overwrites read their own table, among files and directories that Spark skips. It has no
 * concurrent writer, so the check for lost updates may refuse only a query that follows the program's own append.
 * @param isConsistent whether the program will use consistent reads, which have no stale listings to compare
 */
export function generateRewrites(seed: number, isConsistent: boolean): Program {
  return new Rewrites(seed, isConsistent).program();
}

/** The names of the directories of `values`. */
const escaped = (value: string): string => value.replace(/[/=%]/g, encodeURIComponent);

class Rewrites {
  private readonly random: SeededRandom;
  private readonly statements: Statement[] = [];
  private readonly isHive: boolean;
  private readonly format: SparkFormat;
  private readonly location: string;
  private readonly partitionBy: string[];
  /** Starts each query once the program has appended rows that a view, a cache or the catalog may lack. */
  private comment = '';
  private hasLocationInside = false;

  constructor(
    seed: number,
    private readonly isConsistent: boolean,
  ) {
    this.random = new SeededRandom(Math.imul(seed, 0xc2b2ae35));
    this.isHive = this.chance(0.25);
    this.format = this.pick(this.isHive ? ['parquet', 'orc'] : sourceFormats);
    this.location = this.pick(['$here/t', '$here/t', '$here/t +x', '$here/db/t']);
    this.partitionBy = this.pick(partitionings);
  }

  program(): Program {
    const store = this.chance(0.3) ? 's3' : 'disk';
    const conf: StepConf = {};
    for (const [key, value, chance] of settings) if (this.chance(chance / 2)) conf[key] = value;
    conf['hive.exec.dynamic.partition.mode'] = 'nonstrict';
    conf['spark.sql.sources.partitionOverwriteMode'] = 'dynamic';
    const layout = this.partitionBy.length > 0 ? ` partitioned by (${this.partitionBy.join(', ')})` : '';
    const location = this.location === '$here/db/t' ? '' : ` location '${this.location}'`;
    const format = `${this.isHive ? 'stored as' : 'using'} ${this.format}`;
    this.sql(`create table $db.t (${this.schema()}) ${format}${layout}${location}`);
    this.sql(`insert into $db.t ${this.newRows()}`);
    this.view();
    for (let rounds = this.chance(0.3) ? 2 : 1; rounds > 0; rounds--) {
      for (let count = 1 + this.random.below(2); count > 0; count--) this.pick(this.changes())();
      if (this.isConsistent || this.chance(0.3)) this.sql('refresh table $db.t');
      this.pick(this.rewrites())();
      if (rounds === 1) break;
      this.sql('refresh table $db.t');
      this.view();
    }
    return { store, conf, statements: this.statements };
  }

  private changes(): (() => void)[] {
    const put = (name: string, text: string): void => {
      const directory = this.chance(0.3) ? '' : this.directory(this.pick(values));
      this.statements.push({ put: { path: `${this.location}${directory}/${name}`, text } });
    };
    const appending = (append: () => void) => (): void => {
      append();
      this.comment = `${afterAppend} `;
    };
    const ofTable = [
      () => put(this.pick(['.hidden', '_notes', '_temporary/0/part', '.backup/part']), 'no row'),
      () => put(this.pick(['empty', 'an empty %20+file']), ''),
      appending(() => this.sql(`insert into $db.t ${this.newRows()}`)),
      appending(() => this.save(this.newRows(), 'append')),
      () => this.sql('cache table $db.t'),
    ];
    if (this.partitionBy.length === 0) return ofTable;
    const move = (): void => {
      const spec = this.spec(this.pick(values));
      // A location inside the table makes a new view fail, and a consistent read would list the old view again.
      const parent = this.pick(['$here', this.isConsistent ? '$here' : this.location]);
      this.hasLocationInside ||= parent === this.location;
      const location = `${parent}/${this.pick(['at', 'a t%'])}${this.statements.length}`;
      this.sql(`alter table $db.t drop if exists ${spec}`);
      this.sql(`alter table $db.t add ${spec} location '${location}'`);
      if (this.chance(0.7))
        appending(() => this.sql(`insert into $db.t ${spec} select ${this.statements.length}, 'moved'`))();
    };
    const drop = (): void => this.sql(`alter table $db.t drop if exists ${this.spec(this.pick(values))}`);
    return [...ofTable, move, move, drop];
  }

  private rewrites(): (() => void)[] {
    const fromPath = (): string => {
      if (this.isConsistent || this.chance(0.6)) this.view();
      return this.query('v');
    };
    const statically = (): void => {
      // Stock Spark deletes its input before it reads, so there the query reads a copy.
      const copy = `$here/copy${this.statements.length}`;
      if (this.statements.some(({ sql }) => sql === 'cache table $db.t')) this.sql('clear cache');
      this.view();
      this.save('select * from v', 'append', copy);
      this.statements.push({ sql: this.viewOf(this.location), sqlOnStock: this.viewOf(copy) });
      this.save(this.query('v'), 'overwrite', this.location, 'static');
    };
    const fromCache = (): void => {
      const name = `cached${this.statements.length}`;
      this.sql(`cache table ${name} as ${this.chance(0.5) ? fromPath() : this.query('$db.t')}`);
      this.save(`${this.comment}select * from ${name}`, 'overwrite', this.location, 'static');
      this.sql('clear cache');
    };
    if (this.partitionBy.length === 0) return [statically, fromCache];
    const byName = (): void => this.sql(`insert overwrite $db.t ${this.query('$db.t')}`);
    return [
      // Spark may refuse a view of the table, but not the view of the copy that only the stock run creates.
      this.hasLocationInside ? fromCache : statically,
      fromCache,
      byName,
      byName,
      () => this.sql(`insert overwrite $db.t ${fromPath()}`),
      () => this.save(fromPath(), 'overwrite'),
      () => this.save(this.query('$db.t'), 'overwrite'),
    ];
  }

  /** Selects some rows, and may move them to another partition or add new ones. */
  private query(source: string): string {
    const [first, ...others] = this.partitionBy;
    const value = `'${this.pick(values)}'`;
    const filters = ['true', 'true', 'id % 3 != 1', `id >= (select min(id) from ${source})`];
    if (first !== undefined)
      filters.push(...['=', '!=', '>='].map((operator) => `${first} ${operator} ${value}`));
    const moved = this.chance(0.3) ? `'${this.pick(values)}' ${first}` : first;
    const columns = ['id + 1000 id', 'v', ...(first === undefined ? [] : [moved, ...others])];
    const rows = `select ${columns.join(', ')} from ${source} where ${this.pick(filters)}`;
    const all = this.chance(0.4) ? `${rows} union all ${this.newRows()}` : rows;
    // Input files have random names. Without the sort, their order would change the size of a compressed file.
    const order = [...this.partitionBy, 'id'].join(', ');
    return `${this.comment}select /*+ ${this.pick(['coalesce', 'repartition'])}(1) */ * from (${all}) sort by ${order}`;
  }

  private newRows(): string {
    const [even, odd] = [this.pick(values), this.pick(values)];
    const partitions = this.partitionBy.map((name) =>
      name === 'q' ? 'cast(1 + id % 3 / 2 as int) q' : `if(id % 2 = 0, '${even}', '${odd}') ${name}`,
    );
    const first = this.statements.length * 10;
    return `select ${['id', "concat('v', id) v", ...partitions].join(', ')} from range(${first}, ${first + 3}, 1, 1)`;
  }

  private save(query: string, mode: 'append' | 'overwrite', path = this.location, scope = 'dynamic'): void {
    const layout = this.partitionBy.length > 0 && { partition_by: this.partitionBy.join(',') };
    const options = { partitionOverwriteMode: scope };
    this.statements.push({ save: { query, format: this.format, mode, path, options, ...layout } });
  }

  /** Reads the table by its path. The view keeps the files that it has now. */
  private view(): void {
    this.sql(this.viewOf(this.location));
  }

  private viewOf(path: string): string {
    return `create or replace temporary view v (${this.schema()}) using ${this.format} options (path '${path}')`;
  }

  private schema(): string {
    const partitions = this.partitionBy.map((name) => `${name} ${name === 'q' ? 'int' : 'string'}`);
    return ['id bigint', 'v string', ...partitions].join(', ');
  }

  private spec(value: string): string {
    return `partition (${this.partitionBy.map((name) => `${name} = ${name === 'q' ? 1 : `'${value}'`}`).join(', ')})`;
  }

  private directory(value: string): string {
    return this.partitionBy.map((name) => `/${name}=${name === 'q' ? 1 : escaped(value)}`).join('');
  }

  private sql(sql: string): void {
    this.statements.push({ sql });
  }

  private chance(probability: number): boolean {
    return this.random.fraction() < probability;
  }

  private pick<T>(items: readonly T[]): T {
    return items[this.random.below(items.length)] as T;
  }
}
