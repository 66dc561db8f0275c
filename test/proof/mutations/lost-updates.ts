import { edit, type Mutation } from './mutation.js';

const rule = 'core/job/read-files.ts';

export const lostUpdateMutations: readonly Mutation[] = [
  {
    name: 'lost update: a new file is deleted',
    edits: [edit(rule, 'file.sizeBytes > 0 && wouldBeRead', 'false && wouldBeRead')],
    tryFirst: ['lost update, a new file'],
  },
  {
    name: 'lost update: a kept file is deleted',
    edits: [edit('app/decision/conflicts.ts', '(object) === false) {', '(object) === null) {')],
    tryFirst: ['lost update, a kept file'],
  },
  {
    name: 'lost update: a missing file goes unnoticed',
    edits: [edit('app/decision/compare-reads.ts', 'unmet.length === 0', 'true')],
    tryFirst: ['lost update, a file is gone'],
  },
  {
    name: 'lost update: a changed file goes unnoticed',
    edits: [edit(rule, '!this.reads.isUnchanged(index, file)', 'false')],
    tryFirst: ['lost update, a changed file'],
  },
  {
    name: 'lost update: a file is kept where none was read',
    edits: [edit(rule, ' || entry.files.size === 0', '')],
    tryFirst: ['lost update, an empty table'],
  },
  {
    name: 'lost update: appends that write a file back do not wait for each other',
    edits: [edit('app/job/commit-job.ts', 'await makeExclusive(ctx, found)', 'found')],
    tryFirst: ['lost update, a counter'],
  },
];
