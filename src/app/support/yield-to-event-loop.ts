import type { Clock } from '../../ports/clock.js';

/** Lets other calls run during a long computation that needs no I/O. */
export function yieldToEventLoop(clock: Clock): Promise<void> {
  return new Promise((resolve) => clock.after(0, resolve));
}
