import { factTests } from '../../adapters/probe/fact-tests.js';
import type { Trial } from '../../adapters/probe/trial.js';
import { isStoreError } from '../../ports/object-store.js';
import { ok, type Outcome } from './findings.js';
import { onMinio } from './lifecycle-rules.js';

const ifNamesAreShared =
  'Data is at risk only if two writers use the same file name. Spark SQL gives each file a new name, so it needs no change. In other jobs, put a unique ID in each name';

/** What follows if a store lacks an optional capability. */
export const consequences = {
  conditionalPut: `an inline file or a success marker may replace an object that another writer has just created. ${ifNamesAreShared}`,
  conditionalOverwrite: `an inline file that overwrites an object may also overwrite a newer version from another writer. ${ifNamesAreShared}`,
  conditionalDelete: `an object that another writer creates just before the daemon deletes its key may be lost. ${ifNamesAreShared}`,
  conditionalComplete: `if two writers use the same key, the conflict is detected only afterwards, or not at all. ${ifNamesAreShared}`,
  listUploadsByPrefix: `\`uploads\` and \`gc --prefix\` cannot find uploads; add a lifecycle rule to the bucket to abort untracked uploads. ${onMinio}`,
} as const;

/**
 * The other probes run in the bucket of the staging root. But OSS ignores this condition in a versioned
 * bucket, so the bucket of the files may differ.
 */
export async function checkConditionOfFiles(t: Trial): Promise<Outcome> {
  const bucket = `bucket ${t.object.bucket}`;
  try {
    const { value, seen } = await factTests.conditionalPut(t);
    if (value) return ok(`${bucket} ${seen}`);
    const message = `${bucket} ${seen}: ${consequences.conditionalPut}.`;
    return { status: 'warn', weakness: 'conditionalPut', message };
  } catch (error) {
    if (!isStoreError(error)) throw error;
    const gap = { what: `conditional PUT in ${bucket}`, hides: 'conditionalPut' } as const;
    return { status: 'skipped', message: `the test has failed (${error.message}).`, gap };
  }
}
