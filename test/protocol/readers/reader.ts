import { afterEach, beforeEach } from 'vitest';
import { MemoryObjectStore } from '../../../src/adapters/memory/memory-object-store.js';
import { SystemClock } from '../../../src/adapters/system/clock.js';
import type { StoreCall } from '../../support/memory-daemon/faulty-store.js';
import {
  bucket,
  closeAllDaemons,
  staging,
  startMemoryDaemon,
  type MemoryDaemon,
} from '../../support/memory-daemon/index.js';
import { smallParts } from '../../support/memory-daemon/memory-daemon.js';
import { SharedTable } from '../../support/memory-daemon/shared-table.js';

export const uri = `s3a://${bucket}/t`;
export let memory: MemoryObjectStore;
export let reader: MemoryDaemon;
export let table: SharedTable;
/** How far the clocks of the store and of the reader were put forward. */
export let aheadMs: number;

class ReaderClock extends SystemClock {
  override monotonicMs(): number {
    return super.monotonicMs() + aheadMs;
  }

  override async sleep(ms: number): Promise<void> {
    aheadMs += ms;
  }
}

/** Gives each test of the file an empty table, and a daemon that reads it. */
export function useReader(): void {
  beforeEach(async () => {
    aheadMs = 0;
    const clock = { nowMs: () => Date.now() + aheadMs };
    memory = new MemoryObjectStore({ buckets: [bucket], capabilities: smallParts, clock });
    reader = await startMemoryDaemon({ memory, clock: new ReaderClock() });
    table = new SharedTable(memory, uri);
  });
  afterEach(closeAllDaemons);
}

export function advance(ms: number): void {
  aheadMs += ms;
}

export async function put(...keys: string[]): Promise<void> {
  await Promise.all(keys.map((key) => memory.put({ bucket, key }, Buffer.from('old'), {})));
}

export async function listed(directory = uri, client = reader.client): Promise<string[]> {
  const messages = await client.listCommittedFiles({ directories: [directory] });
  return messages.flatMap(({ files }) => files.map(({ path }) => path)).sort();
}

export async function commit(...job: Parameters<SharedTable['job']>): Promise<MemoryDaemon> {
  const ready = await table.job(...job);
  await ready.job.commit();
  await ready.daemon.idle();
  return ready.daemon;
}

export const keysBelow = (prefix: string): string[] =>
  Array.from(memory.entries(bucket), ([key]) => key).filter((key) => key.startsWith(prefix));
export const records = (): string[] => keysBelow(`${staging}/.changes/`);
export const isOfRecord = ({ key }: StoreCall): boolean => key.startsWith(`${staging}/.changes/`);
