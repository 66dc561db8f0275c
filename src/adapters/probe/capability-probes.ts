import { isDeepStrictEqual } from 'node:util';
import {
  writeOnceOptions,
  isStoreError,
  type CallOptions,
  type CompleteOptions,
  type ObjectRef,
  type ObjectStore,
} from '../../ports/object-store.js';
import { batchDeleteProbe } from './batch-delete-probe.js';
import { partsNeedMd5, verifiesPartCrc32 } from './part-probes.js';
import {
  cleanup,
  discard,
  likeOutput,
  otherEtag,
  otherText,
  putBySignedUrl,
  removingAfterwards,
  signedSeconds,
  text,
  withUpload,
  type CapabilityProbe,
  type Probed,
} from './probe-basics.js';

export type { Probed };

/**
 * The capabilities that are probed because a wrong guess is dangerous. S3-compatible stores ignore conditions that they
 * do not support, which would destroy an object that the condition was meant to protect.
 */
export type ProbedCapability =
  | 'overwrite'
  | 'conditionalPut'
  | 'conditionalOverwrite'
  | 'conditionalComplete'
  | 'ranksUploadsByStart'
  | 'conditionalDelete'
  | 'conditionalDeleteMany'
  | 'equalParts'
  | 'partsNeedMd5'
  | 'verifiesPartCrc32'
  | 'listUploadsByPrefix'
  | 'seekableListing';

export const capabilityProbes: Readonly<Record<ProbedCapability, CapabilityProbe>> = {
  /** If the bucket has a retention policy, the probe's object cannot be removed until the retention period ends. */
  overwrite: namedLikeState(async (store, object, call) => {
    await store.put(object, text, {}, call);
    try {
      await store.put(object, text, {}, call);
      await store.delete(object, {}, call);
      return { value: true, seen: 'overwrites and deletes objects' };
    } catch (error) {
      if (!isStoreError(error, 'immutable')) throw error;
      return {
        value: false,
        seen: `does not allow objects to be overwritten or deleted there (${error.message})`,
      };
    }
  }),

  conditionalPut: cleaningUp(async (store, object, call) => {
    const put = (): Promise<unknown> => store.put(object, text, writeOnceOptions, call);
    return probeCondition('If-None-Match on PUT', async () => {
      await put();
      await put();
    });
  }),

  conditionalOverwrite: ifMatchProbe(
    'If-Match on PUT',
    (store, object, ifMatch, call) => store.put(object, otherText, { ifMatch }, call),
    (store, object, ifMatch, call) =>
      putBySignedUrl(store, object, otherText, { ...likeOutput(store), ifMatch }, call),
  ),

  conditionalComplete: cleaningUp(async (store, object, call) => {
    await store.put(object, text, {}, call);
    return withUpload(store, object, call, async (upload) => {
      const part = await store.uploadPart(upload, 1, text, call);
      return probeCondition('If-None-Match on CompleteMultipartUpload', () =>
        store.complete(upload, [part], { ifNoneMatch: '*' }, call),
      );
    });
  }),

  ranksUploadsByStart: cleaningUp((store, object, call) =>
    withUpload(store, object, call, async (upload) => {
      const part = await store.uploadPart(upload, 1, text, call);
      await store.put(object, otherText, {}, call);
      await store.complete(upload, [part], {}, call);
      const value = (await store.head(object, call))?.sizeBytes !== text.byteLength;
      return { value, seen: `keeps the write that ${value ? 'began' : 'ended'} last` };
    }),
  ),

  conditionalDelete: ifMatchProbe(
    'If-Match on DELETE',
    (store, object, ifMatch, call) => store.delete(object, { ifMatch }, call),
    async (store, object, ifMatch, call) =>
      store.sendDelete(await store.prepareDelete(object, { ifMatch }, signedSeconds), call),
  ),

  conditionalDeleteMany: batchDeleteProbe,

  /**
   * Uploads three parts. The second is one byte longer than the first, which is the smallest difference that a store
   * can reject.
   */
  equalParts: cleaningUp(async (store, object, call) => {
    const longer = Buffer.alloc(store.capabilities.minPartBytes + 1);
    const shorter = longer.subarray(1);
    try {
      await writeParts(store, object, [shorter, longer, text], {}, call);
      return { value: false, seen: 'accepts parts of different sizes' };
    } catch (error) {
      if (!isStoreError(error, 'invalid-parts', 'invalid')) throw error;
      // Control test: if the store also rejects equal parts, the cause is something else and the probe fails.
      await writeParts(store, object, [shorter, shorter, text], {}, call);
      return {
        value: true,
        seen: `requires all parts but the last to have the same size (${error.message})`,
      };
    }
  }),

  partsNeedMd5,
  verifiesPartCrc32,

  /**
   * A store that lists uploads only by exact key, such as MinIO, returns an empty list for a prefix instead of an
   * error.
   */
  listUploadsByPrefix: (store, object, call) =>
    withUpload(store, object, call, async ({ bucket, key, uploadId }) => {
      const page = await store.listUploads(bucket, key.slice(0, -1), {}, call).catch((error: unknown) => {
        // A policy cannot limit this permission to a prefix, so many users lack it. Jobs do not need it.
        if (isStoreError(error, 'access-denied')) return error;
        throw error;
      });
      if (isStoreError(page))
        return { value: false, seen: `denies the listing of uploads (${page.message})` };
      const listed = page.uploads.find((upload) => upload.uploadId === uploadId);
      if (listed === undefined) return { value: false, seen: 'lists open uploads by exact key only' };
      const undated = listed.initiatedMs === undefined ? ', but without their start times' : '';
      return { value: true, seen: `lists open uploads by prefix${undated}` };
    }),

  /**
   * In byte order, `a/x` is between `a-x` and `a0`. A store that lists directory by directory puts it before or after
   * both.
   */
  seekableListing: async (store, { bucket, key }, call) => {
    const keys = [`${key}-x`, `${key}/x`, `${key}0`];
    const objects = keys.map((each) => ({ bucket, key: each }));
    const listsFrom = async (index: number): Promise<boolean> => {
      const startAfter = keys[index - 1];
      const page = await store.list(bucket, key, startAfter === undefined ? {} : { startAfter }, call);
      return isDeepStrictEqual(
        page.objects.map((listed) => listed.key),
        keys.slice(index),
      );
    };
    const value = await removingAfterwards(store, objects, async () => {
      for (const object of objects) await store.put(object, text, {}, call);
      return (await listsFrom(0)) && (await listsFrom(1));
    });
    // Such a store may keep the directory after its last file is deleted.
    if (!value) await store.delete({ bucket, key: `${key}/` }, {}, cleanup).catch(() => 'absent');
    return { value, seen: `${value ? 'lists' : 'does not list'} keys in byte order` };
  },
};

/** Writes an object as a multipart upload with these parts. If a step fails, the upload is aborted. */
export async function writeParts(
  store: ObjectStore,
  object: ObjectRef,
  bodies: readonly Uint8Array[],
  options: CompleteOptions,
  call?: CallOptions,
): Promise<void> {
  const upload = { ...object, uploadId: await store.initiate(object, likeOutput(store), call) };
  try {
    const parts = [];
    for (const [index, body] of bodies.entries())
      parts.push(await store.uploadPart(upload, index + 1, body, call));
    await store.complete(upload, parts, options, call);
  } catch (error) {
    await discard(store, upload);
    throw error;
  }
}

/** Checks that the store accepts an upload with one part, and then aborts the upload. */
export async function tryUpload(store: ObjectStore, object: ObjectRef, call?: CallOptions): Promise<void> {
  await withUpload(store, object, call, (upload) => store.uploadPart(upload, 1, text, call));
}

/** A rule of OSS can forbid overwrites by the suffix of a key. */
function namedLikeState(probe: CapabilityProbe): CapabilityProbe {
  return (store, { bucket, key }, call) => cleaningUp(probe)(store, { bucket, key: `${key}.json` }, call);
}

function cleaningUp(probe: CapabilityProbe): CapabilityProbe {
  return (store, object, call) => removingAfterwards(store, [object], () => probe(store, object, call));
}

/** Replaces or deletes the object if it has that ETag. */
type SendIfMatch = (
  store: ObjectStore,
  object: ObjectRef,
  ifMatch: string,
  call?: CallOptions,
) => Promise<unknown>;

/**
 * A store must refuse the wrong ETag and accept the right one. Ceph 16 refuses every quoted ETag on a PUT, and Swift refuses the
 * ETag of every multipart object on a DELETE.
 *
 * @param ofState the request as it is sent for job state.
 * @param ofFile the request as a commit sends it for a file, by a signed URL.
 */
function ifMatchProbe(condition: string, ofState: SendIfMatch, ofFile: SendIfMatch): CapabilityProbe {
  const withEtag = async (
    send: SendIfMatch,
    store: ObjectStore,
    object: ObjectRef,
    etag: string,
    what: string,
    call?: CallOptions,
  ): Promise<Probed> => {
    const probed = await probeCondition(condition, () => send(store, object, otherEtag, call));
    if (!probed.value) return probed;
    try {
      await send(store, object, etag, call);
    } catch (error) {
      if (!isStoreError(error, 'precondition-failed')) throw error;
      // A retry is refused if the first try succeeded and its response was lost.
      if ((await store.head(object, call))?.etag === etag)
        return { value: false, seen: `refuses ${condition} with the right ETag of ${what}` };
    }
    return { value: true, seen: `honours ${condition}` };
  };
  const ofSmallObject = cleaningUp(async (store, object, call) => {
    const { etag } = await store.put(object, text, {}, call);
    return withEtag(ofState, store, object, etag, 'an object', call);
  });
  const ofMultipartObject = cleaningUp(async (store, object, call) => {
    await writeParts(store, object, [text], {}, call);
    const etag = (await store.head(object, call))?.etag ?? '';
    const send = store.capabilities.presign ? ofFile : ofState;
    return withEtag(send, store, object, etag, 'a multipart object', call);
  });
  return async (store, object, call) => {
    const [small, multipart] = await Promise.allSettled([
      ofSmallObject(store, object, call),
      ofMultipartObject(store, { ...object, key: `${object.key}-parts` }, call),
    ]);
    if (small.status === 'rejected') throw small.reason;
    if (!small.value.value) return small.value;
    if (multipart.status === 'fulfilled') return multipart.value;
    // If the store refuses uploads or signed URLs, SetupJob reports that. The result for small objects still holds.
    if (isStoreError(multipart.reason, 'access-denied', 'invalid'))
      return { ...small.value, wasDenied: true };
    throw multipart.reason;
  };
}

/** Runs a request whose condition is not met, and reports whether the store rejects it for that reason. */
async function probeCondition(condition: string, act: () => Promise<unknown>): Promise<Probed> {
  try {
    await act();
    return { value: false, seen: `ignores ${condition}` };
  } catch (error) {
    if (isStoreError(error, 'precondition-failed', 'conflict'))
      return { value: true, seen: `honours ${condition}` };
    if (isStoreError(error, 'unsupported'))
      return { value: false, seen: `does not support ${condition} (${error.message})` };
    throw error;
  }
}
