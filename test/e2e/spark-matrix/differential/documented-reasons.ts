// The reasons for which docs/reference/spark.md lets the jar refuse a write or leave it to Spark. The jar's message proves nothing,
// so each reason is checked against the statement and the state before it. Reasons that no compared program can meet are
// left out, so the judge rejects them.
import { dirname } from 'node:path/posix';
import { movedPartitions } from './facts.js';
import { dropsTable, type Program, type Statement } from './program.js';

export interface Write {
  store: Program['store'];
  statement: Statement;
  before: string[];
}

interface Reason {
  name: string;
  /** Its group, if it has one, is passed to `applies`. */
  message: RegExp;
  applies: (write: Write, directory: string) => boolean;
  /** Whether Hive may publish the files instead of the daemon. */
  isLeftToHive?: true;
}

/** Marks a query that may have missed its program's own append. No other may be refused as stale. */
export const afterAppend = '/* after an append */';
export const staleRead = "a rewrite would delete its program's append";

export const refusals: Reason[] = [
  {
    name: 'a directory with files is not in the catalog',
    message: /was not committed: partition .* is not in the catalog, but (.*) has files\./,
    applies: appendsOverForeignFiles,
  },
  {
    name: 'two partitions share a directory',
    message: /was not committed: two of its partitions have the directory (.*)\. Give one/,
    applies: (write, directory) => !isStatic(write) && writesMovedPartition(write, directory),
  },
  {
    name: staleRead,
    message: /since this job read the data that it replaces/,
    applies: ({ statement: { sql, save } }) => (sql ?? save?.query ?? '').includes(afterAppend),
  },
];

export const warnings: Reason[] = [
  {
    name: 'a Hive partition is on another filesystem',
    message:
      /(?:left to Hive|Hive moves the files .*), because partition .* at (\$away.*) is not on the filesystem/,
    applies: (write, directory) =>
      write.store !== 'adls' && isHive(write) && writesMovedPartition(write, directory),
    isLeftToHive: true,
  },
  {
    name: 'a drop on ADLS Gen2 would discard the blocks of uploads',
    message: /saveAsTable drops the table .* before it writes, because the drop would delete the job's/,
    applies: ({ store, statement, before }) =>
      store === 'adls' &&
      dropsTable(statement) &&
      before.some((fact) => /^t (type MANAGED|property external\.table\.purge=)/.test(fact)),
  },
  {
    // The comparison of the files shows whether stock keeps it too.
    name: 'an overwrite keeps a hidden file',
    message: /The overwrite kept (?:the hidden file|\d+ hidden files, such as) "(.*\/[._].*?)"\. Names/,
    applies: ({ before }, file) => before.some((fact) => fact.startsWith(`file ${dirname(file)}/`)),
  },
  {
    name: 'a rewrite from a cache restores rows',
    message: /The overwrite of .* has read files in (.*) that are gone/,
    applies: readsTable,
  },
];

/** Returns the reason that a message gives, if that reason is documented and true of this write. */
export function reasonOf(text: string, reasons: Reason[], write: Write): Reason | undefined {
  return reasons.find(({ message, applies }) => {
    const match = message.exec(text);
    return match !== null && applies(write, match[1] ?? '');
  });
}

/** Whether the line says that an overwrite was not checked for lost updates. The write itself is as usual. */
export function isUncheckedWarning(line: string): boolean {
  return /^WARN The overwrite of .* It is not checked, because/.test(line);
}

/**
 * Whether each such warning is true: a job that replaces data has committed without a check, and has warned once.
 *
 * @param jobs how many jobs the statement has
 */
export function hasTrueUncheckedWarnings(
  { sql = '', save }: Statement,
  log: string[],
  jobs: number,
): boolean {
  const warned = log.filter(isUncheckedWarning).length;
  const checked = log.filter((line) => line.includes(' checked=')).length;
  // Spark fills a new table with an overwrite of its directory, whatever the statement's mode.
  const mayCreate =
    (save?.table !== undefined && save.insert_into !== true) || sql.startsWith('create table');
  const replaces = save?.mode === 'overwrite' || /\binsert overwrite\b/.test(sql) || mayCreate;
  return warned === 0 || (replaces && warned + checked <= jobs);
}

/** Whether the statement's query reads the table, or one of the generators' views of it. */
function readsTable({ statement: { sql, save } }: Write): boolean {
  return /\bfrom (?:\$db\.t|v|cached\d+|part\d+)\b/.test(sql ?? save?.query ?? '');
}

function isHive({ before }: Write): boolean {
  return before.some((fact) => /^t type \w+ Some\(hive\)$/.test(fact));
}

/** Whether the statement gives a value for each partition column. */
function isStatic({ statement: { sql = '' } }: Write): boolean {
  return /\$db\.t partition \([^)]*['\d]\)/.test(sql);
}

function writesMovedPartition({ statement: { sql, save }, before }: Write, directory: string): boolean {
  const values = [...(sql ?? save?.query ?? '').matchAll(/'([^']*)'/g)].map(([, value]) => value);
  return movedPartitions(before).some(
    ({ spec, location }) =>
      location === directory && values.some((value) => `${spec}/`.includes(` -> ${value}/`)),
  );
}

/** Whether a Hive append finds files in a directory whose own partition is not in the catalog. */
function appendsOverForeignFiles(write: Write, directory: string): boolean {
  const { save, sql } = write.statement;
  const appends = save?.mode === 'append' || sql?.includes('insert into $db.t') === true;
  return isHive(write) && appends && hasForeignFiles(write, directory);
}

/** Whether a directory has files, but its own partition is not in the catalog. */
function hasForeignFiles({ before }: Write, directory: string): boolean {
  const isUsed = before.some((fact) => fact.endsWith(` location Some(${encodeURI(directory)})`));
  return (
    before.some((fact) => fact.startsWith(`file ${directory}/`)) &&
    (!isUsed || movedPartitions(before).some(({ location }) => location === directory))
  );
}
