import { rerunRecordLifeMs } from '../../core/layout/rerun-layout.js';
import { keysAfterMove } from '../../core/layout/staging-layout.js';
import type { RootConfig } from '../../config/config.js';
import type { LifecycleRule, ObjectStore } from '../../ports/object-store.js';
import { ok, type Outcome } from './findings.js';

const minDays = 7;
/** MinIO rejects or drops a lifecycle rule that aborts uploads. */
export const onMinio =
  'MinIO has no such rule, so set MINIO_API_STALE_UPLOADS_EXPIRY there to more than your longest job takes';
const rulesUnavailable: Outcome = {
  status: 'skipped',
  message: "the bucket's lifecycle rules are not available.",
};

/** No job state is needed for longer than the receipt of a key. */
const stateDays = rerunRecordLifeMs / 86_400_000;

function stateRulesUnavailable({ scheme }: RootConfig['staging']): Outcome {
  if (scheme === 'file') return rulesUnavailable;
  return { ...rulesUnavailable, gap: { what: 'lifecycle rules', hides: 'stateExpires' } };
}

/**
 * Warns about a lifecycle rule that aborts uploads too early. Such a rule would destroy the output of a
 * running job.
 */
export async function checkAbortRules({ location }: RootConfig, store: ObjectStore): Promise<Outcome> {
  const found = await shortest(store, location, ({ daysAfterInitiation }) => daysAfterInitiation);
  if (found === undefined) return rulesUnavailable;
  if (found === 'none')
    return ok(
      `no rule aborts uploads; a rule of 7 days or more would clean up untracked uploads${location.scheme === 's3' ? `. ${onMinio}` : ''}`,
    );
  const { days, prefix } = found;
  const text = `a rule on bucket ${location.bucket} aborts uploads under "${prefix}" after ${days} days`;
  if (days >= minDays) return ok(`${text}; every job must finish within that time`);
  return {
    status: 'warn',
    message: `${text}: a job that runs longer loses its output. Use at least ${minDays} days.`,
  };
}

/**
 * Warns about a lifecycle rule that expires objects in the staging root, because it would delete job state.
 */
export async function checkExpirationRules(
  { index, staging }: RootConfig,
  store: ObjectStore,
): Promise<Outcome> {
  const found = await shortest(store, staging, ({ expirationDays }) => expirationDays);
  if (found === undefined) return stateRulesUnavailable(staging);
  if (found === 'none') return ok('no rule deletes job state');
  const { days, prefix } = found;
  if (days > stateDays) return ok(`a rule deletes job state after ${days} days, when it is no longer needed`);
  const when = days === 0 ? 'on a date' : `after ${days} days`;
  return {
    status: 'warn',
    weakness: 'stateExpires',
    message:
      `a rule on bucket ${staging.bucket} deletes objects under "${prefix}" ${when}, including job state. A ` +
      'job that is still running then is lost or only partly published. Limit the rule to other prefixes, or ' +
      `move roots[${index}].staging. ${keysAfterMove}.`,
  };
}

/** Warns about a lifecycle rule that archives objects in the staging root. */
export async function checkArchiveRules(
  { index, staging }: RootConfig,
  store: ObjectStore,
): Promise<Outcome> {
  const found = await shortest(store, staging, ({ archiveDays }) => archiveDays);
  if (found === undefined) return stateRulesUnavailable(staging);
  if (found === 'none') return ok('no rule archives job state');
  if (found.days > stateDays)
    return ok(`a rule archives job state after ${found.days} days, when it is no longer needed`);
  return {
    status: 'warn',
    weakness: 'stateExpires',
    message:
      `a rule on bucket ${staging.bucket} archives objects under "${found.prefix}", including job state. Jobs and ` +
      'repairs that need an archived record fail until it is restored. Limit the rule to other prefixes, or ' +
      `move roots[${index}].staging.`,
  };
}

async function shortest(
  store: ObjectStore,
  { bucket, key }: { readonly bucket: string; readonly key: string },
  daysOf: (rule: LifecycleRule) => number | undefined,
): Promise<{ readonly prefix: string; readonly days: number } | 'none' | undefined> {
  const rules = await store.lifecycle(bucket);
  if (rules === undefined) return undefined;
  const directory = key === '' ? '' : `${key}/`;
  const relevant = rules.flatMap((rule) => {
    const { prefix } = rule;
    const days = daysOf(rule);
    const overlaps = prefix.startsWith(directory) || directory.startsWith(prefix);
    return days === undefined || !overlaps ? [] : [{ prefix, days }];
  });
  return relevant.sort((a, b) => a.days - b.days)[0] ?? 'none';
}
