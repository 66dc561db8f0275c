import { expect, it } from 'vitest';
import { MemoryObjectStore } from '../../../src/adapters/memory/memory-object-store.js';
import type { AppContext } from '../../../src/app/app.js';
import { processLateRecords } from '../../../src/app/gc/late-records.js';
import { JobAttempt } from '../../../src/app/records/job-attempt.js';
import { Roots, type Root } from '../../../src/app/records/roots.js';
import { WrittenRecords } from '../../../src/app/records/written-records.js';
import type { JobToken } from '../../../src/core/ids.js';

it('gc processes 130,000 uploads of one job without overflowing the stack', async () => {
  const store = new MemoryObjectStore({ buckets: ['b'] });
  const uri = { scheme: 's3', bucket: 'b', key: '' };
  const staging = { bucket: 'b', key: 'st' };
  const root: Root = { uri, storeName: 'memory', store, staging, principals: undefined };
  const token = 'job' as JobToken;
  const uploads = Array.from({ length: 130_000 }, (_, i) => ({
    scheme: 's3',
    bucket: 'b',
    key: 't/a',
    uploadId: String(i),
    commitbridgeId: 'c',
  }));
  const job = new JobAttempt(root, token, 0);
  await job.writeLedgerSegment('start', 0, uploads);
  const ctx = {
    roots: new Roots([root]),
    written: new WrittenRecords(0),
    options: { recordConcurrency: 4 },
  } as unknown as AppContext;
  const aborted = { deciding: job, isOver: true, state: { state: 'aborted', reason: '' } } as const;
  const late = await processLateRecords(ctx, job, new Map([[0, aborted]]), true);
  expect(late).toMatchObject({ ledgerSegments: 1, uploads: 130_000 });
});
