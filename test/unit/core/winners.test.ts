import { describe, expect, it } from 'vitest';
import {
  abortableBeforeDecision,
  planSweep,
  Published,
  UploadSet,
  type RecordContent,
} from '../../../src/core/uploads/abort-rule.js';
import type { JobToken, TaskAttempt, TaskName } from '../../../src/core/ids.js';
import { refuseDuplicateKeys } from '../../../src/core/destination/key-clash.js';
import {
  pendingSetDigest,
  type AttemptRecord,
  type PendingSet,
  type UploadIdentity,
} from '../../../src/core/records/attempt-record.js';
import { WinnerList } from '../../../src/core/records/plan.js';
import { WinnerChoice } from '../../../src/core/task/winners.js';
import { reasonOf } from '../../support/reason-of.js';
import fc from '../../support/fast-check.js';

const token = 'job' as JobToken;
const file = (uploadId: string, key = uploadId) => ({
  scheme: 's3',
  bucket: 'b',
  key,
  uploadId,
  commitbridgeId: `c-${uploadId}`,
  lengthBytes: 1,
  etags: ['e'],
});
function setOf(task: string, number: number, ...files: ReturnType<typeof file>[]): PendingSet {
  return {
    kind: 'pendingset',
    inline: [],
    token,
    attempt: { task: task as TaskName, number, id: `${task}-${number}` },
    root: 'r',
    files,
  };
}
const tombstoned = (set: PendingSet): AttemptRecord => ({
  kind: 'tombstone',
  token,
  attempt: set.attempt,
  replaced: set,
  named: [],
});

/** Chooses the winners task by task, as CommitJob does. */
function chosen(records: readonly AttemptRecord[], exact?: readonly TaskAttempt[]): string[] {
  const choice = new WinnerChoice(exact);
  const ids: string[] = [];
  for (const task of new Set(records.map(({ attempt }) => attempt.task))) {
    const ofTask = records.filter(({ attempt }) => attempt.task === task);
    const listed = ofTask.map((record) => ({ task, attemptNumber: record.attempt.number, record }));
    const winner = choice.candidates(listed).find(({ record }) => choice.isWinner(record));
    if (winner !== undefined) ids.push(winner.record.attempt.id);
  }
  choice.refuseMissing();
  return ids.sort();
}

describe('winners', () => {
  it('the winning attempt of each task is the highest-numbered attempt that was not aborted', () => {
    const records = [
      setOf('m-1', 10),
      setOf('m-1', 9),
      setOf('m-0', 0),
      tombstoned(setOf('m-0', 1)),
      tombstoned(setOf('m-2', 0)),
      setOf('r-0', 0),
    ];
    expect(chosen(records)).toEqual(['m-0-0', 'm-1-10', 'r-0-0']);
  });

  it('the choice of winning task attempts does not depend on the order of the task records', () => {
    const all = [
      setOf('m-0', 0),
      setOf('m-0', 5),
      tombstoned(setOf('m-0', 7)),
      setOf('m-1', 2),
      setOf('m-1', 1),
    ];
    fc.assert(
      fc.property(fc.shuffledSubarray(all, { minLength: all.length }), (shuffled) => {
        expect(chosen(shuffled)).toEqual(chosen(all));
      }),
    );
  });

  it('if the driver names the winning attempts, exactly those win, and uncommitted or duplicate choices are rejected', () => {
    const records = [setOf('m-0', 0), setOf('m-0', 1), tombstoned(setOf('m-1', 0))];
    const attempt = (task: string, number: number, id = `${task}-${number}`) => ({
      task: task as TaskName,
      number,
      id,
    });
    expect(chosen(records, [attempt('m-0', 0)])).toEqual(['m-0-0']);
    expect(chosen(records, [])).toEqual([]);
    for (const missing of [attempt('m-9', 0), attempt('m-1', 0), attempt('m-0', 0, 'other')]) {
      expect(reasonOf(() => chosen(records, [missing]))).toBe('WINNER_NOT_COMMITTED');
    }
    expect(reasonOf(() => chosen(records, [attempt('m-0', 0), attempt('m-0', 1)]))).toBe('INVALID_FIELD');
  });

  it('the winning attempts are rejected if two files have the same key, or one file’s path is nested under another’s', () => {
    refuseDuplicateKeys([file('1', 'a'), file('2', 'b'), { ...file('3', 'a'), bucket: 'c' }]);
    expect(reasonOf(() => refuseDuplicateKeys([file('1', 'a'), file('2', 'a')]))).toBe('DUPLICATE_KEY');
    for (const [one, other] of [
      ['a', 'a/b'],
      ['a', 'a/b/c/d'],
      ['x/a', 'x/a/b'],
    ] as const) {
      expect(reasonOf(() => refuseDuplicateKeys([file('1', one), file('2', other)]))).toBe('DUPLICATE_KEY');
      expect(reasonOf(() => refuseDuplicateKeys([file('1', other), file('2', one)]))).toBe('DUPLICATE_KEY');
    }
    refuseDuplicateKeys([
      file('1', 'a/b'),
      file('2', 'a/c'),
      file('3', 'ab'),
      file('4', 'a-'),
      file('5', 'a/b2/c'),
    ]);
  });
});

describe('the abort rule', () => {
  const created: AttemptRecord = {
    kind: 'tombstone',
    token,
    attempt: setOf('m-0', 0).attempt,
    named: [file('1')],
  };

  it('before the job’s commit decision, a task attempt’s uploads may be aborted only if the attempt never committed', () => {
    expect(abortableBeforeDecision(created, false)).toEqual([file('1')]);
    expect(abortableBeforeDecision(created, true)).toEqual([]);
    expect(abortableBeforeDecision(tombstoned(setOf('m-0', 0, file('1'))), false)).toEqual([]);
    expect(abortableBeforeDecision(setOf('m-0', 0, file('1')), false)).toEqual([]);
    expect(abortableBeforeDecision(undefined, false)).toEqual([]);
  });

  describe('planSweep', () => {
    const winner = setOf('m-0', 0, file('w'));
    const digest = pendingSetDigest(winner);
    const winners = new WinnerList([{ jobAttempt: 0, attempt: winner.attempt, files: 1, bytes: 1, digest }]);
    const again = setOf('m-0', 0, file('w'), file('1'));

    it.each<[string, Partial<RecordContent>, whileOpen: string[] | 'unsettled', atTheEnd: string[]]>([
      ['a winner', { sets: [winner] }, [], []],
      ['another attempt', { sets: [winner, setOf('m-0', 1, file('1'))] }, ['1'], ['1']],
      ['a second pendingset of the winning attempt', { sets: [again] }, 'unsettled', ['w', '1']],
      ['an upload of an unknown attempt', { uploads: [file('1')] }, 'unsettled', ['1']],
      [
        'an upload of a driver-held winner',
        { uploads: [{ ...file('w'), pendingsetDigest: digest }] },
        [],
        [],
      ],
    ])('finds the losers in a record with %s', (_, content, whileOpen, atTheEnd) => {
      const results = (['open', 'final'] as const).map((phase) => {
        const plan = planSweep({ sets: [], uploads: [], ...content }, new Published(phase, [{ winners }]));
        return [plan.isSettled, plan.losers.map(({ uploadId }) => uploadId)];
      });
      expect(results).toEqual([
        whileOpen === 'unsettled' ? [false, []] : [true, whileOpen],
        [true, atTheEnd],
      ]);
    });
  });

  it('an upload counts as part of a winning attempt only if its ID, key, bucket and scheme all match', () => {
    const winner = file('w');
    const others = [
      { ...winner, key: 'other' },
      { ...winner, bucket: 'other' },
      { ...winner, scheme: 'oss' },
    ];
    const winning = new UploadSet();
    winning.add(winner);
    const losers = (uploads: UploadIdentity[]) =>
      planSweep({ sets: [], uploads }, new Published('final', [], winning)).losers;
    expect(losers([winner, ...others])).toEqual(others);
    for (const each of [...others, winner, ...others]) winning.add(each);
    expect(losers([winner, ...others])).toEqual([]);
    expect(losers([{ ...winner, key: 'a third' }])).toHaveLength(1);
  });
});
