// Writes that expire. src/app/turn builds on them.
import { isStoreError, type ObjectStore } from './object-store.js';
import type { CallOptions, DeleteOptions, KeyAndEtag, ObjectRef, PutOptions } from './store-requests.js';

type Reading = 'capabilities' | 'get' | 'head' | 'list' | 'obstacleTo' | 'hasRealDirectories';
/** These methods change only one open upload, which no reader sees and no other job shares. */
type OfUploads = 'initiate' | 'uploadPart' | 'presignPart' | 'abort' | 'listUploads' | 'listParts';
/** Of these, only `copyPart` changes anything, and that is one open upload. */
type OfVersions = 'listVersions' | 'headVersion' | 'describeVersion' | 'copyPart';

/** A store as the engine holds it. It has only the listed methods, so a new method is locked by default. */
export type FencedStore = Pick<ObjectStore, Reading | OfUploads | OfVersions | 'connectAhead'>;

/** Unlocks all methods. In the engine, only the files that scripts/lib/layers.mjs lists may import this. */
export function unfenced(store: FencedStore): ObjectStore {
  return store as ObjectStore;
}

export type Write = Readonly<
  | { put: ObjectRef; body: Uint8Array; options: PutOptions }
  | { delete: ObjectRef; options: DeleteOptions }
  | { deleteMany: readonly KeyAndEtag[]; bucket: string; onDeleted: (keys: ReadonlySet<string>) => void }
>;

export type Send = (call?: CallOptions) => Promise<unknown>;

/**
 * Signs a write now, and returns a function that sends it. The store rejects the write after
 * `signatureSeconds`. If the store cannot presign, the request gets a deadline instead. That covers a slow
 * network, but not a stall.
 */
export async function signWrite(store: ObjectStore, write: Write, signatureSeconds: number): Promise<Send> {
  const withinMs = signatureSeconds * 1_000;
  const { presign } = store.capabilities;
  if ('put' in write) {
    const { put, body, options } = write;
    if (!presign) return (call) => store.put(put, body, options, { withinMs, ...call });
    const prepared = await store.preparePut(put, { knownBody: body, ...options }, signatureSeconds);
    return (call) => store.sendPut(prepared, body, call);
  }
  if ('delete' in write) {
    if (!presign) return (call) => store.delete(write.delete, write.options, { withinMs, ...call });
    const prepared = await store.prepareDelete(write.delete, write.options, signatureSeconds);
    return (call) => store.sendDelete(prepared, call);
  }
  const prepared = await store.prepareDeleteMany(write.bucket, write.deleteMany, signatureSeconds);
  return (call) => store.sendDeleteMany(prepared, call).then(write.onDeleted);
}

/**
 * How often a denial is taken for an expired signature or expired credentials. The next one counts as real.
 */
export const maxExpiries = 2;

export function mayHaveExpired(error: unknown): boolean {
  return isStoreError(error, 'access-denied', 'expired-credentials');
}

/**
 * The adapter waits for about ten seconds each time, so these tries outlast several windows of a quota per
 * minute.
 */
export const maxQuotaWaits = 30;

export function isSigningQuota(error: unknown): boolean {
  return isStoreError(error) && error.details.isSigningQuota === true;
}
