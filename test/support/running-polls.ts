// Tracks the polls of `expect.poll` and `vi.waitFor`. Loading this module wraps both, once per worker.
import { expect, vi } from 'vitest';

type Matcher = (...args: unknown[]) => PromiseLike<unknown>;

/** One error for each poll that has not ended. Its stack shows where the poll began. */
const running = new Set<Error>();

async function track<T>(poll: PromiseLike<T>): Promise<T> {
  const error = new Error(
    'The test has ended while this poll was still running. Await the poll. It would advance the fake clock of a later test.',
  );
  running.add(error);
  try {
    return await poll;
  } finally {
    running.delete(error);
  }
}

/** A poll begins with the call of its matcher, which may follow a modifier such as `not`. */
function tracking<T extends object>(assertion: T): T {
  return new Proxy(assertion, {
    get(target, name) {
      const member: unknown = Reflect.get(target, name);
      if (name === 'not') return tracking(member as object);
      if (typeof member !== 'function') return member;
      return (...args: unknown[]) => track((member as Matcher)(...args));
    },
  });
}

const { poll } = expect;
const { waitFor } = vi;
expect.poll = (...args) => tracking(poll(...args));
vi.waitFor = (...args) => track(waitFor(...args));

/** Throws an error for the first poll that is still running, and forgets the others. */
export function requireNoRunningPoll(): void {
  const [first] = running;
  running.clear();
  if (first !== undefined) throw first;
}
