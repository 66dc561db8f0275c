import { withUpload } from '../../adapters/probe/probe-basics.js';
import { probeKey } from '../../adapters/probe/probe-key.js';
import type { RootConfig } from '../../config/config.js';
import type { Random } from '../../ports/clock.js';
import type { ObjectStore, UploadRef } from '../../ports/object-store.js';
import { ok, type Outcome } from './findings.js';

/** Checks that the store lists the parts of an open upload, and does not show the upload as an object. */
export function checkUpload(root: RootConfig, store: ObjectStore, random: Random): Promise<Outcome> {
  return withUploadIn(root, store, random, async (upload) => {
    await store.uploadPart(upload, 1, Buffer.from('part'));
    const { parts } = await store.listParts(upload, {});
    if (parts.length !== 1)
      return { status: 'unmet', message: `one part was uploaded, but the store lists ${parts.length}.` };
    const { objects } = await store.list(upload.bucket, upload.key, {});
    if (objects.length > 0 || (await store.head(upload)) !== undefined) {
      return { status: 'unmet', message: 'an upload that was not completed is visible as an object.' };
    }
    await store.abort(upload);
    return ok('created a multipart upload, uploaded a part and aborted the upload');
  });
}

/** Starts an upload with a unique key in the root, and aborts the upload after `use`. */
export function withUploadIn(
  root: RootConfig,
  store: ObjectStore,
  random: Random,
  use: (upload: UploadRef) => Promise<Outcome>,
): Promise<Outcome> {
  const object = { bucket: root.location.bucket, key: probeKey(root.location.key, random) };
  return withUpload(store, object, undefined, use, {});
}
