// Some servers give an object one ETag in a listing and another in a HEAD (minio/minio#13497).
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { CrashedTable } from '../../support/memory-daemon/crashed-table.js';
import { bucket, closeAllDaemons, type StoreCall } from '../../support/memory-daemon/index.js';
import { append, replace } from '../../support/memory-daemon/shared-table.js';

const isComplete = ({ op }: StoreCall): boolean => op === 'complete';

let table: CrashedTable;
afterEach(closeAllDaemons);

describe.each([true, false])('a listing has other ETags than a HEAD, and conditionalDelete is %s', (has) => {
  beforeEach(async () => {
    table = new CrashedTable();
    const { memory } = table;
    Object.assign(memory.capabilities, { conditionalDelete: has });
    const list = memory.list.bind(memory);
    vi.spyOn(memory, 'list').mockImplementation(async (...args) => {
      const page = await list(...args);
      const objects = page.objects.map((object) => ({ ...object, etag: `listed-${object.etag}` }));
      return { ...page, objects };
    });
    await table.start();
    await table.put('p=1/old', 'p=2/old');
  });

  it('an overwrite deletes the old files', async () => {
    const { job } = await table.shared.job(['p=1/a'], replace);
    expect(await job.commit()).toMatchObject({ changes: { deleted: '2' }, warnings: [] });
    expect(table.shared.names()).toEqual(['p=1/a']);
  });

  it('an overwrite keeps a file that changed after its plan, does not count it, and warns', async () => {
    const ready = await table.shared.job(['p=1/a'], replace);
    const resume = await ready.commitUntil(isComplete);
    await table.memory.put({ bucket, key: 't/p=2/old' }, Buffer.from('newer rows'), {});
    expect(await resume()).toMatchObject({
      changes: { deleted: '1' },
      warnings: [expect.stringMatching(/kept 1 file.*s3:\/\/lake\/t\/p=2\/old/)],
    });
    expect(table.shared.names()).toEqual(['p=1/a', 'p=2/old']);
    const ended = ready.daemon.logs.find(({ message }) => message === 'job ended');
    expect(ended?.fields).toMatchObject({ files_deleted: 1 });
  });

  it.each(['before', 'after'] as const)(
    'a retry deletes them if the listing fails %s its effect',
    async (fail) => {
      const { job, daemon } = await table.shared.job(['p=1/a'], replace);
      daemon.faults.watch(({ op, key }) => (op === 'list' && key === 't/p=2/old' ? { fail } : undefined));
      await expect(job.commit()).rejects.toThrow('fault');
      daemon.faults.watch();
      await job.commit();
      expect(table.shared.names()).toEqual(['p=1/a']);
    },
  );

  it('the success marker of an emptied directory is gone before a new file appears', async () => {
    await table.put('p=1/_SUCCESS');
    await (await table.shared.job(['p=1/a'], replace)).commitUntil(isComplete);
    expect(table.keys('_SUCCESS')).toEqual([]);
  });

  it('a repair rolls back half an overwrite', async () => {
    await table.crash(['p=1/a', 'p=2/b'], replace);
    await table.poll();
    expect(await table.listed()).toEqual(['p=1/old', 'p=2/old']);
  });

  it('a repair finishes a job that overwrites files of the same name', async () => {
    await table.crash(['p=1/old', 'p=2/old'], append);
    await table.poll();
    expect(await table.daemon.app.admin.show('dead')).toMatchObject({ state: 'done' });
  });

  it('a damage record names the old file that remains', async () => {
    await table.crash(['p=1/a', 'p=2/b'], replace);
    await table.remove('p=1/old');
    await table.poll();
    expect(await table.daemon.app.admin.show('dead')).toMatchObject({ oldFiles: ['s3://lake/t/p=2/old'] });
  });

  it('gc removes the state of an ended job', async () => {
    await table.commit(['p=1/a']);
    table.aheadMs = 0;
    await table.gc({ ttlMs: 3_600_000 });
    expect(table.keys('job.json')).toEqual([]);
  });
});
