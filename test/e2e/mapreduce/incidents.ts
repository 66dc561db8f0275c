import { expect } from 'vitest';
import { byDepth } from '../../../scripts/lib/depth.mjs';
import { testSeed } from '../../../scripts/lib/seed.mjs';
import { everyNth } from '../../support/sampling.js';
import type { Program, ProgramResult } from '../../support/hadoop/index.js';
import { Gate } from '../spark/gate.js';
import { fileOutputCommitter, type Api, type Conf, type Stage } from './stage.js';
import { maps, recordedAttempts, expectMapOutput, stateKey, type YarnJob } from './yarn-job.js';

const apis: Api[] = ['mapreduce', 'mapred'];

/** A job with an injected failure. */
interface Scene {
  readonly api: Api;
  readonly directory: string;
  readonly conf: Conf;
  /** Injects the failure while the job runs. */
  happens?(run: Run): Promise<void>;
  expected(run: Run, result: ProgramResult): Promise<void>;
}

interface Run {
  readonly stage: Stage;
  readonly directory: string;
  readonly program: Program;
  readonly job: string;
}

async function play(stage: Stage, scene: Scene): Promise<void> {
  const { api, directory, conf } = scene;
  const program = await stage.startWrite(api, directory, conf);
  const run = { stage, directory, program, job: await program.jobId() };
  await scene.happens?.(run);
  const result = await program.result;
  await stage.cluster.untilGone(run.job);
  await scene.expected(run, result);
}

function failing(api: Api, how: 'throw' | 'halt'): Scene {
  const fail = { 'it.fail.task': 1, 'it.fail.attempts': 3, 'it.fail.how': how };
  return {
    api,
    directory: `${api}-fails-${how}`,
    conf: { ...maps(2), ...fail },
    expected: async ({ stage, directory, program }) => {
      await stage.succeeds(program);
      expect(program.output.match(/Status : FAILED/g)).toHaveLength(3);
      await expectMapOutput(stage, api, directory, 2, 40);
    },
  };
}

function speculative(stage: Stage, api: Api, kind: 'map' | 'reduce'): Scene {
  return {
    api,
    directory: `${api}-speculative-${kind}`,
    conf: {
      ...maps(4),
      'it.rows': 40,
      'mapreduce.job.reduces': kind === 'map' ? 0 : 4,
      'mapreduce.map.speculative': 'true',
      'mapreduce.reduce.speculative': 'true',
      'it.slow.node': stage.cluster.nodes[0] ?? 0,
      'it.slow.ms': 1_500,
      'mapreduce.job.speculative.retry-after-no-speculate': 500,
      'mapreduce.job.speculative.retry-after-speculate': 1_000,
      'mapreduce.job.speculative.speculative-cap-running-tasks': 1.0,
      'mapreduce.job.speculative.slowtaskthreshold': 0.1,
    },
    expected: async ({ directory, program, job }) => {
      await stage.succeeds(program);
      const [log = ''] = await stage.cluster.applicationMasterLogs(job);
      expect(log, 'the cluster speculated').toMatch(new RegExp(`we are speculating task_\\w+_${kind[0]}_`));
      const letter = api === 'mapred' ? '' : kind === 'map' ? 'm' : 'r';
      await stage.expectOneCopy(directory, 4, 160, letter);
      await stage.expectNothingLeft(directory);
    },
  };
}

/** Kills a task around the PUT of its record. */
function killedInCommitTask(when: 'before' | 'after'): Scene {
  return {
    api: 'mapreduce',
    directory: `killed-in-commit-${when}`,
    conf: maps(2),
    happens: async ({ stage, job }) => {
      const effect = { kind: 'put', key: stateKey(job, 'tasks/m-000001/0') } as const;
      const hold = when === 'before' ? stage.observer.holdBefore(effect) : stage.observer.holdAfter(effect);
      await hold.held;
      await stage.cluster.killTask(`${job.replace('job', 'attempt')}_m_000001_0`);
      hold.release();
      // The application master does not abort an attempt whose container died, so the task has two committed attempts.
      await expectRecord(stage, job, 'm-000001/0', 'pendingset');
    },
    expected: async ({ stage, directory, program, job }) => {
      await stage.succeeds(program);
      expect(recordedAttempts(stage, job, 'm-000001'), 'MapReduce’s next attempt').toContain(1);
      await expectMapOutput(stage, 'mapreduce', directory, 2, 40);
    },
  };
}

/** The application master fails the attempt, and then calls abortTask for it from its own JVM. */
function failedInCommitTask(): Scene {
  return {
    api: 'mapreduce',
    directory: 'failed-in-commit',
    conf: maps(2),
    happens: async ({ stage, job }) => {
      const hold = stage.observer.holdAfter({ kind: 'put', key: stateKey(job, 'tasks/m-000001/0') });
      await hold.held;
      const attempt = `${job.replace('job', 'attempt')}_m_000001_0`;
      await stage.succeeds(
        await stage.gateway.start('org.apache.hadoop.mapred.JobClient', ['-fail-task', attempt]),
      );
      hold.release();
      await expectRecord(stage, job, 'm-000001/0', 'tombstone');
    },
    expected: async ({ stage, directory, program }) => {
      await stage.succeeds(program);
      await expectMapOutput(stage, 'mapreduce', directory, 2, 40);
    },
  };
}

/** Holds the job commit and checks the kind of an attempt's record, before cleanup deletes the record. */
async function expectRecord(
  stage: Stage,
  job: string,
  attempt: string,
  kind: 'pendingset' | 'tombstone',
): Promise<void> {
  const gate = new Gate(stage.observer, { kind: 'put', key: planKey(job) });
  try {
    await gate.reached;
    const record = (await stage.reader.getObject(stateKey(job, `tasks/${attempt}`)))?.toString();
    expect(record, `the record of ${attempt}`).toContain(`"commitbridge/${kind}/1"`);
  } finally {
    gate.open();
  }
}

type KillMoment = 'its tasks' | 'commitJob' | 'commitJob, half published' | 'its second rename';

function killedByYarn(moment: KillMoment): Scene {
  return {
    api: 'mapreduce',
    directory: `killed-in-${moment.replaceAll(/\W+/g, '-')}`,
    conf: maps(2),
    happens: async ({ stage, directory, job }) => {
      const gate = new Gate(stage.observer, ...momentOf(moment, directory, job));
      await gate.reached;
      const kill = await stage.gateway.start('org.apache.hadoop.yarn.client.cli.ApplicationCLI', [
        'application',
        '-kill',
        job.replace('job', 'application'),
      ]);
      await stage.succeeds(kill);
      await stage.cluster.untilGone(job);
      gate.open();
    },
    expected: async ({ stage, directory }, { exitCode }) => {
      expect(exitCode).not.toBe(0);
      await stage.expectNothingLeft(directory);
      // One file was already visible. It is rolled back if the shutdown hook's abort arrives. If not, the daemon
      // publishes the other file too.
      const isAll = moment === 'commitJob, half published' && (await stage.files(directory)).length > 0;
      if (isAll) await stage.expectOneCopy(directory, 2, 40, 'm');
      else expect(await stage.files(directory)).toEqual([]);
    },
  };
}

type GateArguments = [
  ConstructorParameters<typeof Gate>[1],
  NonNullable<ConstructorParameters<typeof Gate>[2]>,
];

function momentOf(moment: KillMoment, directory: string, job: string): GateArguments {
  if (moment === 'its tasks') {
    return [{ kind: ['part', 'put'], key: new RegExp(`^${directory}/.*part-m-00001$`) }, {}];
  }
  const second: GateArguments[1] = { from: 2 };
  const key = new RegExp(`^${directory}/part-`);
  if (moment === 'its second rename') return [{ kind: 'copy', key }, second];
  return moment === 'commitJob'
    ? [{ kind: 'put', key: planKey(job) }, {}]
    : [{ kind: 'complete', key }, second];
}

/** Matches the key of the job's plan, which is written just before the decision. */
function planKey(job: string): RegExp {
  return new RegExp(`^\\.commitbridge/jobs/${job}/1/plan-`);
}

export const incidents: YarnJob[] = [
  ...byDepth(everyNth(apis, apis.length, testSeed()), apis).flatMap((api): YarnJob[] => [
    {
      name: `${api}: a task succeeds on its fourth attempt after three exceptions`,
      run: (stage) => play(stage, failing(api, 'throw')),
    },
    {
      name: `${api}: a task succeeds on its fourth attempt after three JVM crashes`,
      run: (stage) => play(stage, failing(api, 'halt')),
    },
    ...(['map', 'reduce'] as const).map((kind): YarnJob => ({
      name: `${api}: speculative ${kind} tasks on a slow node publish each task’s output once`,
      alone: true,
      run: (stage) => play(stage, speculative(stage, api, kind)),
    })),
  ]),
  ...(['before', 'after'] as const).map((when): YarnJob => ({
    name: `a task killed in commitTask ${when} its record is stored is retried, and its output is published once`,
    run: (stage) => play(stage, killedInCommitTask(when)),
  })),
  {
    name: 'a task that the application master fails during commitTask is retried, and its output is published once',
    run: (stage) => play(stage, failedInCommitTask()),
  },
  {
    name: 'yarn application -kill during the tasks leaves no files or uploads',
    run: (stage) => play(stage, killedByYarn('its tasks')),
  },
  {
    name: 'yarn application -kill before the commit decision leaves no files or uploads',
    run: (stage) => play(stage, killedByYarn('commitJob')),
  },
  {
    name: 'yarn application -kill during publication ends with all files or none, and no open uploads',
    run: (stage) => play(stage, killedByYarn('commitJob, half published')),
  },
  {
    // docs/tasks/mapreduce.md makes this comparison.
    name: 'yarn application -kill during the commit of FileOutputCommitter v1 leaves partial output',
    run: (stage) =>
      play(stage, {
        ...killedByYarn('its second rename'),
        conf: { ...maps(3), ...fileOutputCommitter },
        expected: async ({ directory }, { exitCode }) => {
          expect(exitCode).not.toBe(0);
          // The second of the three renames was in flight.
          expect([20, 40]).toContain((await stage.rows(directory)).length);
        },
      }),
  },
];
