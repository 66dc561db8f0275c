import {
  isStoreError,
  type DeleteOptions,
  type ObjectRef,
  type ObjectStore,
  type PutOptions,
  type PutResult,
} from '../../ports/object-store.js';

/**
 * How long a fenced request is valid. Fencing protects a write that the store cannot make conditional. The
 * daemon signs the request, checks that it is still needed, and then sends it. The store rejects an expired
 * signature, so a delayed request cannot take effect long after the check.
 */
export const fenceSeconds = 30;
const maxTries = 3;

/**
 * Whether to sign and check again after a rejection, which may only mean that the signature or the
 * credentials expired. A rejection that repeats is treated as a real denial.
 */
export function isTooLate(error: unknown, tries: number): boolean {
  return tries < maxTries && isStoreError(error, 'access-denied', 'expired-credentials');
}

/** Sends a put that was signed before. */
export type SendPut = () => Promise<PutResult>;

/**
 * Signs a PUT now and returns a function that sends it. If the store cannot presign, the PUT gets a deadline
 * instead.
 */
export async function signPut(
  store: ObjectStore,
  object: ObjectRef,
  body: Uint8Array,
  options: PutOptions,
): Promise<SendPut> {
  if (!store.capabilities.presign)
    return () => store.put(object, body, options, { withinMs: fenceSeconds * 1_000 });
  const prepared = await store.preparePut(object, { ...options, knownBody: body }, fenceSeconds);
  return () => store.sendPut(prepared, body);
}

/**
 * Signs a DELETE now and returns a function that sends it. If the store cannot presign, it gets a deadline
 * instead.
 */
export async function signDelete(
  store: ObjectStore,
  object: ObjectRef,
  options: DeleteOptions = {},
): Promise<() => Promise<'deleted' | 'absent'>> {
  if (!store.capabilities.presign)
    return () => store.delete(object, options, { withinMs: fenceSeconds * 1_000 });
  const prepared = await store.prepareDelete(object, options, fenceSeconds);
  return () => store.sendDelete(prepared);
}

export async function signCheckSend<S, T>(
  sign: () => Promise<S>,
  check: () => Promise<boolean>,
  send: (signed: S) => Promise<T>,
): Promise<T | 'unwanted'> {
  for (let tries = 1; ; tries++) {
    const signed = await sign();
    if (!(await check())) return 'unwanted';
    try {
      return await send(signed);
    } catch (error) {
      if (!isTooLate(error, tries)) throw error;
    }
  }
}

/**
 * A fenced delete for stores that cannot delete by ETag. `check` must confirm that the object should still be
 * deleted.
 */
export function checkThenDelete(
  store: ObjectStore,
  object: ObjectRef,
  check: () => Promise<boolean>,
): Promise<'deleted' | 'absent' | 'unwanted'> {
  return signCheckSend(
    () => signDelete(store, object),
    check,
    (send) => send(),
  );
}
