import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import {
  closeAllDaemons,
  expectError,
  startMemoryDaemon,
  TestJob,
  type MemoryDaemon,
} from '../../support/memory-daemon/index.js';

const options = { taskRecords: 'TASK_RECORDS_STORE' } as const;

let daemon: MemoryDaemon;
let job: TestJob;
beforeEach(async () => {
  daemon = await startMemoryDaemon();
  job = new TestJob(daemon.client, daemon.memory);
  await job.setup(options);
});
afterEach(closeAllDaemons);

async function expectEnd(visible: Record<string, string>): Promise<void> {
  await daemon.idle();
  expect(job.visible()).toEqual(visible);
  expect(job.openUploads()).toEqual([]);
  expect(job.recordsLeft()).toEqual([]);
}

describe('files closed with CloseFile', () => {
  it('files closed with CloseFile are committed even if CommitTask comes from another process and omits them', async () => {
    const attempt = job.attempt(0);
    await attempt.closeFile(await attempt.write('a', 'a'));
    await attempt.closeFile(await attempt.write('b', 'bb'));
    const committer = job.attempt(0, 0, attempt.id);
    await committer.write('c', 'ccc');
    expect(await committer.commit()).toMatchObject({ files: '3', bytes: '6' });
    expect(await committer.commit()).toMatchObject({ files: '3', bytes: '6' });
    await job.commit();
    await expectEnd({ a: 'a', b: 'bb', c: 'ccc' });
  });

  it('files closed with CloseFile are committed once if CommitTask also lists them', async () => {
    const attempt = job.attempt(0);
    await attempt.closeFile(await attempt.write('a', 'a'));
    expect(await attempt.commit()).toMatchObject({ files: '1', bytes: '1' });
    await job.commit();
    await expectEnd({ a: 'a' });
  });

  it('closed files are not committed by a different attempt that has the same attempt number', async () => {
    const dead = job.attempt(0, 0, 'attempt_of_a_dead_process');
    await dead.closeFile(await dead.write('dead', 'd'));
    await job.attempt(0, 0, 'attempt_that_commits').commit();
    await job.commit();
    await expectEnd({});
  });

  it('CloseFile can be repeated with the same parts, but not with different parts', async () => {
    const attempt = job.attempt(0);
    const file = await attempt.write('a', 'a');
    await attempt.closeFile(file);
    await attempt.closeFile(file);
    const other = { ...file, parts: [{ ...file.parts![0]!, etag: '"other"' }] };
    await expectError(attempt.closeFile(other), 'ATTEMPT_EXISTS', /different parts/);
    await job.attempt(0, 0, attempt.id).commit();
    await attempt.closeFile(file);
    await job.commit();
    await expectEnd({ a: 'a' });
  });

  it('CloseFile fails and aborts the upload if the attempt was already committed without that file', async () => {
    const attempt = job.attempt(0);
    const file = await attempt.write('late', 'l');
    await job.attempt(0, 0, attempt.id).commit();
    await expectError(attempt.closeFile(file), 'ATTEMPT_EXISTS', /without/);
    expect(job.openUploads()).toEqual([]);
    await job.commit();
    await expectEnd({});
  });

  it('closed files are aborted with their task attempt, even if another process aborts the attempt', async () => {
    const attempt = job.attempt(0);
    const early = await attempt.write('early', 'e');
    const late = await attempt.write('late', 'l');
    await attempt.closeFile(early);
    await job.attempt(0, 0, attempt.id).abort([]);
    expect(job.openUploads()).toEqual(['late']);
    await expectError(attempt.closeFile(late), 'ATTEMPT_ABORTED');
    await expectError(attempt.closeFile(early), 'ATTEMPT_ABORTED');
    expect(job.openUploads()).toEqual([]);
    await job.runTask(0, { kept: 'k' }, 1);
    await job.commit();
    await expectEnd({ kept: 'k' });
  });

  it('closed files can be discarded individually with AbortFile', async () => {
    const attempt = job.attempt(0);
    const dropped = await attempt.write('dropped', 'd');
    await attempt.closeFile(dropped);
    await attempt.closeFile(await attempt.write('kept', 'k'));
    await attempt.abortFile(dropped.pending!);
    await job.attempt(0, 0, attempt.id).commit();
    await job.commit();
    await expectEnd({ kept: 'k' });
  });

  it.each(['commit', 'abort'] as const)(
    'CloseFile fails after the job’s %s and leaves nothing behind',
    async (end) => {
      const attempt = job.attempt(0);
      const file = await attempt.write('late', 'l');
      await job[end]();
      await expectError(attempt.closeFile(file), end === 'commit' ? 'JOB_COMMITTED' : 'JOB_ABORTED');
      await expectEnd({});
    },
  );

  it('CloseFile fails if a later job attempt has superseded the caller’s job attempt', async () => {
    const attempt = job.attempt(0);
    const file = await attempt.write('late', 'l');
    const next = job.nextAttempt();
    await next.setup(options);
    await expectError(attempt.closeFile(file), 'JOB_SUPERSEDED');
    await next.commit();
    await expectEnd({});
  });

  it('CloseFile fails unless the job uses TASK_RECORDS_STORE', async () => {
    const other = new TestJob(daemon.client, daemon.memory);
    await other.setup();
    const attempt = other.attempt(0);
    const file = await attempt.write('a', 'a');
    await expectError(attempt.closeFile(file), 'UNSUPPORTED', /TASK_RECORDS_STORE/);
    await attempt.commit();
  });

  it('CloseFile rejects inline files, files without parts and forged upload handles', async () => {
    const attempt = job.attempt(0);
    const file = await attempt.write('a', 'a');
    await expectError(attempt.closeFile({ ...file, parts: [] }), 'INVALID_PARTS');
    await expectError(
      attempt.closeFile({ ...file, pending: { ...file.pending!, handle: Buffer.alloc(32) } }),
      'FORGED_HANDLE',
    );
    const inline = { uri: `${job.destination}/i`, content: Buffer.from('i'), contentType: '' };
    await expectError(attempt.closeFile({ inline }), 'INVALID_FIELD', /CommitTask/);
    expect(job.recordsLeft()).toEqual([]);
  });
});

it('a CloseFile retry that stalls between its reads does not abort a file that is committed meanwhile', async () => {
  const { opened, open } = gate();
  const publication = gate();
  daemon = await startMemoryDaemon();
  job = new TestJob(daemon.client, daemon.memory);
  await job.setup(options);
  const attempt = job.attempt(0);
  const file = await attempt.write('a', 'a');
  await attempt.closeFile(file);

  const slow = await startMemoryDaemon({ memory: daemon.memory });
  await slow.client.setupTask({ job: job.ref, attempt: attempt.ref });
  let gets = 0;
  slow.faults.watch(({ op }) =>
    op === 'get' && ++gets === 3 ? { hold: 'before', until: opened } : undefined,
  );
  const replay = slow.client.closeFile({ job: job.ref, attempt: attempt.ref, file });
  await slow.faults.reached(() => gets === 3);

  daemon.faults.watch(({ op }) =>
    op === 'complete' ? { hold: 'before', until: publication.opened } : undefined,
  );
  await job.attempt(0, 0, attempt.id).commit();
  const commit = job.commit();
  await daemon.faults.reached(({ op }) => op === 'complete');
  open();
  await replay;
  publication.open();
  expect(await commit).toMatchObject({ files: '1' });
  await slow.idle();
  await expectEnd({ a: 'a' });
});

function gate(): { readonly opened: Promise<void>; open(): void } {
  let open: () => void = () => undefined;
  const opened = new Promise<void>((resolve) => (open = resolve));
  return { opened, open };
}
