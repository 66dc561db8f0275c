import { probeKey } from '../../adapters/probe/probe-key.js';
import { listAll } from '../../app/support/list-all.js';
import type { RootConfig } from '../../config/config.js';
import { stagingSideOf } from '../../config/staging.js';
import { formatUri, joinKey } from '../../core/uri.js';
import type { ObjectRef, ObjectStore } from '../../ports/object-store.js';
import { anonymousPrincipal } from '../../rpc/server/authenticator.js';
import type { App } from '../app.js';
import { explain, ok, type Outcome } from './findings.js';
import { TrialJobs } from './trial-jobs.js';

/**
 * Runs small jobs in a hidden directory of the root, and then removes their files and their state.
 *
 * @param daemon an engine as `serve` builds it. It is closed first, so that its background work writes nothing
 * afterwards.
 * @param stores the stores to remove the files from, by name.
 */
export async function checkJobs(root: RootConfig, daemon: App, stores: App['stores']): Promise<Outcome> {
  const destination = { ...root.location, key: probeKey(root.location.key, daemon.random) };
  const tokenPrefix = `check-${Buffer.from(daemon.random.bytes(12)).toString('hex')}`;
  const [principal = anonymousPrincipal] = root.principals;
  const outcome = await new TrialJobs(daemon.engine, { destination, tokenPrefix, principal }).run().then(
    () =>
      ok(
        'small test jobs ran an append, an overwrite and an abort, and a reader saw the right files each time',
      ),
    (error: unknown): Outcome => {
      const { message, cause } = error as Error;
      const explained = explain(cause, root);
      return { ...explained, message: `${message}: ${explained.message}` };
    },
  );
  await daemon.close();
  const state = { ...root.staging, key: joinKey(root.staging.key, tokenPrefix) };
  try {
    await removeAll(stores.get(root.store), destination);
    await removeAll(stores.get(stagingSideOf(root).store), state);
    return outcome;
  } catch (error) {
    if (outcome.status !== 'ok') return outcome;
    return {
      status: 'warn',
      message: `small jobs work, but ${formatUri(destination)} or ${formatUri(state)}… could not be removed: ${explain(error, root).message}`,
    };
  }
}

/** Removes every object and directory whose key begins with this one. */
async function removeAll(store: ObjectStore | undefined, { bucket, key: prefix }: ObjectRef): Promise<void> {
  if (store === undefined) return;
  const keys: string[] = [];
  for await (const { key } of listAll(store, bucket, prefix, { directories: true })) keys.push(key);
  // A directory's key is shorter than the keys in it, so each directory is empty when its turn comes.
  for (const key of keys.sort((a, b) => b.length - a.length)) await store.delete({ bucket, key }, {});
}
