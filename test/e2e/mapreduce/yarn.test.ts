import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { alignTable } from '../../support/stack.js';
import { defaultHadoop } from '../../support/hadoop/index.js';
import { killMaster, moments, type Kill, type KillOutcome, type Moment } from './master-kills.js';
import type { Outcome } from './outcome.js';
import { formats, writesFormat } from './outputs.js';
import { Stage } from './stage.js';
import { versions } from './versions.js';
import type { YarnJob } from './yarn-job.js';
import { yarnJobs } from './yarn-jobs.js';

const rows: Kill[] = (['mapreduce', 'mapred'] as const).flatMap((api) =>
  (Object.keys(moments) as Moment[]).flatMap((moment) =>
    [true, false].map((recovery) => ({ api, moment, recovery })),
  ),
);

/** Returns how many of the four tasks the second application master recovers: with recovery on, all that succeeded. */
function recoverable({ moment, recovery }: Kill): number {
  if (!recovery || moment === 'before any task commits') return 0;
  // If COMMIT_SUCCESS is missing and the commit is repeatable, MapReduce recovers all tasks and commits again.
  return moment === 'after half of the tasks' ? 2 : 4;
}

/**
 * Returns the expected decision of the first job attempt. If that attempt had not decided, the second application
 * master supersedes it, or aborts it if recovery is off. It also aborts if no task had finished, because then no
 * history was flushed and MapReduce has nothing to recover from.
 */
function decisionOf({ moment, recovery }: Kill): string {
  if (/half published|after publication/.test(moment)) return 'commit';
  return recovery && moment !== 'before any task commits' ? 'superseded' : 'abort';
}

/**
 * Whether the case also runs with Hadoop's committer: always on the newest Hadoop, and once per moment on the others.
 * Cases that kill the daemon do not apply to Hadoop's committer.
 */
function isCompared(version: string, { api, moment, recovery }: Kill): boolean {
  if (isOfDaemon(moment)) return false;
  return version === defaultHadoop || (api === 'mapreduce' && recovery);
}

function isOfDaemon(moment: Moment): boolean {
  return moment.includes('daemon');
}

function nameOf({ api, moment, recovery }: Kill): string {
  return `${api}: a job commits once if its application master is killed ${moment} (recovery ${recovery ? 'on' : 'off'})`;
}

// Jobs on YARN. The nodes do not have Commitbridge's jar installed, so each job ships it.
describe.each(versions())('Hadoop %s, YARN', { timeout: 900_000 }, (version) => {
  let stage: Stage;
  const kills: KillOutcome[] = [];
  const others: Outcome[] = [];
  beforeAll(async () => {
    stage = await Stage.start({ version, cluster: true });
  }, 900_000);
  afterAll(async () => {
    console.log(`\nHadoop ${version}, application master killed\n${killTable(kills)}\n`);
    if (others.length > 0) console.log(`\nHadoop ${version}, other incidents\n${table(others)}\n`);
    await stage.stop();
  });

  const runJob = async (_name: string, job: YarnJob): Promise<void> => {
    others.push(...((await job.run(stage)) ?? []));
  };
  const jobs = (isAlone: boolean): (readonly [string, YarnJob])[] =>
    yarnJobs.filter(({ alone = false }) => alone === isAlone).map((job) => [job.name, job]);
  it.concurrent.each(jobs(false))('%s', runJob);
  it.each(jobs(true))('%s', runJob);

  it.concurrent.each(formats.filter(([, format]) => /multiple|parquet/.test(format)))(
    '%s API: the %s output format writes every row',
    async (api, format) => {
      await writesFormat(stage, api, format, `formats/${api}/${format}`);
    },
  );

  // Runs a case with Commitbridge and with Hadoop's committer concurrently, on the same cluster.
  async function runKill(kill: Kill): Promise<void> {
    const at = `${kill.api}-${Object.keys(moments).indexOf(kill.moment)}-${kill.recovery ? 'on' : 'off'}`;
    const theirs = isCompared(version, kill)
      ? killMaster(stage, kill, 'FileOutputCommitter v1', `v1-${at}`)
      : undefined;
    const [ours, other] = await Promise.all([killMaster(stage, kill, 'ours', `ours-${at}`), theirs]);
    kills.push(ours);
    if (other !== undefined) kills.push(other);

    expect(ours).toEqual({
      what: kill.moment,
      api: kill.api,
      recovery: kill.recovery,
      committer: 'ours',
      result: 'succeeded',
      output: 'one copy',
      success: true,
      left: [],
      recovered: recoverable(kill),
      masters: 2,
      decision: decisionOf(kill),
      // The application master calls abortJob after every job, even a committed one. The output above must survive
      // that.
      hookFound: 'published',
    });
  }

  const named = rows.map((kill) => [nameOf(kill), kill] as const);
  const ofDaemons = ([, { moment }]: readonly [string, Kill]): boolean => isOfDaemon(moment);
  it.concurrent.each(named.filter((row) => !ofDaemons(row)))('%s', async (_name, kill) => runKill(kill));
  it.each(named.filter(ofDaemons))('%s', async (_name, kill) => runKill(kill));

  it('no application master or task is still running after the last job', async () => {
    await expect.poll(() => stage.cluster.containers()).toEqual([]);
  });
});

function killTable(outcomes: readonly KillOutcome[]): string {
  const columns = outcomes.map((outcome): [string, string][] => [
    ['recovery', outcome.recovery ? 'on' : 'off'],
    ...columnsOf(outcome),
    ['recovered', String(outcome.recovered)],
  ]);
  return print(columns);
}

function table(outcomes: readonly Outcome[]): string {
  return print(outcomes.map(columnsOf));
}

function columnsOf({ what, api, committer, result, output, success, left }: Outcome): [string, string][] {
  return [
    ['what', what],
    ['API', api],
    ['committer', committer],
    ['job', result],
    ['output', output],
    ['_SUCCESS', success ? 'yes' : 'no'],
    ['left', left.length === 0 ? 'nothing' : `${left.length} objects`],
  ];
}

function print(lines: readonly [string, string][][]): string {
  const header = lines[0]?.map(([name]) => name) ?? [];
  return alignTable([header, ...lines.map((line) => line.map(([, value]) => value))]);
}
