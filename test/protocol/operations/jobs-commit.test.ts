import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { commitReply } from '../../support/commit-reply.js';
import {
  bucket,
  closeAllDaemons,
  dieInPublication,
  expectEnd,
  expectError,
  startMemoryDaemon,
  TestJob,
  type MemoryDaemon,
} from '../../support/memory-daemon/index.js';

let daemon: MemoryDaemon;
let first: TestJob;
beforeEach(async () => {
  daemon = await startMemoryDaemon();
  first = new TestJob(daemon.client, daemon.memory, { jobAttempt: 1 });
});
afterEach(closeAllDaemons);

describe('jobs commit of a job that was not decided', () => {
  const commitByHand = () => daemon.app.admin.commit(first.token);
  const message = /committed manually at .*\(tasks: 1, files: 1\): check the destination/;

  async function committedInPart() {
    await first.setup();
    const attempt = await first.runTask(0, { a: 'a' });
    const changes = { added: 1, replaced: 0, deleted: 0 };
    expect(await commitByHand()).toEqual({ files: 1, bytes: 1, tasks: 1, changes, warnings: [] });
    return attempt;
  }

  it('a later job attempt does not take over a commit made with `jobs commit`', async () => {
    await committedInPart();
    const third = first.nextAttempt(2);
    expect(await third.abort({ scope: 'ABORT_SCOPE_EARLIER_ATTEMPTS' })).toEqual({ published: true });
    await expectError(third.setup(), 'JOB_COMMITTED', message);
    expect(await daemon.app.admin.list()).toMatchObject([{ state: 'done', jobAttempt: 1 }]);
    expect(await daemon.app.admin.show(first.token)).toMatchObject({ state: 'done', byHand: true, tasks: 1 });
    await expectEnd(daemon, first, { a: 'a' });
  });

  it('a restarted driver with the same job token is told that an operator committed the job', async () => {
    await committedInPart();
    await expectError(first.through(daemon.client, { setupId: 'another' }).setup(), 'JOB_COMMITTED', message);
  });

  it('after `jobs commit`, the driver’s CommitJob fails unless it names exactly the published attempts', async () => {
    const attempt = await committedInPart();
    await expectError(first.commit(), 'JOB_COMMITTED', message);
    await expectError(first.commit([attempt, first.attempt(1)]), 'JOB_COMMITTED');
    await expectError(first.commit([]), 'JOB_COMMITTED');
    await expectError(first.commit([first.attempt(0, 0, 'another-run')]), 'JOB_COMMITTED');
    expect(await first.commit([attempt])).toEqual(commitReply({ files: 1, bytes: 1, tasks: 1 }));
    expect(await commitByHand()).toMatchObject({ files: 1 });
    expect(await first.abort()).toEqual({ published: true });
    await expectEnd(daemon, first, { a: 'a' });
  });

  it('the driver’s CommitJob finishes an interrupted `jobs commit` before failing, so AbortJob rolls nothing back', async () => {
    await first.setup();
    await first.runTask(0, { a: 'a', b: 'b', c: 'c' });
    await dieInPublication(daemon, (doomed) => doomed.app.admin.commit(first.token));
    await expectError(first.commit(), 'JOB_COMMITTED');
    expect(await first.abort()).toEqual({ published: true });
    await expectEnd(daemon, first, { a: 'a', b: 'b', c: 'c' });
  });

  it('a half-published `jobs commit` can be rolled back, and the next job attempt then starts from scratch', async () => {
    await first.setup();
    await first.runTask(0, { a: 'a', b: 'b', c: 'c' });
    await dieInPublication(daemon, (doomed) => doomed.app.admin.commit(first.token));
    const second = first.nextAttempt();
    await expectError(second.setup(), 'JOB_COMMITTED', /run the job again with another token/);
    expect(await second.abort({ scope: 'ABORT_SCOPE_EARLIER_ATTEMPTS' })).toEqual({ published: false });
    expect(first.visible()).toEqual({});
    await second.setup();
    await second.runTask(0, { a: 'second' });
    await second.commit();
    await expectEnd(daemon, second, { a: 'second' });
  });

  it('a `jobs commit` that overwrites objects cannot be rolled back, and the error suggests finishing it', async () => {
    await daemon.memory.put(
      { bucket, key: `${first.destination.replace(`s3a://${bucket}/`, '')}/b` },
      Buffer.from('old'),
      {},
    );
    await first.setup();
    await first.runTask(0, { a: 'a', b: 'b', c: 'c' });
    await dieInPublication(daemon, (doomed) => doomed.app.admin.commit(first.token));
    await expectError(first.nextAttempt().setup(), 'JOB_COMMITTED', /run the job again with another token/);
    await expectError(first.abort(), 'OVERWROTE_OBJECTS', /jobs repair/);
    await commitByHand();
    await expectEnd(daemon, first, { a: 'a', b: 'b', c: 'c' });
  });

  it('`jobs commit` does not affect the driver if the driver had already decided to commit', async () => {
    await first.setup();
    await first.runTask(0, { a: 'a', b: 'b', c: 'c' });
    await dieInPublication(daemon, (doomed) => first.through(doomed.client).commit());
    expect(await commitByHand()).toMatchObject({ files: 3 });
    await first.nextAttempt().setup();
    expect(await first.commit()).toMatchObject({ files: '3' });
    expect(await first.nextAttempt().commit()).toMatchObject({ files: '3' });
    await expectEnd(daemon, first, { a: 'a', b: 'b', c: 'c' });
  });
});

it('a stalled CommitJob succeeds if another call has already published the same task attempts and cleaned up', async () => {
  await first.setup();
  const attempt = await first.runTask(0, { a: 'a' });
  const slow = await startMemoryDaemon({ memory: daemon.memory });
  let goOn = (): void => undefined;
  const until = new Promise<void>((resolve) => (goOn = resolve));
  const isListing = ({ op, key }: { op: string; key: string }) => op === 'list' && key.includes('/tasks');
  slow.faults.watch((request) => (isListing(request) ? { hold: 'before', until } : undefined));
  const late = first.through(slow.client).commit([attempt]);
  await slow.faults.reached(isListing);
  await first.commit([attempt]);
  await daemon.idle();
  goOn();
  expect(await late).toEqual(commitReply({ files: 1, bytes: 1, tasks: 1 }));
});
