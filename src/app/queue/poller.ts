import { CommitterError } from '../../core/errors.js';
import type { Context } from '../context.js';

const minIntervalMs = 20;
const maxIntervalMs = 2_000;

/** Paces the polls of a waiting commit. Polling adds about a fifth to a short wait. */
export class Poller {
  readonly #startedMs: number;

  constructor(private readonly ctx: Pick<Context, 'clock' | 'background'>) {
    this.#startedMs = ctx.clock.monotonicMs();
  }

  get waitedMs(): number {
    return this.ctx.clock.monotonicMs() - this.#startedMs;
  }

  get pauseMs(): number {
    return Math.min(maxIntervalMs, minIntervalMs + this.waitedMs / 5);
  }

  pause(): Promise<void> {
    return pause(this.ctx, this.pauseMs);
  }
}

/** @throws CommitterError DRAINING if the daemon shuts down, so that the client retries at another daemon. */
export async function pause(ctx: Pick<Context, 'clock' | 'background'>, ms: number): Promise<void> {
  try {
    await ctx.clock.sleep(ms, ctx.background.closing);
  } catch {
    throw shutDown();
  }
}

const cancelCheckMs = 100;

/** Waits for work that may sleep for long. If the caller gives up first, the work continues in the background. */
export async function unlessCancelled(
  ctx: Pick<Context, 'clock' | 'background'>,
  work: Promise<void>,
  isCancelled: (() => boolean) | undefined,
): Promise<void> {
  if (isCancelled === undefined) return work;
  ctx.background.start('finish work for a cancelled call', () => work.catch(() => undefined));
  let stopChecking = (): void => undefined;
  const cancelled = new Promise<void>((resolve) => {
    const check = (): void => {
      if (isCancelled()) resolve();
      else stopChecking = ctx.clock.after(cancelCheckMs, check);
    };
    check();
  });
  await Promise.race([work, cancelled]).finally(() => stopChecking());
}

export function shutDown(): CommitterError {
  return new CommitterError('DRAINING', 'the daemon shut down while the call was waiting. Retry the call');
}
