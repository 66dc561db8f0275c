import { afterEach, beforeEach, expect, it } from 'vitest';
import { MemoryObjectStore } from '../../../src/adapters/memory/memory-object-store.js';
import { collectGarbage } from '../../../src/app/gc/collect-garbage.js';
import {
  bucket,
  closeAllDaemons,
  expectError,
  smallParts,
  startMemoryDaemon,
  TestJob,
  type MemoryDaemon,
  type StoreCall,
} from '../../support/memory-daemon/index.js';
import { append, fail, replace, SharedTable } from '../../support/memory-daemon/shared-table.js';

const destination = `s3://${bucket}/t`;
let nowMs: number;
let memory: MemoryObjectStore;
let table: SharedTable;
let daemon: MemoryDaemon;

beforeEach(async () => {
  nowMs = Date.now();
  memory = new MemoryObjectStore({
    buckets: [bucket],
    capabilities: smallParts,
    clock: { nowMs: () => nowMs },
  });
  table = new SharedTable(memory, `s3a://${bucket}/t`, { recovery: { afterMs: 150_000 } });
  daemon = await startMemoryDaemon({ memory, recovery: { afterMs: 1_000 } });
  await put('t/old');
});
afterEach(closeAllDaemons);

const put = (key: string) => memory.put({ bucket, key }, Buffer.from('rows'), {});
const ends = ({ logs } = daemon) =>
  logs.filter(({ message }) => message === 'job ended').map(({ fields }) => fields);
const deletesOld = ({ op, key }: StoreCall): boolean => /delete/i.test(op) && key === 't/old';
const replacedOld = {
  principal: 'local',
  destination,
  files_written: 1,
  files_deleted: 1,
  replaced_paths: [destination],
};

it('one line names who deleted the files of another directory, even among many replaced partitions', async () => {
  for (let i = 0; i < 37; i++) await put(`z/part-${i}`);
  for (let i = 0; i < 25; i++) await put(`t/day=${i}/part`);
  const shared = await startMemoryDaemon({ memory, tokens: { 'token-of-alice-1': 'alice' } });
  const job = new TestJob(shared.connect('token-of-alice-1'), memory, { destination });
  const other = `s3://${bucket}/z`;
  await job.setup({
    ...replace,
    conflictScope: 'CONFLICT_SCOPE_PATHS',
    conflictPaths: [destination, other],
    allowOtherLocations: true,
  });
  await job.runTask(0, { new: 'a', old: 'b' });
  await job.commit();
  await job.commit();
  await job.abort();
  expect(ends(shared)).toMatchObject([
    {
      job: job.token,
      result: 'committed',
      ended_by: 'client',
      principal: 'alice',
      destination,
      files_written: 2,
      files_overwritten: 1,
      files_deleted: 62,
      more_replaced_paths: 7,
    },
  ]);
  expect(ends(shared)[0]).toHaveProperty('replaced_paths.0', other);
});

it.each(['before', 'after'] as const)(
  'the line survives a crash %s the last write of a commit',
  async (kill) => {
    const { job, daemon: doomed } = await table.job(['new'], replace);
    let writes = 0;
    doomed.faults.watch(({ op, key }) =>
      /^(send)?put$/i.test(op) && key.endsWith('outcome.json') && ++writes === 2 ? { kill } : undefined,
    );
    job.commit().catch(() => undefined);
    await doomed.faults.reached(() => writes === 2);
    doomed.kill();
    expect(ends(doomed)).toMatchObject([replacedOld]);
  },
);

it('an aborted job and a refused commit each get one line without deletions', async () => {
  const { job: aborted } = await table.job(['new'], replace, { on: daemon });
  const { job: refused } = await table.job(['new'], fail, { on: daemon, below: 'new' });
  await put('t/new/other');
  await expectError(refused.commit(), 'DESTINATION_EXISTS');
  for (const job of [aborted, aborted, refused]) await job.abort();
  const line = { result: 'aborted', principal: 'local', files_written: 0, files_deleted: 0 };
  expect(ends()).toMatchObject([refused, aborted].map(({ token }) => ({ ...line, job: token })));
});

const enders = Object.entries({
  repair: async () => (await table.job(['next'], append, { on: daemon })).job.commit(),
  gc: () => collectGarbage(daemon.app.context, { olderThanMs: -1, ttlMs: 86_400_000, dryRun: false }),
  operator: () => daemon.app.admin.repair('dead', 'by a test'),
});

it.each(enders)(
  'an overwrite that is finished by %s names the job’s principal and its deletions',
  async (actor, end) => {
    await (await table.job(['new'], replace, { token: 'dead' })).dieAt(deletesOld);
    nowMs += 150_000;
    await end();
    expect(ends().filter(({ job }) => job === 'dead')).toMatchObject([
      { ...replacedOld, result: 'committed', ended_by: actor },
    ]);
  },
);

it.each(enders)('an overwrite that is rolled back by %s reports no deletion', async (actor, end) => {
  await (await table.job(['a', 'b'], replace, { token: 'dead' })).dieHalfway();
  nowMs += 150_000;
  await end();
  expect(ends().filter(({ job }) => job === 'dead')).toMatchObject([
    { result: 'rolled-back', ended_by: actor, principal: 'local', files_written: 0, files_deleted: 0 },
  ]);
});

it('an overwrite that an operator gives up reports what it may have deleted', async () => {
  await (await table.job(['new'], replace, { token: 'dead' })).dieAt(deletesOld);
  nowMs += 150_000;
  daemon.faults.watch((call) => (deletesOld(call) ? { fail: 'before', kind: 'access-denied' } : undefined));
  await daemon.app.admin.repair('dead', 'by a test');
  expect(ends()).toMatchObject([{ ...replacedOld, result: 'left', ended_by: 'operator' }]);
});
