import { impatientName } from '../impatient/impatient-user.js';
import { edit, type Mutation } from './mutation.js';

function mutation(name: string, file: string, find: string, replace: string): Mutation {
  return { name: `dead job: ${name}`, edits: [edit(file, find, replace)], tryFirst: [impatientName] };
}

const decision = 'core/job/dead-job.ts';
const first = 'app/repair/repair-first.ts';

export const deadJobMutations: readonly Mutation[] = [
  mutation(
    'a table that was completed by hand is rolled back',
    decision,
    'found.changed > 0 && found.visible > 0',
    'false',
  ),
  mutation(
    'an untouched half of a job is kept',
    decision,
    'found.changed > 0 && found.visible > 0',
    'found.visible > 0',
  ),
  mutation('a complete job is rolled back', decision, "wish === 'repair' && isComplete", 'false'),
  mutation(
    'a published job is finished without its files',
    decision,
    "canFinish ? 'finish' : 'leave'",
    "'finish'",
  ),
  mutation(
    'jobs commit publishes over later data',
    decision,
    "found.changed > 0 ? 'refuse' : 'finish'",
    "'finish'",
  ),
  mutation(
    'a forced abort ignores other writers',
    decision,
    "wish === 'force' && found.changed === 0",
    "wish === 'force'",
  ),
  mutation('an overwrite is finished over later data', decision, 'if (canFinish) return', 'if (true) return'),
  mutation(
    'deleted old files go unnoticed',
    'app/repair/survey.ts',
    "this.state.state === 'published' ?",
    'true ?',
  ),
  mutation(
    'the cleanup deletes files that were kept',
    'core/job/job-state.ts',
    ' && state.outcome.keepsFiles !== true',
    '',
  ),
  mutation('a rerun uploads before the repair', first, 'object !== undefined', 'false'),
  mutation(
    'a rerun reads before the repair',
    'app/job/list-files.ts',
    'await gate.beforeReading();',
    'void gate;',
  ),
  mutation('a rerun with new names does not wait', first, 'decision.files === fileCount', 'false'),
];
