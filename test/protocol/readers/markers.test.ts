import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { MemoryObjectStore } from '../../../src/adapters/memory/memory-object-store.js';
import {
  bucket,
  closeAllDaemons,
  expectError,
  smallParts,
  startMemoryDaemon,
  TestJob,
} from '../../support/memory-daemon/index.js';
import { append, fail, replace, SharedTable } from '../../support/memory-daemon/shared-table.js';

const partitions = { conflictScope: 'CONFLICT_SCOPE_PARTITIONS' } as const;

let memory: MemoryObjectStore;
let table: SharedTable;
beforeEach(async () => {
  memory = new MemoryObjectStore({ buckets: [bucket], capabilities: smallParts });
  table = new SharedTable(memory, `s3a://${bucket}/t`);
  for (const name of ['_SUCCESS', 'day=1/_SUCCESS', 'day=1/old', 'day=2/_SUCCESS', 'day=2/old'])
    await memory.put({ bucket, key: `t/${name}` }, Buffer.from('old'), {});
});
afterEach(closeAllDaemons);

const markers = (): string[] => memory.objects().flatMap(({ key }) => (key.endsWith('/_SUCCESS') ? key : []));

describe('the marker of a complete table', () => {
  it.each([fail, { ...replace, publishManifest: true }])(
    'stays if a job with %j is refused',
    async (options) => {
      const { job } = await table.job(['day=1/old'], options);
      await expectError(job.commit(), 'DESTINATION_EXISTS');
      expect(job.marker()).toBe('old');
    },
  );

  const blind = { replacesBlindly: true };
  const paths = (...conflictPaths: string[]) =>
    ({ ...replace, conflictScope: 'CONFLICT_SCOPE_PATHS', conflictPaths }) as const;

  it.each([
    ['an append', append, blind],
    ['an overwrite that its commit may refuse', replace, {}],
    ['an overwrite that has read the table', replace, { ...blind, readAge: { millis: 1 } }],
    ['an overwrite with one file', { ...replace, singleFile: true }, blind],
    ['a dynamic overwrite', { ...replace, ...partitions }, blind],
    ['the overwrite of one partition', paths(`s3a://${bucket}/t/day=1`), blind],
  ])('stays if %s fails before its commit', async (_, options, more) => {
    const job = new TestJob((await startMemoryDaemon({ memory })).client, memory, table);
    await job.setup(options, more);
    await job.runTask(0, { 'day=1/a': 'a' });
    expect((await job.client.listFiles({ job: job.ref })).files).not.toContainEqual(
      expect.objectContaining({ path: '_SUCCESS' }),
    );
    await job.abort();
    expect(job.marker()).toBe('old');
  });

  it.each([replace, paths(`s3a://${bucket}/t`)])(
    'goes at the start of a blind overwrite with %j',
    async (options) => {
      const job = new TestJob((await startMemoryDaemon({ memory })).client, memory, table);
      await job.setup(options, blind);
      expect(job.marker()).toBeUndefined();
    },
  );

  it('is gone while a job in mode fail publishes a new partition', async () => {
    const ready = await table.job(['day=3/a', 'day=3/b'], { ...fail, ...partitions });
    const finish = await ready.commitHalf();
    expect(ready.job.marker()).toBeUndefined();
    await finish();
    expect(ready.job.marker()).toContain(ready.job.token);
  });

  it.each([
    ['DESTINATION_EXISTS', { ...fail, ...partitions }, 'day=1/b'],
    ['DUPLICATE_KEY', append, 'day=1/a'],
  ] as const)(
    'is written by an append whose neighbour is then refused with %s',
    async (reason, options, name) => {
      const neighbour = await table.job(['day=1/a'], options);
      await neighbour.job.runTask(1, { [name]: 'second task' });
      const { job } = await table.job(['day=2/a'], append);
      const finish = await neighbour.commitUntil(
        ({ op, key }) => op === 'put' && key.endsWith('/decision.json'),
      );
      await job.commit();
      await expectError(finish(), reason);
      expect(job.marker()).toContain(job.token);
    },
  );
});

describe('the marker in a partition', () => {
  it.each([
    ['an overwrite of partitions', { ...replace, ...partitions }, []],
    ['Spark’s dynamic overwrite', { ...replace, ...partitions, replaceHidden: true }, []],
    ['the removal of the directory', append, ['day=1']],
  ])('is deleted before %s changes that partition', async (_, options, directories) => {
    const ready = await table.job(['day=1/a'], options);
    await ready.daemon.client.addRemovals({ job: ready.job.ref, directories });
    const finish = await ready.commitUntil(({ op }) => op === 'complete');
    expect(markers()).toEqual(['t/day=2/_SUCCESS']);
    await finish();
    expect(markers()).toEqual(['t/_SUCCESS', 't/day=2/_SUCCESS']);
  });

  it.each(['before', 'after'] as const)(
    'stops the publication if its DELETE fails %s taking effect',
    async (when) => {
      const { daemon, job } = await table.job(['day=1/a'], replace);
      daemon.faults.watch(({ op, key }) =>
        op === 'delete' && key === 't/day=1/_SUCCESS' ? { fail: when } : undefined,
      );
      await expectError(job.commit(), 'STORE_UNAVAILABLE');
      expect(table.names()).toEqual(['day=1/old', 'day=2/old']);
      daemon.faults.watch();
      await job.commit();
      expect([table.names(), markers()]).toEqual([['day=1/a'], ['t/_SUCCESS']]);
    },
  );
});

describe('a store that hides a directory without its marker', () => {
  const directories = (): string[] => memory.objects().flatMap(({ key }) => (key.endsWith('/') ? key : []));
  function hideDirectories(): void {
    const head = memory.head.bind(memory);
    memory.head = async (object) => {
      const found = await head(object);
      return found && { ...found, hidesDirectoryIfDeleted: true };
    };
  }

  it('gets a directory marker before _SUCCESS is deleted, also for the table above a partition', async () => {
    hideDirectories();
    const ready = await table.job(['hour=1/a'], append, { below: 'day=1' });
    const finish = await ready.commitUntil(({ op, key }) => op === 'delete' && key.endsWith('/_SUCCESS'));
    expect(directories()).toEqual(['t/', 't/day=1/']);
    await finish();
  });

  it.each(['before', 'after'] as const)('keeps _SUCCESS if that PUT fails %s taking effect', async (when) => {
    hideDirectories();
    const { daemon, job } = await table.job(['day=3/a'], append);
    daemon.faults.watch(({ op, key }) => (op === 'sendPut' && key === 't/' ? { fail: when } : undefined));
    await expectError(job.commit(), 'STORE_UNAVAILABLE');
    expect(job.marker()).toBe('old');
    daemon.faults.watch();
    await job.commit();
    expect(directories()).toEqual(['t/']);
  });

  it('is the only one that gets a directory marker', async () => {
    await (await table.job(['day=3/a'], append)).job.commit();
    expect(directories()).toEqual([]);
  });
});
