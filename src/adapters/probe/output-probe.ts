import { directoriesAbove } from '../../core/destination/directories.js';
import { presignPrice, storeKey } from '../../core/text/advice.js';
import { msg, render } from '../../core/text/message.js';
import type { Random } from '../../ports/clock.js';
import {
  isStoreError,
  StoreError,
  type DeleteOptions,
  type ObjectRef,
  type ObjectStore,
} from '../../ports/object-store.js';
import { MissingRights } from './missing-rights.js';
import { probeIn } from './probe-key.js';
import { allEnded, likeMarker, otherEtag, signedSeconds, text, Trial } from './trial.js';

export interface OutputPlace {
  readonly store: ObjectStore;
  /** The configured root that contains the destination. */
  readonly root: ObjectRef;
  /** The directory that the job will write its files to. */
  readonly destination: ObjectRef;
  /**
   * The staging root, which readers never list. It is `undefined` if the staging root is on another store.
   */
  readonly staging: ObjectRef | undefined;
  /** Whether the store's probe has made the tests in the staging root unnecessary. */
  readonly skipsStaging?: () => Promise<boolean>;
}

/**
 * Checks that a store accepts files with the encryption, ACL and storage class that jobs use. Readers never
 * see the test files: the upload at the destination is never completed, and the completed upload is in the
 * staging root.
 */
export class OutputProbe {
  /** Only successes are cached, because an operator may fix a key or a policy at any time. */
  readonly #passed = new Map<string, MissingRights>();

  /** @param recent the tests that earlier engines with the same settings and credentials have passed. */
  constructor(
    private readonly random: Pick<Random, 'bytes'>,
    private readonly recent = new Set<string>(),
  ) {}

  /**
   * @param name identifies a scope with the same settings and policies, such as a root. Each scope needs to
   * pass only once.
   * @returns warnings about missing permissions that jobs can do without.
   * @throws StoreError
   */
  async run(name: string, place: OutputPlace): Promise<string[]> {
    const known = this.#passed.get(name);
    if (known !== undefined) return known.retry().then(() => known.warnings);
    const { root, destination, staging } = place;
    const store = new MissingRights(place.store);
    const trialIn = (directory: ObjectRef): Trial => new Trial(store, probeIn(directory, this.random));
    const scratch = staging?.bucket === destination.bucket ? staging : undefined;
    const tryDestination = async (): Promise<void> => {
      await trialIn(await placeOfTrial(store, root, destination)).run(tryUpload);
      if (scratch !== undefined || !store.capabilities.presign) return;
      // Readers could see a test file here. Stores check permissions before they look for the key, so an
      // absent key will do. The condition keeps a versioned bucket from creating a delete marker.
      const condition = store.capabilities.conditionalDelete ? { ifMatch: '"0"' } : {};
      await trySignedDelete(new Trial(place.store, probeIn(destination, this.random)), condition);
    };
    const tryStaging = async (): Promise<void> => {
      if (scratch === undefined || this.recent.has(name) || (await place.skipsStaging?.()) === true) return;
      await allEnded([tryWholeFile, tryCommitPuts].map((test) => trialIn(scratch).run(test)));
    };
    const ofDestination = `${name} ${destination.key}`;
    await allEnded([this.recent.has(ofDestination) || tryDestination(), tryStaging()]);
    this.recent.add(ofDestination);
    if (scratch !== undefined) this.recent.add(name);
    this.#passed.set(name, store);
    return store.warnings;
  }
}

/**
 * A directory on a disk may have a quota of its own, so this test runs for every job.
 *
 * @param hasManifest a manifest is replaced after the point of no return, so that must not fail.
 * @returns a warning if the job can only add files.
 */
export async function tryRenames(
  store: ObjectStore,
  destination: ObjectRef,
  hasManifest: boolean,
): Promise<string[]> {
  if (store.capabilities.realDirectories !== 'always') return [];
  const why = await store.tryPublishing?.(destination);
  if (why === undefined) return [];
  if (hasManifest)
    throw new StoreError('invalid', msg`a manifest cannot be replaced: ${why}`, { hasAdvice: true });
  return [
    `The job will fail if it reuses the name of a file, because a test of that has failed: ${render(why)}`,
  ];
}

/** A plain file at the destination does not fail the upload, because a job may replace it. */
async function tryUpload(t: Trial): Promise<void> {
  await t.part(await t.open({ mayReplaceParent: true }));
}

async function tryWholeFile(t: Trial): Promise<void> {
  await t.upload();
  const { presign, conditionalDelete } = t.store.capabilities;
  // A commit sends the condition too, and a policy may require it.
  if (presign) await trySignedDelete(t, conditionalDelete ? { ifMatch: t.completedEtag ?? otherEtag } : {});
}

/**
 * If a part would create the destination, the trial runs in the nearest directory that exists. The job needs
 * the right to write there too.
 */
async function placeOfTrial(store: ObjectStore, root: ObjectRef, destination: ObjectRef): Promise<ObjectRef> {
  if (
    store.capabilities.partsAtFinalName !== true ||
    (await store.hasRealDirectories?.(destination)) !== true
  )
    return destination;
  const { bucket } = destination;
  for (const key of directoriesAbove(`${destination.key}/`, root.key))
    if ((await store.head({ bucket, key: `${key}/` })) !== undefined) return { bucket, key };
  return root;
}

/**
 * Sends the PUTs of an inline file and of a success marker. A commit would see them fail only after its
 * decision.
 */
async function tryCommitPuts(t: Trial): Promise<void> {
  if (!t.store.capabilities.presign) return;
  const puts = [t.putInlineFile(), t.sibling('-marker').putAsCommit(text, likeMarker)];
  for (const result of await Promise.allSettled(puts)) {
    // A retry is refused if the first try succeeded and its response was lost.
    if (result.status === 'fulfilled' || isStoreError(result.reason, 'precondition-failed', 'conflict'))
      continue;
    refuseUnsigned(result.reason);
    throw result.reason;
  }
}

/** If the store rejects a signed DELETE and accepts the same DELETE unsigned, a commit would fail halfway. */
async function trySignedDelete(t: Trial, options: DeleteOptions): Promise<void> {
  const isAllowed = (error: unknown): boolean => isStoreError(error, 'precondition-failed', 'not-found');
  try {
    await t.deleteAsCommit(options);
  } catch (error) {
    if (isAllowed(error)) return;
    if (await t.delete(options).then(() => true, isAllowed)) refuseUnsigned(error);
    // A job may lack the right to delete, but not the right to sign.
    else await t.store.prepareDelete(t.object, options, signedSeconds).catch(refuseUnsigned);
  }
}

function refuseUnsigned(cause: unknown): void {
  if (isStoreError(cause, 'no-credentials')) throw cause;
  if (!isStoreError(cause, 'access-denied')) return;
  throw new StoreError(
    'access-denied',
    msg`a commit needs signed URLs, which do not work on this store (${cause}): allow them, or set ${storeKey('capabilities.presign')} to false. ${presignPrice}`,
    { hasAdvice: true, cause },
  );
}
