import { listQueue } from '../app/turn/list-queue.js';
import type { Root } from '../app/records/roots.js';
import { toError } from '../app/support/store-errors.js';
import { withTeamStaging } from '../app/uploads/team-stagings.js';
import { CommitterError } from '../core/errors.js';
import { intentFor, areasOverlap } from '../core/queue/rules.js';
import { defaultStagingIn } from '../core/layout/staging-layout.js';
import { jobCommand } from '../core/text/job-command.js';
import { formatUri, isWithin, type StoreUri } from '../core/uri.js';
import { inHadoop, runnable } from '../core/text/advice.js';
import { msg, render, type Message } from '../core/text/message.js';
import { isStoreError } from '../ports/object-store.js';
import { ancestorsOf, type Found, type Search } from './search.js';

/**
 * Refuses a destination whose other writers use a nearer staging root than the root's default one. The daemon
 * does not join that one unasked, because it would act with its own rights on records that a team can write.
 *
 * @throws CommitterError UNSUPPORTED
 */
export async function refuseSplitQueue(
  { store, staging, formerStagings = [] }: Root,
  destination: StoreUri,
  absent: readonly StoreUri[] = [],
): Promise<void> {
  const holds = (directory: StoreUri, { bucket, key }: Root['staging']): boolean =>
    bucket === directory.bucket && key === defaultStagingIn(directory).key;
  const directories = ancestorsOf(destination);
  const own = directories.findIndex((directory) => holds(directory, staging));
  const nearer = directories
    .slice(0, Math.max(0, own))
    .filter((directory) => ![...formerStagings, ...absent].some((known) => holds(directory, known)));
  const [team] = await withTeamStaging(store, nearer).catch((error: unknown) => {
    throw toError(error, formatUri(destination));
  });
  if (team === undefined) return;
  throw new CommitterError(
    'UNSUPPORTED',
    msg`other writers of ${formatUri(destination)} use the staging root ${formatUri(defaultStagingIn(team))}, so their commits would not wait for this job and files could be lost. Give the daemon a root for ${formatUri(team)} with that staging root (roots[].staging or --staging), or add ${formatUri(team)} to its roots${inHadoop.daemonRoots}. ${undoAdvice(team)}`,
  );
}

/** Tells the writer that has created a staging root in this directory what that means for other writers. */
export function splitWarning(directory: StoreUri): string {
  return render(
    msg`Created the staging root ${formatUri(defaultStagingIn(directory))}, because these credentials cannot both write and delete in a higher one. A daemon that uses a higher one now refuses to overwrite tables below ${formatUri(directory)}, until it gets a root for that prefix. ${undoAdvice(directory)}.`,
  );
}

function undoAdvice(directory: StoreUri): Message {
  const list = jobCommand('list', formatUri(directory), ['--open']);
  return msg`If that staging root is not needed any more, check that ${runnable(list)} shows no job, and delete everything below ${formatUri(defaultStagingIn(directory))}/ afterwards. That frees its idempotency keys, so a rerun of their jobs publishes again`;
}

/** Describes the commits to a destination in higher staging roots, which this writer can list but not use. */
export async function unreachableCommits(
  { store, call }: Search,
  found: Found,
  destination: StoreUri,
): Promise<string[]> {
  const area = [intentFor(destination, false)];
  const describe = async (staging: StoreUri): Promise<string[]> => {
    try {
      const { jobs } = await listQueue(
        { uri: destination, storeName: '', store, staging, principals: undefined },
        call,
      );
      return jobs
        .filter(({ intents }) => areasOverlap(area, intents))
        .map(
          ({ token }) =>
            `Job ${token} has an unfinished commit that may affect ${formatUri(destination)}. These credentials cannot write to ${formatUri(staging)}, so new jobs neither wait for it nor repair it. If it has died, ask someone who can write there to repair it.`,
        );
    } catch (error) {
      if (isStoreError(error)) return [];
      throw error;
    }
  };
  const higher = found.unusable.filter((directory) => isWithin(directory, found.directory));
  return (await Promise.all(higher.map(defaultStagingIn).map(describe))).flat();
}
