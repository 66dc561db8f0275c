import type { WatchedJob } from '../app/operator/job-watch.js';
import { showDirectories } from '../core/history/changes.js';
import { showAge, showShortAge } from '../core/text/amounts.js';
import { rerunAdvice } from '../core/text/job-command.js';

/** The categories of jobs on the status page, most urgent first. */
export const jobCategories = ['stuck', 'failed', 'committing', 'running', 'done'] as const;
export type JobCategory = (typeof jobCategories)[number];

export interface Classification {
  readonly standing: JobCategory;
  /** What the job is waiting for, or why it ended. */
  readonly why: string;
  /** The suggested commands, safest first. */
  readonly next: readonly Step[];
  /** The job is committing, but its commit has stopped advancing. */
  readonly isStalled?: boolean;
}

export interface Step {
  /** The action of the `commitbridge jobs` command. */
  readonly action: 'show' | 'abort' | 'repair';
  readonly flag?: '--accept';
  readonly does: string;
}

export const showJob: Step = { action: 'show', does: 'Show the job’s state' };

/** The page cannot know what the table will hold when the command runs, so the command chooses the ending. */
const repairJob: Step = { action: 'repair', does: 'If the driver is dead, end the job safely' };

export function classifyJob(job: WatchedJob, nowMs: number, stuckAfterMs: number): Classification {
  if (job.table !== undefined) return classifyTable(job);
  if (job.committedBy !== undefined) {
    const why = `This repeated run published nothing, because job ${job.committedBy} has used its idempotency key.`;
    return { standing: 'done', why, next: [] };
  }
  if (job.isOutdated === true) {
    const why = 'This daemon has just ended its work on the commit. Refresh the page to see the result.';
    return { standing: 'committing', why, next: [] };
  }
  const silentMs = Math.max(0, nowMs - job.lastSignMs);
  switch (job.state) {
    case 'done':
      return { standing: 'done', why: '', next: [] };
    case 'copy':
      return {
        standing: 'done',
        why: 'This is a copy of job state from another staging root. It is ignored.',
        next: [],
      };
    case 'aborted':
    case 'left':
    case 'rolled-back':
      return { standing: 'failed', why: job.reason ?? '', next: [showJob] };
    case 'unreadable':
      return {
        standing: 'stuck',
        why: `One of the job’s records cannot be read: ${job.description}`,
        next: [repairJob],
      };
    case 'undecided':
    case 'superseded':
      if (hasStopped(job)) return classifyStopped(job, 'None of the job’s files are visible', nowMs);
      if (job.waitsFor !== undefined) {
        const why = `Waiting for job ${job.waitsFor}, which started a conflicting commit earlier.`;
        return { standing: 'committing', why, next: [] };
      }
      if (job.committingSinceMs !== undefined)
        return classifyOwnCommit(job, 'reading the job’s task records', nowMs, stuckAfterMs);
      if (job.lastHeartbeatAt !== undefined) return committingElsewhere('preparing the commit');
      if (silentMs < stuckAfterMs) {
        return {
          standing: 'running',
          why: 'Waiting for the tasks to finish and for the driver to commit.',
          next: [],
        };
      }
      return {
        standing: 'stuck',
        why: `No activity from the driver or the tasks for ${showAge(silentMs)}. None of the job’s files are visible. ${rerunAdvice}`,
        next: [showJob, { action: 'abort', does: 'If the driver is dead, abort the job' }],
      };
    case 'publishing':
    case 'published':
    case 'rolling-back':
      return classifyDecided(job, phaseOf(job, job.state), nowMs, stuckAfterMs);
  }
}

function classifyTable(job: WatchedJob): Classification {
  const { table, state, reason, description } = job;
  const unreadable = state === 'unreadable' ? ` One of the job’s records cannot be read: ${description}` : '';
  if (table === 'damaged') {
    const cause = reason === undefined ? '' : ` Why the job was ended: ${reason}.`;
    return {
      standing: 'stuck',
      why: `Readers may get wrong rows. The table gets no _SUCCESS until you overwrite it, fix its files or accept it.${cause}${unreadable}`,
      next: [
        { action: 'show', does: 'List the visible, missing and old files' },
        { action: 'repair', flag: '--accept', does: 'If the table is right as it is, accept it' },
      ],
    };
  }
  const isDecided = state === 'publishing' || state === 'published' || state === 'rolling-back';
  return {
    standing: 'stuck',
    why: `The job died, and no repair has ended it, so conflicting commits cannot run.${isDecided ? ` ${phaseOf(job, state).left}.` : unreadable}`,
    next: [showJob, { action: 'repair', does: 'Fix the cause of any error, then end the job' }],
  };
}

interface Phase {
  readonly doing: string;
  readonly left: string;
}

const phases: Readonly<Record<'publishing' | 'published' | 'rolling-back', Phase>> = {
  publishing: {
    doing: 'publishing the job’s files',
    left: 'The job may be only partly published',
  },
  published: {
    doing: 'deleting the replaced files and cleaning up',
    left: 'All of the job’s files are visible, but the files that it replaces may still exist',
  },
  'rolling-back': {
    doing: 'rolling the job back',
    left: 'The rollback is incomplete, so some of the job’s files may still be visible',
  },
};

function phaseOf({ deletions, destination, stored }: WatchedJob, state: keyof typeof phases): Phase {
  if (state === 'published' && deletions === 0)
    return { doing: 'cleaning up', left: 'All of the job’s files are visible, and it replaces none' };
  const { doing, left } = phases[state];
  const { halfPublished, fullyPublished = [], unpublished = [] } = stored ?? {};
  if (halfPublished === undefined) return { doing, left: `${left} in ${destination}` };
  const shows = (what: string, uris: readonly string[], table: string): string[] =>
    uris.length === 0 ? [] : [`${what} in ${showDirectories(uris, table, shownDirectories)}`];
  const seen = [
    ...shows('a part of the job', halfPublished, ''),
    ...shows('all of its changes', fullyPublished, destination),
    ...shows('none of its changes', unpublished, destination),
  ];
  return {
    doing,
    left: seen.length === 0 ? 'No directory is half published' : `A plain listing shows ${seen.join('; ')}`,
  };
}

const shownDirectories = 5;

function classifyDecided(
  job: WatchedJob,
  { doing, left }: Phase,
  nowMs: number,
  stuckAfterMs: number,
): Classification {
  if (job.committingSinceMs !== undefined) return classifyOwnCommit(job, doing, nowMs, stuckAfterMs);
  const isUnqueued = job.lastHeartbeatAt === undefined && nowMs - job.lastSignMs >= unqueuedStuckAfterMs;
  return hasStopped(job) || isUnqueued ? classifyStopped(job, left, nowMs) : committingElsewhere(doing);
}

/** A commit can be missing from the queue because it began after the queue was listed. */
const unqueuedStuckAfterMs = 60_000;

function hasStopped({ isStopped, committingSinceMs }: WatchedJob): boolean {
  return isStopped === true && committingSinceMs === undefined;
}

function committingElsewhere(doing: string): Classification {
  const why = `Another daemon is ${doing}, or the driver is about to retry.`;
  return { standing: 'committing', why, next: [] };
}

function classifyStopped(
  { lastHeartbeatAt, lastSignMs }: WatchedJob,
  left: string,
  nowMs: number,
): Classification {
  const silentMs = nowMs - (lastHeartbeatAt === undefined ? lastSignMs : Date.parse(lastHeartbeatAt));
  return {
    standing: 'stuck',
    why: `The commit has stopped: no daemon has written its heartbeat for ${showShortAge(silentMs)}. ${left}.`,
    next: [showJob, repairJob],
  };
}

/** The page points out a commit that has not advanced for this long. It may still be healthy. */
const stalledAfterMs = 10_000;

/**
 * Classifies a job that this daemon is committing. A large commit is slow, so it counts as stuck only after
 * `stuckAfterMs`.
 */
function classifyOwnCommit(
  { committingSinceMs = 0, progress }: WatchedJob,
  doing: string,
  nowMs: number,
  stuckAfterMs: number,
): Classification {
  const ms = Math.max(0, nowMs - committingSinceMs);
  const idleMs = nowMs - (progress?.atMs ?? nowMs);
  const isStalled = idleMs >= stalledAfterMs;
  // The job's state is from the last scan of the store, so it may be older than the progress.
  const step = progress === undefined ? doing : 'committing the job';
  const stall = isStalled ? ` It has made no progress for ${showShortAge(idleMs)}.` : '';
  const why = `This daemon is ${step}. The commit has taken ${showShortAge(ms)} so far.${stall}`;
  if (ms < stuckAfterMs) return { standing: 'committing', why, next: [], isStalled };
  return {
    standing: 'stuck',
    why: `${why} The cause of the delay may be among the errors below.`,
    next: [showJob],
  };
}
