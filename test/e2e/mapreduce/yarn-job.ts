import type { Api, Conf, Stage } from './stage.js';

/** A test case that runs one or more jobs on a YARN cluster and checks their results. */
export interface YarnJob {
  readonly name: string;
  /** The case depends on the relative speed of its tasks, so no other job may run at the same time. */
  readonly alone?: boolean;
  run(stage: Stage): Promise<void>;
}

/** Settings for a map-only job whose files are multipart uploads instead of inline files. */
export const maps = (count: number, rows = 20): Conf => ({
  'mapreduce.job.reduces': 0,
  'it.maps': count,
  'it.rows': rows,
  'it.value-bytes': 2_000,
  'commitbridge.inline-limit': 0,
});

/** Returns the key of a state file of the job's first attempt. */
export function stateKey(job: string, name: string): string {
  return `.commitbridge/jobs/${job}/1/${name}`;
}

/** The attempts of a task that the daemon recorded. */
export function recordedAttempts(stage: Stage, job: string, task: string): number[] {
  return stage.observer
    .select({ kind: 'put', key: new RegExp(`^\\.commitbridge/jobs/${job}/1/tasks/${task}/`) })
    .map(({ key }) => Number(key.slice(key.lastIndexOf('/') + 1)));
}

export async function expectMapOutput(
  stage: Stage,
  api: Api,
  directory: string,
  tasks: number,
  rows: number,
): Promise<void> {
  await stage.expectOneCopy(directory, tasks, rows, api === 'mapred' ? '' : 'm');
  await stage.expectNothingLeft(directory);
}
