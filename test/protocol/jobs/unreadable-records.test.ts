import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import {
  bucket,
  closeAllDaemons,
  expectError,
  staging,
  startMemoryDaemon,
  TestJob,
  type MemoryDaemon,
} from '../../support/memory-daemon/index.js';

let daemon: MemoryDaemon;
let job: TestJob;
beforeEach(async () => {
  daemon = await startMemoryDaemon();
  job = new TestJob(daemon.client, daemon.memory);
  await job.setup();
});
afterEach(closeAllDaemons);

const keyOf = (name: string): string => `${staging}/${job.token}/0/${name}`;
const damage = (name: string, body = '{"format":"commitbridge/pendingset/9"}') =>
  daemon.memory.put({ bucket, key: keyOf(name) }, Buffer.from(body), {});
const force = (isForced = true) => daemon.app.admin.abort(job.token, 'by hand', isForced);

describe('an object of the staging root that a server lists while it is being written', () => {
  // These are s3proxy's temporary names. CommitJob has seen them while a concurrent AbortTask wrote a tombstone.
  const unfinished = ['tasks/m-000000/37', 'opened/0123456789abcdef-00000000', 'claims/x'].map(
    (name) => `${name}-748882f6-ae5b-4514-93a9-24e976aed608`,
  );
  beforeEach(async () => {
    await job.runTask(0, { a: 'a' });
    for (const name of unfinished) await damage(name, '{"form');
  });

  it('CommitJob ignores a partly written object that the server lists in the staging root', async () => {
    expect(await job.commit()).toMatchObject({ files: '1' });
    expect(job.visible()).toEqual({ a: 'a' });
  });

  it('AbortJob ignores a partly written object that the server lists in the staging root', async () => {
    await job.abort();
    expect(job.openUploads()).toEqual([]);
  });
});

describe('jobs abort of a job with an unreadable task record', () => {
  beforeEach(async () => {
    await job.runTask(0, { a: 'a' });
    await job.runTask(1, { b: 'b' });
  });

  it('`jobs abort` without --force stops at an unreadable task record', async () => {
    await damage('tasks/m-000001/0');
    await expect(force(false)).rejects.toMatchObject({ reason: 'RECORD_UNREADABLE' });
    await expectError(job.abort(), 'RECORD_UNREADABLE', /m-000001/);
    // Records are read one by one: the uploads of those read before it may be aborted, and no record is removed.
    expect(job.openUploads()).toContain('b');
    await daemon.idle();
    expect(job.recordsLeft()).toEqual(expect.arrayContaining(['0/tasks/m-000000/0', '0/tasks/m-000001/0']));
  });

  it('`jobs abort --force` reports an unreadable task record, keeps its uploads and aborts all other uploads', async () => {
    await damage('tasks/m-000001/0');
    await damage('tasks/readme.txt', 'hello');
    await damage('opened/x-00000000', 'hello');
    const forced = await force();
    expect(forced).toMatchObject({ published: false, keys: [] });
    expect(forced.unreadable).toEqual([
      expect.stringMatching(/opened\/x-00000000 .*not JSON/),
      expect.stringMatching(/tasks\/m-000001\/0 cannot be used/),
      expect.stringMatching(/tasks\/readme\.txt .*its key does not name/),
    ]);
    expect(job.openUploads()).toEqual(['b']);
    await daemon.idle();
    expect(job.recordsLeft()).toEqual(['0/opened/x-00000000', '0/tasks/m-000001/0', '0/tasks/readme.txt']);
    expect((await daemon.app.admin.show(job.token)).state).toBe('aborted');
    await expectError(job.commit(), 'JOB_ABORTED');
    // After an operator has deleted the unreadable records, nothing is left to report.
    for (const name of job.recordsLeft()) {
      await daemon.memory.delete({ bucket, key: `${staging}/${job.token}/${name}` }, {});
    }
    expect(await force()).toEqual({
      published: false,
      keys: [],
      removedFiles: [],
      unreadable: [],
      refused: [],
    });
  });

  it('`jobs abort --force` rolls back the files of a half-published job that its readable records list', async () => {
    await job.runTask(2, { c: 'c' });
    daemon.faults.watch(({ op, key }) =>
      op === 'complete' && key.endsWith('/c') ? { fail: 'before' } : undefined,
    );
    await expectError(job.commit(), 'STORE_UNAVAILABLE');
    daemon.faults.watch();
    await damage('tasks/m-000001/0');
    const again = job.through((await startMemoryDaemon({ memory: daemon.memory })).client);
    await expectError(again.commit(), 'RECORD_UNREADABLE', /m-000001/);
    await expect(force(false)).rejects.toMatchObject({ reason: 'RECORD_UNREADABLE' });
    const { unreadable } = await force();
    expect(unreadable).toEqual([expect.stringMatching(/m-000001/)]);
    expect([job.visible(), job.openUploads()]).toEqual([{ b: 'b' }, []]);
    expect(job.fact('outcome.json')).toMatchObject({ outcome: 'rolled-back' });
  });

  it('`jobs abort --force` ends an overwrite that cannot be finished because a task record is unreadable', async () => {
    const next = new TestJob(daemon.client, daemon.memory, { destination: job.destination });
    await job.commit();
    job = next;
    await job.setup();
    await job.runTask(0, { a: 'new a' });
    await job.runTask(1, { b: 'new b' });
    daemon.faults.watch(({ op }) => (op === 'complete' ? { fail: 'before' } : undefined));
    await expectError(job.commit(), 'STORE_UNAVAILABLE');
    daemon.faults.watch();
    await expect(force()).rejects.toMatchObject({ reason: 'OVERWROTE_OBJECTS' });
    await damage('tasks/m-000001/0');
    const { unreadable, keys } = await force();
    expect(unreadable).toEqual([expect.stringMatching(/m-000001/)]);
    expect(keys).toEqual([{ uri: `${job.destination}/a`, fate: 'foreign', overwrote: true }]);
    expect([job.visible(), job.openUploads()]).toEqual([{ a: 'a', b: 'b' }, ['b']]);
  });
});

describe('an unreadable record of a losing attempt', () => {
  beforeEach(async () => {
    await job.runTask(0, { 'a-0': 'a' }, 0);
    await job.runTask(0, { 'a-1': 'a' }, 1);
    await job.runTask(1, { 'b-0': 'b' }, 0);
    await job.runTask(1, { 'b-1': 'b' }, 1);
    await damage('tasks/m-000000/0');
  });

  const expectDone = async (through: MemoryDaemon): Promise<void> => {
    expect(job.visible()).toEqual({ 'a-1': 'a', 'b-1': 'b' });
    expect(job.marker()).toBeDefined();
    expect(job.fact('outcome.json')).toMatchObject({ outcome: 'done' });
    await through.idle();
    // The record and its upload are kept, and a warning is logged.
    expect([job.recordsLeft(), job.openUploads()]).toEqual([['0/tasks/m-000000/0'], ['a-0']]);
    const warnings = through.logs.filter(({ level }) => level === 'warn');
    expect(warnings.map(({ fields }) => String(fields['error']))).toEqual([
      expect.stringMatching(/m-000000\/0 cannot be used/),
    ]);
  };

  it('an unreadable record of a losing attempt does not fail the commit', async () => {
    expect(await job.commit()).toMatchObject({ files: '2' });
    await expectDone(daemon);
    expect(await job.commit()).toMatchObject({ files: '2' });
  });

  it.each(['commit', 'abort'] as const)(
    'an unreadable record of a losing attempt does not fail the %s that ends a published job',
    async (call) => {
      daemon.faults.watch(({ op, key }) =>
        op === 'sendPut' && key.endsWith('/_SUCCESS') ? { fail: 'before' } : undefined,
      );
      await expectError(job.commit(), 'STORE_UNAVAILABLE');
      expect(job.fact('outcome.json')).toMatchObject({ outcome: 'published' });
      const other = await startMemoryDaemon({ memory: daemon.memory });
      await job.through(other.client)[call]();
      await expectDone(other);
    },
  );
});

describe('a corrupted job.json', () => {
  it.each([
    ['invalid JSON', () => '<html>hello</html>'],
    ['an empty object', () => ''],
    ['truncated JSON', (text: string) => text.slice(0, text.length / 2)],
    ['an empty destination', (text: string) => text.replace(/"destination":"[^"]*"/, '"destination":""')],
    ['the token of another job', (text: string) => text.replace(/"token":"[^"]*"/, '"token":"other"')],
  ])(
    'a corrupted job.json (%s) fails every call with RECORD_UNREADABLE and loses no data',
    async (_, garble) => {
      await job.runTask(0, { a: 'a' });
      const stored = await daemon.memory.get({ bucket, key: keyOf('job.json') });
      const whole = Buffer.from(stored?.body ?? '').toString();
      await damage('job.json', garble(whole));
      const other = await startMemoryDaemon({ memory: daemon.memory });
      const there = job.through(other.client);
      const attempt = there.attempt(1);
      for (const call of [
        () => attempt.open('b'),
        () => attempt.commit(),
        () => there.commit(),
        () => there.abort(),
      ]) {
        await expectError(call(), 'RECORD_UNREADABLE', /job\.json cannot be used/);
      }
      await damage('job.json', whole);
      await there.commit();
      expect(job.visible()).toEqual({ a: 'a' });
    },
  );
});
