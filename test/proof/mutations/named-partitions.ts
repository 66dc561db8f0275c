import { edit, type Mutation } from './mutation.js';

export const namedPartitionMutations: readonly Mutation[] = [
  {
    name: 'named partitions: the queue does not know a partition that gets no rows',
    edits: [
      edit(
        'app/decision/wait-in-queue.ts',
        'new Scope(await directoriesOf(job, outputs))',
        "new Scope(record.options.conflictScope === 'named' ? [] : await directoriesOf(job, outputs))",
      ),
    ],
    tryFirst: ['named partitions, an append inside'],
  },
  {
    name: 'named partitions: one that gets no rows keeps its old ones',
    edits: [edit('core/job/replacement.ts', "named: 'named'", "named: 'written'")],
    tryFirst: ['named partitions, an append outside'],
  },
];
