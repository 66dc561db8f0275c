import type { Encryption } from '../../core/job/protection.js';
import type { Random } from '../../ports/clock.js';
import { isStoreError, type ObjectRef, type ObjectStore } from '../../ports/object-store.js';
import { probeIn } from './probe-key.js';
import { Trial } from './trial.js';

/**
 * Finds out whether a job names the store's own KMS key. A key has an ID, an ARN and aliases, but S3 always
 * reports an object's key by its ARN. Two test objects therefore give the answer without a call to KMS.
 */
export class KmsKeyProbe {
  readonly #matches = new Set<string>();

  constructor(private readonly random: Pick<Random, 'bytes'>) {}

  /**
   * @param name identifies a scope with the same settings, such as a root.
   * @param scratch a directory for test objects with hidden names.
   * @throws StoreError if the store has not answered.
   */
  async isOwnKey(name: string, store: ObjectStore, scratch: ObjectRef, asked: Encryption): Promise<boolean> {
    const match = JSON.stringify([name, asked.kmsKeyId]);
    if (this.#matches.has(match)) return true;
    const keyOf = (encryption?: Encryption): Promise<string | undefined> =>
      new Trial(store, probeIn(scratch, this.random)).run((t) => reportedKey(t, encryption));
    const own = await keyOf();
    if (own === undefined || own !== (await keyOf(asked))) return false;
    this.#matches.add(match);
    return true;
  }
}

async function reportedKey(t: Trial, encryption: Encryption | undefined): Promise<string | undefined> {
  try {
    await t.put(new Uint8Array(), { attributes: { protection: { encryption } } });
    return (await t.head())?.kmsKeyId;
  } catch (error) {
    if (isStoreError(error) && error.isAnswer) return undefined;
    throw error;
  }
}
