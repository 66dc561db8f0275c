import type { StepResult } from '../../test/support/spark/index.js';
import type { TracedRequest } from '../lib/sink.js';
import { drawPhase } from '../lib/timeline.js';

type Times = Pick<StepResult, 'started_ms' | 'wall_s' | 'task_spans'>;

/** Draws the store requests before the first task, during the task of median duration, and after the last task. */
export function timelineOf(times: Times, requests: readonly TracedRequest[]): string[] {
  const { started_ms: start = NaN, wall_s = NaN, task_spans: tasks = [] } = times;
  const task = [...tasks].sort((a, b) => a.end - a.start - (b.end - b.start))[tasks.length >> 1];
  if (task === undefined) return [];
  const ofTask = new RegExp(`part-0*${task.index}-|_m_0*${task.index}(?!\\d)|/opened/`);
  const setup = { start, end: Math.min(...tasks.map((each) => each.start)) };
  const commit = { start: Math.max(...tasks.map(({ end }) => end)), end: start + Math.round(1_000 * wall_s) };
  return [
    ...drawPhase('driver, setup', setup, requests),
    ...drawPhase(
      `task ${task.index}`,
      task,
      requests.filter(({ key }) => ofTask.test(key)),
    ),
    ...drawPhase('driver, commit', commit, requests),
  ];
}
