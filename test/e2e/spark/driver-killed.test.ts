import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { runSpark, type WriteStep } from '../../support/spark/index.js';
import { Gate } from './gate.js';
import { root, Stage } from './stage.js';

const rows = 600;
const files = 6;
const tables = ['decided/abort', 'decided/commit', 'published/abort', 'published/commit', 'writing'];
/** The number of files that are visible when the driver dies during publication. */
const published = 2;

const decisionPut = { kind: 'put', key: /\/decision\.json$/ } as const;

/**
 * One driver runs five jobs, and each job is held at a different store request. Then the driver and its executors are
 * killed. When the requests are released, the daemon resumes the commits that it has decided.
 */
describe('the Spark driver is killed with SIGKILL', () => {
  let stage: Stage;
  let tokens: Map<string, string>;
  let atPlan: Gate;
  let atDecision: Gate;
  const atCompletes = new Map<string, Gate>();

  beforeAll(async () => {
    stage = await Stage.start();
    const { observer } = stage;
    const start = async (table: string, gate: Gate, step: Partial<WriteStep> = {}): Promise<void> => {
      const written = stage.write(table, step).then(({ error }) => {
        throw new Error(`the job to ${table} ended before the kill: ${error ?? 'it succeeded'}`);
      });
      written.catch(() => undefined); // expected, because the driver will be killed
      await Promise.race([gate.reached, written]);
    };

    atPlan = new Gate(observer, { kind: 'put', key: /\/plan-/ }, { sameKey: true });
    await start('decided/abort', atPlan);
    atDecision = new Gate(observer, decisionPut, { sameKey: true });
    await start('decided/commit', atDecision, { first: rows });
    for (const table of ['published/abort', 'published/commit']) {
      const match = { kind: 'complete', key: new RegExp(`^warehouse/${table}/`) } as const;
      const gate = new Gate(observer, match, { from: published + 1 });
      atCompletes.set(table, gate);
      await start(table, gate, { first: 2 * rows });
      while ((await stage.visible(table)).length < published) await sleep(50);
    }
    // Start this job last, because its tasks keep the executors busy.
    const since = observer.lastSeq;
    const atPart = new Gate(observer, { kind: 'part', key: /^warehouse\/writing\// }, { from: 2 });
    await start('writing', atPart);
    await observer.seen({ kind: 'put', key: /\/opened\// }, since);

    tokens = await jobTokens(stage);
    expect([...tokens.keys()].sort(), 'tables of jobs').toEqual(tables);
    stage.spark.kill();
    await stage.spark.result;
    atPart.drop();
  });
  afterAll(async () => {
    await stage.stop();
  });

  async function jobs(action: 'abort' | 'commit', table: string): Promise<void> {
    const { code, output } = await stage.daemon.command(
      'jobs',
      action,
      tokens.get(table) ?? 'none',
      '--json',
      // --yes commits the job even if its driver had not decided yet.
      ...(action === 'commit' ? ['--yes'] : []),
    );
    expect(code, output).toBe(0);
  }

  /** Open uploads, records and ledger segments of one job. */
  async function leftOf(table: string): Promise<string[]> {
    const state = (await stage.left()).filter((line) => line.includes(`/${tokens.get(table) ?? 'none'}/`));
    return [...state, ...(await stage.openUploads(table))];
  }

  async function expectNothing(table: string): Promise<void> {
    expect(await stage.visible(table)).toEqual([]);
    await expect.poll(() => leftOf(table)).toEqual([]);
  }

  it('after the driver is killed, only jobs that had already started publishing have visible files', async () => {
    for (const table of ['decided/abort', 'decided/commit', 'writing']) {
      expect(await stage.visible(table)).toEqual([]);
      expect(await leftOf(table)).not.toEqual([]);
    }
    for (const table of atCompletes.keys()) {
      expect(await stage.visible(table)).toHaveLength(published);
      expect(await stage.openUploads(table)).toHaveLength(files - published);
    }
  });

  it('the "jobs abort" command discards a job whose tasks all committed, even if the daemon then resumes the job commit', async () => {
    await jobs('abort', 'decided/abort');
    await expectNothing('decided/abort');

    const since = stage.observer.lastSeq;
    atPlan.open();
    await atPlan.settled();
    // The commit has no caller any more, so it leaves the queue without trying to decide.
    const token = tokens.get('decided/abort') ?? 'none';
    await expect.poll(() => stage.reader.listObjects(`.commitbridge/jobs/.queue/${token}/`)).toEqual([]);
    expect(stage.observer.counts({ kind: 'put', key: new RegExp(`/${token}/\\d+/decision`) }, since)).toEqual(
      {},
    );
    await expectNothing('decided/abort');
  });

  it('the "jobs abort" command rolls back a half-published job, even if the daemon then resumes publishing', async () => {
    const table = 'published/abort';
    const expectUndone = async (): Promise<void> => {
      expect(await stage.visible(table)).toEqual([]);
      expect(await stage.openUploads(table)).toEqual([]);
    };
    await jobs('abort', table);
    await expectUndone();

    const gate = atCompletes.get(table);
    gate?.open();
    await gate?.settled();
    await expectUndone();
    // `jobs abort` exits before the delayed recheck of its rollback. It keeps the records so that gc can do the
    // recheck.
    expect(await leftOf(table)).not.toEqual([]);
    const { code, output } = await stage.daemon.command(
      'gc',
      '--prefix',
      `${root}/${table}`,
      '--older-than',
      '0s',
      '--yes',
    );
    expect(code, output).toBe(0);
    await expectNothing(table);
  });

  it('the "jobs abort" command cleans up a job whose driver and daemon both died while tasks were writing', async () => {
    await stage.daemon.kill();
    atDecision.drop();
    atCompletes.get('published/commit')?.drop();
    await jobs('abort', 'writing');
    await expectNothing('writing');
  });

  it('the "jobs commit" command finishes a killed driver’s job, whether publishing had started or not', async () => {
    for (const table of ['decided/commit', 'published/commit']) {
      await jobs('commit', table);
      expect(await stage.visible(table)).toHaveLength(files + 1); // including _SUCCESS
    }
    const { steps } = await runSpark({
      steps: ['decided/commit', 'published/commit'].map((table) => ({
        do: 'read',
        format: 'parquet',
        path: `${root}/${table}`,
      })),
      s3: stage.access,
      master: 'local[2]',
    });
    const all = { rows, distinct_ids: rows, wrong_values: 0 };
    const sum = (rows * (rows - 1)) / 2;
    expect(steps).toMatchObject([
      { ...all, sum_ids: sum + rows * rows },
      { ...all, sum_ids: sum + 2 * rows * rows },
    ]);
    await stage.daemon.restart();
    await stage.expectNothingLeft();
  });
});

/** Returns each table's job token, from `jobs list`. */
async function jobTokens(stage: Stage): Promise<Map<string, string>> {
  const { code, output } = await stage.daemon.command('jobs', 'list', '--json');
  expect(code, output).toBe(0);
  const listed = output
    .split('\n')
    .filter((line) => line.startsWith('{'))
    .map((line) => JSON.parse(line) as { token: string; destination: string });
  return new Map(
    listed.map(({ token, destination }) => [destination.replace(/^s3a?:.*?\/warehouse\//, ''), token]),
  );
}
