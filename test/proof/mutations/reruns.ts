import { edit, type Mutation } from './mutation.js';

function mutation(name: string, scenario: string, ...edits: Mutation['edits']): Mutation {
  return { name: `rerun: ${name}`, edits, tryFirst: [scenario] };
}

const order = 'core/queue/rules.ts';
const decide = 'app/decision/decide.ts';
const steps = 'app/publication/steps.ts';
const tell = 'app/publication/tell-reruns.ts';
const rollback = 'app/publication/rollback.ts';
const keyUse = 'core/job/key-use.ts';
const forgetKey = 'app/reruns/free-key.ts';
const ownDeletions = 'core/job/own-deletions.ts';
const staleRead = 'core/job/stale-read.ts';

const twice = 'key, an append runs twice';
const atOnce = 'key, two runs at once';
const expires = 'key, the receipt expires';
const deleted = 'key, its application has deleted the table';
const abort = 'read first, during an abort';
const above = 'read first, above the destination';
const compaction = 'read first, a compaction';

function moved(file: string, statement: string, before: string, as = statement): Mutation['edits'] {
  return [edit(file, statement, ';'), edit(file, before, `${as}\n${before}`)];
}

const tellReruns = 'await tellReruns(commit);';
const writeNote = 'await recordRepair(ctx, deciding, decision, result, mayRemain);';

export const rerunMutations: readonly Mutation[] = [
  mutation('a keyed append has no rivals', atOnce, edit(order, 'keyHash === undefined &&', '')),
  mutation(
    'tickets with one key do not conflict',
    atOnce,
    edit(order, 'if (haveSameKey(a, b)) return true;', ''),
  ),
  mutation(
    'the commit does not read the receipt',
    atOnce,
    edit(decide, 'run = { key,', 'run = { key: undefined,'),
  ),
  mutation('the receipt follows the final outcome', twice, ...moved(steps, tellReruns, '// After writeDone')),
  mutation(
    'the receipt precedes the deletions',
    'key, an overwrite died',
    ...moved(steps, tellReruns, '// After switchManifests'),
  ),
  mutation(
    'the receipt precedes the marker',
    twice,
    ...moved(steps, tellReruns, '// After deleteReplaced, which'),
  ),
  mutation(
    'gc deletes the receipt with its job',
    expires,
    edit('core/layout/rerun-layout.ts', '30 *', '7 *'),
  ),
  mutation('an own deletion frees no key', deleted, edit(ownDeletions, 'atMs > first.publishedMs', 'false')),
  mutation(
    'an own deletion frees a later key',
    deleted,
    edit(ownDeletions, 'atMs > first.publishedMs', 'true'),
  ),
  mutation(
    'a compaction frees its key',
    'key, its application has compacted the table',
    edit('app/reruns/remaining-data.ts', '!emptied.has(formatUri(each))', 'false'),
    edit('app/reruns/apply-deletions.ts', 'await hasAnyDataFile(ctx, table, 1)', 'false'),
  ),
  mutation(
    'a left job frees its key',
    'key, the first run was left',
    edit('app/reruns/record-repair.ts', "result === 'left'", 'false'),
  ),
  mutation(
    'a job that is left after its publication frees its key',
    'key, the first run was left after its publication',
    edit('app/repair/leave.ts', 'await recordRepair(', 'Array.of('),
  ),
  mutation(
    'a manual commit counts as complete',
    'key, the first run was committed manually',
    edit(tell, 'decision.byHand === true', 'false'),
  ),
  mutation(
    'a deleted table counts as written',
    'key, the table was deleted',
    edit('app/reruns/find-publisher.ts', 'emptied[0] === undefined', 'true'),
  ),
  mutation(
    'a receipt names no directories',
    'key, a partition was deleted',
    edit(keyUse, 'evenSample(directories, maxReceiptDirectories)', 'undefined'),
  ),
  mutation(
    'any batch counts as a rerun',
    'key, another batch has used it',
    edit(tell, 'record.writeName', 'undefined'),
  ),
  mutation(
    'a run without changes uses its key',
    'key, the input is late',
    edit(keyUse, '|| changesData(record, decision, plan)', '|| true'),
  ),
  mutation(
    'an overwrite without changes is repeated',
    'key, an empty overwrite runs again',
    edit(keyUse, 'return isExclusive(record)', 'return false'),
  ),
  mutation(
    'a run with rows repeats an empty one',
    'key, an overwrite had no input',
    edit(keyUse, 'directories.length === 0', 'false'),
  ),
  mutation(
    'a deletion does not use its key',
    'key, an overwrite had no input',
    edit(keyUse, 'of deletions', 'of []'),
  ),
  mutation(
    'a dead run without files keeps its key',
    'key, nothing is left after a file is visible',
    edit(rollback, 'result, mayRemain', 'result'),
  ),
  mutation(
    'a dead run with empty directories keeps its key',
    'key, nothing is left after it is published',
    edit('app/repair/leave.ts', 'mayHoldRowsOf(ctx, job, state.decision, tolerance)', 'true'),
  ),
  mutation('forget-key keeps the receipt', 'key, forgotten', edit(forgetKey, 'of found)', 'of [])')),
  mutation(
    'forget-key ignores a running commit',
    'key, forgotten during its commit',
    edit(forgetKey, 'await refuseOpenCommit(', 'void ('),
  ),
  mutation(
    'the setup deletes the marker',
    twice,
    edit('app/job/setup-job.ts', 'options.idempotencyKey !== undefined', 'false'),
    edit('app/job/setup-job.ts', 'if (removesMarker &&', 'if (oldMarker !== undefined &&'),
  ),
  mutation(
    'the answer of the setup is not final',
    expires,
    edit(decide, 'job.record.committedBy !== undefined', 'false'),
  ),

  mutation('a rollback leaves no note', abort, edit(rollback, writeNote, '')),
  mutation(
    'the note precedes the rollback',
    abort,
    ...moved(rollback, writeNote, 'let unread =', writeNote.replace(/result.*\)/, "'rolled-back')")),
  ),
  mutation(
    'the note follows the final outcome',
    abort,
    ...moved(rollback, writeNote, 'scheduleRollbackRecheck(ctx, [deciding]'),
  ),
  mutation('a finished job leaves no note', compaction, edit(tell, '!commit.isForDriver', 'false')),
  mutation('a reader waits only in its destination', above, edit(order, 'withReads(own, hasRead)', 'own')),
  mutation(
    'only the notes of the destination count',
    above,
    edit('app/reruns/check-rerun.ts', 'root, directory, read', 'root, destination, read'),
  ),
  mutation('a reading append has no rivals', abort, edit(order, '&& hasRead === undefined', '')),
  mutation(
    'a reader does not wait for appends',
    abort,
    edit(order, 'return isEarlier &&', 'return false &&'),
  ),
  mutation('the commit does not read the notes', abort, edit(decide, 'run, named.read)', 'run, undefined)')),
  mutation(
    'the time of the call does not count',
    compaction,
    edit(
      'app/reruns/notes.ts',
      'const table =',
      'read = { ...read, atMs: ctx.clock.monotonicMs() };\nconst table =',
    ),
  ),
  mutation(
    'the margin is not waited out',
    compaction,
    edit('app/reruns/notes.ts', 'remainingMs > 0', 'false'),
  ),
  mutation(
    'a consistent read is never stale',
    'read first, a consistent load',
    edit(staleRead, "note.result === 'rolled-back'", 'true'),
  ),
  mutation(
    'a consistent read uses the date of the note',
    'read first, a consistent compaction',
    edit(staleRead, 'note.publishedMs ??', ''),
  ),
];
