import { commitbridgeIdName } from '../../core/records/attempt-record.js';
import type {
  CallOptions,
  InitiateOptions,
  ObjectRef,
  ObjectStore,
  PutOptions,
  UploadRef,
} from '../../ports/object-store.js';

/** The result of testing one behaviour of a store. */
export interface Probed {
  readonly value: boolean;
  /** What the store did, such as "ignores If-Match on DELETE". Messages put "the store" before this text. */
  readonly seen: string;
  /** The store denied a request of the test, so the result may not hold for other credentials. */
  readonly wasDenied?: boolean;
}

/**
 * @param object a key that nothing else uses. The probe removes what it writes there.
 * @throws StoreError if the store's responses are inconclusive.
 */
export type CapabilityProbe = (store: ObjectStore, object: ObjectRef, call?: CallOptions) => Promise<Probed>;

export const text = Buffer.from('Written by commitbridge to see what this store can do.\n');
export const otherText = Buffer.from('Overwritten by commitbridge to see what this store can do.\n');
export const otherEtag = '"00000000000000000000000000000000"';
/** Options for cleanup requests. They run even if the caller has cancelled, but have a short deadline. */
export const cleanup: CallOptions = { withinMs: 5_000 };
/** A forgotten upload is invisible and costs money, so its abort gets more time than other cleanup requests. */
export const uploadCleanup: CallOptions = { withinMs: 30_000 };

export const signedSeconds = 60;

/** The metadata that every file of a job has. It is left out where it would outlast the probe's object. */
export function likeOutput({ capabilities }: ObjectStore): Pick<PutOptions, 'metadata'> {
  return capabilities.metadataInStaging ? {} : { metadata: { [commitbridgeIdName]: '0'.repeat(32) } };
}

/** Writes an object as a job commit does. */
export async function putBySignedUrl(
  store: ObjectStore,
  object: ObjectRef,
  body: Uint8Array,
  options: PutOptions,
  call?: CallOptions,
): Promise<void> {
  await store.sendPut(
    await store.preparePut(object, { ...options, knownBody: body }, signedSeconds),
    body,
    call,
  );
}

export async function removingAfterwards<T>(
  store: ObjectStore,
  objects: readonly ObjectRef[],
  use: () => Promise<T>,
): Promise<T> {
  try {
    return await use();
  } finally {
    await Promise.allSettled(objects.map((object) => store.delete(object, {}, cleanup)));
  }
}

/**
 * Starts an upload, passes it to `use`, and always aborts it afterwards.
 *
 * @param options by default, a plain file at the destination does not fail the upload, because a job may replace it.
 */
export async function withUpload<T>(
  store: ObjectStore,
  object: ObjectRef,
  call: CallOptions | undefined,
  use: (upload: UploadRef) => Promise<T>,
  options: InitiateOptions = { mayReplaceParent: true },
): Promise<T> {
  const upload = { ...object, uploadId: await store.initiate(object, options, call) };
  try {
    return await use(upload);
  } finally {
    await discard(store, upload);
  }
}

/** A failed abort does not fail the probe. `UploadTrackingStore` reports it. */
export async function discard(store: ObjectStore, upload: UploadRef): Promise<void> {
  await store.abort(upload, uploadCleanup).catch(() => 'absent');
}
