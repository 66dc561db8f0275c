import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { MemoryObjectStore } from '../../../src/adapters/memory/memory-object-store.js';
import { collectGarbage } from '../../../src/app/gc/collect-garbage.js';
import { listFiles } from '../../../src/app/job/list-files.js';
import { connectToEngine } from '../../../src/client/engine-connection.js';
import { runJobOn } from '../../../src/client/job.js';
import { failNth } from '../../support/memory-daemon/faulty-store.js';
import {
  bucket,
  closeAllDaemons,
  expectError,
  smallParts,
  staging,
  startMemoryDaemon,
  TestJob,
  type MemoryDaemon,
  type MemoryDaemonOptions,
} from '../../support/memory-daemon/index.js';
import { append, replace, SharedTable } from '../../support/memory-daemon/shared-table.js';
import type { JobOptions } from '../../support/memory-daemon/wire.js';

/** What people do after a commit has died, on a store that ranks uploads by their start as AWS does. */

const destination = `s3a://${bucket}/t`;
const names = ['a', 'b', 'c'];
const day = 86_400_000;

let aheadMs: number;
let memory: MemoryObjectStore;
let table: SharedTable;

beforeEach(() => {
  // A job dies a day ago by the daemons' clocks, unless the test moves the store's clock first.
  aheadMs = -day;
  const clock = { nowMs: () => Date.now() + aheadMs };
  memory = new MemoryObjectStore({
    buckets: [bucket],
    capabilities: smallParts,
    clock,
    startOrder: 'unversioned',
  });
  table = new SharedTable(memory, destination);
});
afterEach(closeAllDaemons);

const start = (options: MemoryDaemonOptions = {}): Promise<MemoryDaemon> =>
  startMemoryDaemon({ memory, recovery: { afterMs: 600 }, ...options });
const put = (name: string, text: string): Promise<unknown> =>
  memory.put({ bucket, key: `t/${name}` }, Buffer.from(text), {});
const all = (text: string): Record<string, string> => Object.fromEntries(names.map((name) => [name, text]));
const gc = ({ app }: MemoryDaemon): Promise<unknown> =>
  collectGarbage(app.context, { olderThanMs: -1, ttlMs: 7 * day, dryRun: false });

/** The job publishes `a` and dies. */
async function halfPublished(options: JobOptions = append): Promise<TestJob> {
  const dead = await table.job(names, options);
  await dead.dieHalfway();
  aheadMs = 0;
  return dead.job;
}

/** An overwrite publishes `a`, and dies before it deletes `old`. */
async function deadBeforeDeletes(): Promise<TestJob> {
  await put('old', 'old');
  const dead = await table.job(['a'], replace);
  await dead.dieAt(({ op, key }) => op === 'delete' && key === 't/old');
  aheadMs = 0;
  return dead.job;
}

async function run(files: readonly string[], options: JobOptions, on?: MemoryDaemon): Promise<TestJob> {
  const { job } = await table.job(files, options, { on: on ?? (await start()) });
  await job.commit();
  return job;
}

describe.each([
  ['at once', 0],
  ['a day later', -day],
])('a rerun %s', (_, crashMs) => {
  beforeEach(() => void (aheadMs = crashMs));

  it.each([
    ['an empty table', []],
    ['files of the same names', names],
  ])('publishes its own files and marker after a job died writing over %s', async (_, old) => {
    await run(old, append);
    await halfPublished();
    const rerun = await run(names, append);
    expect([rerun.visible(), memory.uploads(bucket)]).toEqual([all(rerun.token), []]);
    expect(rerun.marker()).toContain(rerun.token);
  });

  it('is not shown the files that the repair takes back', async () => {
    await halfPublished();
    const { app, client } = await start();
    const job = new TestJob(client, memory, { destination });
    await job.setup(append);
    const ref = { tokens: [job.token], jobAttempt: 0, destination };
    const query = { job: ref, path: '', recursive: true, pageSize: 0, pageToken: '' };
    const { principal } = await app.admin.show(job.token);
    expect((await listFiles(app.context, query, principal)).files).toEqual([]);
  });

  it('in mode fail is not refused because of the dead job’s files', async () => {
    await halfPublished();
    const connection = connectToEngine({
      engine: (await start()).app.context,
      close: () => Promise.resolve(),
    });
    const request = { destination, client: 'test', options: { conflictMode: 'fail' } } as const;
    await runJobOn(connection, request, (job) => job.writeFile('x', 'x'));
    expect(table.names()).toEqual(['x']);
  });
});

describe('a job that waits for a silent commit', () => {
  const patient = { recovery: { afterMs: 2 * day } };

  it('stops waiting when it is cancelled, and leaves that commit alone', async () => {
    await halfPublished();
    const { app, logs } = await start(patient);
    const stop = new AbortController();
    const connection = connectToEngine({ engine: app.context, close: () => Promise.resolve() });
    const running = runJobOn(
      connection,
      { destination, client: 'test', options: { signal: stop.signal } },
      () => undefined,
    );
    await expect.poll(() => logs.some(({ fields }) => 'waits_for' in fields)).toBe(true);
    stop.abort(new Error('stopped'));
    await expect(running).rejects.toThrow('stopped');
    expect(table.names()).toEqual(['a']);
  });

  it('does not wait if it appends other names next to a living append', async () => {
    const resume = await (await table.job(names, append)).commitHalf();
    const daemon = await start(patient);
    await run(['x'], append, daemon);
    expect([table.names(), daemon.logs.filter(({ fields }) => 'waits_for' in fields)]).toEqual([
      ['a', 'x'],
      [],
    ]);
    await resume();
  });

  it('does not wait if that commit has no files in its destination', async () => {
    await halfPublished();
    const { job } = await table.job(['x'], append, { on: await start(patient), below: 'day=2' });
    await job.commit();
    expect(table.names()).toEqual(['a', 'day=2/x']);
  });
});

describe('a table that somebody has changed since the crash', () => {
  it('keeps the files of a job that was completed with another tool', async () => {
    const dead = await halfPublished();
    await Promise.all([put('b', 'copy'), put('c', 'copy')]);
    const daemon = await start();
    await run(['x'], append, daemon);
    await gc(daemon);
    await expectError(dead.through(daemon.client).commit(), 'TABLE_DAMAGED');
    await expectError(dead.through(daemon.client).abort(), 'TABLE_DAMAGED');
    await daemon.idle();
    expect([table.names(), memory.uploads(bucket)]).toEqual([[...names, 'x'], []]);
    expect(daemon.logs.find(({ message }) => message === 'job repaired')?.fields).toMatchObject({
      result: 'leave',
      reason: expect.stringMatching(/with 1 of the job's 3 files, because another writer/),
    });
  });

  it('is reported even if no file is provably the job’s any more', async () => {
    await halfPublished();
    await put('a', 'touched');
    const daemon = await start();
    await run(['x'], append, daemon);
    expect(table.names()).toEqual(['a', 'x']);
    expect(daemon.logs.find(({ message }) => message === 'job repaired')?.fields['reason']).toMatch(
      /left 1 of its keys as they were.*t\/a since/,
    );
  });

  it('keeps those files also if a rollback had begun before the copy', async () => {
    const dead = await halfPublished();
    const daemon = await start();
    daemon.faults.watch(({ op }) => (op === 'abort' ? { fail: 'before' } : undefined));
    await expectError(dead.through(daemon.client).abort(), 'STORE_UNAVAILABLE');
    aheadMs = day;
    await Promise.all([put('b', 'copy'), put('c', 'copy')]);
    await gc(await start());
    expect([table.names(), memory.uploads(bucket)]).toEqual([names, []]);
  });

  it('keeps the old files and gets no marker if the new files were removed', async () => {
    const dead = await deadBeforeDeletes();
    await memory.delete({ bucket, key: 't/a' }, {});
    const daemon = await start();
    await gc(daemon);
    expect([table.names(), dead.marker()]).toEqual([['old'], undefined]);
    await expectError(dead.through(daemon.client).commit(), 'TABLE_DAMAGED', /left as it was/);
  });

  it('keeps a later version whichever command the operator runs', async () => {
    await run(names, append);
    const dead = await halfPublished();
    await Promise.all(names.map((name) => put(name, 'later')));
    const { admin } = (await start()).app;
    const advice = `\`commitbridge jobs repair ${dead.token} s3://${bucket}/t\``;
    await expect(admin.commit(dead.token)).rejects.toThrow(advice);
    await expect(admin.abort(dead.token, 'by hand')).rejects.toThrow(advice);
    await admin.abort(dead.token, 'by hand', true);
    expect([dead.visible(), memory.uploads(bucket)]).toEqual([all('later'), []]);
  });

  it.each(['before', 'after'] as const)(
    'keeps its files if any request of the repair fails %s its effect',
    async (when) => {
      const daemon = await start();
      for (let nth = 1, isHit = true; isHit; nth++) {
        aheadMs = -day;
        const dead = await table.job(['a', 'b'], append, { below: String(nth) });
        await dead.dieHalfway();
        aheadMs = 0;
        await put(`${nth}/b`, 'copy');
        const next = new TestJob(daemon.client, memory, { destination: dead.job.destination });
        daemon.faults.watch(failNth(nth, when));
        await next.setup(append).catch(() => next.setup(append));
        isHit = daemon.faults.calls.length >= nth;
        expect([dead.job.visible(), dead.job.openUploads()]).toEqual([{ a: dead.job.token, b: 'copy' }, []]);
      }
    },
  );
});

describe.each(['repair', 'abort --force'])(
  'a dead job that cannot be repaired is named, and `jobs %s` frees the table',
  (command) => {
    async function expectFreed(dead: TestJob, daemon: MemoryDaemon): Promise<void> {
      const advice = new RegExp(`\`commitbridge jobs repair ${dead.token} s3://${bucket}/t\``);
      await expectError(
        new TestJob(daemon.client, memory, { destination }).setup(replace),
        'JOB_ABORTED',
        advice,
      );
      expect(daemon.logs.map(({ message }) => message)).toContain('job not repaired');
      const { admin } = daemon.app;
      await (command === 'repair'
        ? admin.repair(dead.token, 'by hand')
        : admin.abort(dead.token, 'by hand', true));
      daemon.faults.watch();
      aheadMs = day;
      const next = await run(['x'], replace, daemon);
      expect([table.names(), memory.uploads(bucket)]).toEqual([['x'], []]);
      expect(next.marker()).toContain(next.token);
    }

    it.each(['job.json', 'decision.json', 'outcome.json'])('if its %s is empty', async (name) => {
      const dead = await halfPublished();
      await memory.put({ bucket, key: `${staging}/${dead.token}/0/${name}` }, Buffer.from(''), {});
      await expectFreed(dead, await start());
    });

    it('if its plan is gone', async () => {
      const dead = await halfPublished();
      for (const [key] of [...memory.entries(bucket)])
        if (key.includes('/plan-')) await memory.delete({ bucket, key }, {});
      await expectFreed(dead, await start());
    });

    it('if the store refuses to delete a file that it replaces', async () => {
      const dead = await deadBeforeDeletes();
      const daemon = await start();
      daemon.faults.watch(({ op, key }) =>
        op === 'delete' && key === 't/old' ? { fail: 'before', kind: 'access-denied' } : undefined,
      );
      await expectFreed(dead, daemon);
    });

    it('if it belongs to another principal', async () => {
      const dead = await halfPublished();
      const record = dead.fact('job.json') as { principal: string };
      const body = Buffer.from(JSON.stringify({ ...record, principal: 'alice' }));
      await memory.put({ bucket, key: `${staging}/${dead.token}/0/job.json` }, body, {});
      await expectFreed(
        dead,
        await start({ roots: [{ uri: `s3a://${bucket}`, principals: [record.principal] }] }),
      );
    });
  },
);
