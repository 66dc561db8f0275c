import { probeCondition, text, type Trial } from '../../adapters/probe/trial.js';
import type { RootConfig } from '../../config/config.js';
import { isStoreError, type ObjectRef } from '../../ports/object-store.js';
import { ok, type Outcome } from './findings.js';

/** Says whether an overwrite could be undone. Jobs need no versions, so neither answer is a warning. */
export async function checkUndo(
  { location, staging }: RootConfig,
  trialIn: (at: ObjectRef) => Trial,
): Promise<Outcome> {
  const cannot = "`undo` could not revert an overwrite, because that needs a versioned bucket with S3's API";
  if (location.scheme !== 's3') return ok(cannot);
  const isSameBucket = staging.scheme === location.scheme && staging.bucket === location.bucket;
  return trialIn(isSameBucket ? staging : location).run(async (t) => {
    try {
      await t.put();
      if ((await t.head())?.isVersioned !== true) return ok(cannot);
      for (const { versionId } of (await t.store.listVersions?.(t.object)) ?? [])
        await t.store.describeVersion?.({ ...t.object, versionId });
      await t.delete();
      const creation = await probeCondition('If-None-Match', () => t.upload([text], { ifNoneMatch: '*' }));
      if (creation.value)
        return ok('`undo` could not restore a deleted file, because the store takes it for an existing one');
      return ok('`undo` could revert an overwrite, for as long as the bucket keeps the old versions');
    } catch (error) {
      if (!isStoreError(error)) throw error;
      return {
        status: 'skipped',
        message: `these credentials could not undo an overwrite (${error.message}). Only an operator needs to.`,
      };
    }
  });
}
