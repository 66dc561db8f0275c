import { joinKey, parseUri, type StoreUri } from '../uri.js';
import { decodedName } from './partition-names.js';

export interface PartitionValue {
  readonly column: string;
  /** Absent for Hive's null partition. */
  readonly value?: string;
}

export interface Partition {
  /** Relative to the job's destination, or a URI outside it. */
  readonly directory: string;
  readonly values: PartitionValue[];
}

const isPartition = (name: string): boolean => name.indexOf('=') > 0;

/**
 * Finds the partitions among the directories of a job's files. The destination may be a partition itself, and
 * a partition may have its files in subdirectories.
 */
export function partitionsAmong(destination: StoreUri, directories: Iterable<string>): Partition[] {
  const found = new Map<string, PartitionValue[]>();
  for (const path of directories) {
    const names = path.split('/');
    const directory = names.slice(0, names.findLastIndex(isPartition) + 1).join('/');
    const isElsewhere = path.includes('://');
    if (isElsewhere && directory === '') continue;
    const all = (isElsewhere ? parseUri(directory, 'uri').key : joinKey(destination.key, directory)).split(
      '/',
    );
    const values = all.slice(all.findLastIndex((name) => !isPartition(name)) + 1).map(valueOf);
    if (values.length > 0) found.set(directory, values);
  }
  return [...found]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([directory, values]) => ({ directory, values }));
}

function valueOf(name: string): PartitionValue {
  const decode = (text: string): string => Buffer.from(decodedName(text), 'latin1').toString();
  const [column, value] = [name.slice(0, name.indexOf('=')), name.slice(name.indexOf('=') + 1)];
  return { column: decode(column), ...(value !== '__HIVE_DEFAULT_PARTITION__' && { value: decode(value) }) };
}

/** Formats a partition for a statement of Spark SQL. */
export function partitionClause({ values }: Partition): string {
  const literal = (text?: string): string =>
    text === undefined ? 'null' : `'${text.replace(/['\\]/g, '\\$&')}'`;
  const columns = values.map(
    ({ column, value }) => `\`${column.replaceAll('`', '``')}\` = ${literal(value)}`,
  );
  return `PARTITION (${columns.join(', ')})`;
}
