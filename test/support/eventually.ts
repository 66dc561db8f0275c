import { vi } from 'vitest';
import { pollingMs } from './patience.js';

/** Retries the checks until they pass. Vitest's default of one second is too short on a busy machine. */
export function eventually<T>(checks: () => T | Promise<T>): Promise<T> {
  return vi.waitFor(checks, { timeout: pollingMs, interval: 20 });
}
