import { expect } from 'vitest';
import { defaultHadoop, type Program, type ProgramResult } from '../../support/hadoop/index.js';
import { Gate } from '../spark/gate.js';
import { bothCommitters, confOf, outcomeOf, type Committer, type Outcome } from './outcome.js';
import type { Api, Conf, Stage } from './stage.js';
import { maps, recordedAttempts, expectMapOutput, stateKey, type YarnJob } from './yarn-job.js';

const apis: Api[] = ['mapreduce', 'mapred'];

/** A job with an injected failure. It can run with either committer, but only Commitbridge's result is asserted. */
interface Scene {
  readonly what: string;
  readonly api: Api;
  readonly directory: string;
  readonly conf: Conf;
  readonly rows: number;
  /** Injects the failure while the job runs. */
  happens?(run: Run): Promise<void>;
  /** Asserts the result of a job that used Commitbridge. */
  expected(run: Run, result: ProgramResult): Promise<void>;
}

interface Run {
  readonly stage: Stage;
  readonly committer: Committer;
  readonly directory: string;
  readonly program: Program;
  readonly job: string;
}

async function play(stage: Stage, scene: Scene, committer: Committer): Promise<Outcome> {
  const { what, api, rows } = scene;
  const directory = `${committer === 'ours' ? 'ours' : 'v1'}-${scene.directory}`;
  const program = await stage.startWrite(api, directory, { ...scene.conf, ...confOf(committer) });
  const run = { stage, committer, directory, program, job: await program.jobId() };
  await scene.happens?.(run);
  const result = await program.result;
  await stage.cluster.untilGone(run.job);
  if (committer === 'ours') await scene.expected(run, result);
  return outcomeOf(stage, { what, api, committer, directory, rows }, result.exitCode);
}

/** Runs all scenes concurrently, because a job spends most of its time waiting for JVMs to start. */
async function playAll(stage: Stage, scenes: readonly Scene[], by: readonly Committer[]): Promise<Outcome[]> {
  return Promise.all(scenes.flatMap((scene) => by.map(async (committer) => play(stage, scene, committer))));
}

async function playInTurn(
  stage: Stage,
  scenes: readonly Scene[],
  by: readonly Committer[],
): Promise<Outcome[]> {
  const outcomes: Outcome[] = [];
  for (const scene of scenes) outcomes.push(...(await playAll(stage, [scene], by)));
  return outcomes;
}

/** Any committer handles failed or slow attempts, so compare with Hadoop's for only one version and one API. */
function comparedOnce(stage: Stage, api: Api): readonly Committer[] {
  return stage.gateway.version === defaultHadoop && api === 'mapreduce' ? bothCommitters : ['ours'];
}

function failing(api: Api, how: 'throw' | 'halt'): Scene {
  const fail = { 'it.fail.task': 1, 'it.fail.attempts': 3, 'it.fail.how': how };
  return {
    what: how === 'throw' ? 'three attempts throw' : 'three attempts’ JVMs die',
    api,
    directory: `${api}-fails-${how}`,
    conf: { ...maps(2), ...fail },
    rows: 40,
    expected: async ({ stage, directory, program }) => {
      await stage.succeeds(program);
      expect(program.output.match(/Status : FAILED/g)).toHaveLength(3);
      await expectMapOutput(stage, api, directory, 2, 40);
    },
  };
}

function speculative(stage: Stage, api: Api, kind: 'map' | 'reduce'): Scene {
  return {
    what: `a slow node, speculative ${kind}s`,
    api,
    directory: `${api}-speculative-${kind}`,
    rows: 160,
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

/** Kills a task around its commit: the PUT of its record or, for Hadoop's committer, the rename of its directory. */
function killedInCommitTask(when: 'before' | 'after'): Scene {
  return {
    what: `a task killed in commitTask, ${when} its effect`,
    api: 'mapreduce',
    directory: `killed-in-commit-${when}`,
    conf: maps(2),
    rows: 40,
    happens: async ({ stage, committer, directory, job }) => {
      const effect =
        committer === 'ours'
          ? ({ kind: 'put', key: stateKey(job, 'tasks/m-000001/0') } as const)
          : ({ kind: 'copy', key: new RegExp(`^${directory}/_temporary/1/task_.*/part-m-00001$`) } as const);
      const hold = when === 'before' ? stage.observer.holdBefore(effect) : stage.observer.holdAfter(effect);
      await hold.held;
      await stage.cluster.killTask(`${job.replace('job', 'attempt')}_m_000001_0`);
      hold.release();
      // The application master does not abort an attempt whose container died, so the task has two committed attempts.
      if (committer === 'ours') await expectRecord(stage, job, 'm-000001/0', 'pendingset');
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
    what: 'mapred job -fail-task in commitTask',
    api: 'mapreduce',
    directory: 'failed-in-commit',
    conf: maps(2),
    rows: 40,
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

type KillMoment = 'its tasks' | 'commitJob' | 'commitJob, half published';

function killedByYarn(moment: KillMoment): Scene {
  return {
    what: `yarn application -kill in ${moment}`,
    api: 'mapreduce',
    directory: `killed-in-${moment.replaceAll(/\W+/g, '-')}`,
    conf: maps(2),
    rows: 40,
    happens: async ({ stage, committer, directory, job }) => {
      const gate = new Gate(stage.observer, ...momentOf(moment, committer, directory, job));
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

function momentOf(moment: KillMoment, committer: Committer, directory: string, job: string): GateArguments {
  if (moment === 'its tasks') {
    return [{ kind: ['part', 'put'], key: new RegExp(`^${directory}/.*part-m-00001$`) }, {}];
  }
  const second: GateArguments[1] = { from: 2 };
  const key = new RegExp(`^${directory}/part-`);
  if (committer !== 'ours') return [{ kind: 'copy', key }, second];
  return moment === 'commitJob'
    ? [{ kind: 'put', key: planKey(job) }, {}]
    : [{ kind: 'complete', key }, second];
}

/** Matches the key of the job's plan, which is written just before the decision. */
function planKey(job: string): RegExp {
  return new RegExp(`^\\.commitbridge/jobs/${job}/1/plan-`);
}

export const incidents: YarnJob[] = [
  ...apis.map((api): YarnJob => ({
    name: `${api}: a task succeeds on its fourth attempt after three exceptions or three JVM crashes`,
    run: async (stage) =>
      playAll(stage, [failing(api, 'throw'), failing(api, 'halt')], comparedOnce(stage, api)),
  })),
  ...apis.map((api): YarnJob => ({
    name: `${api}: speculative maps and reducers on a slow node publish each task’s output once`,
    alone: true,
    run: async (stage) =>
      playInTurn(
        stage,
        [speculative(stage, api, 'map'), speculative(stage, api, 'reduce')],
        comparedOnce(stage, api),
      ),
  })),
  ...(['before', 'after'] as const).map((when): YarnJob => ({
    name: `a task killed in commitTask ${when} its record is stored is retried, and its output is published once`,
    run: async (stage) => playAll(stage, [killedInCommitTask(when)], bothCommitters),
  })),
  {
    name: 'a task that the application master fails during commitTask is retried, and its output is published once',
    run: async (stage) => playAll(stage, [failedInCommitTask()], ['ours']),
  },
  {
    name: 'yarn application -kill during the tasks or before the commit decision leaves no files or uploads',
    // Hadoop's committer writes no decision, so its commitJob is killed at its second copy request.
    run: async (stage) =>
      playAll(stage, [killedByYarn('its tasks'), killedByYarn('commitJob')], bothCommitters),
  },
  {
    name: 'yarn application -kill during publication ends with all files or none, and no open uploads',
    run: async (stage) => playAll(stage, [killedByYarn('commitJob, half published')], ['ours']),
  },
];
