import { isToken } from '../ids.js';
import { areaOf } from '../layout/change-layout.js';
import { historyDirectory } from '../layout/staging-layout.js';
import type { QueueName } from '../queue/layout.js';
import { joinKey, type StoreUri } from '../uri.js';

/**
 * Each table has its own directories in the history, whose keys sort from the newest job to the oldest.
 *
 *     ~history/<area>.own/<countdown>.<token>.<jobAttempt>
 *     ~history/<area>.deep/<countdown>.<token>.<jobAttempt>
 */
export interface HistoryName extends QueueName {
  /** When the job's commit was decided. It also tells the job from a later one with the same token. */
  readonly decidedMs: number;
}

const lastMs = 10 ** 13 - 1;

/** The directory without the `name=value` segments at its end. */
export function tableOf(directory: StoreUri): StoreUri {
  return { ...directory, key: withoutPartitions(directory.key) };
}

export function withoutPartitions(key: string): string {
  const names = key.split('/');
  return names.slice(0, names.findLastIndex((name) => name.indexOf('=') < 1) + 1).join('/');
}

/** What the directories of a table, and of all tables below it, begin with. */
export function historyPrefix(stagingKey: string, table?: StoreUri): string {
  return joinKey(stagingKey, `${historyDirectory}/${table === undefined ? '' : areaOf(table)}`);
}

/** @param isDeep its jobs have changed subdirectories that are no partitions, and may be other tables. */
export function historyOfTable(stagingKey: string, table: StoreUri, isDeep: boolean): string {
  return `${historyPrefix(stagingKey, table)}.${isDeep ? 'deep' : 'own'}/`;
}

export function historyKey(directory: string, { token, jobAttempt, decidedMs }: HistoryName): string {
  return `${directory}${String(lastMs - decidedMs).padStart(13, '0')}.${token}.${jobAttempt}`;
}

/** Returns `undefined` for any other key, such as a server's temporary file. */
export function parseHistoryKey(stagingKey: string, key: string): HistoryName | undefined {
  const prefix = historyPrefix(stagingKey);
  const [, countdown, token = '', number] =
    /^[0-9a-f]+\.(?:own|deep)\/([0-9]{13})\.(.+)\.([0-9]{1,7})$/.exec(key.slice(prefix.length)) ?? [];
  if (!key.startsWith(prefix) || !isToken(token)) return undefined;
  return { token, jobAttempt: Number(number), decidedMs: lastMs - Number(countdown) };
}
