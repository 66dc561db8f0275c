import { failure } from './errors.js';

const watchers = new Set<(error: Error) => void>();

/**
 * Calls `onStall` if the event loop runs out of work. Node would otherwise exit with status 0, although the job's
 * promise is still pending and nothing is published. Returns a function that ends the watch.
 */
export function watchForStall(onStall: (error: Error) => void): () => void {
  // All jobs share one listener, because Node warns about more than ten.
  if (watchers.size === 0) process.on('beforeExit', notify);
  watchers.add(onStall);
  return () => {
    watchers.delete(onStall);
    if (watchers.size === 0) process.off('beforeExit', notify);
  };
}

function notify(): void {
  const message =
    'the job can never finish, because it waits for a stream or a promise while the process has nothing left to do: end every source stream';
  for (const onStall of watchers) onStall(failure('STALLED', message));
}
