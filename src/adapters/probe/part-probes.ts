import { checksumOf, type PartChecksum } from '../../core/uploads/part-checksum.js';
import {
  isStoreError,
  signsParts,
  type CallOptions,
  type ObjectStore,
  type PutResult,
  type UploadRef,
} from '../../ports/object-store.js';
import {
  otherText,
  removingAfterwards,
  signedSeconds,
  text,
  withUpload,
  type CapabilityProbe,
  type Probed,
} from './probe-basics.js';

/** Sends a part to a signed URL, as executors do. The result is true if the store requires a checksum. */
export async function sendSignedPart(
  store: ObjectStore,
  upload: UploadRef,
  call?: CallOptions,
): Promise<Probed> {
  await sendPart(store, upload, checksumOf('md5', text), call);
  try {
    await sendPart(store, upload, undefined, call);
    return { value: false, seen: 'accepts parts through signed URLs' };
  } catch (error) {
    if (!isStoreError(error, 'invalid')) throw error;
    return {
      value: true,
      seen: `accepts parts through signed URLs only with Content-MD5 (${error.message})`,
    };
  }
}

const withoutUrls: Probed = { value: false, seen: 'receives parts only from the daemon' };

export const partsNeedMd5: CapabilityProbe = async (store, object, call) => {
  if (!signsParts(store.capabilities)) return withoutUrls;
  return withUpload(store, object, call, (upload) => sendSignedPart(store, upload, call));
};

/**
 * The store must reject a wrong CRC and accept the right one. It must also complete the upload from its ETags alone,
 * because a job would find out otherwise only after its commit decision.
 */
export const verifiesPartCrc32: CapabilityProbe = async (store, object, call) => {
  if (!signsParts(store.capabilities)) return withoutUrls;
  return withUpload(store, object, call, async (upload) => {
    try {
      if (await acceptsWrongCrc(store, upload, call))
        return { value: false, seen: 'ignores the CRC-32 of a part' };
      const { etag } = await sendPart(store, upload, checksumOf('crc32', text), call);
      await removingAfterwards(store, [object], () =>
        store.complete(upload, [{ partNumber: 1, etag }], {}, call),
      );
      return { value: true, seen: 'verifies the CRC-32 of a part' };
    } catch (error) {
      if (!isStoreError(error, 'invalid', 'invalid-parts', 'unsupported', 'access-denied')) throw error;
      return {
        value: false,
        seen: `does not accept parts with a CRC-32 (${error.message})`,
        wasDenied: error.kind === 'access-denied',
      };
    }
  });
};

async function acceptsWrongCrc(store: ObjectStore, upload: UploadRef, call?: CallOptions): Promise<boolean> {
  // Servers have different codes for a mismatch. Most of them count as damage in transit, which is normally retried.
  const isExpected = (error: unknown): boolean =>
    isStoreError(error, 'unavailable', 'invalid') && error.details.status === 400;
  try {
    await sendPart(store, upload, checksumOf('crc32', otherText), { ...call, isExpected });
    return true;
  } catch (error) {
    if (!isExpected(error)) throw error;
    return false;
  }
}

async function sendPart(
  store: ObjectStore,
  upload: UploadRef,
  checksum: PartChecksum | undefined,
  call: CallOptions | undefined,
): Promise<PutResult> {
  return store.sendPart(await store.presignPart(upload, 1, signedSeconds, checksum), text, call);
}
