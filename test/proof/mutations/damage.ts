import { edit, type Mutation } from './mutation.js';

type Row = readonly [name: string, file: string, find: string, replace: string];

export function caughtBy(scenario: string, ...rows: readonly Row[]): Mutation[] {
  return rows.map(([name, file, find, replace]) => ({
    name: `${scenario.split(',')[0]}: ${name}`,
    edits: [edit(file, find, replace)],
    tryFirst: [scenario],
  }));
}

const damage = 'app/damage/damage.ts';
const listing = 'app/reads/listing.ts';
const ending = 'app/repair/end-abandoned.ts';

/** The rules for damaged tables, for final answers and for copies of job state. */
export const damageMutations: readonly Mutation[] = [
  ...caughtBy(
    'damage, half an append',
    [
      'half a job is left without a record',
      'app/publication/rollback.ts',
      'await recordDamage(ctx, deciding, tolerance)',
      'false',
    ],
    [
      'a damaged table gets a marker',
      'app/damage/table-check.ts',
      '(await explainDamage(ctx, turn)).length > 0',
      'false',
    ],
    ['a damaged table is listed', listing, 'await damage.affects(directories)', 'false'],
    ['AbortJob calls a left job invisible', 'app/job/abort-job.ts', 'left === undefined', 'true'],
    ['CommitJob calls a left job aborted', 'app/records/left-job.ts', 'why === undefined', 'true'],
  ),
  ...caughtBy('damage, by force', [
    'a forced abort hides the files that it has destroyed',
    'app/publication/rollback.ts',
    "causeOf(stored.value) === 'force'",
    'false',
  ]),
  ...caughtBy('damage, just before a marker', [
    'a commit misses a job that was left a moment ago',
    'app/turn/siblings.ts',
    'whyLeft(state) !== undefined',
    'false',
  ]),
  ...caughtBy('damage, an overwrite without its deletions', [
    'old files are left without a record',
    'app/repair/leave.ts',
    'await recordDamage(ctx, deciding, tolerance);',
    '',
  ]),
  ...caughtBy(
    'damage, then an overwrite',
    [
      'the damage outlasts the job’s files',
      damage,
      '!(await this.#hasUnchanged(this.record.visible))',
      'false',
    ],
    ['the record outlasts the damage', damage, 'await this.remove();', ''],
  ),
  ...caughtBy('damage, then a sync tool', [
    'the damage outlasts the missing files',
    damage,
    'await this.#hasUnchanged(this.record.pending)',
    'true',
  ]),
  ...caughtBy(
    'damage, hidden by a job that is rolled back',
    ['an unfinished job ends the damage for good', damage, '.some(mayRollBack)', '.some(() => false)'],
    ['a job that a listing omits ends the damage for it', listing, 'corrections.isChanged(uri)', 'false'],
  ),
  ...caughtBy(
    'dead job, before its overwrite',
    ['a job that has overwritten nothing is finished', ending, '[found.requiredUpload]', '[]'],
    [
      'SetupJob calls an unpublished job committed',
      'app/records/refuse-used-token.ts',
      "jobStep('setUp', state).step === 'JOB_EXISTS'",
      'false',
    ],
  ),
  ...caughtBy('dead job, before its overwrite, returns', [
    'the repair trusts its abort without a second survey',
    ending,
    '    found = await survey(ctx, job, state, request.tolerance);',
    'found = { ...found, cannotOverwrite: true };',
  ]),
  ...caughtBy('dead job, before its overwrite, adopted', [
    'an adopted overwrite is rolled back',
    ending,
    'await isAdopted(ctx, job)',
    'false',
  ]),
  ...caughtBy('dead job, its table is deleted', [
    'a listing trusts the record of a job that was published earlier',
    'app/reads/listing.ts',
    'this.directories, earlier)',
    'this.directories, new Set())',
  ]),
  ...caughtBy(
    'dead job, in a backup',
    ['a repair acts on a copy', 'app/repair/repair-job.ts', 'isCopy(ctx.roots, job)', 'false'],
    ['gc acts on a copy', 'app/gc/staging-run.ts', 'isCopy(this.ctx.roots, last)', 'false'],
    ['the jobs command acts on a copy', 'app/operator/job-admin.ts', 'isCopy(this.ctx.roots, job)', 'false'],
  ),
];
