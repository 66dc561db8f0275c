import { isToken } from '../ids.js';
import { everywhere, type QueueName } from '../queue/layout.js';
import { intentFor } from '../queue/rules.js';
import { changesDirectory } from './staging-layout.js';
import { joinKey, type StoreUri } from '../uri.js';

/** A change record is kept until its job has been over for this long. */
export const changeLifeMs = 15 * 60_000;
/** A listing that takes longer could miss the record of a job that began after it. */
export const maxListingMs = 10 * 60_000;

export interface ChangeName extends QueueName {
  /** The {@link areaOf} a directory that holds all the job's changes. */
  readonly area: string;
  /** The start of the plan's hash. It tells the job from a later one with the same token. */
  readonly plan: string;
}

/**
 * As in the commit queue, but without the scheme, because writers may reach one bucket under different
 * schemes.
 */
export function areaOf(directory: StoreUri): string {
  return intentFor({ ...directory, scheme: '' }, false).area;
}

/**
 * The prefix of the change records in an area and below it. No token begins with a dot, so no job's
 * directory has this name.
 *
 *     .changes/in-<area>/<token>.<jobAttempt>.<plan>
 */
export function changesPrefix(stagingKey: string, area: string = everywhere): string {
  return joinKey(stagingKey, `${changesDirectory}/in-${area}`);
}

export function changeKey(stagingKey: string, { area, token, jobAttempt, plan }: ChangeName): string {
  return `${changesPrefix(stagingKey, area)}/${token}.${jobAttempt}.${plan.slice(0, 12)}`;
}

/** Returns `undefined` for any other key, such as a server's temporary file. */
export function parseChangeKey(stagingKey: string, key: string): ChangeName | undefined {
  const [, area = '', token = '', number, plan = ''] =
    /^([0-9a-f]*)\/(.+)\.([0-9]{1,7})\.([0-9a-f]{12})$/.exec(key.slice(changesPrefix(stagingKey).length)) ??
    [];
  return isToken(token) ? { area, token, jobAttempt: Number(number), plan } : undefined;
}
