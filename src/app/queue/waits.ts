import type { JobToken } from '../../core/ids.js';
import { describeWait, type Wait } from '../../core/queue/wait.js';
import { formatUri } from '../../core/uri.js';
import type { Root } from '../records/roots.js';
import type { QueueContext } from './context.js';

interface Waiter {
  readonly root: Root;
  readonly token: JobToken;
}

function keyOf({ root, token }: Waiter): string {
  return `${formatUri(root.uri)} ${token}`;
}

export function currentWait({ commits }: QueueContext, job: Waiter): Wait | undefined {
  return commits.waits.get(keyOf(job));
}

/** Runs a call of a job with a context whose waits appear in the log and in GetCommitStatus. */
export async function reportingWaits<C extends QueueContext, T>(
  ctx: C,
  job: Waiter,
  work: (ctx: C) => Promise<T>,
): Promise<T> {
  const { waits } = ctx.commits;
  const { token } = job;
  const key = keyOf(job);
  let current: Wait | undefined;
  let hasReturned = false;
  const onWait = (wait: Wait | undefined): void => {
    if (hasReturned || (wait?.job === current?.job && wait?.reason === current?.reason)) return;
    if (wait !== undefined) {
      waits.set(key, wait);
      const message = wait.job === token ? 'rollback waits for requests' : 'commit waits for another job';
      ctx.logger.info(message, { job: token, waits_for: wait.job, why: describeWait(wait) });
    } else if (waits.get(key) === current) {
      waits.delete(key);
    }
    current = wait;
  };
  try {
    return await work({ ...ctx, onWait });
  } finally {
    onWait(undefined);
    // A repair that the call began may continue in the background.
    hasReturned = true;
  }
}
