import { randomUUID } from 'node:crypto';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { MemoryObjectStore } from '../../../src/adapters/memory/memory-object-store.js';
import { commitReply } from '../../support/commit-reply.js';
import {
  bucket,
  closeAllDaemons,
  expectError,
  smallParts,
  staging,
  startMemoryDaemon,
  TestJob,
  type MemoryDaemon,
} from '../../support/memory-daemon/index.js';

let daemon: MemoryDaemon;
let job: TestJob;
beforeEach(async () => {
  daemon = await startMemoryDaemon({ completeConcurrency: 1 });
  job = new TestJob(daemon.client, daemon.memory);
  await job.setup();
});
afterEach(closeAllDaemons);

const keyOf = (name: string): string => `${job.destination.replace(`s3a://${bucket}/`, '')}/${name}`;

function putForeign(name: string, content = 'foreign', metadata = {}): Promise<unknown> {
  return daemon.memory.put({ bucket, key: keyOf(name) }, Buffer.from(content), { metadata });
}

async function expectEnd(visible: Record<string, string>): Promise<void> {
  await daemon.idle();
  expect(job.visible()).toEqual(visible);
  expect(job.openUploads()).toEqual([]);
  expect(job.recordsLeft()).toEqual([]);
}

/** Runs `act` right before the first Complete request. */
function beforePublication(act: () => Promise<unknown>): void {
  let done: Promise<unknown> | undefined;
  daemon.faults.watch(({ op }) =>
    op === 'complete' ? { hold: 'before', until: (done ??= act()) } : undefined,
  );
}

async function stopAfterComplete(nth: number): Promise<void> {
  let completes = 0;
  daemon.faults.watch(({ op }) => (op === 'complete' && ++completes > nth ? { fail: 'before' } : undefined));
  await expectError(job.commit(), 'STORE_UNAVAILABLE');
  daemon.faults.watch();
}

describe('a destination that is a file', () => {
  it('a destination that is a file is rejected by SetupJob in append mode, and replaced in replace mode', async () => {
    const below = new TestJob(daemon.client, daemon.memory);
    const key = below.destination.replace(`s3a://${bucket}/`, '');
    await daemon.memory.put({ bucket, key }, Buffer.from('a file'), {});
    await expectError(below.setup(), 'DESTINATION_EXISTS', /is a file and would hide/);
    await below.setup({ conflictMode: 'CONFLICT_MODE_REPLACE' });
    await below.runTask(0, { a: 'a' });
    await below.commit();
    expect(daemon.memory.objects(bucket).map((object) => object.key)).not.toContain(key);
    expect(below.visible()).toEqual({ a: 'a' });
  });
});

describe('two tasks that write one key', () => {
  it('if two tasks write the same key, the commit fails and the job is aborted with nothing visible', async () => {
    await job.runTask(0, { same: '0' });
    await job.runTask(1, { same: '1' });
    await expectError(job.commit(), 'DUPLICATE_KEY', /same/);
    await expectError(job.commit(), 'JOB_ABORTED', /same/);
    await job.abort();
    await expectEnd({});
  });
});

describe('exact winners', () => {
  it('CommitJob publishes the attempts in exact_winners, even if a later attempt also committed', async () => {
    const chosen = await job.runTask(0, { a: 'chosen' }, 0);
    await job.runTask(0, { a: 'zombie' }, 1);
    const other = await job.runTask(1, { b: 'b' });
    await job.runTask(2, { c: 'not named' });
    expect(await job.commit([chosen, other])).toEqual(commitReply({ files: 2, bytes: 7, tasks: 2 }));
    await expectEnd({ a: 'chosen', b: 'b' });
  });

  it('winners that arrive in batches are published exactly, and only if all of them arrive', async () => {
    const winners = [await job.runTask(0, { a: 'chosen' }, 0), await job.runTask(1, { b: 'b' })];
    await job.runTask(0, { a: 'zombie' }, 1);
    const commit = (pendingsetCount: number): Promise<unknown> => {
      const stream = job.client.commitJobStream();
      stream.send({ header: { job: job.ref, pendingsetCount, namesAttempts: true } });
      for (const { ref } of winners) stream.send({ batch: { attempts: [ref] } });
      return stream.end();
    };
    for (const count of [1, 3]) await expectError(commit(count), 'INVALID_FIELD', /announces/);
    await expectError(commit(10_000_001), 'LIMIT_EXCEEDED');
    for (let call = 0; call < 2; call++) expect(await commit(2)).toMatchObject({ tasks: '2' });
    await expectEnd({ a: 'chosen', b: 'b' });
  });

  it('CommitJob accepts an empty exact_winners list', async () => {
    await job.runTask(0, { a: 'a' });
    expect(await job.commit([])).toMatchObject({ files: '0' });
    await expectEnd({});
  });

  it('CommitJob fails before the commit decision if an attempt in exact_winners did not commit', async () => {
    const good = await job.runTask(0, { a: 'a' });
    const aborted = await job.runTask(1, { b: 'b' });
    await aborted.abort();
    await expectError(job.commit([good, job.attempt(9)]), 'WINNER_NOT_COMMITTED', /no record/);
    await expectError(job.commit([good, aborted]), 'WINNER_NOT_COMMITTED', /aborted/);
    await expectError(
      job.commit([job.attempt(0, 0, 'other-id')]),
      'WINNER_NOT_COMMITTED',
      /record for that attempt number belongs to/,
    );
    expect(job.fact('decision.json')).toBeUndefined();
    await job.commit([good]);
    await expectEnd({ a: 'a' });
  });

  it('exact_winners cannot include two attempts of one task', async () => {
    const one = await job.runTask(0, { a: 'a' }, 0);
    const two = await job.runTask(0, { b: 'b' }, 1);
    await expectError(job.commit([one, two]), 'INVALID_FIELD', /two attempts of task m-000000/);
    await expectError(job.commit([one, one]), 'INVALID_FIELD');
    expect(job.fact('decision.json')).toBeUndefined();
    await job.commit([two]);
    await expectEnd({ b: 'b' });
  });
});

it.each([
  ['at another location', '../beside/f'],
  ['at a name that readers skip', '_side/f'],
])('conflict mode "fail" does not overwrite a file %s', async (_, name) => {
  job = new TestJob(daemon.client, daemon.memory, { destination: `s3a://${bucket}/${randomUUID()}/t` });
  await job.setup({ conflictMode: 'CONFLICT_MODE_FAIL', allowOtherLocations: true });
  const uri = new URL(name, `${job.destination}/`).href;
  const key = uri.slice(`s3a://${bucket}/`.length);
  await daemon.memory.put({ bucket, key }, Buffer.from('precious'), {});
  const attempt = job.attempt(0);
  attempt.files.push({ inline: { uri, content: Buffer.from('new'), contentType: '' } });
  await attempt.write('a', 'a');
  await attempt.commit();
  await expectError(job.commit(), 'DESTINATION_EXISTS', /\/f already exists.*conflict-mode/);
  expect(Buffer.from((await daemon.memory.get({ bucket, key }))!.body).toString()).toBe('precious');
  await job.abort();
  expect(job.openUploads()).toEqual([]);
});

describe('an object of another writer', () => {
  /** On a store with expensive conditional Completes, only conflict mode `fail` uses them. */
  const noticing = async (): Promise<void> => {
    if (!daemon.memory.capabilities.dearConditionalComplete) return;
    job = new TestJob(daemon.client, daemon.memory);
    await job.setup({ conflictMode: 'CONFLICT_MODE_FAIL' });
  };

  it('if another writer creates one of the job’s keys during the commit, the object is kept and the job rolls back (HADOOP-19256)', async () => {
    await noticing();
    await job.runTask(0, { a: 'a', b: 'b', c: 'c' });
    beforePublication(() => putForeign('b'));
    await expectError(job.commit(), 'DESTINATION_EXISTS', /\/b /);
    daemon.faults.watch();
    await expectError(job.commit(), 'JOB_ABORTED', /\/b /);
    expect(job.marker()).toBeUndefined();
    await expectEnd({ b: 'foreign' });
  });

  it('another writer’s object is not mistaken for the job’s file even if the bytes are identical', async () => {
    await noticing();
    await job.runTask(0, { a: 'a' });
    beforePublication(() => putForeign('a', 'a'));
    await expectError(job.commit(), 'DESTINATION_EXISTS');
    await expectEnd({ a: 'a' });
  });

  it('a rollback keeps another writer’s object that has replaced one of the job’s files', async () => {
    await job.runTask(0, { a: 'a', b: 'b' });
    await stopAfterComplete(1);
    await putForeign('a');
    expect(await job.abort()).toEqual({ published: false });
    await expectEnd({ a: 'foreign' });
  });

  it('with conditional deletes, a rollback keeps an object that another writer puts between its HEAD and DELETE', async () => {
    await job.runTask(0, { a: 'a', b: 'b' });
    await stopAfterComplete(1);
    daemon.faults.watch(({ op, key }) =>
      op === 'delete' && key === keyOf('a') ? { hold: 'before', until: putForeign('a') } : undefined,
    );
    await job.abort();
    await expectEnd(daemon.memory.capabilities.conditionalDelete ? { a: 'foreign' } : {});
  });
});

describe('a job that replaces its destination', () => {
  const objects = (): string[] => daemon.memory.objects(bucket).map(({ key }) => key);

  it('an overwrite deletes _spark_metadata, which would hide the new files from Spark', async () => {
    job = new TestJob(daemon.client, daemon.memory);
    await job.setup({ conflictMode: 'CONFLICT_MODE_REPLACE' });
    const names = [
      '_spark_metadata/',
      '_spark_metadata/0',
      '_spark_metadata/9.compact',
      'p=1/old',
      '_kept/x',
    ];
    const keys = names.map(keyOf);
    for (const key of keys) await daemon.memory.put({ bucket, key }, Buffer.from('x'), {});
    await job.runTask(0, { a: 'new' });
    await job.commit();
    await daemon.idle();
    expect(keys.filter((key) => objects().includes(key))).toEqual(keys.slice(-1));
  });

  it.each(['CONFLICT_MODE_REPLACE', 'CONFLICT_MODE_FAIL'] as const)(
    'the commit detects an existing file that has the destination’s name (%s)',
    async (conflictMode) => {
      job = new TestJob(daemon.client, daemon.memory);
      await job.setup({ conflictMode });
      const key = job.destination.replace(`s3a://${bucket}/`, '');
      await daemon.memory.put({ bucket, key }, Buffer.from('x'), {});
      await job.runTask(0, { a: 'new' });
      if (conflictMode === 'CONFLICT_MODE_FAIL') await expectError(job.commit(), 'DESTINATION_EXISTS');
      else {
        await job.commit();
        expect(objects()).not.toContain(key);
      }
    },
  );
});

it('an overwrite needs permissions only for the keys under the destination', async () => {
  job = new TestJob(daemon.client, daemon.memory);
  await job.setup({ conflictMode: 'CONFLICT_MODE_REPLACE' });
  const destination = job.destination.replace(`s3a://${bucket}/`, '');
  await job.runTask(0, { a: 'new' });
  daemon.faults.watch(({ key }) =>
    key === destination ? { fail: 'before', kind: 'access-denied' } : undefined,
  );
  await job.commit();
  await expectEnd({ a: 'new' });
});

describe('a job that overwrites', () => {
  it('a job that overwrites files replaces the old objects at its own keys and keeps all other objects', async () => {
    await putForeign('a', 'old');
    await putForeign('z', 'kept');
    await job.runTask(0, { a: 'new', b: 'b' });
    await job.commit();
    await expectEnd({ a: 'new', b: 'b', z: 'kept' });
  });

  it('an overwrite keeps all old data if it is aborted before the commit (HADOOP-18842)', async () => {
    await putForeign('a', 'old');
    await job.runTask(0, { a: 'new' });
    await job.abort();
    await expectEnd({ a: 'old' });
  });

  it('a job that overwrites files publishes its new keys first, and can then be finished but not rolled back', async () => {
    await putForeign('a', 'old');
    await job.runTask(0, { a: 'new', b: 'b' });
    await stopAfterComplete(1);
    expect(job.visible()).toEqual({ a: 'old', b: 'b' });
    await expectError(job.abort(), 'OVERWROTE_OBJECTS', /commitbridge jobs repair/);
    expect(job.visible()).toEqual({ a: 'old', b: 'b' });
    await job.commit();
    expect(await job.abort()).toEqual({ published: true });
    const messages = daemon.logs.map(({ message }) => message);
    expect(messages).toContain('abort ignored because the job is already published');
    expect(messages).not.toContain('job aborted');
    await expectEnd({ a: 'new', b: 'b' });
  });

  it('the old object is kept if the CompleteMultipartUpload that would overwrite it is denied', async () => {
    await putForeign('c', 'old');
    await job.runTask(0, { a: 'a', b: 'b', c: 'new' });
    daemon.faults.watch(({ op, key }) =>
      op === 'complete' && key === keyOf('c') ? { fail: 'before', kind: 'access-denied' } : undefined,
    );
    await expectError(job.commit(), 'STORE_ACCESS_DENIED');
    expect(await job.abort()).toEqual({ published: false });
    await expectEnd({ c: 'old' });
  });
});

describe('an upload that was aborted externally', () => {
  it('an externally aborted upload fails the commit with DATA_LOSS and the file’s name, and the job can be rolled back', async () => {
    await job.runTask(0, { a: 'a', b: 'b' });
    const upload = daemon.memory.uploads(bucket).find(({ key }) => key === keyOf('b'))!;
    await daemon.memory.abort(upload);
    const error = await expectError(job.commit(), 'FOREIGN_OBJECT', /\/b is gone/);
    expect(error.code).toBe('DATA_LOSS');
    expect(await job.abort()).toEqual({ published: false });
    await expectEnd({});
  });

  it('an externally aborted upload fails an overwrite with FOREIGN_OBJECT and keeps the existing object', async () => {
    await putForeign('a', 'old');
    await job.runTask(0, { a: 'new' });
    await daemon.memory.abort(daemon.memory.uploads(bucket)[0]!);
    await expectError(job.commit(), 'FOREIGN_OBJECT', /another writer/);
    expect(job.visible()).toEqual({ a: 'old' });
  });
});

describe('a Complete whose reply was lost', () => {
  it.each([true, false])(
    'a lost CompleteMultipartUpload response is resolved with a HEAD of the object (idempotent store: %s)',
    async (idempotentComplete) => {
      const other = await startMemoryDaemon({ capabilities: { idempotentComplete }, retry: true });
      const lossy = new TestJob(other.client, other.memory);
      await lossy.setup();
      await lossy.runTask(0, { a: 'a', b: 'b' });
      const seen = new Set<string>();
      other.faults.watch(({ op, key }) => {
        if (op !== 'complete' || seen.has(key)) return undefined;
        seen.add(key);
        return { fail: 'after' };
      });
      await lossy.commit();
      expect(seen.size).toBe(2);
      expect(lossy.visible()).toEqual({ a: 'a', b: 'b' });
    },
  );

  it.each([
    'no-such-upload',
    'not-found',
    'invalid-parts',
    'invalid',
    'conflict',
    'precondition-failed',
  ] as const)(
    'a CompleteMultipartUpload counts as successful if the object exists, even if the store reports %s',
    async (kind) => {
      await job.runTask(0, { a: 'a', b: 'b' });
      daemon.faults.watch(({ op }) => (op === 'complete' ? { fail: 'after', kind } : undefined));
      await job.commit();
      await expectEnd({ a: 'a', b: 'b' });
    },
  );

  it('CompleteMultipartUpload is retried after a transient 409', async () => {
    await job.runTask(0, { a: 'a' });
    let conflicts = 0;
    daemon.faults.watch(({ op }) =>
      op === 'complete' && ++conflicts <= 2 ? { fail: 'before', kind: 'conflict' } : undefined,
    );
    await job.commit();
    expect(conflicts).toBe(3);
    await expectEnd({ a: 'a' });
  });
});

describe('the success marker', () => {
  it('_SUCCESS is not written by a stalled daemon that resumes long after the job is done', async () => {
    let lateMs = 0;
    const clock = { nowMs: () => Date.now() + lateMs };
    const memory = new MemoryObjectStore({ buckets: [bucket], capabilities: smallParts, clock });
    const asleep = await startMemoryDaemon({ memory });
    const other = await startMemoryDaemon({ memory });
    job = new TestJob(asleep.client, memory);
    await job.setup();
    await job.runTask(0, { a: 'a' });
    let wake: () => void = () => undefined;
    const until = new Promise<void>((resolve) => (wake = resolve));
    asleep.faults.watch(({ op, key }) => {
      return op === 'sendPut' && key.endsWith('/_SUCCESS') ? { hold: 'before', until } : undefined;
    });
    const committing = job.commit().catch(() => undefined);
    await asleep.faults.reached(({ op, key }) => op === 'sendPut' && key.endsWith('/_SUCCESS'));
    await job.through(other.client).commit();
    expect(job.marker()).toContain(job.token);
    await memory.delete({ bucket, key: keyOf('_SUCCESS') }, {});
    lateMs = 31_000;
    wake();
    await committing;
    expect(job.marker()).toBeUndefined();
    await job.commit();
    expect([job.marker(), job.visible()]).toEqual([undefined, { a: 'a' }]);
  });

  it.each([true, false])(
    '_SUCCESS is overwritten by the job that commits last (presign: %s)',
    async (presign) => {
      const { client, memory } = await startMemoryDaemon({ capabilities: { presign } });
      const destination = job.destination;
      for (const name of ['one', 'two']) {
        const append = new TestJob(client, memory, { destination, token: name });
        await append.setup();
        await append.attempt(0).commit();
        // A third job writes its marker while the second one runs.
        if (name === 'two') await memory.put({ bucket, key: keyOf('_SUCCESS') }, Buffer.from('three'), {});
        await append.commit();
        expect(append.marker()).toContain(name);
      }
    },
  );
});

describe('a damaged record', () => {
  const damage = (name: string, body: string) =>
    daemon.memory.put({ bucket, key: `${staging}/${job.token}/0/${name}` }, Buffer.from(body), {});

  it.each([
    ['is no JSON', 'nonsense'],
    ['has no format', '{}'],
    ['is of another version', '{"format":"commitbridge/pendingset/2"}'],
    ['is empty', ''],
  ])('the commit fails before its decision if a task record %s', async (_, body) => {
    await job.runTask(0, { a: 'a' });
    await damage('tasks/m-000001/0', body);
    const error = await expectError(job.commit(), 'RECORD_UNREADABLE', /m-000001/);
    expect(error.code).toBe('DATA_LOSS');
    expect(job.fact('decision.json')).toBeUndefined();
    expect(job.visible()).toEqual({});
  });

  it('a task record is rejected if its content and its key name different attempts', async () => {
    await job.runTask(0, { a: 'a' });
    const stored = await daemon.memory.get({ bucket, key: `${staging}/${job.token}/0/tasks/m-000000/0` });
    await damage('tasks/m-000000/1', Buffer.from(stored?.body ?? '').toString());
    await expectError(job.commit(), 'RECORD_UNREADABLE', /number 0/);
  });

  it('a task record is rejected if its key is not a valid attempt name', async () => {
    await damage('tasks/m-000000/x', '{}');
    await expectError(job.commit(), 'RECORD_UNREADABLE', /its key does not name/);
  });

  it('a task record that changed after the commit decision is rejected', async () => {
    await job.runTask(0, { a: 'a', b: 'b' });
    await stopAfterComplete(1);
    const key = `${staging}/${job.token}/0/tasks/m-000000/0`;
    const stored = await daemon.memory.get({ bucket, key });
    await daemon.memory.put(
      { bucket, key },
      Buffer.from(
        Buffer.from(stored?.body ?? '')
          .toString()
          .replace('"length":1', '"length":2'),
      ),
      {},
    );
    await expectError(job.commit(), 'RECORD_UNREADABLE', /plan lists/);
  });

  it.each(['decision.json', 'outcome.json'])(
    'CommitJob and AbortJob fail if %s is corrupted',
    async (name) => {
      await job.runTask(0, { a: 'a' });
      await job.commit();
      await damage(name, '{"format":"other"}');
      await expectError(job.commit(), 'RECORD_UNREADABLE', new RegExp(name));
      await expectError(job.abort(), 'RECORD_UNREADABLE', new RegExp(name));
    },
  );

  it('an interrupted commit cannot resume if its stored plan is truncated or deleted', async () => {
    await job.runTask(0, { a: 'a', b: 'b' });
    await stopAfterComplete(1);
    const plan = job
      .staged()
      .find((name) => name.startsWith('0/plan-'))!
      .slice(2);
    await damage(plan, '{"format":"commitbridge/plan/1"}\n');
    await expectError(job.commit(), 'RECORD_UNREADABLE', /hash/);
    await daemon.memory.delete({ bucket, key: `${staging}/${job.token}/0/${plan}` }, {});
    await expectError(job.commit(), 'RECORD_UNREADABLE', /gone/);
    await expectError(job.abort(), 'RECORD_UNREADABLE', /gone/);
  });
});
