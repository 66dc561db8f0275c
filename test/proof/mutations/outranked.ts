import { edit, type Mutation } from './mutation.js';

const verdict = 'core/uploads/complete-verdict.ts';
const makeVisible = 'app/publication/make-visible.ts';
const overwrites = 'app/decision/overwrites.ts';

/** Mutations of the handling of uploads that S3 drops. */
export const outrankedMutations: readonly Mutation[] = [
  {
    name: 'outranked: the 200 of a plain Complete is believed',
    edits: [edit(verdict, ', ranksUploadsByStart: false, reusesNames: false', '')],
    tryFirst: ['outranked by a delete, no conditional Complete'],
  },
  {
    name: 'outranked: a lasting 409 is retried',
    edits: [edit(verdict, "[['conflict'], { isConditional: true }, 'outranked'],", '')],
    tryFirst: ['outranked by a delete'],
  },
  {
    name: 'outranked: the dates are not compared before the decision',
    edits: [edit(overwrites, 'if (lead.isOutranked)', 'if (false)')],
    tryFirst: ['outranked by a newer job'],
  },
  {
    name: 'outranked: the trial is the upload with the largest lead',
    edits: [edit(overwrites, 'lead.ms < least.ms', 'lead.ms > least.ms')],
    tryFirst: ['outranked in the same instant'],
  },
  {
    name: 'outranked: the trial comes before the new files',
    edits: [edit(makeVisible, 'const early =', 'if (trial) await overwrite(trial);\n  const early =')],
    tryFirst: ['outranked by a delete'],
  },
  {
    name: 'outranked: the rollback does not restore the marker',
    edits: [edit('app/publication/steps.ts', "failure.rejection === 'outranked'", 'false')],
    tryFirst: ['outranked by a delete'],
  },
];
