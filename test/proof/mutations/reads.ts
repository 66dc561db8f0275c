import { edit, type Mutation } from './mutation.js';

const listing = 'app/reads/listing.ts';
const jobs = 'app/reads/concurrent-jobs.ts';
const corrections = 'app/reads/corrections.ts';
const recording = 'app/publication/record-changes.ts';

const crashes = 'an overwrite and an append';
const twoCommits = 'two whole commits between two requests, the second in mode';

function mutation(name: string, scenario: string, ...change: Parameters<typeof edit>): Mutation {
  return { name: `reads: ${name}`, edits: [edit(...change)], tryFirst: [`reads, ${scenario}`] };
}

/** One mutation for each rule of ListCommittedFiles. */
export const readMutations: readonly Mutation[] = [
  mutation(
    'the commit does not wait for its record',
    'a slow record',
    recording,
    'allDone(written, ',
    'allDone(void written.catch(() => 0), ',
  ),
  mutation(
    'the record omits overwritten files',
    'an overwrite of the same names',
    recording,
    'of plan.overwrites',
    'of []',
  ),
  mutation(
    'the area is always the destination',
    'an overwrite outside its destination',
    recording,
    'isInside ? ',
    'true ? ',
  ),
  mutation(
    'a young record expires',
    'gc during a stall of 9 minutes',
    recording,
    '  const open = new Set(',
    '  notAfterMs = Infinity;\n  const open = new Set(',
  ),
  mutation(
    'the record of an open job expires',
    'gc during a long commit',
    recording,
    ' && !open.has(idOf(change))',
    '',
  ),
  mutation(
    'a listing may take any time',
    'gc during a stall of 16 minutes',
    listing,
    '+ maxListingMs;',
    '+ Infinity;',
  ),
  mutation(
    'ended jobs are not ignored',
    'a late record of a replaced job',
    listing,
    'jobs.findEnded()',
    'Promise.resolve(false)',
  ),
  mutation(
    'ended jobs are sought once',
    `${twoCommits} replace`,
    listing,
    'jobs.findEnded()',
    'jobs.findEnded().then(() => false)',
  ),
  mutation(
    'published jobs are sought once',
    `${twoCommits} append`,
    listing,
    'hasFound = found.includes(true)',
    'hasFound = false',
  ),
  mutation(
    'a published job counts as ended',
    crashes,
    jobs,
    '&& !hasEnded(state))',
    "&& !hasEnded(state) && state.state !== 'published')",
  ),
  mutation('a late record counts', 'a late record of a replaced job', jobs, ' && !(await isLate(job))', ''),
  mutation(
    'a job that was rolled back stays open',
    'a late record of a job that was rolled back',
    jobs,
    "state === 'rolling-back'",
    "state?.startsWith('roll')",
  ),
  mutation(
    'a file that the next job removes stays',
    `${twoCommits} replace`,
    corrections,
    'if (publishedRemover(file[0], job) === undefined) ',
    '',
  ),
  mutation(
    'an unpublished overwrite of a name is corrected',
    'an overwrite of the same names',
    corrections,
    '?.removers.add(remover.job)',
    '',
  ),
  mutation('the files of a published job are not added', crashes, corrections, 'of files) if', 'of []) if'),
  mutation(
    'the deletions of a published job do not count',
    crashes,
    corrections,
    'remover = publishedRemover(uri, adder)',
    'remover = undefined',
  ),
  mutation(
    'the deletions of an unpublished job count',
    crashes,
    corrections,
    ' && published.has(remover)',
    '',
  ),
  mutation(
    'the files of an unpublished job stay',
    crashes,
    corrections,
    '!foreign.has(uri))',
    'published.has(adder))',
  ),
];
