import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { CrashedTable } from '../../support/memory-daemon/crashed-table.js';
import { bucket, closeAllDaemons, expectError } from '../../support/memory-daemon/index.js';
import { append, replace } from '../../support/memory-daemon/shared-table.js';

let table: CrashedTable;
beforeEach(async () => void (table = await new CrashedTable().start()));
afterEach(closeAllDaemons);

describe('an append that also rewrites a file, and dies before it does', () => {
  beforeEach(async () => {
    await table.put('_schema.json');
    await table.crash(['a', 'b', 'c', 'd', '_schema.json'], append, 'c');
  });

  it('is rolled back, so its rerun does not double the rows', async () => {
    await table.commit(['w', 'x', 'y', 'z', '_schema.json']);
    expect([table.shared.names(), table.memory.uploads(bucket)]).toEqual([['w', 'x', 'y', 'z'], []]);
  });

  it('keeps its uploads in a dry run of gc, which predicts the rollback', async () => {
    expect((await table.gc({ dryRun: true })).jobs).toMatchObject([{ ending: 'roll-back' }]);
    expect(table.memory.uploads(bucket)).toHaveLength(3);
  });
});

describe('a repeated SetupJob', () => {
  it('does not call a job committed that is rolled back later', async () => {
    const dead = await table.crash(['a', 'b'], append);
    await expectError(dead.setup(append), 'JOB_EXISTS', /may still be finished or rolled back/);
    await table.poll();
    await expectError(dead.setup(append), 'JOB_ABORTED');
  });

  it('calls a job committed once it is published', async () => {
    const dead = await table.crash(['a', 'b'], append, '_SUCCESS');
    await expectError(dead.setup(append), 'JOB_COMMITTED');
  });
});

describe('a listing', () => {
  it('does not name the deleted files of a job that died before its marker', async () => {
    await table.crash(['a', 'b'], append, '_SUCCESS');
    await table.remove('a');
    expect(await table.listed()).toEqual(['b']);
    await table.remove('b');
    expect(await table.listed()).toEqual([]);
  });

  it('warns of the unfinished jobs that it omits', async () => {
    await table.crash(['p=1/a', 'p=1/b'], append);
    const list = (uri: string): Promise<unknown> =>
      table.daemon.client.listCommittedFiles({ directories: [uri] });
    expect(await list(table.uri)).toMatchObject([
      { files: [], warnings: [expect.stringContaining('omits job dead')] },
    ]);
    expect(await list(`${table.uri}/p=2`)).toMatchObject([{ warnings: [] }]);
  });
});

describe('a backup that was taken during a successful commit', () => {
  beforeEach(async () => {
    const dead = await table.crash(['p=1/a', 'p=2/b'], append);
    table.aheadMs = -86_400_000;
    for (const { key, body } of table.memory.objects(bucket))
      await table.memory.put({ bucket: 'backup', key }, body, {});
    await dead.commit();
    table.aheadMs = 0;
    await table.commit(['c'], replace, 'p=2');
    await table.start({ roots: [{ uri: 's3a://backup' }, { uri: `s3a://${bucket}` }] });
  });

  it.each<[string, () => Promise<unknown>]>([
    ['the repair loop', () => table.poll()],
    ['gc', () => table.gc({ ttlMs: -1 })],
    ['jobs repair', () => table.daemon.app.admin.repair('dead', 'by hand')],
    ['jobs abort', () => table.daemon.app.admin.abort('dead', 'by hand', true)],
  ])('does not make %s change the original table', async (_, act) => {
    await act();
    expect(table.shared.names()).toEqual(['p=1/a', 'p=2/c']);
  });

  it('is shown as a copy, blocks nothing, and is refused once the original job is gone', async () => {
    await table.gc({ ttlMs: -1 });
    const { app, client } = table.daemon;
    const jobs = await app.admin.list();
    expect(jobs.map((job) => [job.state, job.table])).toEqual([['copy', undefined]]);
    await expect(app.admin.repair('dead', 'by hand')).rejects.toThrow(/counts as a copy.*formerStaging/);
    const job = { tokens: ['next'], destination: 's3a://backup/t' };
    await client.setupJob({ job, setupId: 'a', options: replace });
    expect(await client.commitJob({ job })).toMatchObject({ warnings: [] });
  });
});
