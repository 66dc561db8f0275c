import { isToken } from '../ids.js';
import { queuePrefix, type QueueName } from '../queue/layout.js';

export interface DamageName extends QueueName {
  /** The area of a directory that holds all files in the record, as for change records. */
  readonly area: string;
}

/**
 * Damage records are in the commit queue, because every commit lists it anyway.
 *
 *     .queue/.left-<area>/<token>.<jobAttempt>
 */
export function damagePrefix(stagingKey: string): string {
  return `${queuePrefix(stagingKey)}.left-`;
}

export function damageKey(stagingKey: string, { area, token, jobAttempt }: DamageName): string {
  return `${damagePrefix(stagingKey)}${area}/${token}.${jobAttempt}`;
}

/** Returns `undefined` for any other key, such as a server's temporary file. */
export function parseDamageKey(stagingKey: string, key: string): DamageName | undefined {
  const [, area = '', token = '', number] =
    /^\.left-([0-9a-f]*)\/(.+)\.([0-9]{1,7})$/.exec(key.slice(queuePrefix(stagingKey).length)) ?? [];
  return isToken(token) ? { area, token, jobAttempt: Number(number) } : undefined;
}
