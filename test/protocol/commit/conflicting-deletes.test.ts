import { afterEach, expect, it } from 'vitest';
import { removeUnchanged } from '../../../src/app/records/remove-unchanged.js';
import { StoreError, type ObjectStore } from '../../../src/ports/object-store.js';
import { closeAllDaemons, startMemoryDaemon, TestJob } from '../../support/memory-daemon/index.js';

afterEach(closeAllDaemons);

it.each(['before', 'after'] as const)(
  'SetupJob removes the old _SUCCESS although the DELETE gets a 409 %s its effect',
  async (fail) => {
    const { client, memory, faults } = await startMemoryDaemon();
    const job = new TestJob(client, memory);
    const { host: bucket, pathname } = new URL(`${job.destination}/_SUCCESS`);
    const marker = { bucket, key: pathname.slice(1) };
    await memory.put(marker, Buffer.from('old'), {});
    let deletes = 0;
    faults.watch(({ op, key }) =>
      op === 'delete' && key === marker.key && ++deletes === 1 ? { fail, kind: 'conflict' } : undefined,
    );
    await job.setup({ conflictMode: 'CONFLICT_MODE_REPLACE' }, { replacesBlindly: true });
    expect(await memory.head(marker)).toBeUndefined();
    expect(deletes).toBe(fail === 'before' ? 2 : 1);
  },
);

it.each([
  ['conflict', 'old', 5],
  ['conflict', 'new', 1],
  ['precondition-failed', 'old', 1],
] as const)(
  'after each %s, with the %s object there, removeUnchanged stops at try %d',
  async (kind, etag, tries) => {
    const conditions: unknown[] = [];
    const store = {
      capabilities: { conditionalDelete: true },
      head: async () => ({ etag }),
      async delete(_: unknown, condition: unknown) {
        conditions.push(condition);
        throw new StoreError(kind, kind);
      },
    } as unknown as ObjectStore;
    expect(await removeUnchanged(store, { bucket: 'b', key: 'k' }, 'old')).toBe(false);
    expect(conditions).toEqual(Array.from({ length: tries }, () => ({ ifMatch: 'old' })));
  },
);
