import { SeededRandom } from '../../../proof/seeded-random.js';
import type { SaveStep, SparkFormat, StepConf } from '../../../support/spark/index.js';
import {
  columnLists,
  hiveFormats,
  partitionings,
  settings,
  sourceFormats,
  storedOptions,
  values,
} from './choices.js';
import { replacesCachedTable, type Program, type Statement } from './program.js';

/** Makes the program of a seed. The same seed always gives the same program. */
export function generate(seed: number): Program {
  return new Generator(seed).program();
}

/**
 * Writes statements about one table, `t`. The generator remembers the table's shape and partitions only to make most
 * statements valid. What a statement should do is decided by stock Spark alone.
 */
class Generator {
  private readonly random: SeededRandom;
  private readonly statements: Statement[] = [];
  private isHive: boolean;
  private format: SparkFormat;
  private location: string;
  private partitionBy: string[];
  private options: Record<string, string> = {};
  private columns = ['id', 'v'];
  /** Values of the first partition column that probably exist. */
  private known = new Set<string>();
  /**
   * The partition of the previous statement. Most statements reuse it, because bugs tend to need several statements on
   * one partition.
   */
  private focus = 'a';
  private hasSecondTable = false;

  constructor(seed: number) {
    this.random = new SeededRandom(Math.imul(seed, 0x9e3779b1));
    this.isHive = this.chance(0.55);
    this.format = this.pick(sourceFormats);
    this.location = this.chance(0.55) ? '$here/t' : '';
    this.partitionBy = this.pick(partitionings);
  }

  program(): Program {
    const store = this.chance(0.2) ? 's3' : 'disk';
    const conf: StepConf = {};
    for (const [key, value, chance] of settings) if (this.chance(chance)) conf[key] = value;
    // Each program uses only a few kinds of statements, so that those kinds often interact.
    const changes = [0, 1].map(() => this.pick(this.changes()));
    this.create();
    const otherWrite = this.pick(this.otherWrites());
    this.insert();
    for (let rounds = 1 + this.random.below(2); rounds > 0; rounds--) {
      for (const change of changes) if (this.chance(0.7)) change();
      if (this.chance(0.25)) this.cache();
      if (this.chance(0.45)) otherWrite();
      else this.insert();
    }
    if (this.chance(0.2)) this.sql('drop table $db.t');
    return { store, conf, statements: this.statements };
  }

  private changes(): (() => void)[] {
    const alter = (clause: string): void => this.sql(`alter table $db.t ${clause}`);
    const setSerde = (): void =>
      alter("set serdeproperties ('field.delim' = ',', 'serialization.format' = ',')");
    const ofTable = [
      () => alter(`set location '$here/moved${this.statements.length}'`),
      () => alter("set tblproperties ('note' = 'kept')"),
      () => {
        const column = `c${this.statements.length}`;
        alter(`add columns (${column} string)`);
        this.columns.push(column);
      },
      () => this.sql('analyze table $db.t compute statistics'),
      () => {
        this.sql('drop table $db.t');
        this.create();
      },
      ...(this.isHive ? [setSerde, setSerde] : []),
    ];
    if (this.partitionBy.length === 0) return ofTable;
    const elsewhere = (): string => `'${this.chance(0.25) ? '$away' : '$here'}/at${this.statements.length}'`;
    const rename = (): void => {
      const from = this.existing();
      alter(`${this.spec(from)} rename to ${this.spec(this.unused())}`);
      this.known.delete(from);
      this.focus = from;
    };
    const add = (): void => alter(`add ${this.spec(this.unused())} location ${elsewhere()}`);
    const drop = (): void => {
      alter(`drop ${this.spec(this.existing())}`);
      this.known.delete(this.focus);
    };
    const move = (): void => alter(`${this.spec(this.existing())} set location ${elsewhere()}`);
    const replace = (): void => {
      this.pick([rename, rename, drop])();
      add();
    };
    return [
      ...ofTable,
      rename,
      add,
      drop,
      move,
      replace,
      replace,
      replace,
      replace,
      () => this.sql('msck repair table $db.t'),
    ];
  }

  private otherWrites(): (() => void)[] {
    const saveAsTable = (): void => this.saveAsTable(this.pick(['overwrite', 'overwrite', 'append']));
    const multiInsert = (): void => this.multiInsert();
    return [
      ...(this.isHive ? [] : [saveAsTable, saveAsTable, saveAsTable]),
      ...('commitbridge.conflict-mode' in this.options ? Array<() => void>(6).fill(multiInsert) : []),
      saveAsTable,
      multiInsert,
      () => {
        const mode = this.pick(['append', 'overwrite'] as const);
        this.write((query) => ({ save: { ...this.target(), query, mode, path: '', insert_into: true } }));
      },
      () => {
        const mode = this.pick(['append', 'overwrite', 'overwrite', 'ignore'] as const);
        const path = this.location || '$here/directory';
        this.write((query) => ({ save: { query, format: this.format, path, mode, ...this.layout() } }));
      },
      () => {
        const format = this.pick(['stored as textfile', 'stored as orc', 'using json']);
        this.write((query) => ({ sql: `insert overwrite directory '$here/directory' ${format} ${query}` }));
      },
    ];
  }

  private create(): void {
    this.known.clear();
    this.columns = ['id', 'v'];
    this.options = !this.isHive && this.chance(0.5) ? this.pick(storedOptions) : {};
    if (!this.isHive && this.chance(0.4)) {
      this.saveAsTable('errorifexists');
      return;
    }
    const options = Object.entries(this.options).map(([key, value]) => `'${key}' = '${value}'`);
    const isCtas = this.chance(0.2);
    const types = this.partitionBy.map((name) => `, ${name} ${name === 'q' ? 'int' : 'string'}`);
    const clauses = [
      isCtas ? '' : `(id bigint, v string${types.join('')})`,
      this.isHive ? this.pick(hiveFormats) : `using ${this.format}`,
      options.length > 0 ? `options (${options.join(', ')})` : '',
      this.partitionBy.length > 0 ? `partitioned by (${this.partitionBy.join(', ')})` : '',
      this.chance(0.07) ? 'clustered by (id) into 2 buckets' : '',
      this.location === '' ? '' : `location '${this.location}'`,
      isCtas ? `as ${this.query(this.partitionBy, this.rows())}` : '',
    ];
    this.sql(['create table $db.t', ...clauses.filter((clause) => clause !== '')].join(' '));
  }

  private insert(): void {
    const fixed = this.chance(0.6) ? this.partitionBy.length : this.random.below(this.partitionBy.length);
    const isOverwrite = this.chance(this.statements.length > 1 ? 0.7 : 0.3);
    const isStatic = fixed > 0 && fixed === this.partitionBy.length;
    const spec = fixed === 0 ? '' : ` ${this.spec(this.chance(0.8) ? this.focus : this.pick(values), fixed)}`;
    const condition = isOverwrite && isStatic && this.chance(0.12) ? ' if not exists' : '';
    const head = `insert ${isOverwrite ? 'overwrite' : 'into'} $db.t${spec}${condition}`;
    const hasCte = this.chance(0.15);
    this.write(
      (query) => ({ sql: hasCte ? `with w as (${query}) ${head} select * from w` : `${head} ${query}` }),
      this.partitionBy.slice(fixed),
    );
  }

  private multiInsert(): void {
    if (!this.hasSecondTable) {
      this.sql(`create table $db.u (id bigint) ${this.pick(['using json', 'stored as textfile'])}`);
    }
    this.hasSecondTable = true;
    const query = this.query(this.partitionBy, this.rows());
    const from = this.chance(0.3) ? `with w as (${query}) from w` : `from (${query})`;
    const verb = (): string => this.pick(['into', 'into', 'overwrite']);
    this.sql(`${from} insert ${verb()} $db.t select * insert ${verb()} $db.u select id`);
  }

  private saveAsTable(mode: NonNullable<SaveStep['mode']>): void {
    if (mode === 'overwrite') {
      this.isHive = false;
      if (this.chance(0.15)) this.format = this.pick(sourceFormats);
      if (this.chance(0.15)) this.partitionBy = this.pick(partitionings);
      if (this.chance(0.5)) this.columns = [...this.pick(columnLists)];
      if (this.chance(0.1)) this.location = this.pick(['', '$here/t', '$here/db/t']);
    }
    // A conflict mode on a write intentionally differs from stock Spark, so pass it only while the directory is empty.
    const isNew = this.statements.length === 0;
    const options = Object.entries(this.options).filter(([key]) => isNew || !key.startsWith('commitbridge.'));
    const save = { ...this.target(), ...this.layout(), mode, options: Object.fromEntries(options) };
    this.write((query) => ({ save: { ...save, query, path: this.location } }));
    // Only stock keeps the old table's queries cached. Later statements must start from equal caches.
    if (replacesCachedTable(this.statements, this.statements.length - 1)) this.sql('clear cache');
  }

  private cache(): void {
    const [column] = this.partitionBy;
    const filter = column === undefined ? 'id > 10' : `${column} = '${this.focus}'`;
    const part = `part${this.statements.length} as select * from $db.t where ${filter}`;
    this.sql(`cache table ${this.pick(['$db.t', part])}`);
  }

  private target(): { table: string; format: SparkFormat } {
    return { table: '$db.t', format: this.format };
  }

  private layout(): { partition_by?: string } {
    return this.partitionBy.length > 0 ? { partition_by: this.partitionBy.join(',') } : {};
  }

  /** Adds a write. Sometimes the same write comes first with a failing task, or is denied by a rule. */
  private write(statementOf: (query: string) => Statement, dynamic = this.partitionBy): void {
    const rows = this.rows();
    const query = this.query(dynamic, rows);
    if (rows > 0 && this.chance(0.12)) {
      const last = this.firstId() + rows - 1;
      const faulty = query.replace('id,', `if(id = ${last}, raise_error('on purpose'), id) id,`);
      this.statements.push({ ...statementOf(faulty), isFaulty: true });
    } else if (this.chance(0.1)) {
      const denied = statementOf(query);
      const createsTable = denied.save?.table !== undefined && denied.save.insert_into !== true;
      this.statements.push({ ...denied, isFaulty: true, denies: createsTable ? 'AsSelect' : 'InsertInto' });
    }
    this.statements.push(statementOf(query));
  }

  private rows(): number {
    // The first insert has rows, so that later statements have something to lose.
    return this.statements.length !== 1 && this.chance(0.2) ? 0 : 1 + this.random.below(3);
  }

  private firstId(): number {
    return this.statements.length * 10;
  }

  private query(dynamic: string[], rows: number): string {
    const other = this.pick([...values.map((value) => `'${value}'`), 'null', "''"]);
    const partitions = dynamic.map((name) =>
      name === 'q' ? 'cast(1 + id % 2 as int) q' : `if(id % 2 = 0, '${this.focus}', ${other}) ${name}`,
    );
    if (dynamic.length === this.partitionBy.length && rows > 0) this.known.add(this.focus);
    const data = this.columns.map((name) => (name === 'id' ? name : `concat('${name}', id) ${name}`));
    const range = `range(${this.firstId()}, ${this.firstId() + rows}, 1, ${this.chance(0.3) ? 2 : 1})`;
    const shuffle = this.chance(0.1) ? ' distribute by 1' : '';
    return `select ${[...data, ...partitions].join(', ')} from ${range}${shuffle}`;
  }

  /** A partition clause in which the first `fixed` columns have values. */
  private spec(value: string, fixed = this.partitionBy.length): string {
    this.known.add(value);
    this.focus = value;
    const parts = this.partitionBy.map((name, index) =>
      index >= fixed ? name : `${name} = ${name === 'q' ? '1' : `'${value}'`}`,
    );
    return `partition (${parts.join(', ')})`;
  }

  private existing(): string {
    return this.known.has(this.focus) || this.known.size === 0 ? this.focus : this.pick([...this.known]);
  }

  private unused(): string {
    const unused = values.filter((value) => !this.known.has(value));
    return unused.includes(this.focus) || unused.length === 0 ? this.focus : this.pick(unused);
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
