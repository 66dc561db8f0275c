import { expect, it } from 'vitest';
import { taskRecordKey } from '../../support/observer/index.js';
import type { StepConf, WriteStep } from '../../support/spark/index.js';
import { Gate } from '../spark/gate.js';
import { bindings, both, uploaded, uploads, type Binding } from './bindings.js';
import { driversBucket, parquet, uri, type Stage } from './stage.js';

const write: Omit<WriteStep, 'path'> = {
  do: 'write',
  rows: 60,
  tasks: 2,
  format: 'parquet',
  partition_by: 'p',
};
const ids = Array.from({ length: 60 }, (_, id) => `p=${id % 3}/${id}`).sort();

/**
 * Classes that kill their executor at the step named by `commitbridge.test.fault`. See `CommitterFault` in
 * `java-shim/it`.
 */
const faulty: Record<Binding, StepConf> = {
  protocol: { 'spark.sql.sources.commitProtocolClass': 'io.commitbridge.it.bridge.FaultyCommitProtocol' },
  committers: {
    ...bindings.committers,
    'spark.sql.parquet.output.committer.class': 'io.commitbridge.it.bridge.FaultyParquetOutputCommitter',
  },
};
const kill = { 'commitbridge.test.fault.how': 'kill', 'commitbridge.test.fault.task': '1' };

/** Tests with executors that are killed, are decommissioned, or have no credentials for the store. */
export function executors(stage: () => Stage): void {
  /** Checks that each row exists once, that only one attempt per task is published, and that no upload is open. */
  async function expectWhole(directory: string): Promise<void> {
    expect(await stage().parquetIds(directory)).toEqual(ids);
    expect(await stage().files(directory)).toHaveLength(7);
    await expect.poll(() => stage().openUploads(directory)).toBe(0);
  }

  it.each(both)('%s: each row is written once if an executor is killed while it writes', async (binding) => {
    const directory = `${binding}/killed-writing`;
    const since = stage().observer.lastSeq;
    // Each task writes 19 MiB, so its first 8 MiB part is sent before the task is killed halfway through.
    const large = { format: 'csv', rows: 600, tasks: 2, value_bytes: 64 * 1024 } as const;
    const path = uri(directory);
    const fault = { task: 1, how: 'kill' } as const;
    await stage().run({ do: 'write', ...large, path, fault, conf: bindings[binding] });

    const opened = stage().observer.counts({ kind: 'initiate' }, since).initiate;
    expect(opened, 'files of attempts that died').toBeGreaterThan(2);
    expect(await stage().files(directory)).toHaveLength(3);
    const read = await stage().run({ do: 'read', ...large, path });
    expect(read).toMatchObject({ rows: 600, distinct_ids: 600, wrong_values: 0 });
    await expect.poll(() => stage().openUploads(directory)).toBe(0);
  });

  it('data-plane=stream sends parts through the daemon and uses no signed URL', async () => {
    const since = stage().observer.lastSeq;
    const large = {
      format: 'csv',
      rows: 300,
      tasks: 2,
      value_bytes: 64 * 1024,
      path: uri('streamed'),
    } as const;
    await stage().run({ do: 'write', ...large, conf: { 'commitbridge.data-plane': 'stream' } });

    const parts = stage().observer.select({ kind: 'part', key: /^streamed\/part-/ }, since);
    expect(parts.map(({ target }) => target.includes('X-Amz-Signature'))).toEqual([
      false,
      false,
      false,
      false,
    ]);
    const read = await stage().run({ do: 'read', ...large });
    expect(read).toMatchObject({ rows: 300, distinct_ids: 300, wrong_values: 0 });
  });

  it.each(both)(
    '%s: each row is written once if the executors are killed during commitTask',
    async (binding) => {
      const directory = `${binding}/killed-in-commit`;
      const spark = stage().spark;
      const gate = new Gate(stage().observer, { kind: 'put', key: taskRecordKey });
      const written = stage().run({ ...write, path: uri(directory), conf: uploads[binding] });
      await Promise.race([gate.reached, written]);
      const pids = await spark.executorPids();
      for (const pid of pids) spark.killExecutor(pid);
      gate.open(); // the records of the dead attempts still reach the store
      await written;

      expect(pids.length).toBeGreaterThan(0);
      expect((await spark.executorPids()).filter((pid) => pids.includes(pid))).toEqual([]);
      await expectWhole(directory);
    },
  );

  it.each(both)('%s: each row is written once if an executor is killed after commitTask', async (binding) => {
    const directory = `${binding}/killed-after-commit`;
    const since = stage().observer.lastSeq;
    const conf = { ...faulty[binding], ...uploaded, ...kill, 'commitbridge.test.fault': 'after-commit' };
    await stage().run({ ...write, path: uri(directory), conf });

    await expectWhole(directory);
    expect(stage().observer.select({ kind: 'put', key: taskRecordKey }, since).length).toBeGreaterThan(2);
  });

  it.each(both)(
    '%s: each row is written once if an executor is decommissioned while it writes',
    async (binding) => {
      const directory = `${binding}/decommissioned`;
      const { spark } = stage();
      const pids = await spark.executorPids();
      const gate = new Gate(stage().observer, { kind: 'part', key: new RegExp(`^${directory}/`) });
      // Use more tasks than the executor has cores, so that another executor has to run the rest.
      const written = stage().run({ ...write, tasks: 4, path: uri(directory), conf: uploads[binding] });
      await Promise.race([gate.reached, written]);
      await stage().run({ do: 'decommission' });
      gate.open();
      await written;

      expect((await spark.executorPids()).filter((pid) => pids.includes(pid))).toEqual([]);
      expect(await stage().parquetIds(directory)).toEqual(ids);
      expect(await stage().files(directory)).toHaveLength(13);
      await expect.poll(() => stage().openUploads(directory)).toBe(0);
    },
  );

  it.each(both)('%s: executors can write without credentials for the store', async (binding) => {
    const path = `s3a://${driversBucket}/${binding}`;
    const conf = bindings[binding];
    for (const format of ['parquet', 'orc', 'csv', 'json'] as const) {
      await stage().run({ ...write, format, path: `${path}/${format}`, conf });
      expect(await stage().files(`${binding}/${format}`, driversBucket)).toHaveLength(7);
    }
    // A read must fail, which proves that the executors really have no credentials.
    const schema = 'id long, value string, p long';
    const read = { do: 'load', path: `${path}/csv`, format: 'csv', schema } as const;
    expect(await stage().fails(read)).toMatch(/credentials/i);
  });

  it('the application still runs queries after its executors were killed', async () => {
    expect(await stage().sql(`select count(*) from ${parquet('protocol/killed-in-commit')}`)).toEqual([
      '[60]',
    ]);
  });
}
