import type { SaveStep, StepConf } from '../../../support/spark/index.js';

/**
 * One statement. Its text may contain `$db` (the program's database), `$here` (its directory) and `$away` (its directory
 * on another filesystem).
 */
export interface Statement {
  sql?: string;
  /** What the stock run executes in place of `sql`. */
  sqlOnStock?: string;
  save?: Omit<SaveStep, 'do'>;
  /** Creates a file without a committer. */
  put?: { path: string; text: string };
  /** Changes the table `t` in the metastore, without Spark. */
  metastore?: { location: string } | { key: string; value: string };
  /** This write fails on purpose, in a task unless `denies` is set. The same write without the fault follows. */
  isFaulty?: boolean;
  /** The state after this statement is not read, which saves time. */
  isUnobserved?: boolean;
  /** An optimizer rule denies the commands whose name contains this text. */
  denies?: string;
  /** The DataFrames to create after the statement. See frames.ts. */
  holds?: string[];
  /** Whether to read the rows and `inputFiles()` of all DataFrames so far. */
  reuses?: boolean;
}

export interface Program {
  /** `faulty` is an S3 bucket that can refuse a commit. See `unpublishable` in lab.ts. */
  store: 's3' | 'disk' | 'adls' | 'faulty';
  conf: StepConf;
  statements: Statement[];
}

export function isWrite({ sql = '', save }: Statement): boolean {
  return save !== undefined || /\binsert (into|overwrite)\b|^create table .* as select/.test(sql);
}

export function dropsTable({ save }: Statement): boolean {
  return save?.table !== undefined && save.mode === 'overwrite' && save.insert_into !== true;
}

/** Whether the statement is a `saveAsTable` that replaces a table whose queries may be cached. */
export function replacesCachedTable(statements: Statement[], index: number): boolean {
  const last = statements.slice(0, index).findLast(({ sql = '' }) => /^(cache table|clear cache)/.test(sql));
  return dropsTable(statements[index] ?? {}) && last?.sql?.startsWith('cache') === true;
}

/** Formats a program so that a person can type it into a Spark shell. */
export function formatProgram({ store, conf, statements }: Program): string {
  return [
    `-- store: ${store}`,
    ...Object.entries(conf).map(([key, value]) => `set ${key}=${value};`),
    ...statements.flatMap(({ sql, sqlOnStock, save, put, denies, holds = [], reuses = false }) => [
      ...(denies === undefined ? [] : [`-- a rule denies *${denies}* in the next statement`]),
      ...(put === undefined ? [] : [`-- create the file ${put.path} with the text '${put.text}'`]),
      ...(sqlOnStock === undefined ? [] : [`-- in place of the next statement, stock runs: ${sqlOnStock}`]),
      save === undefined ? `${sql ?? ''};` : formatSave(save),
      ...holds.map((source) => `-- hold a DataFrame of the table, by ${source.replace('/', 'LOCATION/')}`),
      ...(reuses ? ['-- read all DataFrames'] : []),
    ]),
  ].join('\n');
}

function formatSave(save: Omit<SaveStep, 'do'>): string {
  const call = (name: string, ...values: (string | undefined)[]): string =>
    values[0] === undefined ? '' : `.${name}(${values.map((value) => JSON.stringify(value)).join(', ')})`;
  const isPath = save.table === undefined;
  return [
    `spark${call('sql', save.query)}.write${call('format', save.format)}${call('mode', save.mode)}`,
    call('partitionBy', ...(save.partition_by?.split(',') ?? [])),
    ...Object.entries(save.options ?? {}).map(([key, value]) => call('option', key, value)),
    isPath || save.path === '' ? '' : call('option', 'path', save.path),
    isPath ? call('save', save.path) : call(save.insert_into ? 'insertInto' : 'saveAsTable', save.table),
  ].join('');
}
