import type { WatchedJob, WatchedRoot } from '../app/operator/job-watch.js';
import type { TableState } from '../core/errors.js';
import { withoutPartitions } from '../core/history/layout.js';
import { isoTime } from '../core/text/iso-time.js';
import { showAge } from '../core/text/amounts.js';
import { commandLine, jobCommand } from '../core/text/job-command.js';
import type { RecentError } from '../observability/recent-errors.js';
import { adviceOn } from './advice.js';
import type { HistoryView } from './history.js';
import {
  classifyJob,
  type Classification,
  showJob,
  type JobCategory,
  jobCategories,
  type Step,
} from './job-category.js';

/** The data of the status page. It is also the response of /overview.json. */
export interface PageView {
  readonly at: string;
  readonly version: string;
  /** Problems that affect the whole daemon or a whole staging root. */
  readonly problems: readonly string[];
  /** True while a scan of the stores is in progress, so that a reload may soon show more. */
  readonly isReading: boolean;
  /** False if some jobs have not been read yet. */
  readonly isComplete: boolean;
  readonly jobs: readonly Group[];
  readonly errors: readonly ErrorView[];
  /** When the oldest part of the job list was read. */
  readonly jobsAt: string;
  /** For how long the staging roots keep an ended job. */
  readonly period?: string;
  /** The tables of the known jobs. */
  readonly tables: readonly string[];
  /** Set if the request has named a table. */
  readonly history?: HistoryView;
}

export interface Group {
  readonly standing: JobCategory;
  /** The total number of jobs in this category, including those omitted from `jobs`. */
  readonly count: number;
  readonly jobs: readonly JobCard[];
  /** The commands that list the omitted jobs. */
  readonly more: readonly string[];
}

export interface JobCard {
  readonly token: string;
  readonly jobAttempt: number;
  readonly state: string;
  readonly mode?: string;
  /** How far this daemon is with the job's commit, and when it last advanced. */
  readonly progress?: string;
  readonly progressAt?: string;
  readonly isStalled?: true;
  /** Set for a repeated run. */
  readonly committedBy?: string;
  readonly table?: TableState;
  readonly destination: string;
  /** The description that the client sent, usually its application name and user. */
  readonly description: string;
  readonly principal?: string;
  /** Set if the card is from a scan that could not be repeated. */
  readonly asOf?: string;
  readonly why: string;
  /** The latest error that this daemon logged for the job, unless `why` already includes it. */
  readonly lastError?: string;
  /** The suggested commands, safest first. */
  readonly next: readonly NextStep[];
  readonly setUpAt?: string;
  readonly lastSignAt: string;
  readonly files?: number;
  readonly added?: number;
  readonly replaced?: number;
  readonly deleted?: number;
  readonly bytes?: number;
  readonly tasks?: number;
}

export interface NextStep {
  readonly does: string;
  /** A shell command that the operator can copy. */
  readonly command: string;
}

export interface ErrorView {
  readonly message: string;
  /** The RPC, store or host that the error concerns. */
  readonly about?: string;
  readonly why: string;
  readonly advice?: string;
  readonly next: readonly NextStep[];
  readonly times: number;
  readonly at: string;
}

export interface Sources {
  readonly nowMs: number;
  readonly version: string;
  readonly isServing: boolean;
  readonly roots: readonly WatchedRoot[];
  /** When the current scan of the staging roots began, if it has not finished yet. */
  readonly readingSinceMs?: number | undefined;
  readonly errors: readonly RecentError[];
  readonly stuckAfterMs: number;
  readonly ttlMs?: number | undefined;
  /** False if the daemon has derived its root from an argument, which a command must then repeat. */
  readonly hasOwnRoots: boolean;
  readonly rootUris: readonly string[];
  /** The options with which a command reaches the same stores. */
  readonly commandOptions?: readonly string[] | undefined;
}

/**
 * The most jobs to show per category, to keep the page readable on a phone. `commitbridge jobs list` shows
 * the rest.
 */
const shown: Readonly<Record<JobCategory, number>> = {
  stuck: 50,
  failed: 20,
  committing: 50,
  running: 50,
  done: 10,
};
const shownErrors = 30;

/** The `--state` of the `jobs list` command that shows a category. */
const states: Readonly<Record<JobCategory, string>> = {
  stuck: 'damaged,blocked,undecided,publishing,published,rolling-back',
  failed: 'aborted,rolled-back,left',
  committing: 'publishing,published',
  running: 'undecided',
  done: 'done,repeated',
};

/** A scan that is older than this has failed or is slow. */
const oldAfterMs = 15_000;

export function viewOf(sources: Sources): PageView {
  const { nowMs, version, roots, errors, readingSinceMs } = sources;
  const isOld = ({ listedAtMs = nowMs, problem }: WatchedRoot): boolean =>
    problem !== undefined || nowMs - listedAtMs > oldAfterMs;
  const classified = roots
    .flatMap((root) =>
      root.jobs.map((job) => {
        // Time that has passed since the scan says nothing about a job, unless this daemon is committing it.
        const asOfMs = job.committingSinceMs === undefined && isOld(root) ? root.listedAtMs : undefined;
        return { job, asOfMs, ...classifyJob(job, asOfMs ?? nowMs, sources.stuckAfterMs) };
      }),
    )
    .sort((a, b) => urgencyOf(b.job, b) - urgencyOf(a.job, a) || b.job.lastSignMs - a.job.lastSignMs);
  return {
    at: isoTime(nowMs),
    version,
    problems: problemsOf(sources),
    isReading: readingSinceMs !== undefined,
    isComplete: roots.every((root) => root.listedAtMs !== undefined && root.unread === 0 && !isOld(root)),
    jobsAt: isoTime(Math.min(nowMs, ...roots.filter(isOld).map(({ listedAtMs = nowMs }) => listedAtMs))),
    ...(sources.ttlMs !== undefined && { period: showAge(sources.ttlMs).replace(/ 0[hm]$/, '') }),
    jobs: jobCategories.map((standing) => {
      const group = classified.filter((each) => each.standing === standing);
      const jobs = group
        .slice(0, shown[standing])
        .map(({ job, ...classification }) => cardOf(job, classification, sources));
      const omitted = roots.map((root) =>
        standing === 'done' || standing === 'failed' ? (root.omitted?.[standing] ?? 0) : 0,
      );
      const count = omitted.reduce((sum, each) => sum + each, group.length);
      const more = (count === jobs.length ? [] : placesOf(sources, sources.rootUris)).map((where) =>
        commandLine('jobs', 'list', ...where, '--state', states[standing]),
      );
      return { standing, count, jobs, more };
    }),
    tables: [...new Set(classified.map(({ job }) => withoutPartitions(job.destination)))]
      .filter(Boolean)
      .sort(),
    errors: errors.slice(0, shownErrors).map((error) => errorView(error, sources)),
  };
}

/**
 * Ranks damaged and blocked tables first, and then stalled commits. Undecided jobs come last, because none of
 * their files are visible.
 */
function urgencyOf({ state, table }: WatchedJob, { isStalled }: Classification): number {
  if (table !== undefined) return table === 'damaged' ? 4 : 3;
  if (isStalled === true) return 2;
  return state === 'undecided' ? 0 : 1;
}

function problemsOf({ nowMs, isServing, roots, readingSinceMs }: Sources): string[] {
  const problems = isServing ? [] : ['The daemon is shutting down and accepts no new calls.'];
  if (readingSinceMs !== undefined) {
    const seconds = Math.round((nowMs - readingSinceMs) / 1_000);
    const asOfMs = Math.min(...roots.map(({ listedAtMs = NaN }) => listedAtMs));
    const shownMeanwhile = Number.isNaN(asOfMs) ? '' : ` The data below is from ${isoTime(asOfMs)}.`;
    problems.push(`Still reading the staging roots after ${seconds} s.${shownMeanwhile}`);
  }
  for (const { name, listedAtMs, unread, problem } of roots) {
    const asOf =
      listedAtMs === undefined
        ? 'Cannot list the jobs'
        : `The job list was last updated at ${isoTime(listedAtMs)}`;
    if (problem !== undefined) problems.push(`${asOf}: ${problem}`);
    if (unread > 0)
      problems.push(`${unread} jobs in ${name} have not been read yet. Refresh the page to read more.`);
  }
  return problems;
}

function cardOf(
  job: WatchedJob,
  {
    why,
    next,
    isStalled,
    asOfMs,
  }: Omit<Classification, 'standing'> & { readonly asOfMs: number | undefined },
  sources: Sources,
): JobCard {
  const { token, jobAttempt, state, destination, description, createdAt, files, bytes } = job;
  const tasks = job.tasks ?? (job.taskRecords === 0 ? undefined : job.taskRecords);
  // The log message about a table repeats the card, and would hide the error that caused the trouble.
  const causes = sources.errors.filter(
    ({ message }) => message !== 'table damaged' && message !== 'table blocked',
  );
  const lastError = causes.find((error) => error.job?.split(',').includes(token) === true)?.why;
  return {
    token,
    jobAttempt,
    state,
    ...(job.mode && { mode: job.mode }),
    ...(job.principal !== undefined && { principal: job.principal }),
    ...(asOfMs !== undefined && { asOf: isoTime(asOfMs) }),
    ...(job.stored && { progress: `stopped while ${job.stored.progress}` }),
    ...(job.progress && { progress: job.progress.description, progressAt: isoTime(job.progress.atMs) }),
    ...(isStalled === true && { isStalled }),
    ...(job.committedBy === undefined ? {} : { committedBy: job.committedBy }),
    ...(job.table === undefined ? {} : { table: job.table }),
    destination,
    ...withoutRepetition(why, lastError ?? ''),
    description: state === 'unreadable' ? '' : description,
    next: next.map((step) => nextStep(step, job, sources)),
    ...(createdAt === '' ? {} : { setUpAt: createdAt }),
    lastSignAt: isoTime(job.lastSignMs),
    ...(files === undefined ? {} : { files }),
    ...changesOf(job),
    ...(bytes === undefined ? {} : { bytes }),
    ...(tasks === undefined ? {} : { tasks }),
  };
}

function changesOf({ added, replaced = 0, deleted = 0 }: WatchedJob): Partial<JobCard> {
  return added === undefined ? {} : { added, replaced, deleted };
}

/**
 * A failed job's abort reason and its last error often quote each other. If so, this keeps only the longer
 * text.
 */
function withoutRepetition(why: string, lastError: string): Pick<JobCard, 'why' | 'lastError'> {
  if (why.includes(lastError)) return { why };
  return why !== '' && lastError.includes(why) ? { why: lastError } : { why, lastError };
}

function errorView({ message, about, why, job, times, atMs }: RecentError, sources: Sources): ErrorView {
  // A rejected call may name a job that was never set up, and `jobs show` would fail for that job.
  const find = (token: string): WatchedJob[] =>
    sources.roots.flatMap(({ jobs }) => jobs.find((each) => each.token === token) ?? []);
  const advice = adviceOn(message);
  return {
    message,
    why,
    times,
    at: isoTime(atMs),
    ...(about === undefined ? {} : { about }),
    ...(advice === undefined ? {} : { advice }),
    next: (job?.split(',') ?? []).flatMap(find).map((each) => nextStep(showJob, each, sources)),
  };
}

function nextStep(
  { action, flag, does }: Step,
  { token, destination }: WatchedJob,
  sources: Sources,
): NextStep {
  const [where = []] = placesOf(sources, destination === '' ? sources.rootUris : [destination]);
  return { does, command: jobCommand(action, token, flag === undefined ? where : [...where, flag]) };
}

/** The arguments with which commands reach these places. A configuration with roots reaches them all. */
function placesOf(
  { commandOptions = [], hasOwnRoots }: Sources,
  uris: readonly string[],
): (readonly string[])[] {
  return hasOwnRoots ? [commandOptions] : uris.map((uri) => [uri, ...commandOptions]);
}
