import { beforeAll, expect, it } from 'vitest';
import { actionIn, type Situation } from '../../../../src/core/job/used-key-rules.js';
import { expectNoFault } from './expect-no-fault.js';
import { generateAll } from './generate.js';
import type { History } from './history.js';
import type { Verdict } from './judge.js';
import { regressions } from './regressions.js';
import { judgeAll } from './trial.js';
import { lastActionIn, usedKeyHistories } from './used-keys.js';

let verdicts: Map<string, Verdict>;

// No release has to judge these seeds. Fresh ones are left to differential-reruns.test.ts, because they may have to
// build and start three releases.
beforeAll(async () => {
  const histories: [string, History][] = [
    ...Object.entries(usedKeyHistories).map(([row, { history }]): [string, History] => [row, history]),
    ...Object.values(regressions).flatMap((each) => Object.entries(each)),
    ...Object.entries(generateAll([1, 2, 4, 5, 6, 7, 8, 9, 10, 11])),
  ];
  verdicts = await judgeAll(Object.fromEntries(histories), { shrinks: true, trustsListedRefusals: true });
}, 1_200_000);

it('the fixed histories and ten generated ones have no fault', () => {
  expectNoFault(verdicts);
});

it.each(Object.entries(usedKeyHistories))('a used key has the documented action for %s', (row, expected) => {
  const verdict = verdicts.get(row)!;
  expect(lastActionIn(verdict)).toBe(expected.action);
  expect(verdict.observed.at(-1)?.error).toContain(expected.says ?? '');
  expect(actionIn(row as Situation)).toBe(expected.action);
});

it('a retry after a full refresh is refused on a server, and warns in one session', () => {
  const actionAfter = (name: string): string => lastActionIn(verdicts.get(name)!);
  expect(actionAfter('a retry after a full refresh on a server')).toBe('refuse');
  expect(actionAfter('a retry after a full refresh')).toBe('publish again and warn');
});
