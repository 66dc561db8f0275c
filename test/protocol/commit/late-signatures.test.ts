import { afterEach, describe, expect, it } from 'vitest';
import { SystemClock } from '../../../src/adapters/system/clock.js';
import {
  closeAllDaemons,
  expectError,
  startMemoryDaemon,
  TestJob,
  type MemoryDaemon,
} from '../../support/memory-daemon/index.js';
import { replace, SharedTable } from '../../support/memory-daemon/shared-table.js';

afterEach(closeAllDaemons);

const late = 'access-denied';
const conflicts = ['conflict', 'conflict', 'conflict', 'conflict'] as const;

/** Sets up a job that replaces the file `old`. */
async function setUpOverwrite({ client, memory }: MemoryDaemon): Promise<TestJob> {
  const job = new TestJob(client, memory);
  const { host: bucket, pathname } = new URL(`${job.destination}/old`);
  await memory.put({ bucket, key: pathname.slice(1) }, Buffer.from('old'), {});
  await job.setup(replace);
  return job;
}

describe.each([
  ['the success marker', 'sendPut', '/_SUCCESS'],
  ['the delete of a replaced object', 'delete', '/old'],
])('%s', (_, request, name) => {
  async function overwriteThatMeets(kinds: (typeof late | 'conflict')[]) {
    const daemon = await startMemoryDaemon();
    const job = await setUpOverwrite(daemon);
    await job.runTask(0, { a: 'a' });
    daemon.faults.watch(({ op, key }) => {
      const kind = op === request && key.endsWith(name) ? kinds.shift() : undefined;
      return kind && { fail: 'before', kind };
    });
    return job;
  }

  it.each([
    ['after conflicts', [...conflicts, late, late]],
    ['before conflicts', [late, late, ...conflicts]],
  ] as const)('a store request is signed again if its signature expires %s', async (_when, kinds) => {
    const left = [...kinds];
    const job = await overwriteThatMeets(left);
    await job.commit();
    expect(left).toEqual([]);
    expect(job.visible()).toEqual({ a: 'a' });
  });

  it('a commit fails with STORE_ACCESS_DENIED after the third rejected signature', async () => {
    // A conditional DELETE gets one more try without its condition, and the marker one with If-None-Match.
    const job = await overwriteThatMeets([late, 'conflict', late, late, late]);
    await expectError(job.commit(), 'STORE_ACCESS_DENIED');
  });
});

it('a marker whose early signature has expired is not sent again after another daemon has finished the job', async () => {
  const { client, memory } = await startMemoryDaemon();
  await memory.put({ bucket: 'lake', key: 't/old' }, Buffer.from('old'), {});
  const stalled = await new SharedTable(memory, 's3a://lake/t').job(['a'], replace);
  const resume = await stalled.commitUntil(({ op, key }) => op === 'delete' && key === 't/old');
  await stalled.job.through(client).commit();
  await memory.delete({ bucket: 'lake', key: 't/_SUCCESS' }, {});
  let puts = 0;
  stalled.daemon.faults.watch(({ op }) =>
    op === 'sendPut' && ++puts === 1 ? { fail: 'before', kind: late } : undefined,
  );
  await resume();
  expect(stalled.job.marker()).toBeUndefined();
});

it.each([
  ['the PUT of an inline file', 'sendPut', '/new'],
  ['the delete of a replaced object', 'delete', '/old'],
])('%s is signed again after it has expired four times in a slow store', async (_, request, name) => {
  let expiries = 0;
  const clock = Object.assign(new SystemClock(), {
    monotonicMs: () => performance.now() + expiries * 31_000,
  });
  const daemon = await startMemoryDaemon({ clock });
  const job = await setUpOverwrite(daemon);
  const attempt = job.attempt(0);
  attempt.files.push({ inline: { uri: `${job.destination}/new`, content: Buffer.from('new') } });
  await attempt.commit();
  daemon.faults.watch(({ op, key }) => {
    if (op !== request || !key.endsWith(name) || expiries === 4) return undefined;
    expiries++;
    return { fail: 'before', kind: late };
  });
  await job.commit();
  expect([expiries, job.visible()]).toEqual([4, { new: 'new' }]);
});
