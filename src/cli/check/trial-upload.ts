import type { Trial } from '../../adapters/probe/trial.js';
import { ok, type Outcome } from './findings.js';

/** Checks that the store lists the parts of an open upload, and does not show the upload as an object. */
export async function checkUpload(t: Trial): Promise<Outcome> {
  const { store } = t;
  const upload = await t.open();
  await t.part(upload);
  const { parts } = await store.listParts(upload, {});
  if (parts.length !== 1)
    return { status: 'unmet', message: `one part was uploaded, but the store lists ${parts.length}.` };
  const { objects } = await store.list(upload.bucket, upload.key, {});
  if (objects.length > 0 || (await store.head(upload)) !== undefined) {
    return { status: 'unmet', message: 'an upload that was not completed is visible as an object.' };
  }
  await store.abort(upload);
  return ok('created a multipart upload, uploaded a part and aborted the upload');
}
