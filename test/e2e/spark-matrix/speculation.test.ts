import { basename, dirname } from 'node:path/posix';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { taskRecordKey, type ObservedRequest } from '../../support/observer/index.js';
import { StandaloneCluster, type SparkFormat } from '../../support/spark/index.js';
import { both, uploads, type Binding } from './bindings.js';
import { Stage, uri } from './stage.js';
import { versions } from './versions.js';

const tasks = 12;
const rows = 240;
/**
 * The tasks whose first attempt hangs while it uploads a part. Each blocks a core, which leaves two of six for other
 * tasks.
 */
const slow = ['part-00000', 'part-00001', 'part-00002', 'part-00003'];
/** The longest that a response is held. If this time runs out, the assertions on the attempt counts fail. */
const patienceMs = 120_000;

const taskOf = (key: string): string => /part-\d{5}/.exec(key)?.[0] ?? 'none';

/** Two hosts, since Spark never runs two attempts of a task on one. */
describe.each(versions())('speculation in stock Spark %s', (_name, version) => {
  let cluster: StandaloneCluster;
  let stage: Stage;
  beforeAll(async () => {
    cluster = await StandaloneCluster.start({ version, hosts: ['127.0.0.1', '127.0.0.2'], cores: 3 });
    stage = await Stage.start(version, {
      master: cluster.master,
      conf: {
        'spark.executor.memory': '1g',
        'spark.speculation': 'true',
        'spark.speculation.interval': '100ms',
        'spark.speculation.minTaskRuntime': '0ms',
        'spark.speculation.multiplier': '1.5',
        'spark.speculation.quantile': '0.25',
      },
    });
  });
  afterAll(async () => {
    await stage.stop();
    await cluster.stop();
  });

  /**
   * Holds the responses to the part uploads of slow tasks. A first attempt is held until a second attempt has also sent
   * a part or, with `untilCommit`, until the second attempt has written its task record.
   */
  function slowDown(untilCommit: boolean): { attempts: Map<string, Set<string>>; end: () => void } {
    const attempts = new Map<string, Set<string>>();
    const go = new Map<string, { promise: Promise<void>; resolve: () => void }>();
    const gateOf = (task: string): { promise: Promise<void>; resolve: () => void } => {
      let gate = go.get(task);
      if (gate === undefined) {
        let resolve = (): void => undefined;
        const promise = new Promise<void>((done) => (resolve = done));
        gate = { promise, resolve };
        go.set(task, gate);
        setTimeout(resolve, patienceMs).unref();
      }
      return gate;
    };
    const parts = stage.observer.on(
      { kind: 'part', key: /part-\d{5}/ }, // the daemon's store probe uploads parts too
      {
        after: async ({ key, uploadId = '' }: ObservedRequest) => {
          const task = taskOf(key);
          const uploads = attempts.get(task) ?? new Set();
          attempts.set(task, uploads.add(uploadId));
          if (!slow.includes(task)) return undefined;
          if (uploads.size >= 2 && !untilCommit) gateOf(task).resolve();
          if ([...uploads][0] === uploadId || !untilCommit) await gateOf(task).promise;
          return undefined;
        },
      },
    );
    // Release the first attempt when the task's record is stored. Only the second attempt can have written it.
    const records = stage.observer.on(
      { kind: 'put', key: taskRecordKey },
      {
        after: async ({ key }: ObservedRequest) => {
          const record = await stage.text(dirname(key), basename(key));
          for (const [task] of record.matchAll(/part-\d{5}/g)) gateOf(task).resolve();
          return undefined;
        },
      },
    );
    return {
      attempts,
      end: () => {
        parts.remove();
        records.remove();
      },
    };
  }

  it.each<[Binding, SparkFormat, string, boolean]>([
    ...both.map(
      (binding) =>
        [binding, 'parquet', 'both attempts run concurrently', false] as [
          Binding,
          SparkFormat,
          string,
          boolean,
        ],
    ),
    ...both.map(
      (binding) =>
        [binding, 'csv', 'the first attempt resumes after the second has committed', true] as [
          Binding,
          SparkFormat,
          string,
          boolean,
        ],
    ),
  ])(
    'speculation (%s, %s) writes each row once and leaves no open upload if %s',
    async (binding, format, _how, untilCommit) => {
      const directory = `${binding}/${format}`;
      const { attempts, end } = slowDown(untilCommit);
      await stage.run({
        do: 'save',
        format,
        path: uri(directory),
        conf: uploads[binding],
        query: `select id from range(0, ${rows}, 1, ${tasks})`,
      });
      end();

      const twice = [...attempts.values()].filter((uploads) => uploads.size >= 2).length;
      console.log(`${binding}, ${format}: two attempts wrote in ${twice} of ${attempts.size} tasks`);
      expect(attempts.size).toBe(tasks);
      expect(twice).toBeGreaterThan(0);
      const load = { do: 'load', path: uri(directory), format, schema: 'id long' } as const;
      const ids = Array.from({ length: rows }, (_, id) => `[${id}]`).sort();
      expect((await stage.run(load)).texts).toEqual(ids);
      expect(await stage.files(directory)).toHaveLength(tasks + 1);
      await expect.poll(() => stage.openUploads(directory)).toBe(0);
    },
  );

  it('no open upload, job record or registered task attempt remains after all speculative jobs', async () => {
    await stage.expectNothingLeft();
    // A killed task stops only when its thread is interrupted, which may be after the job has ended.
    const known = async (): Promise<Set<number>> => new Set((await stage.run({ do: 'registry' })).registries);
    await expect.poll(known, { interval: 2_000 }).toEqual(new Set([0]));
  });
});
