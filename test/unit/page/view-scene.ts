import type { WatchedJob } from '../../../src/app/operator/job-watch.js';
import type { JobToken } from '../../../src/core/ids.js';
import { type Sources, viewOf } from '../../../src/page/view.js';

export const nowMs = Date.parse('2026-01-02T03:04:05Z');
export const hour = 3_600_000;

export function job(token: string, state: WatchedJob['state'], more: Partial<WatchedJob> = {}): WatchedJob {
  return {
    token: token as JobToken,
    jobAttempt: 0,
    state,
    root: 'lake/.commitbridge/jobs',
    destination: `s3a://lake/${token}`,
    description: 'etl by alice',
    createdAt: '2026-01-02T01:00:00Z',
    taskRecords: 0,
    lastSignMs: nowMs,
    ...more,
  };
}

export function viewWith(jobs: readonly WatchedJob[], more: Partial<Sources> = {}) {
  return viewOf({
    nowMs,
    version: '1.2.3',
    isServing: true,
    errors: [],
    stuckAfterMs: hour,
    hasOwnRoots: false,
    rootUris: ['s3://lake'],
    roots: [{ name: 'lake/.commitbridge/jobs', listedAtMs: nowMs, jobs, unread: 0 }],
    ...more,
  });
}
