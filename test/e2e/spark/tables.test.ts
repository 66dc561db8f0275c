import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { freePort } from '../../support/servers/index.js';
import type { WriteStep } from '../../support/spark/index.js';
import { recommended } from '../spark-matrix/bindings.js';
import { Gate } from './gate.js';
import { Daemon } from '../../support/daemon/daemon.js';
import { bucket, root, Stage } from './stage.js';

const uuid = '[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}';

/** Returns the file names that Spark uses for one write, with a placeholder for the write's UUID. */
function sparkNames(tasks: number, partitions: number, extension: string): string[] {
  const names: string[] = [];
  for (let p = 0; p < partitions; p++) {
    for (let task = 0; task < tasks; task++) {
      names.push(`p=${p}/part-${String(task).padStart(5, '0')}-UUID.c000.${extension}`);
    }
  }
  return names;
}

/** Groups file paths by the UUID of their write, and replaces that UUID with a placeholder. */
function byWrite(paths: string[]): Map<string, string[]> {
  const writes = new Map<string, string[]>();
  for (const path of paths) {
    const id = new RegExp(uuid).exec(path)?.[0] ?? 'none';
    writes.set(id, [...(writes.get(id) ?? []), path.replace(id, 'UUID')]);
  }
  return writes;
}

describe('stock Spark in three JVMs writes through the daemon', () => {
  let stage: Stage;
  beforeAll(async () => {
    stage = await Stage.start({ binding: recommended });
  });
  afterAll(async () => {
    await stage.stop();
  });

  it.each([
    ['parquet', 'snappy.parquet'],
    ['csv', 'csv'],
  ] as const)(
    'Spark appends to and overwrites a partitioned %s table, with no new file visible before the commit',
    async (format, extension) => {
      const table = `tables/${format}`;
      const names = sparkNames(2, 3, extension);
      /** Runs a write, and lists the table after all tasks have committed but before any upload is completed. */
      const writeAndList = async (step: {
        first: number;
        rows: number;
        mode: 'append' | 'overwrite';
      }): Promise<string[]> => {
        const gate = new Gate(stage.observer, { kind: 'complete' });
        const written = stage.writeSuccessfully(table, { format, ...step });
        await Promise.race([gate.reached, written]);
        expect(
          (await stage.openUploads(table)).map((path) => path.replace(new RegExp(uuid), 'UUID')),
        ).toEqual(names);
        const seen = await stage.visible(table);
        gate.open();
        await written;
        return seen;
      };

      expect(await writeAndList({ first: 0, rows: 600, mode: 'append' })).toEqual([]);
      const first = await stage.visible(table);
      expect(first).toContain('_SUCCESS');
      const files = first.filter((path) => path !== '_SUCCESS');
      expect([...byWrite(files).values()]).toEqual([names]);
      await stage.expectRows(table, { format }, { first: 0, rows: 600 });

      // the old marker is already deleted
      expect(await writeAndList({ first: 600, rows: 300, mode: 'append' })).toEqual(files);
      const old = (await stage.visible(table)).filter((path) => path !== '_SUCCESS');
      const both = byWrite(old);
      expect([...both.values()]).toEqual([names, names]);
      await stage.expectRows(table, { format }, { first: 0, rows: 900 });

      expect(await writeAndList({ first: 5_000, rows: 100, mode: 'overwrite' })).toEqual(old);
      const replaced = byWrite((await stage.visible(table)).filter((path) => path !== '_SUCCESS'));
      expect([...replaced.values()]).toEqual([names]);
      for (const id of replaced.keys()) expect(both.has(id)).toBe(false);
      await stage.expectRows(table, { format }, { first: 5_000, rows: 100 });

      await stage.expectNothingLeft();
      expect(stage.observer.counts()).not.toHaveProperty('copy');
    },
  );

  /** Runs a job that must fail, and returns Spark's error message. */
  async function refused(step: WriteStep): Promise<string> {
    const since = stage.observer.lastSeq;
    // A job that retried the refusal would hang.
    const conf = { ...step.conf, 'commitbridge.rpc.retry-timeout': '1h' };
    const { ok, error = '' } = await stage.spark.step({ ...step, conf });

    expect(ok).toBe(false);
    expect(stage.observer.counts({ kind: ['initiate', 'part', 'copy'] }, since)).toEqual({});
    return error;
  }
  const write = { do: 'write', format: 'parquet', rows: 600, tasks: 2 } as const;

  it('the job fails within seconds and names the setting to fix if no daemon listens at the endpoint', async () => {
    const endpoint = `127.0.0.1:${await freePort()}`;
    const error = await refused({
      ...write,
      path: `${root}/no-daemon`,
      conf: { 'commitbridge.endpoints': endpoint },
    });

    expect(error).toContain(`No Commitbridge daemon answers GetServerInfo at ${endpoint}`);
    expect(error).toContain("set commitbridge.endpoints to the daemon's address");
  });

  it('the job fails and names the missing setting if no daemon endpoint is configured', async () => {
    const error = await refused({
      ...write,
      path: `${root}/no-endpoint`,
      conf: { 'commitbridge.endpoints': '' },
    });

    expect(error).toContain('commitbridge.endpoints');
  });

  it('the job fails with the daemon’s error message if the destination is outside the configured roots', async () => {
    const error = await refused({ ...write, path: `s3a://${bucket}/elsewhere/table` });

    expect(error).toContain(
      "s3://spark/elsewhere/table is not inside any configured root: add one to `roots` in the daemon's configuration",
    );
    expect(await stage.reader.listObjects('elsewhere')).toEqual([]);
  });

  it.each([
    [
      'wrong credentials',
      bucket,
      'no-such-secret',
      /the store of .+ denied access: .+ check stores\.\*\.credentials/,
    ],
    [
      'a missing bucket',
      'no-such-bucket',
      undefined,
      /the bucket of .+ does not exist: .+ check roots\[\]\.uri/,
    ],
  ])('the job fails with the daemon’s error message for %s', async (_name, inBucket, secretKey, message) => {
    const store = { ...stage.access, ...(secretKey === undefined ? {} : { secretKey }) };
    const daemon = await Daemon.startOnRoots({ store, root: `s3a://${inBucket}/warehouse` });
    try {
      const path = `s3a://${inBucket}/warehouse/table`;
      const error = await refused({ ...write, path, conf: { 'commitbridge.endpoints': daemon.endpoint } });

      expect(error).toMatch(message);
    } finally {
      await daemon.stop();
    }
  });
});
