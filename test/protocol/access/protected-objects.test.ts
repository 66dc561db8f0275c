import { afterEach, expect, it } from 'vitest';
import { CrashedTable } from '../../support/memory-daemon/crashed-table.js';
import {
  bucket,
  closeAllDaemons,
  expectError,
  startMemoryDaemon,
  type StoreCall,
} from '../../support/memory-daemon/index.js';
import { replace, type ReadyJob } from '../../support/memory-daemon/shared-table.js';

afterEach(closeAllDaemons);

const refusal = { fail: 'before', kind: 'immutable' } as const;
const isOverwrite = ({ op, key }: StoreCall): boolean => op === 'complete' && key === 't/same';

async function ready(): Promise<[CrashedTable, ReadyJob]> {
  const table = await new CrashedTable().start();
  await table.put('same', 'gone');
  return [table, await table.shared.job(['new', 'same'], replace, { token: 'job', on: table.daemon })];
}

it('the rollback after a forbidden overwrite keeps a file that another call has overwritten meanwhile', async () => {
  const [{ memory }, { job, daemon }] = await ready();
  const overwrite = async (): Promise<unknown> => {
    const upload = { ...memory.uploads(bucket)[0]!, bucket };
    return memory.complete(upload, (await memory.listParts(upload, {})).parts, {});
  };
  let until: Promise<unknown> | undefined;
  daemon.faults.watch((call) => {
    if (call.op === 'put' && call.key.endsWith('outcome.json'))
      return { hold: 'before', until: (until ??= overwrite()) };
    return isOverwrite(call) ? refusal : undefined;
  });
  await expectError(job.commit(), 'TABLE_DAMAGED');
  expect(job.visible()).toEqual({ new: 'job', same: 'job', gone: 'other' });
});

it.each(['before', 'after'] as const)(
  'if any request of that rollback fails %s its effect, a repair restores the table',
  async (fail) => {
    for (let failed = 1, hasFailed = true; hasFailed; failed++) {
      const [, { job, daemon }] = await ready();
      let sinceRefusal = 0;
      daemon.faults.watch((call) => {
        if (isOverwrite(call)) return refusal;
        return daemon.faults.calls.some(isOverwrite) && ++sinceRefusal === failed ? { fail } : undefined;
      });
      await expect(job.commit()).rejects.toThrow(/fault/);
      hasFailed = sinceRefusal >= failed;
      daemon.faults.watch((call) => (isOverwrite(call) ? refusal : undefined));
      await daemon.app.admin.repair('job', 'by hand');
      expect([job.visible(), job.openUploads()]).toEqual([{ same: 'other', gone: 'other' }, []]);
    }
  },
);

it('an AbortJob on another daemon finishes that rollback while the first daemon stalls', async () => {
  const [{ memory }, { job, daemon }] = await ready();
  const other = job.through((await startMemoryDaemon({ memory })).client);
  let until: Promise<unknown> | undefined;
  daemon.faults.watch((call) => {
    if (call.op === 'abort') return { hold: 'before', until: (until ??= other.abort()) };
    return isOverwrite(call) ? refusal : undefined;
  });
  await expectError(job.commit(), 'DESTINATION_EXISTS');
  expect([await until, job.visible()]).toEqual([{ published: false }, { same: 'other', gone: 'other' }]);
});

const denied = { fail: 'before', kind: 'access-denied' } as const;
const isDataDelete = ({ op, key }: StoreCall): boolean => op === 'delete' && key.startsWith('t/');

it.each([
  ['its overwrite', 'access-denied', isOverwrite],
  ['its overwrite', 'invalid', isOverwrite],
  ['a new file', 'access-denied', ({ op, key }: StoreCall) => op === 'complete' && key === 't/new'],
  ['its change record', 'invalid', ({ op, key }: StoreCall) => op === 'put' && key.includes('/.changes/')],
] as const)('a job that reuses a name is rolled back if %s fails as %s', async (_, kind, isRefused) => {
  const [, { job, daemon }] = await ready();
  daemon.faults.watch((call) => (isRefused(call) ? { fail: 'before', kind } : undefined));
  await expect(job.commit()).rejects.toThrow('was rolled back');
  expect([job.visible(), job.openUploads()]).toEqual([{ same: 'other', gone: 'other' }, []]);
});

it('a job that could not delete its new files stays open, and is finished once the denial ends', async () => {
  const [, { job, daemon }] = await ready();
  daemon.faults.watch((call) => (isOverwrite(call) || isDataDelete(call) ? denied : undefined));
  await expectError(job.commit(), 'STORE_ACCESS_DENIED');
  daemon.faults.watch();
  await job.commit();
  expect(job.visible()).toEqual({ new: 'job', same: 'job' });
});

it('a job without new names is rolled back without the permission to delete', async () => {
  const table = await new CrashedTable().start();
  await table.put('same');
  const { job, daemon } = await table.shared.job(['same'], replace, { on: table.daemon });
  daemon.faults.watch((call) => (isOverwrite(call) || isDataDelete(call) ? denied : undefined));
  await expectError(job.commit(), 'STORE_ACCESS_DENIED', /was rolled back/);
  expect([job.visible(), job.openUploads()]).toEqual([{ same: 'other' }, []]);
});

it('a single denial of its overwrite does not fail the job', async () => {
  const [, { job, daemon }] = await ready();
  let overwrites = 0;
  daemon.faults.watch((call) => (isOverwrite(call) && ++overwrites === 1 ? denied : undefined));
  await job.commit();
  expect(job.visible()).toEqual({ new: 'job', same: 'job' });
});

it('a finished job whose queue entries may not be deleted is not reported as unrepaired', async () => {
  const table = await new CrashedTable().start();
  const isCleanup = ({ op }: StoreCall): boolean => op === 'deleteMany';
  const first = await table.shared.job(['a'], replace, { token: 'first' });
  first.daemon.faults.watch((call) => (isCleanup(call) ? denied : undefined));
  await first.job.commit();
  await first.daemon.idle();
  table.aheadMs = 0;
  table.daemon.faults.watch((call) => (isCleanup(call) ? denied : undefined));
  await (await table.shared.job(['b'], {}, { on: table.daemon })).job.commit();
  expect(table.shared.queued().join()).toContain('/first/');
  expect(table.daemon.logs.map(({ message }) => message)).not.toContain('job not repaired');
});

it('an AbortJob whose reason quotes that refusal rolls back with the same requests as any other', async () => {
  const requestsOfAbort = async (reason: string): Promise<string[]> => {
    const table = await new CrashedTable().start();
    const dead = await table.crash(['a', 'b'], {});
    await dead.abort({ reason });
    await table.daemon.idle();
    expect(dead.fact('outcome.json')).toMatchObject({ outcome: 'rolled-back', reason });
    return table.daemon.faults.calls.map(({ op }) => op).sort();
  };
  const usual = await requestsOfAbort('FAILED');
  expect(await requestsOfAbort('the store refuses to replace existing files, I think')).toEqual(usual);
  expect(await requestsOfAbort('killed, by force: it hung')).toEqual(usual);
});
