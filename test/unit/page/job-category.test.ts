import { expect, it } from 'vitest';
import type { WatchedJob } from '../../../src/app/operator/job-watch.js';
import { classifyJob } from '../../../src/page/job-category.js';
import { hour, job, nowMs } from './view-scene.js';

const minute = 60_000;
const ago = (ms: number) => ({ lastSignMs: nowMs - ms });
const beating = (ms: number) => ({ lastHeartbeatAt: new Date(nowMs - ms).toISOString(), ...ago(ms) });
const stopped = { ...beating(26_000), isStopped: true } as const;
const committing = (ms: number) => ({ committingSinceMs: nowMs - ms, ...ago(5 * hour) });

it.each<[WatchedJob['state'], Partial<WatchedJob>, string, string[], string]>([
  ['undecided', ago(59 * minute), 'running', [], 'Waiting for the tasks'],
  [
    'undecided',
    ago(61 * minute),
    'stuck',
    ['show', 'abort'],
    'No activity from the driver or the tasks for 1h 1m',
  ],
  [
    'undecided',
    ago(61 * minute),
    'stuck',
    ['show', 'abort'],
    'only if it has ended as aborted or rolled-back',
  ],
  ['undecided', committing(minute), 'committing', [], 'This daemon is reading the job’s task records'],
  ['undecided', beating(3_000), 'committing', [], 'Another daemon is preparing the commit'],
  ['undecided', stopped, 'stuck', ['show', 'repair'], 'for 26s. None of the job’s files are visible'],
  ['publishing', beating(3_000), 'committing', [], 'Another daemon is publishing the job’s files'],
  ['publishing', stopped, 'stuck', ['show', 'repair'], 'for 26s. The job may be only partly published'],
  [
    'publishing',
    { ...stopped, stored: { progress: 'publishing files', halfPublished: ['s3://b/t/p=1'] } },
    'stuck',
    ['show', 'repair'],
    'a part of the job in s3://b/t/p=1.',
  ],
  ['publishing', { ...stopped, ...committing(minute) }, 'committing', [], 'This daemon is publishing'],
  ['published', { ...beating(3_000), deletions: 0 }, 'committing', [], 'Another daemon is cleaning up'],
  ['published', { ...beating(3_000), deletions: 2 }, 'committing', [], 'is deleting the replaced files'],
  ['publishing', ago(11 * minute), 'stuck', ['show', 'repair'], 'only partly published'],
  ['publishing', committing(20 * minute), 'committing', [], 'files. The commit has taken 20m so far'],
  ['publishing', committing(12_000), 'committing', [], 'The commit has taken 12s so far'],
  ['publishing', committing(2 * hour), 'stuck', ['show'], 'among the errors below'],
  ['published', ago(11 * minute), 'stuck', ['show', 'repair'], 'All of the job’s files are visible'],
  ['rolling-back', ago(11 * minute), 'stuck', ['show', 'repair'], 'The rollback is incomplete'],
  ['unreadable', { description: 'x/job.json is no JSON' }, 'stuck', ['repair'], 'x/job.json is no JSON'],
  ['aborted', { reason: 'stage 3 failed', ...ago(5 * hour) }, 'failed', ['show'], 'stage 3 failed'],
  ['rolled-back', { reason: 'the key exists' }, 'failed', ['show'], 'the key exists'],
  ['left', { reason: 'left as it was' }, 'failed', ['show'], 'left as it was'],
  ['done', ago(5 * hour), 'done', [], ''],
])('classifyJob puts a job in state %s with %j in the category %s', (state, more, standing, next, why) => {
  const classification = classifyJob(job('a', state, more), nowMs, hour);
  expect(classification.standing).toBe(standing);
  expect(classification.next.map(({ action }) => action)).toEqual(next);
  expect(classification.why).toContain(why);
});
