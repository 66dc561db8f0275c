import { expect, it } from 'vitest';
import {
  completeRules,
  completeVerdict,
  type CompleteFacts,
  type CompleteResponse,
  type Verdict,
} from '../../../src/core/uploads/complete-verdict.js';

/** The expected verdicts, stated per response, so that they do not depend on the order of the table's rows. */
const expected: Record<CompleteResponse, (facts: CompleteFacts) => Verdict> = {
  ok(facts) {
    const mayBeDropped = !facts.isConditional && (facts.ranksUploadsByStart || facts.reusesNames);
    if (!facts.mayBeInFlight && !mayBeDropped) return 'published';
    if (facts.found === 'other') return afterSuccess(facts, 'published');
    return afterSuccess(facts, facts.mayBeInFlight ? 'gone' : 'outranked');
  },
  'ok-old-etag': (facts) => afterSuccess(facts, 'gone'),
  'no-such-upload': (facts) => afterWait(facts, facts.hadConflict ? 'discarded' : 'gone'),
  'precondition-failed': (facts) => afterHead(facts, afterRetries(facts, 'obstructed')),
  conflict: (facts) => (facts.isLastTry ? afterWait : afterHead)(facts, afterRetries(facts, 'outranked')),
  'invalid-parts': (facts) => afterWait(facts, 'bad parts'),
  refused: (facts) => afterHead(facts, ifOpen(facts, 'refused')),
  'proxy-error': (facts) => afterHead(facts, facts.isLastTry ? 'unavailable' : 'retry'),
  unsupported: (facts) => (facts.isConditional && !facts.conditionalComplete ? 'start again' : 'rethrow'),
  'other-error': () => 'rethrow',
};

function afterSuccess({ found, ranksUploadsByStart, replaces }: CompleteFacts, verdict: Verdict): Verdict {
  if (found === 'unknown') return 'await object';
  if (!ranksUploadsByStart) return verdict;
  return found === 'nothing' || replaces ? 'outranked' : 'foreign';
}

function afterHead({ found }: CompleteFacts, verdict: Verdict): Verdict {
  return found === 'unknown' ? 'head' : verdict;
}

function afterWait(facts: CompleteFacts, verdict: Verdict): Verdict {
  return facts.found === 'unknown' && facts.isUnanswered ? 'await object' : afterHead(facts, verdict);
}

function afterRetries(facts: CompleteFacts, verdict: Verdict): Verdict {
  if (facts.isConditional && facts.found === 'other') return 'foreign';
  if (!facts.isLastTry) return 'retry';
  return facts.isConditional ? verdict : ifOpen(facts, 'rethrow');
}

function ifOpen({ upload }: CompleteFacts, verdict: Verdict): Verdict {
  return ({ unknown: 'check upload', closed: 'gone', open: verdict } as const)[upload];
}

const both = [false, true];
const values: { [Name in keyof CompleteFacts]: CompleteFacts[Name][] } = {
  response: Object.keys(expected) as CompleteResponse[],
  found: ['unknown', 'own', 'other', 'nothing'],
  upload: ['unknown', 'open', 'closed'],
  isConditional: both,
  mayBeInFlight: both,
  isUnanswered: both,
  hadConflict: both,
  isLastTry: both,
  replaces: both,
  reusesNames: both,
  conditionalComplete: both,
  ranksUploadsByStart: both,
};
let inputs = [{}] as CompleteFacts[];
for (const [name, all] of Object.entries(values))
  inputs = inputs.flatMap((facts) => all.map((value) => ({ [name]: value, ...facts })));

it('completeVerdict gives the expected verdict for every input', () => {
  expect(inputs).toHaveLength(61_440);
  const isWrong = (facts: CompleteFacts): boolean =>
    completeVerdict(facts) !== (facts.found === 'own' ? 'published' : expected[facts.response](facts));
  expect(inputs.find(isWrong)).toBeUndefined();
});

it.each<[string, Verdict[], (facts: CompleteFacts) => boolean]>([
  [
    'publishes only after a 200, or if the object is its own',
    ['published'],
    ({ response, found }) => response === 'ok' || found === 'own',
  ],
  [
    'publishes after a lost response only if a HEAD has found an object',
    ['published'],
    ({ mayBeInFlight, found }) => !mayBeInFlight || found === 'own' || found === 'other',
  ],
  [
    'gives a file up only if a HEAD has not found it',
    ['foreign', 'outranked', 'obstructed', 'gone', 'discarded', 'bad parts'],
    ({ found }) => found === 'other' || found === 'nothing',
  ],
  ['asks for the object only once per try', ['head', 'await object'], ({ found }) => found === 'unknown'],
  ['asks for the upload only once', ['check upload'], ({ upload }) => upload === 'unknown'],
  ['does not retry after the last try', ['retry'], ({ isLastTry }) => !isLastTry],
])('completeVerdict %s', (_, verdicts, holds) => {
  expect(inputs.find((facts) => !holds(facts) && verdicts.includes(completeVerdict(facts)))).toBeUndefined();
});

it('every row of the table changes the verdict for some input', () => {
  const verdicts = inputs.map((facts) => completeVerdict(facts));
  const needless = completeRules.filter((row) => {
    const others = completeRules.filter((other) => other !== row);
    return inputs.every((facts, index) => completeVerdict(facts, others) === verdicts[index]);
  });
  expect(needless).toEqual([]);
});
