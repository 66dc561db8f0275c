/** What a write does if an earlier run has used its idempotency key (docs/decisions/0089). */

interface Rule {
  /** The situation in the words of the manual. The first rule that matches applies. */
  readonly when: string;
  readonly action: 'skip' | 'publish again' | 'publish again and warn' | 'refuse';
}

/**
 * The second group of rules applies to each directory of the first run that the write's own application has
 * emptied since, and only such directories are published again. The first group applies otherwise.
 * docs/reference/keys.md shows both.
 */
export const usedKeyRules = {
  otherWrite: {
    when: 'The first run was a different write, such as another batch of a stream.',
    action: 'refuse',
  },
  incomplete: {
    when: 'An operator committed the first run, or a repair had to leave a part of it.',
    action: 'refuse',
  },
  hadNoData: { when: 'The first run used up its key without data, and this run has data.', action: 'refuse' },
  dataGone: { when: 'A directory of the first run has no data file any more.', action: 'refuse' },
  dataPresent: { when: 'Each directory of the first run still has data.', action: 'skip' },

  stillEmpty: { when: 'The directory is still empty.', action: 'publish again' },
  otherFiles: {
    when: 'It has a data file that was moved in, or that another application has written.',
    action: 'refuse',
  },
  possibleCopy: {
    when: "The application has filled it again with rows that may be a copy of the first run's.",
    action: 'refuse',
  },
  backfill: {
    when: 'A write without a used key has filled it again, and the first run had followed no deleting statement there.',
    action: 'refuse',
  },
  filledAgain: {
    when: 'The application has filled it again in any other way.',
    action: 'publish again and warn',
  },
} as const satisfies Record<string, Rule>;

export type Situation = keyof typeof usedKeyRules;

export function actionIn(situation: Situation): Rule['action'] {
  return usedKeyRules[situation].action;
}
