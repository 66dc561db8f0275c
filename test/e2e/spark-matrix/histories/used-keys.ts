// One history for each row of the manual's tables of used keys. Its last step meets that row.
import type { Situation } from '../../../../src/core/job/used-key-rules.js';
import type { History, Step } from './history.js';
import type { Verdict } from './judge.js';
import { byName, historyOn, load, loadNext } from './regressions.js';

interface Row {
  history: History;
  /** This repeats the product's table on purpose, so that a change of that table fails the test. */
  action: string;
  /** Words from the error of a refusal, which show that this row has caused it. */
  says?: string;
}

const truncate: Step = { do: 'truncate' };
const nights = (...steps: Step[][]): History => historyOn(byName, ...steps);
const refused = (says: string, ...steps: Step[][]): Row => ({
  history: nights(...steps),
  action: 'refuse',
  says,
});

export const usedKeyHistories: Record<Situation, Row> = {
  otherWrite: refused('batch 0 of a stream', [{ ...load, ids: [121], as: 'batch' }], [load]),
  incomplete: refused('an operator committed it', [{ ...load, ids: [101], as: 'manual commit' }], [load]),
  hadNoData: refused('it wrote no data', [{ ...load, do: 'recreate', ids: [] }], [load]),
  dataGone: refused('has no data files any more', [load, truncate], [load]),
  dataPresent: { history: nights([load], [load]), action: 'skip' },

  stillEmpty: { history: nights([load], [truncate, load]), action: 'publish again' },
  otherFiles: refused(
    'has not written there',
    [truncate, load],
    [truncate, { do: 'append', by: 'application', ids: [101, 111] }, load],
  ),
  possibleCopy: refused(
    'the new rows may include',
    [truncate, load],
    [{ do: 'overwrite', scope: 'table', ids: [101, 111], isSourceNew: true }, load],
  ),
  backfill: refused(
    'had not followed a deletion',
    [load],
    [{ do: 'overwrite', scope: 'table', ids: [101, 111] }, load],
  ),
  filledAgain: {
    history: { ...nights([load, loadNext], [truncate, load, loadNext]), isServer: true },
    action: 'publish again and warn',
  },
};

/** Names what the last write of a history has done. */
export function lastActionIn({ observed }: Verdict): string {
  const [before, last] = [observed.at(-2)!, observed.at(-1)!];
  if (last.error) return 'refuse';
  if (last.rows.length === before.rows.length) return 'skip';
  return last.warnings.some((line) => line.includes('twice')) ? 'publish again and warn' : 'publish again';
}
