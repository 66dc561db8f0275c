import { SystemClock } from '../../src/adapters/system/clock.js';
import type { Clock } from '../../src/ports/clock.js';
import { requestBoundMs } from '../support/memory-daemon/index.js';

export function gate(): { readonly opened: Promise<void>; open(): void } {
  let open: () => void = () => undefined;
  const opened = new Promise<void>((resolve) => (open = resolve));
  return { opened, open };
}

/** A clock whose sleeps of `heldMs` last until `event`. By default, that holds a daemon's second cleanup pass. */
export function clockWaitingFor(event: Promise<void>, heldMs = requestBoundMs): Clock {
  const clock = new SystemClock();
  const sleep = clock.sleep.bind(clock);
  const state = { hasHappened: false };
  void event.then(() => (state.hasHappened = true));
  clock.sleep = async (ms, signal) => {
    if (ms !== heldMs) return sleep(ms, signal);
    // Short sleeps respect the signal, so a test that fails before the event can still close its daemon.
    do await sleep(1, signal);
    while (!state.hasHappened);
  };
  return clock;
}
