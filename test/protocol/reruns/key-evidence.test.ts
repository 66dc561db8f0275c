import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { forgetKey } from '../../../src/app/operator/forget-key.js';
import { parseUri } from '../../../src/core/uri.js';
import { CrashedTable } from '../../support/memory-daemon/crashed-table.js';
import { bucket, closeAllDaemons, expectError, TestJob } from '../../support/memory-daemon/index.js';
import { append, fail, replace } from '../../support/memory-daemon/shared-table.js';
import type { JobOptions } from '../../support/memory-daemon/wire.js';

const keyed = { idempotencyKey: 'monday' };
const repeated = { alreadyCommitted: true };

let table: CrashedTable;
beforeEach(async () => void (table = await new CrashedTable().start()));
afterEach(closeAllDaemons);

const newJob = (): TestJob => new TestJob(table.daemon.client, table.memory, { destination: table.uri });

async function run(
  files: Record<string, string>,
  options: JobOptions = {},
  writeName = '',
): Promise<unknown> {
  const job = newJob();
  await job.setup({ ...keyed, ...options }, { writeName });
  await job.runTask(0, files);
  return job.commit();
}

describe('a repeated run', () => {
  it('names a deleted partition, and warns of the rows in the others', async () => {
    await table.commit(['day=1/a', 'day=2/a'], keyed);
    await table.remove('day=2/a');
    const message =
      /t\/day=2 has no data.*1 of 2.*appear twice.*`commitbridge jobs forget-key monday s3:\S+\/t`/;
    await expectError(newJob().setup(keyed), 'KEY_IN_DOUBT', message);
  });

  it('fails in a rebuilt table that has only other days', async () => {
    await table.commit(['day=2/a'], keyed);
    await table.remove('day=2/a');
    await table.commit(['day=1/a', 'day=20/a'], { idempotencyKey: 'reload' });
    await expectError(newJob().setup(keyed), 'KEY_IN_DOUBT', /must be written, run `/);
  });

  it('does not take markers, empty files or subdirectories for its data', async () => {
    await table.commit(['a'], keyed);
    await table.put('_metadata', '.a.crc', 'day=1/b');
    await table.memory.put({ bucket, key: 't/a' }, new Uint8Array(), {});
    await expectError(newJob().setup(keyed), 'KEY_IN_DOUBT');
  });

  it('succeeds after a compaction, and after the loss of other partitions', async () => {
    await table.put('day=1/old');
    await table.commit(['day=2/a', 'day=2/b'], keyed);
    await table.commit(['day=2/ab'], replace);
    expect(await newJob().setup(keyed)).toMatchObject(repeated);
  });

  it('checks a partition outside the destination', async () => {
    await run({ [`s3a://${bucket}/elsewhere/a`]: 'a' }, { allowOtherLocations: true });
    expect(await newJob().setup(keyed)).toMatchObject(repeated);
    await table.memory.deleteMany(bucket, ['elsewhere/a']);
    await expectError(newJob().setup(keyed), 'KEY_IN_DOUBT', /elsewhere has no data/);
  });

  it.each(['before', 'after'] as const)('fails if a listing fails %s its effect', async (when) => {
    await table.commit(['day=1/a'], keyed);
    table.daemon.faults.watch(({ op, key }) =>
      op === 'list' && key === 't/day=1/' ? { fail: when } : undefined,
    );
    await expectError(newJob().setup(keyed), 'STORE_UNAVAILABLE');
  });

  it('is refused if it names another write than the first run, at its setup and at its commit', async () => {
    const overlapping = newJob();
    await overlapping.setup(keyed, { writeName: 'batch 1' });
    await run({ a: 'a' }, append, 'batch 0');
    await expectError(overlapping.commit(), 'KEY_IN_DOUBT', /"batch 0".*"batch 1".*Set a new key/);
    await expectError(newJob().setup(keyed, { writeName: 'batch 1' }), 'KEY_IN_DOUBT');
    for (const name of ['batch 0', '']) expect(await run({ b: 'b' }, append, name)).toMatchObject(repeated);
  });
});

describe('late input', () => {
  it.each([
    [{}, append],
    [{}, replace],
    [{}, fail],
    [{ empty: '' }, append],
  ])('is published after a run with the files %j in %j', async (files, mode) => {
    await run({}, mode);
    await run(files, mode);
    await run({ a: 'a' }, mode);
    expect(await run({ b: 'b' }, mode)).toMatchObject(repeated);
    expect(table.shared.names()).toEqual(['a', ...Object.keys(files)]);
  });

  it('is refused after an empty overwrite, which itself happens only once', async () => {
    await table.put('old');
    await run({}, replace);
    await table.put('later');
    expect(await run({}, replace)).toMatchObject(repeated);
    await expectError(run({ a: 'a' }, replace), 'KEY_IN_DOUBT', /wrote no data.*forget-key/);
    expect(table.shared.names()).toEqual(['later']);
  });

  it.each([
    ['an empty overwrite', () => run({}, replace)],
    ['an overwrite with an empty file', () => run({ empty: '' }, replace)],
    ['an overwrite without rows', () => runWithoutRows(replace)],
    ['an empty run in the mode fail', () => run({}, fail)],
  ])('is published after %s of a new table, whose rerun keeps later appends', async (_name, runEmpty) => {
    await runEmpty();
    await table.commit(['later']);
    expect(await runEmpty()).toMatchObject(repeated);
    expect(await run({ '_log.txt': 'no input' }, replace)).toMatchObject(repeated);
    expect(table.shared.names()).toContain('later');
    await run({ a: 'a' }, replace);
    expect(await runEmpty()).toMatchObject(repeated);
    expect(table.shared.names()).toEqual(['a']);
  });

  it('may be empty again after its key is freed', async () => {
    await run({}, replace);
    await table.commit(['later']);
    const destination = parseUri(table.uri, 'destination');
    expect(await forgetKey(table.daemon.app.context, 'monday', destination)).toMatchObject({
      forgotten: true,
    });
    await run({}, replace);
    expect(table.shared.names()).toEqual([]);
  });

  async function runWithoutRows(options: JobOptions): Promise<unknown> {
    const job = newJob();
    await job.setup({ ...keyed, ...options });
    await job.runTask(0, { schema: 'id' });
    return job.client.commitJob({ job: job.ref, hasNoRows: true });
  }

  it('is published after an append of a file without rows', async () => {
    await runWithoutRows(append);
    await run({ a: 'a' });
    expect(table.shared.names()).toEqual(['a', 'schema']);
  });

  it('is refused after a file without rows in the mode fail, whose rerun succeeds', async () => {
    await runWithoutRows(fail);
    expect(await runWithoutRows(fail)).toMatchObject(repeated);
    await expectError(run({ a: 'a' }, fail), 'KEY_IN_DOUBT', /wrote no data/);
  });

  it('is refused after a run that wrote only metadata', async () => {
    await run({ _common_metadata: 'schema', '_manifest.json': '[]' });
    await expectError(run({ a: 'a' }), 'KEY_IN_DOUBT', /wrote no data/);
  });

  it('is refused after an empty file in the mode fail, whose rerun succeeds', async () => {
    await run({ empty: '' }, fail);
    expect(await run({ empty: '' }, fail)).toMatchObject(repeated);
    await expectError(run({ a: 'a' }, fail), 'KEY_IN_DOUBT');
  });
});

describe('a dead run', () => {
  const names = ['day=1/a', 'day=1/b'];

  it.each(['day=1/b', '_SUCCESS'])(
    'that died before %s frees its key if its partition is deleted',
    async (before) => {
      await table.put(...names, 'day=2/other');
      const options = { ...keyed, ...replace, conflictScope: 'CONFLICT_SCOPE_PARTITIONS' } as const;
      await table.crash(names, options, before);
      await table.remove(...names);
      await table.commit(names, options);
      expect(await table.listed()).toEqual([...names, 'day=2/other']);
    },
  );

  it.each([
    [['day=1/compacted'], 2],
    [[], 0],
  ])('that appended under old names and is replaced by %j has %i receipts', async (others, receipts) => {
    await table.put(...names);
    await table.crash(names, keyed, 'day=1/b');
    await table.remove(...names);
    await table.put(...others);
    await table.daemon.app.admin.repair('dead', 'test');
    expect(table.keys('.used-keys/')).toHaveLength(receipts);
  });

  it('keeps its key if another program may have compacted its published files', async () => {
    await table.crash(names, keyed, '_SUCCESS');
    await table.put('day=1/ab');
    await table.remove(...names);
    await expectError(newJob().setup(keyed), 'KEY_IN_DOUBT');
  });
});
