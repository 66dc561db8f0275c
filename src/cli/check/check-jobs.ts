import { probeKey } from '../../adapters/probe/probe-key.js';
import { listAll } from '../../app/support/list-all.js';
import type { RootConfig } from '../../config/config.js';
import { stagingSideOf } from '../../config/staging.js';
import { formatUri } from '../../core/uri.js';
import { isStoreError, type ObjectRef, type ObjectStore } from '../../ports/object-store.js';
import { anonymousPrincipal } from '../../rpc/server/authenticator.js';
import type { App } from '../app.js';
import { explain, ok, type Outcome } from './findings.js';
import { TrialJobs } from './trial-jobs.js';

/**
 * Runs small jobs in a hidden directory of the root, and then removes their files and their state.
 *
 * The jobs get a staging root of their own inside the configured one. If they shared the commit queue with
 * real jobs, they would wait for an overwrite of the root, and would roll it back or finish it if its daemon
 * had died.
 *
 * @param buildDaemon builds an engine for one root, as `serve` does.
 */
export async function checkJobs(
  root: RootConfig,
  { stores, random }: Pick<App, 'stores' | 'random'>,
  buildDaemon: (root: RootConfig) => Promise<App>,
): Promise<Outcome> {
  const destination = { ...root.location, key: probeKey(root.location.key, random) };
  const state = { ...root.staging, key: probeKey(root.staging.key, random) };
  const stateStore = stores.get(stagingSideOf(root).store);
  const ofTrial = { staging: state, isStagingGuessed: false, formerStagings: [], principals: undefined };
  const daemon = await buildDaemon({ ...root, ...ofTrial });
  const runJobs = async (): Promise<void> => {
    // A staging directory on a disk must exist before the first job.
    if (state.scheme === 'file')
      await stateStore?.put({ ...state, key: `${state.key}/` }, new Uint8Array(), { isDirectory: true });
    await new TrialJobs(daemon.engine, { destination, principal: anonymousPrincipal }).run();
  };
  const outcome = await runJobs().then(
    () =>
      ok(
        'small test jobs ran an append, an overwrite and an abort, and a reader saw the right files each time',
      ),
    (error: unknown): Outcome => {
      if (isStoreError(error)) return explain(error, stagingSideOf(root));
      const { message, cause } = error as Error;
      const explained = explain(cause, root);
      return { ...explained, message: `${message}: ${explained.message}` };
    },
  );
  // Close the engine first, so that its background work writes nothing after the removal.
  await daemon.close();
  try {
    await removeAll(stores.get(root.store), destination);
    await removeAll(stateStore, state);
    return outcome;
  } catch (error) {
    if (outcome.status !== 'ok') return outcome;
    return {
      status: 'warn',
      message: `small jobs work, but ${formatUri(destination)} or ${formatUri(state)} could not be removed: ${explain(error, root).message}`,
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
