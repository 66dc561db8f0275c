import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { ObservedRequest, RequestMatch } from '../../support/observer/index.js';
import type { StepResult, WriteStep } from '../../support/spark/index.js';
import { Gate } from './gate.js';
import { root, Stage, type Rows } from './stage.js';

const rowsPerWrite = 600;
const filesPerTask = 3;

interface Moment {
  /**
   * Kill before the store receives the request, or after the store responds but before the daemon gets the response.
   */
  when: 'before' | 'after';
  match: RequestMatch;
}

const put = (key: RegExp, nth = 1): RequestMatch => ({ kind: 'put', key, nth });
const record = /\/tasks\//;
const outcome = /\/outcome\.json$/;

/** Every write appends to the same table, and the daemon is killed at a different store request each time. */
describe('a Spark write succeeds although the daemon is killed with SIGKILL and restarted', () => {
  let stage: Stage;
  const table = 'kills';
  const written: Rows[] = [];
  let files = 0;
  beforeAll(async () => {
    stage = await Stage.start();
  });
  afterAll(async () => {
    await stage.stop();
  });

  /** Kills the daemon at one request and restarts it immediately. The request or its response is lost. */
  function killAt({ when, match }: Moment): { done: Promise<void>; request: Promise<ObservedRequest> } {
    let tell: (request: ObservedRequest) => void;
    const request = new Promise<ObservedRequest>((resolve) => (tell = resolve));
    const done = request.then(() => stage.daemon.restart());
    const kill = async (killedAt: ObservedRequest): Promise<{ do: 'drop' | 'pass' }> => {
      await stage.daemon.kill();
      tell(killedAt);
      return { do: killedAt.kind === 'part' ? 'pass' : 'drop' }; // parts come from an executor, which survives
    };
    stage.observer.on({ nth: 1, ...match }, { [when]: kill });
    return { done, request };
  }

  /**
   * Appends rows one file at a time. Tests that kill before the job commit also use one task. Otherwise the kill could
   * hit a concurrent Initiate and orphan its upload, which a separate test below covers.
   */
  async function writeSuccessfully(tasks: 1 | 2, step: Partial<WriteStep> = {}): Promise<StepResult> {
    const rows = { first: written.reduce((sum, { rows }) => sum + rows, 0), rows: rowsPerWrite };
    const conf = { 'commitbridge.upload.parallelism': '1' };
    const result = await stage.writeSuccessfully(table, { ...rows, tasks, conf, ...step });
    written.push(rows);
    files += filesPerTask * tasks;
    return result;
  }

  async function expectCommittedDespiteKill(kills: number, moment: { done: Promise<void> }): Promise<void> {
    expect(stage.daemon.kills).toBe(kills + 1);
    await moment.done;
    const rows = rowsPerWrite * written.length;
    expect(await stage.reader.parquetRows(`warehouse/${table}/`)).toEqual({ files, rows });
    expect(await stage.visible(table)).toContain('_SUCCESS');
  }

  /** Matches the read of the decision that CommitTask makes after it has written its record. */
  const decisionOfTask: RequestMatch = {
    kind: 'get',
    key: /\/decision\.json$/,
    where: ({ seq }) =>
      stage.observer
        .select({ kind: 'put', key: record }, killedSince)
        .some((recordPut) => recordPut.seq < seq && recordPut.status !== undefined),
  };
  let killedSince = 0;

  const moments: [phase: string, name: string, moment: Moment][] = [
    ['setupJob', 'before job.json is put', { when: 'before', match: put(/\/job\.json$/) }],
    ['setupJob', 'after job.json is put', { when: 'after', match: put(/\/job\.json$/) }],
    ['writing', 'before the 1st upload is opened', { when: 'before', match: { kind: 'initiate' } }],
    ['writing', 'before the 3rd upload is opened', { when: 'before', match: { kind: 'initiate', nth: 3 } }],
    ['writing', 'while the 2nd part is sent', { when: 'before', match: { kind: 'part', nth: 2 } }],
    ['writing', 'when the 3rd part is stored', { when: 'after', match: { kind: 'part', nth: 3 } }],
    ['commitTask', 'before the record is put', { when: 'before', match: put(record) }],
    ['commitTask', 'after the record is put', { when: 'after', match: put(record) }],
    ['commitTask', 'before the decision is read', { when: 'before', match: decisionOfTask }],
    ['commitTask', 'after the decision is read', { when: 'after', match: decisionOfTask }],
    [
      'commitJob',
      'before records are listed',
      { when: 'before', match: { kind: 'list', key: /\/tasks\/$/ } },
    ],
    ['commitJob', 'before the plan is put', { when: 'before', match: put(/\/plan-/) }],
    ['commitJob', 'after the plan is put', { when: 'after', match: put(/\/plan-/) }],
    ['commitJob', 'before the decision is put', { when: 'before', match: put(/\/decision\.json$/) }],
    ['commitJob', 'after the decision is put', { when: 'after', match: put(/\/decision\.json$/) }],
    ['publication', 'before the 1st file is completed', { when: 'before', match: { kind: 'complete' } }],
    [
      'publication',
      'after the 3rd file is completed',
      { when: 'after', match: { kind: 'complete', nth: 3 } },
    ],
    [
      'publication',
      'before the last file is completed',
      { when: 'before', match: { kind: 'complete', nth: 6 } },
    ],
    ['publication', 'before ‘published’ is put', { when: 'before', match: put(outcome) }],
    ['publication', 'after ‘published’ is put', { when: 'after', match: put(outcome) }],
    ['publication', 'before _SUCCESS is put', { when: 'before', match: put(/\/_SUCCESS$/) }],
    ['publication', 'after _SUCCESS is put', { when: 'after', match: put(/\/_SUCCESS$/) }],
    ['publication', 'before ‘done’ is put', { when: 'before', match: put(outcome, 2) }],
    ['publication', 'after ‘done’ is put', { when: 'after', match: put(outcome, 2) }],
    ['cleanup', 'before records are removed', { when: 'before', match: { kind: 'delete_many' } }],
  ];
  it.each(moments)(
    'the write commits once if the daemon is killed during %s, %s',
    async (phase, _name, moment) => {
      const kills = stage.daemon.kills;
      killedSince = stage.observer.lastSeq;
      const kill = killAt(moment);
      await writeSuccessfully(['setupJob', 'writing', 'commitTask'].includes(phase) ? 1 : 2);
      await kill.request;
      await expectCommittedDespiteKill(kills, kill);
      stage.observer.clearRules();
      // The driver may have received its response before the kill. Then it does not retry, so gc deletes the records.
      if (phase === 'cleanup') {
        const { code, output } = await stage.daemon.command('gc', '--yes');
        expect(code, output).toBe(0);
      }
      await stage.expectNothingLeft();
    },
  );

  it.each(['before', 'after'] as const)(
    'the write commits once if the daemon is killed %s it stores its log of open uploads',
    async (when) => {
      const kills = stage.daemon.kills;
      const parts = new Gate(stage.observer, { kind: 'part' }); // keeps uploads open until the ledger lists them
      const kill = killAt({ when, match: put(/\/opened\//) });
      const done = writeSuccessfully(1);
      await Promise.race([kill.request, done]);
      parts.open();
      await done;
      await expectCommittedDespiteKill(kills, kill);
      await stage.expectNothingLeft();
    },
  );

  it('the write commits once if the daemon is killed between the parts of a large file', async () => {
    const kills = stage.daemon.kills;
    const kill = killAt({
      when: 'before',
      match: { kind: 'part', where: ({ partNumber }) => partNumber === 3 },
    });
    const large = { format: 'csv', rows: 300, tasks: 1, value_bytes: 64 * 1024, partitioned: false } as const;
    await stage.writeSuccessfully('large', large);

    expect(stage.daemon.kills).toBe(kills + 1);
    await kill.done;
    await stage.expectRows('large', large, { first: 0, rows: large.rows });
    await stage.expectNothingLeft();
  });

  // The ledger is written about a second after an upload is opened. Until then, only the killed daemon knew of this
  // upload.
  it('killing the daemon right after it initiates an upload orphans only that upload, and gc aborts it', async () => {
    const kills = stage.daemon.kills;
    const kill = killAt({ when: 'after', match: { kind: 'initiate' } });
    await writeSuccessfully(1);
    await expectCommittedDespiteKill(kills, kill);
    const isUpload = (line: string): boolean => line.startsWith('upload ');
    await expect.poll(async () => (await stage.left()).filter((line) => !isUpload(line))).toEqual([]);
    const uploads = await stage.openUploads(table);
    expect(uploads.map((path) => `warehouse/${table}/${path}`)).toEqual([(await kill.request).key]);
    expect(await stage.left()).toHaveLength(1);

    const gc = ['gc', '--prefix', `${root}/${table}`, '--older-than', '0s', '--yes'];
    const { code, output } = await stage.daemon.command(...gc);
    expect(code, output).toBe(0);
    await stage.expectNothingLeft();
    await expectCommittedDespiteKill(kills, kill);
  });

  it('after all daemon kills, the table has every row of every write exactly once', async () => {
    await stage.expectRows(table, { format: 'parquet' }, ...written);
  });
});
