import { edit, type Mutation } from './mutation.js';

/** Each scenario ends with another team's program (programs/bystander.ts), which must catch these. */
export const programMutations: readonly Mutation[] = [
  {
    name: "program: its gc ends another table's commit",
    edits: [edit('app/gc/staging-run.ts', 'this.ctx.options.isPrivate === true', 'false')],
    tryFirst: ['one job'],
  },
  {
    name: "program: its private daemon repairs another table's commit",
    edits: [edit('app/app.ts', 'options.isPrivate === true', 'false')],
    tryFirst: ['one job'],
  },
];
