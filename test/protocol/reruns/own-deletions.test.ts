import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { CrashedTable } from '../../support/memory-daemon/crashed-table.js';
import { bucket, closeAllDaemons, expectError, TestJob } from '../../support/memory-daemon/index.js';
import { fail, replace } from '../../support/memory-daemon/shared-table.js';
import type { JobOptions } from '../../support/memory-daemon/wire.js';

const hour = 3_600_000;
const keyed = { idempotencyKey: 'monday' };
const repeated = { alreadyCommitted: true };

let table: CrashedTable;
beforeEach(async () => void (table = await new CrashedTable().start()));
afterEach(closeAllDaemons);

const newJob = (): TestJob => new TestJob(table.daemon.client, table.memory, { destination: table.uri });
const deleted = (...directories: string[]): object => ({
  ownDeletions: directories.map((name) => ({ directory: `${table.uri}/${name}`, ageMillis: hour })),
});

/** Publishes a day ago, on the store's clock. The deletions of these tests are an hour old. */
async function firstRun(...names: string[]): Promise<void> {
  await table.commit(names, keyed);
  table.aheadMs = 0;
}

async function finish(job: TestJob, name: string): Promise<unknown> {
  await job.runTask(0, { [name]: 'rows' });
  return job.commit();
}

describe("a rerun after its application has deleted the first run's data", () => {
  it.each([
    ['its destination', ''],
    ['each of its partitions', 'day=1'],
  ])('publishes once more if it has deleted %s', async (_name, directory) => {
    await firstRun('day=1/a');
    await table.remove('day=1/a');
    await expectError(newJob().setup(keyed), 'KEY_IN_DOUBT');
    const [rerun, overlapping] = [newJob(), newJob()];
    for (const job of [rerun, overlapping]) await job.setup(keyed, deleted(directory));
    await finish(rerun, 'day=1/b');
    expect(await finish(overlapping, 'day=1/c')).toMatchObject(repeated);
    expect(await newJob().setup(keyed, deleted(directory))).toMatchObject(repeated);
    expect(table.shared.names()).toEqual(['day=1/b']);
  });

  it('publishes although an earlier statement has filled the directory again', async () => {
    await firstRun('a');
    await table.commit(['other'], replace);
    const rerun = newJob();
    await rerun.setup(keyed, deleted(''));
    await finish(rerun, 'b');
    expect(table.shared.names()).toEqual(['b', 'other']);
  });

  it('publishes if a repair has written the receipt long after the publication', async () => {
    await table.crash(['a', 'b'], keyed, '_SUCCESS');
    await table.poll();
    await table.remove('a', 'b');
    const rerun = newJob();
    await rerun.setup(keyed, deleted(''));
    await finish(rerun, 'c');
    expect(table.shared.names()).toEqual(['c']);
  });

  it('leaves the key free if it fails itself', async () => {
    await firstRun('a');
    await table.remove('a');
    const rerun = newJob();
    await rerun.setup(keyed, deleted(''));
    await rerun.abort();
    await table.commit(['b'], keyed);
    expect(table.shared.names()).toEqual(['b']);
  });

  it.each([
    ['before its last file', 'b'],
    ['before its receipt', '_SUCCESS'],
  ])('publishes if the first run died %s', async (_name, before) => {
    await table.crash(['a', 'b'], keyed, before);
    await table.remove('a', 'b');
    const rerun = newJob();
    await rerun.setup(keyed, deleted(''));
    await finish(rerun, 'c');
    expect(table.shared.names()).toEqual(['c']);
  });

  it('restores only a deleted partition, again after each deletion', async () => {
    await firstRun('day=1/a', 'day=2/a');
    const keptDirectories = [expect.stringMatching(/\/t\/day=2$/)];
    for (const [old, name] of [
      ['day=1/a', 'day=1/b'],
      ['day=1/b', 'day=1/c'],
    ] as const) {
      await table.remove(old);
      const rerun = newJob();
      expect(await rerun.setup(keyed, deleted('day=1'))).toMatchObject({ keptDirectories });
      await finish(rerun, name);
      expect(await newJob().setup(keyed, deleted('day=1'))).toMatchObject(repeated);
      expect(await newJob().setup(keyed)).toMatchObject(repeated);
      expect(table.shared.names()).toEqual([name, 'day=2/a']);
      table.aheadMs += 24 * hour;
    }
  });

  it.each<[string, string[], JobOptions]>([
    ['someone else has removed another partition', ['day=1/a', 'day=2/a'], {}],
    ['it would replace the remaining partition', ['day=1/a'], replace],
    ['it would conflict with the remaining partition', ['day=1/a'], fail],
  ])('is in doubt if %s', async (_name, removed, options) => {
    await firstRun('day=1/a', 'day=2/a');
    await table.remove(...removed);
    const whole = { ...options, ...keyed, conflictScope: 'CONFLICT_SCOPE_DESTINATION' } as const;
    await expectError(newJob().setup(whole, deleted('day=1')), 'KEY_IN_DOUBT');
  });

  it.each(['before', 'after'] as const)(
    'publishes in a retry if the DELETE of the receipt fails %s its effect',
    async (when) => {
      await firstRun('a');
      await table.remove('a');
      const rerun = newJob();
      table.daemon.faults.watch(({ op, key }) =>
        op.startsWith('delete') && key.includes('.used-keys/') ? { fail: when } : undefined,
      );
      await expectError(rerun.setup(keyed, deleted('')), 'STORE_UNAVAILABLE');
      table.daemon.faults.watch();
      await rerun.setup(keyed, deleted(''));
      await finish(rerun, 'b');
      expect(table.shared.names()).toEqual(['b']);
    },
  );
});

describe('a rerun after its application has filled a deleted directory again', () => {
  const refilled = (name: string, refill: object): object => ({
    ownDeletions: [{ directory: `${table.uri}/${name}`, ageMillis: hour, ...refill }],
  });
  const inDoubt = /emptied .* and filled it again.* skip this write.*forget-key/;

  it.each<[string, string, (ageMs: number) => object]>([
    ['rows', '', (ageMs) => ({ refillAgeMillis: ageMs })],
    ['files', 'day=1', (ageMs) => ({ refillModifiedMillis: Date.now() - ageMs })],
  ])(
    'is in doubt if the %s are newer than the first run, and else publishes',
    async (_name, name, refill) => {
      await firstRun('day=1/a');
      await table.commit(['day=1/copy'], replace);
      await expectError(newJob().setup(keyed, refilled(name, refill(0))), 'KEY_IN_DOUBT', inDoubt);
      expect(await newJob().setup(keyed)).toMatchObject(repeated);
      const rerun = newJob();
      expect(await rerun.setup(keyed, refilled(name, refill(48 * hour)))).toMatchObject({ keyWasUsed: true });
      await finish(rerun, 'day=1/b');
      expect(table.shared.names()).toEqual(['day=1/b', 'day=1/copy']);
    },
  );

  it('is in doubt if the rows of a table may be in other partitions now', async () => {
    await firstRun('day=1/a');
    await table.commit(['month=1/copy'], replace);
    await expectError(newJob().setup(keyed, refilled('', { refillAgeMillis: 0 })), 'KEY_IN_DOUBT', inDoubt);
  });

  it.each(['', 'day=1'])('publishes if the directory "%s" has no data after all', async (name) => {
    await firstRun('day=1/a');
    await table.remove('day=1/a');
    const rerun = newJob();
    await rerun.setup(keyed, refilled(name, { refillAgeMillis: 0 }));
    await finish(rerun, 'day=1/b');
    expect(table.shared.names()).toEqual(['day=1/b']);
  });

  it('publishes if its key is new', async () => {
    await table.commit(['copy'], replace);
    const answer = await newJob().setup(keyed, refilled('', { refillAgeMillis: 0 }));
    expect(answer).toMatchObject({ keyWasUsed: false, alreadyCommitted: false });
  });
});

describe('a rerun whose application has examined the deleted directory', () => {
  const report = (name: string, facts: object): object => ({
    ownDeletions: [{ directory: `${table.uri}/${name}`, ageMillis: hour, ...facts }],
  });
  const unkeyed = { hasUnkeyedRefill: true };

  /** Publishes two partitions after deleting statements, and then replaces the files of the first. */
  async function refillAfter(statements: string[] | undefined): Promise<void> {
    const job = newJob();
    const directories = statements?.map((name) => `${table.uri}/${name}`);
    await job.setup(keyed, directories && { deletingStatements: { directories } });
    await job.runTask(0, { 'day=1/a': 'rows', 'day=2/a': 'rows' });
    await job.commit();
    await table.remove('day=1/a');
    await table.commit(['day=1/base']);
    table.aheadMs = 0;
  }

  it.each<[string, string[] | undefined, string]>([
    ['a deletion of the table', [''], 'day=1'],
    ['a deletion of that partition', ['day=1'], 'day=1'],
    ['a deletion of each partition', ['day=1', 'day=2'], ''],
    ['statements that its client has not reported', undefined, 'day=1'],
  ])(
    'publishes and warns after a write without a key, if the first run followed %s',
    async (_name, first, name) => {
      await refillAfter(first);
      expect(await newJob().setup(keyed, report(name, unkeyed))).toMatchObject({
        alreadyCommitted: false,
        warnings: [expect.stringMatching(/publishes again.*now appear twice/)],
      });
    },
  );

  it.each<[string, string[], string]>([
    ['no deletion', [], 'day=1'],
    ['the deletion of another partition', ['day=2', 'day=10'], 'day=1'],
    ['the deletion of only a part of its directories', ['day=1'], ''],
  ])('is in doubt after a write without a key, if the first run followed %s', async (_name, first, name) => {
    await refillAfter(first);
    const message = /had not followed a deletion.*own-deletions=false.*forget-key/;
    await expectError(newJob().setup(keyed, report(name, unkeyed)), 'KEY_IN_DOUBT', message);
    expect(await newJob().setup(keyed)).toMatchObject(repeated);
  });

  it('is in doubt if the directory has files of another program', async () => {
    await refillAfter(['']);
    const rerun = newJob().setup(keyed, report('day=1', { hasOtherFiles: true }));
    await expectError(rerun, 'KEY_IN_DOUBT', /has not written there/);
  });

  it.each([
    ['has data again', 'day=1', [], 1],
    ['is still empty', 'day=1', ['day=1/base'], 0],
    ['has data again, in other partitions than the first run had', '', ['day=1/base', 'day=2/a'], 1],
    ['is a table that is still empty', '', ['day=1/base', 'day=2/a', 'month=1/base'], 0],
  ])('warns only of a directory with data, if the emptied one %s', async (_name, name, removed, count) => {
    await refillAfter([]);
    await table.commit(['month=1/base']);
    await table.remove(...removed);
    table.aheadMs = 0;
    expect(await newJob().setup(keyed, report(name, {}))).toMatchObject({
      alreadyCommitted: false,
      warnings: Array<unknown>(count).fill(expect.stringMatching(/publishes again.*now appear twice/)),
    });
  });

  it('publishes into an empty directory whatever the report says, and names the deletion of another session', async () => {
    await refillAfter([]);
    await table.remove('day=1/base');
    const facts = { ...unkeyed, hasOtherFiles: true, byOtherSession: true };
    expect(await newJob().setup(keyed, report('day=1', facts))).toMatchObject({
      alreadyCommitted: false,
      warnings: [expect.stringMatching(/another session .* has emptied \S+\/t\/day=1\./)],
    });
  });
});

describe('a deletion frees no key', () => {
  it('if it is older than the first run', async () => {
    table.aheadMs = 0;
    await table.commit(['a'], keyed);
    expect(await newJob().setup(keyed, deleted(''))).toMatchObject(repeated);
    await table.remove('a');
    await expectError(newJob().setup(keyed, deleted('')), 'KEY_IN_DOUBT');
  });

  it('if it is in another partition, table, bucket or store', async () => {
    await firstRun('day=10/a');
    const directories = [`${table.uri}/day=1`, `${table.uri}2`, `s3a://${bucket}2/t`, `oss://${bucket}/t`];
    const ownDeletions = directories.map((directory) => ({ directory, ageMillis: hour }));
    expect(await newJob().setup(keyed, { ownDeletions })).toMatchObject(repeated);
  });

  it.each([
    { directory: 't', ageMillis: 0 },
    { directory: `s3a://${bucket}/t`, ageMillis: -1 },
    { directory: `s3a://${bucket}/t`, ageMillis: 0, refillAgeMillis: -1 },
  ])('if it is invalid: %o', async (deletion) => {
    await expectError(newJob().setup(keyed, { ownDeletions: [deletion] }), 'INVALID_FIELD', /own_deletions/);
  });
});
