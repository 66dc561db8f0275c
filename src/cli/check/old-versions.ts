import type { RootConfig } from '../../config/config.js';
import { oldVersionsAdvice } from '../../core/layout/old-versions.js';
import type { ObjectRef, ObjectStore } from '../../ports/object-store.js';
import { ok, type Outcome } from './findings.js';

/**
 * Warns if deleted job state stays in a versioned bucket. The version ID of a test object shows whether the
 * bucket is versioned, because GetBucketVersioning would need another permission.
 */
export async function checkOldVersions(
  { staging }: RootConfig,
  store: ObjectStore,
  object: ObjectRef,
): Promise<Outcome> {
  await store.put(object, Buffer.from('version'), {});
  // Cloudflare R2 has no versioning, but gives a version ID in its response to a PUT.
  if ((await store.get(object))?.isVersioned !== true)
    return ok('the store reports no versions of job state');
  const message = oldVersionsAdvice(staging, await store.lifecycle(staging.bucket));
  return message === undefined
    ? ok('a lifecycle rule removes old versions and delete markers of job state')
    : { status: 'warn', message };
}
