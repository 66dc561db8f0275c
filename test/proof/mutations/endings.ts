import { edit, type Mutation } from './mutation.js';

/** Mutations of cleanup, rollback, job restarts and gc. */
export const endingMutations: readonly Mutation[] = [
  {
    name: 'losers are not aborted after the decision',
    edits: [
      edit(
        'app/publication/steps.ts',
        'abortLosers(ctx, job, leniently(ctx.logger, tolerance), sets.uploads, commit.records)',
        'Promise.resolve({ root: job.root, keys: [], aborted: [] })',
      ),
    ],
    tryFirst: ['two attempts of a task', 'abort of a committed attempt'],
  },
  {
    name: 'cleanup ignores the uploads in ledgers',
    edits: [edit('app/task-records/scan.ts', 'ctx.written.takeUploads(job, key) ??', '[] ??')],
    tryFirst: ['ledger', 'job aborted'],
  },
  {
    name: 'winners are aborted with the losers',
    edits: [
      edit(
        'app/publication/steps.ts',
        'const made =',
        'await abortLosers(ctx, commit.job);\n    const made =',
      ),
    ],
    tryFirst: ['one job'],
  },
  {
    name: 'cleanup deletes all state files under the job’s prefix',
    edits: [
      edit(
        'app/cleanup/processed-records.ts',
        "ctx.background.start('remove processed records', async () => {",
        `ctx.background.start('remove processed records', async () => {
    const [any] = keys;
    if (any !== undefined) {
      const all = await root.store.list(root.staging.bucket, any.split('/').slice(0, -3).join('/') + '/', {});
      await root.store.deleteMany(root.staging.bucket, all.objects.map(({ key }) => key));
    }`,
      ),
    ],
    tryFirst: ['one job'],
  },
  {
    name: 'aborted uploads get no delayed cleanup pass',
    edits: [
      edit(
        'app/cleanup/processed-records.ts',
        'if (aborted.length > 0) scheduleSecondCleanup(ctx, aborted);',
        'void aborted;',
      ),
    ],
    tryFirst: ['parts that land after the end'],
  },
  {
    name: 'a superseded job attempt undoes what it adopted',
    edits: [
      edit(
        'app/job/abort-job.ts',
        "if (decision?.decision === 'superseded')\n      throw jobRefusal(last.token, { state: 'superseded', by: decision.by }, nothingAborted);",
        'void decision;',
      ),
    ],
    tryFirst: ['AM 2 adopts, its hook after AM 3 adopted too'],
  },
  {
    name: 'any handle is accepted',
    edits: [
      edit(
        'core/task/handle.ts',
        'return handle.length === expected.length && timingSafeEqual(expected, handle);',
        'return handle.length === expected.length || timingSafeEqual(expected, handle);',
      ),
    ],
    tryFirst: ['forged handles'],
  },
  {
    name: 'rollback deletes before it aborts',
    edits: [
      edit(
        'app/publication/rollback.ts',
        'let inlineFiles = 0;',
        'let inlineFiles = 0;\n  await this.removeOutputs(winners, observe);',
      ),
      edit(
        'app/publication/rollback.ts',
        'if (!keepsFiles) {\n      await this.removeOutputs(winners, (file, fate) =>',
        'if (!keepsFiles) {\n      void Array.of((file: OutputFile, fate: KeyFate) =>',
      ),
    ],
    tryFirst: ['abortJob right after the decision'],
  },
  {
    name: 'rollback without HEAD',
    edits: [
      edit(
        'app/publication/rollback.ts',
        "return isMadeBy(found, file) ? 'removed' : 'foreign';",
        "return file.commitbridgeId === '' ? 'foreign' : 'removed';",
      ),
    ],
    tryFirst: ['a foreign writer during publication', 'another object at our key'],
  },
  {
    name: 'rollback although keys were overwritten',
    edits: [edit('core/job/job-rules.ts', "abortJob: 'OVERWROTE_OBJECTS',", "abortJob: 'roll back',")],
    tryFirst: ['abort after an object was overwritten'],
  },
  {
    name: 'commitTask does not read the decision after writing its record',
    edits: [edit('app/task/commit-task.ts', 'else await settleRecord(this.ctx, this.job, set);', '')],
    tryFirst: ['zombie after the end'],
  },
  {
    name: 'the deferred check after commitTask does not read the decision',
    edits: [edit('app/records/deferred-end-checks.ts', 'await this.settle(job, answered);', '')],
    tryFirst: ['zombie after the end, winners are named'],
  },
  {
    name: 'a cached record is used although its ETag has changed',
    edits: [edit('app/records/written-records.ts', 'sameEtag(written?.etag, etag) ?', "etag !== '' ?")],
    tryFirst: ['abort of the later of two committed attempts'],
  },
  {
    name: 'publication ignores a rollback',
    edits: [
      edit(
        'app/records/job-attempt.ts',
        'createOutcome(outcome: Outcome): Promise<Creation<Outcome>> {',
        `async createOutcome(outcome: Outcome): Promise<Creation<Outcome>> {
    if (outcome.outcome === 'published') {
      const { etag } = await this.records.put(this.layout.outcome, encodeOutcome(outcome));
      return { status: 'created', value: outcome, etag };
    }`,
      ),
    ],
    tryFirst: ['abortJob right after the decision'],
  },
  {
    name: 'Completes are never conditional',
    edits: [edit('app/publication/complete-file.ts', "{ attributes, ifNoneMatch: '*' }", '{ attributes }')],
    tryFirst: ['a foreign writer right after the plan'],
  },
  {
    name: 'gc removes the decision first',
    edits: [
      edit(
        'app/gc/purge-job.ts',
        'stateFiles.sort((a, b) => a.rank - b.rank)',
        'stateFiles.sort((a, b) => b.rank - a.rank)',
      ),
    ],
    tryFirst: ['replays after half a purge'],
  },
  {
    name: 'the ledger is not written',
    edits: [
      edit(
        'app/records/job-attempt.ts',
        'await this.records.put(key, encodeLedgerSegment(uploads));',
        'void uploads;',
      ),
    ],
    tryFirst: ['ledger', 'job aborted'],
  },
  {
    name: 'a cached job.json is trusted by commitJob',
    edits: [
      edit(
        'app/job/commit-job.ts',
        'Promise.all([found.readJob(),',
        'Promise.all([found.record as typeof found.record | undefined,',
      ),
      edit('app/turn/fence.ts', '(await this.job.readJob())?.hmacKey', 'this.job.record.hmacKey'),
    ],
    tryFirst: ['replays after gc'],
  },
  {
    name: 'the abort decision overwrites',
    edits: [
      edit(
        'app/records/job-attempt.ts',
        'createDecision(decision: Decision): Promise<Creation<Decision>> {',
        `async createDecision(decision: Decision): Promise<Creation<Decision>> {
    if (decision.decision === 'abort') {
      const { etag } = await this.records.put(this.layout.decision, encodeDecision(decision));
      return { status: 'created', value: decision, etag };
    }`,
      ),
    ],
    tryFirst: ['the hook of a successful AM', 'abort overlapping commit'],
  },
  {
    name: 'abortJob leaves lower numbers undecided',
    edits: [
      edit(
        'app/job/abort-job.ts',
        'for (let number = last.number; number >= 0; number--)',
        'for (let number = last.number; number >= last.number; number--)',
      ),
    ],
    tryFirst: ['late setupJob of a lower attempt', 'restart without recovery, after half'],
  },
  {
    name: 'setupJob accepts a second driver as a retry of the first',
    edits: [
      edit(
        'app/job/setup-job.ts',
        'if (existing.setupId === asked.setupId && existing',
        'if (existing.setupId !== undefined || existing',
      ),
    ],
    tryFirst: ['a second driver with the same token'],
  },
  {
    name: 'an ended token is set up again',
    edits: [
      edit(
        'app/records/refuse-used-token.ts',
        "if (now.step === 'proceed') return;",
        "if (now.step !== 'JOB_SUPERSEDED') return;",
      ),
    ],
    tryFirst: ['abortJob before setupJob', 'replays after cleanup'],
  },
  {
    name: 'an unfinished rollback is not finished by the next job attempt',
    edits: [
      edit(
        'app/job/supersede-earlier-attempts.ts',
        'await new Rollback(ctx, earlier).finish(now.decision);',
        'void Rollback;',
      ),
    ],
    tryFirst: ['a rollback killed half-way, then AM 2'],
  },
  {
    name: 'a rerun in an adopting attempt counts as a winner’s',
    edits: [
      edit(
        'app/records/job.ts',
        'return adopts === undefined ? this : this.at(adopts);',
        'void adopts;\n    return this;',
      ),
    ],
    tryFirst: ['AM 2 adopts and reruns a task', 'restart with recovery, in publication'],
  },
  {
    name: 'commitJob reports an operator’s partial commit as success',
    edits: [
      edit(
        'app/job/refuse-other-winners.ts',
        "refuseOperatorsDecision(job.token, { state: 'done', decision });",
        '',
      ),
    ],
    tryFirst: ['jobs commit while its driver is active'],
  },
  {
    name: 'commitJob rejects winners whose records were already cleaned up',
    edits: [
      edit(
        'app/decision/decide.ts',
        'if (decision === undefined) throw error;',
        'if (decision !== null) throw error;',
      ),
    ],
    tryFirst: ['commitJob on two daemons, exact winners'],
  },
  {
    name: 'recoverTask accepts a task that the adopted decision does not list',
    edits: [
      edit(
        'app/task/recover-task.ts',
        'if (await isPublishedBy(job, record.adopts, attempt)) return;',
        'return;',
      ),
    ],
    tryFirst: ['AM 3 asks for a rerun of AM 2, which adopted'],
  },
  {
    name: 'the first committer’s marker stays',
    edits: [edit('app/publication/success-marker.ts', "? 'done' : 'retry'", "? 'done' : 'done'")],
    tryFirst: ['two appends, one marker'],
  },
];
