import { probeIn } from '../../adapters/probe/probe-key.js';
import { Trial } from '../../adapters/probe/trial.js';
import type { RootConfig } from '../../config/config.js';
import type { Clock, Random } from '../../ports/clock.js';
import { isStoreError, type ObjectStore } from '../../ports/object-store.js';
import { ok, type Outcome } from './findings.js';

/** Signatures and servers count whole seconds, so a URL may rightly outlast the first wait. */
const waitsMs = [1_200, 4_000];

/**
 * Sends a DELETE whose URL has expired. Only `check` does that, because the test takes seconds, and the
 * daemon could do nothing better on such a store.
 */
export async function checkUrlExpiry(
  { location, staging, stagingStore }: RootConfig,
  store: ObjectStore,
  { clock, random }: { readonly clock: Clock; readonly random: Random },
): Promise<Outcome> {
  const place = stagingStore === undefined ? staging : location;
  try {
    for (const waitMs of waitsMs) {
      const trial = new Trial(store, probeIn(place, random));
      if (await trial.run((t) => rejectsLateDelete(t, clock, waitMs)))
        return ok('the store rejects a signed URL that has expired');
    }
  } catch (error) {
    if (!isStoreError(error)) throw error;
    const gap = { what: 'the expiry of URLs', hides: 'noExpiry' } as const;
    return { status: 'skipped', message: `the test has failed (${error.message}).`, gap };
  }
  return {
    status: 'warn',
    weakness: 'noExpiry',
    message:
      'the store accepted a DELETE whose signed URL had expired, so a delayed request can delete the files of a ' +
      'later job. Use an endpoint that checks the expiry, or give the files of each job new names.',
  };
}

async function rejectsLateDelete(t: Trial, clock: Clock, waitMs: number): Promise<boolean> {
  await t.put();
  const prepared = await t.store.prepareDelete(t.object, {}, 1);
  await clock.sleep(waitMs);
  try {
    await t.store.sendDelete(prepared);
    return false;
  } catch (error) {
    if (!isStoreError(error, 'access-denied')) throw error;
  }
  // The denial shows nothing if the store also denies a URL that has not expired.
  await t.deleteAsCommit();
  return true;
}
