import { afterEach, describe, expect, it, vi } from 'vitest';
import * as commits from '../../src/app/job/commit-job.js';
import { CommitWithPendingsets } from '../../src/app/job/commit-with-pendingsets.js';
import * as setups from '../../src/app/job/setup-job.js';
import * as listings from '../../src/app/reads/list-committed-files.js';
import { TaskCommit } from '../../src/app/task/commit-task.js';
import * as files from '../../src/app/task/open-file.js';
import { CommitterError } from '../../src/core/errors.js';
import { replayDenied } from './denials/denied-requests.js';
import { modelScenario } from './histories.js';
import { replayImpatient } from './impatient/impatient-user.js';
import { unusedExemptions } from './progress.js';
import { scenarios } from './scenarios/index.js';
import { Stage, type RunResult, type Scenario } from './stage.js';

const refuse = (): Promise<never> => Promise.reject(new CommitterError('JOB_ABORTED', 'refused on purpose'));
const nothing = { files: 0, bytes: 0, tasks: 0, warnings: [] };

function answerCommits(answer: () => ReturnType<typeof commits.commitJob>): void {
  vi.spyOn(commits, 'commitJob').mockImplementation(answer);
  vi.spyOn(CommitWithPendingsets.prototype, 'commit').mockImplementation(answer);
}

/** Each function turns the engine into one that damages no table, because it never writes to one. */
const uselessEngines = {
  'rejects every job': () => vi.spyOn(setups, 'setupJob').mockImplementation(refuse),
  'rejects every upload': () => vi.spyOn(files, 'openFile').mockImplementation(refuse),
  'rejects every task commit': () => vi.spyOn(TaskCommit, 'begin').mockImplementation(refuse),
  'rejects every job commit': () => answerCommits(refuse),
  'reports a commit and does nothing': () => answerCommits(() => Promise.resolve(nothing)),
  'says that another job has committed': () =>
    answerCommits(() => Promise.resolve({ ...nothing, committedBy: 'another' })),
};

type Judge = () => Promise<Pick<RunResult, 'violations'>>;

const run = (scenario: Scenario) =>
  Stage.run(scenario, { seed: 1, faults: [], recovery: 'clients', retries: true });
const named =
  (name: string): Judge =>
  () =>
    run(scenarios.find((each) => each.name === name)!);

const judges: Record<string, Judge> = {
  'a scenario without checks of its own': named('several files an attempt'),
  'the serial order': named('queue, two overwrites'),
  'a user who reruns with a key': named('key, an overwrite died'),
  'the impatient user': () => replayImpatient(['append', 'uploads', '5', 'at once', 'waits', 'gc'], {}),
  'a denied request': () => replayDenied(['append', 'uploads', 'lives', '5', 'key'], {}),
  async 'the model'() {
    for (let history = 1; history <= 12; history++) {
      const result = await run(modelScenario(history));
      if (result.violations.length > 0) return result;
    }
    return { violations: [] };
  },
};

afterEach(() => void vi.restoreAllMocks());

describe.each(Object.entries(judges))('%s', (_name, judge) => {
  it('passes the real engine', async () => {
    expect((await judge()).violations).toEqual([]);
  });

  it.each(Object.entries(uselessEngines))('fails an engine that %s', async (_, install) => {
    install();
    // An error while a story is being prepared also fails the proof.
    const { violations } = await judge().catch((error: unknown) => {
      if (!(error instanceof CommitterError)) throw error;
      return { violations: [error.message] };
    });
    expect(violations).not.toEqual([]);
  });
});

describe.each(['reads, two appends', 'reads, a slow record'])('the readers of "%s"', (name) => {
  it('fail an engine whose listings always time out', async () => {
    vi.spyOn(listings, 'listCommittedFiles').mockImplementation(async ({ clock }) => {
      await clock.sleep(600_000);
      throw new CommitterError('STORE_UNAVAILABLE', 'timed out on purpose');
    });
    expect((await named(name)()).violations).toEqual(['no reader got an answer']);
  });

  it('fail an engine whose listings are always empty', async () => {
    const list = listings.listCommittedFiles;
    vi.spyOn(listings, 'listCommittedFiles').mockImplementation((ctx, { directories }, principal) =>
      list(ctx, { directories: directories.map((uri) => `${uri}/missing`) }, principal),
    );
    expect((await named(name)()).violations.join()).toContain('G5: a reader got []');
  });
});

it('each scenario that may end without output exists', () => {
  expect(unusedExemptions(scenarios)).toEqual([]);
});
