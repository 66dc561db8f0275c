import { afterEach, describe, expect, it } from 'vitest';
import { testSeed } from '../../../scripts/lib/seed.mjs';
import { collectGarbage } from '../../../src/app/gc/collect-garbage.js';
import type { StoreErrorKind } from '../../../src/ports/object-store.js';
import { day } from '../../support/gc-scene.js';
import {
  bucket,
  closeAllDaemons,
  expectError,
  failNth,
  RpcError,
  startMemoryDaemon,
  TestJob,
  type MemoryDaemon,
  type TestAttempt,
  type Faults,
} from '../../support/memory-daemon/index.js';

afterEach(closeAllDaemons);

/** More requests than any call below needs. A loop that exceeds this limit would never end. */
const mostRequests = 120;

interface Prepared {
  readonly job: TestJob;
  readonly call: () => Promise<unknown>;
  /** What must hold after the call was repeated until it succeeded. */
  readonly check: () => Promise<void>;
}

type Prepare = (daemon: MemoryDaemon) => Promise<Prepared>;

async function committed(daemon: MemoryDaemon): Promise<{ job: TestJob; attempts: TestAttempt[] }> {
  const job = new TestJob(daemon.client, daemon.memory, { jobAttempt: 1 });
  await job.setup();
  const attempts = [
    await job.runTask(0, { a: 'a', b: 'b' }),
    await job.runTask(1, { c: 'earlier' }, 0),
    await job.runTask(1, { c: 'later' }, 1),
  ];
  const gone = job.attempt(2);
  await gone.write('d', 'd');
  await gone.abort();
  return { job, attempts };
}

const hasFailedBatchDelete = new WeakSet<MemoryDaemon>();

async function expectEnd(daemon: MemoryDaemon, job: TestJob, visible: Record<string, string>): Promise<void> {
  await daemon.idle();
  expect(job.visible()).toEqual(visible);
  // A refused cleanup does not fail the call. Its warning says to run gc, which must then leave nothing.
  if (daemon.logs.some(({ message }) => message === 'cleanup refused'))
    await collectGarbage(daemon.app.context, { olderThanMs: -1, ttlMs: day, dryRun: false });
  expect(job.openUploads()).toEqual([]);
  // No call waits for the deletion of records, so a retry does not repeat it. It is left to gc.
  if (hasFailedBatchDelete.has(daemon)) {
    await collectGarbage(daemon.app.context, { olderThanMs: day, ttlMs: day, dryRun: false });
    await daemon.idle();
  }
  expect(job.recordsLeft()).toEqual([]);
}

const published = { a: 'a', b: 'b', c: 'later' };

const calls: Readonly<Record<string, Prepare>> = {
  'SetupJob of a first attempt': async (daemon) => {
    const old = new TestJob(daemon.client, daemon.memory);
    await old.setup();
    await old.commit();
    const job = new TestJob(daemon.client, daemon.memory, { destination: old.destination });
    return {
      job,
      call: () => job.setup({ conflictMode: 'CONFLICT_MODE_REPLACE' }, { replacesBlindly: true }),
      check: async () => {
        expect(job.marker()).toBeUndefined();
        await job.runTask(0, { a: 'a' });
        await job.commit();
        await expectEnd(daemon, job, { a: 'a' });
      },
    };
  },
  'SetupJob that supersedes': async (daemon) => {
    const { job: first } = await committed(daemon);
    const job = first.nextAttempt();
    return {
      job,
      call: () => job.setup(),
      check: async () => {
        expect(first.fact('decision.json')).toMatchObject({ decision: 'superseded', by: 2 });
        await job.runTask(0, { a: 'new' });
        await job.commit();
        await expectEnd(daemon, job, { a: 'new' });
      },
    };
  },
  'SetupJob that adopts': async (daemon) => {
    const { job: first } = await committed(daemon);
    daemon.faults.watch(({ key }) => (key.endsWith('outcome.json') ? { fail: 'before' } : undefined));
    await first.commit().catch(() => undefined);
    daemon.faults.watch();
    const job = first.nextAttempt();
    return {
      job,
      call: () => job.setup(),
      check: async () => {
        expect(job.fact('job.json')).toMatchObject({ adopts: 1 });
        await job.commit();
        await expectEnd(daemon, job, published);
      },
    };
  },
  OpenFile: async (daemon) => {
    const { job } = await committed(daemon);
    return {
      job,
      call: () => job.attempt(9).open('x'),
      check: async () => {
        await job.abort();
        // If the initiate response is lost, no ledger lists the upload. Only `gc` and lifecycle rules can find it.
        // The upload of the retry is still open too, because this daemon has not written its ledger yet.
        expect([[], ['x'], ['x', 'x']]).toContainEqual(job.openUploads());
      },
    };
  },
  CommitTask: async (daemon) => {
    const { job } = await committed(daemon);
    const attempt = job.attempt(5);
    await attempt.write('e', 'e');
    await attempt.write('f', 'f');
    return {
      job,
      call: () => attempt.commit(),
      check: async () => {
        await job.commit();
        await expectEnd(daemon, job, { ...published, e: 'e', f: 'f' });
      },
    };
  },
  'AbortTask of a running attempt': async (daemon) => {
    const { job } = await committed(daemon);
    const attempt = job.attempt(5);
    await attempt.write('e', 'e');
    await attempt.write('f', 'f');
    return {
      job,
      call: () => attempt.abort(),
      check: async () => {
        expect(job.openUploads().sort()).toEqual(['a', 'b', 'c', 'c']);
        await expectError(attempt.commit(), 'ATTEMPT_ABORTED');
        await job.commit();
        await expectEnd(daemon, job, published);
      },
    };
  },
  'AbortTask of a committed attempt': async (daemon) => {
    const { job, attempts } = await committed(daemon);
    return {
      job,
      call: () => attempts[2]!.abort(),
      check: async () => {
        await job.commit();
        await expectEnd(daemon, job, { ...published, c: 'earlier' });
      },
    };
  },
  CommitJob: async (daemon) => {
    const { job } = await committed(daemon);
    return {
      job,
      call: () => job.commit(),
      check: async () => {
        expect(job.marker()).toContain(job.token);
        expect(await job.abort()).toEqual({ published: true });
        await expectEnd(daemon, job, published);
      },
    };
  },
  'CommitJob that overwrites': async (daemon) => {
    const { job } = await committed(daemon);
    const path = job.destination.replace(`s3a://${bucket}/`, '');
    await daemon.memory.put({ bucket, key: `${path}/a` }, Buffer.from('old'), {});
    await daemon.memory.put({ bucket, key: `${path}/other` }, Buffer.from('other'), {});
    return {
      job,
      call: () => job.commit(),
      check: async () => {
        expect(job.marker()).toContain(job.token);
        await expectEnd(daemon, job, { ...published, other: 'other' });
      },
    };
  },
  'AbortJob of a running job': async (daemon) => {
    const { job } = await committed(daemon);
    return {
      job,
      call: () => job.abort(),
      check: async () => {
        await expectError(job.commit(), 'JOB_ABORTED');
        await expectEnd(daemon, job, {});
      },
    };
  },
  'AbortJob of a half-published job': async (daemon) => {
    const { job } = await committed(daemon);
    let completes = 0;
    daemon.faults.watch(({ op }) => (op === 'complete' && ++completes > 1 ? { fail: 'before' } : undefined));
    await expectError(job.commit(), 'STORE_UNAVAILABLE');
    daemon.faults.watch();
    return {
      job,
      call: () => job.abort(),
      check: async () => {
        await expectError(job.commit(), 'JOB_ABORTED');
        await expectEnd(daemon, job, {});
      },
    };
  },
  'AbortJob of a published job whose marker was not written': async (daemon) => {
    const { job } = await committed(daemon);
    daemon.faults.watch(({ op, key }) =>
      op === 'sendPut' && key.endsWith('_SUCCESS') ? { fail: 'before' } : undefined,
    );
    await expectError(job.commit(), 'STORE_UNAVAILABLE');
    daemon.faults.watch();
    return {
      job,
      call: () => job.abort(),
      check: async () => {
        expect(job.marker()).toContain(job.token);
        await expectEnd(daemon, job, published);
      },
    };
  },
  RecoverTask: async (daemon) => {
    const { job: first, attempts } = await committed(daemon);
    const job = first.nextAttempt();
    await job.setup();
    return {
      job,
      call: () => job.recover(attempts[0]!),
      check: async () => {
        await job.commit();
        await expectEnd(daemon, job, { a: 'a', b: 'b' });
      },
    };
  },
};

/**
 * Makes the call once per store request, with a fault at that request. A call that fails is repeated without faults.
 *
 * @returns the distinct reasons for which the calls failed.
 */
async function failEachRequest(
  prepare: Prepare,
  faultsAt: (n: number) => Faults,
  retry = false,
): Promise<string[]> {
  const reasons = new Set<string>();
  for (let n = 1, isReached = true; isReached; n++) {
    expect(n).toBeLessThan(mostRequests);
    const daemon = await startMemoryDaemon({ retry, isDirect: true });
    const { call, check } = await prepare(daemon);
    daemon.faults.watch(faultsAt(n));
    const first = call();
    const reason = await first.then(
      () => undefined,
      (error: unknown) => (error instanceof RpcError ? error.reason : String(error)),
    );
    const failed = daemon.faults.calls[n - 1];
    isReached = failed !== undefined;
    if (failed?.op === 'deleteMany' && !retry) hasFailedBatchDelete.add(daemon);
    daemon.faults.watch();
    if (reason !== undefined) {
      reasons.add(reason);
      await expectError(first, reason as Parameters<typeof expectError>[1]);
      await call();
    }
    await check();
    await daemon.close();
  }
  return [...reasons];
}

/** The engine handles these alike, so each request gets one of them. */
const permanent: readonly StoreErrorKind[] = ['access-denied', 'no-such-bucket', 'expired-credentials'];

describe.each(Object.entries(calls))('%s', (_, prepare) => {
  describe.each(['before', 'after'] as const)('whose nth store request fails %s its effect', (when) => {
    it('a call succeeds when the client retries it, whichever of its store requests failed', async () => {
      expect(await failEachRequest(prepare, (n) => failNth(n, when))).toEqual(['STORE_UNAVAILABLE']);
    });

    it('a call succeeds without a client retry if the daemon retries the failed store request', async () => {
      expect(await failEachRequest(prepare, (n) => failNth(n, when), true)).toEqual([]);
    });
  });

  it('a call reports a permanent error from any of its store requests, and succeeds once the error is gone (the seed chooses one of three errors)', async () => {
    const reasons = await failEachRequest(prepare, (n) =>
      failNth(n, 'before', permanent[(n + testSeed()) % permanent.length]),
    );
    expect(reasons).not.toEqual([]);
    expect(['STORE_ACCESS_DENIED', 'BUCKET_NOT_FOUND']).toEqual(expect.arrayContaining(reasons));
  });
});

describe('a persistent store failure', () => {
  it('a store failure during background cleanup is logged and affects neither calls nor output', async () => {
    const daemon = await startMemoryDaemon();
    const { job } = await committed(daemon);
    daemon.faults.watch(({ op }) => (op === 'deleteMany' ? { fail: 'before' } : undefined));
    expect(await job.commit()).toMatchObject({ files: '3' });
    await daemon.idle();
    expect(job.visible()).toEqual(published);
    expect(job.openUploads()).toEqual([]);
    expect(job.recordsLeft()).not.toEqual([]);
    expect(daemon.logs).toContainEqual(
      expect.objectContaining({ level: 'warn', message: 'background work failed' }),
    );
  });

  it.each([
    ['throttled', 'STORE_UNAVAILABLE', /stores\.\*\.endpoint/],
    ['unavailable', 'STORE_UNAVAILABLE', /stores\.\*\.endpoint/],
    ['timeout', 'STORE_UNAVAILABLE', /stores\.\*\.endpoint/],
    ['conflict', 'STORE_UNAVAILABLE', /retry the call/],
    ['access-denied', 'STORE_ACCESS_DENIED', /stores\.\*\.credentials/],
    ['expired-credentials', 'STORE_ACCESS_DENIED', /stores\.\*\.credentials/],
    ['no-such-bucket', 'BUCKET_NOT_FOUND', /roots\[\]\.uri/],
    ['key-too-long', 'KEY_TOO_LONG', /long/],
    ['unsupported', 'UNSUPPORTED', /does not support/],
  ] as const)(
    'a persistent store failure of kind %s is reported as %s, and the job can still commit afterwards',
    async (kind, reason, text) => {
      const daemon = await startMemoryDaemon();
      const { job } = await committed(daemon);
      daemon.faults.watch(() => ({ fail: 'before', kind }));
      await expectError(job.commit(), reason, text);
      await expectError(job.attempt(8).open('x'), reason, text);
      await expectError(new TestJob(daemon.client, daemon.memory).setup(), reason, text);
      daemon.faults.watch();
      await job.commit();
      await expectEnd(daemon, job, published);
    },
  );

  it('after a store failure during publication, the next CommitJob finishes the job (CELEBORN-2003)', async () => {
    const daemon = await startMemoryDaemon({ retry: true });
    const { job } = await committed(daemon);
    let completes = 0;
    daemon.faults.watch(({ op }) =>
      op === 'complete' && ++completes > 1 ? { fail: 'before', kind: 'throttled' } : undefined,
    );
    await expectError(job.commit(), 'STORE_UNAVAILABLE');
    daemon.faults.watch();
    expect(await job.commit()).toMatchObject({ files: '3' });
    await expectEnd(daemon, job, published);
  });

  it.each([
    ['held', {}, {}],
    ['read again from their records', { heldBytes: 0 }, {}],
    ['read again from claims', { heldBytes: 0 }, { taskRecords: 'TASK_RECORDS_DRIVER' }],
  ] as const)(
    'a store outage shorter than retry.patience does not fail the publication of files that are %s',
    async (_, daemonOptions, jobOptions) => {
      const daemon = await startMemoryDaemon({ retry: true, patienceMs: 10_000, ...daemonOptions });
      const job = new TestJob(daemon.client, daemon.memory);
      await job.setup(jobOptions);
      const attempt = job.attempt(0);
      await attempt.write('a', 'a');
      const { pendingset } = await attempt.commit();
      let isBackAt: number | undefined;
      daemon.faults.watch(() => {
        // The outage lasts longer than the ordinary retries.
        if (job.fact('decision.json') !== undefined) isBackAt ??= Date.now() + 50;
        return Date.now() < (isBackAt ?? 0) ? { fail: 'before', kind: 'throttled' } : undefined;
      });
      const committed = pendingset.length === 0 ? job.commit() : job.submit(pendingset);
      expect(await committed).toMatchObject({ files: '1' });
    },
  );
});
