import { join } from 'node:path';
import { expect, it } from 'vitest';
import { repoRoot, runTool } from '../../support/servers/index.js';
import { uri, type Conf } from '../mapreduce/stage.js';
import { range, type Engines, type Job } from './engines.js';

const apis = ['mapreduce', 'mapred'];

function job(api: string, conf: Conf = {}): Job {
  return (outputs) => ({ 'it.api': api, 'it.outputs': outputs.join(','), ...conf });
}

export function flinkTests(engines: () => Engines): void {
  it.each(apis)(
    '%s API: a restarted job with two sinks and two subtasks writes the same rows as Hadoop’s committer',
    async (api) => {
      const restarted = job(api, { 'it.failures': 1, 'it.restarts': 1 });
      const rows = await engines().matchesStock('flink', [restarted], [`flink/${api}/a`, `flink/${api}/b`]);
      expect(rows).toEqual([range(0, 99), range(0, 99)]);
    },
  );

  it.each(apis)('%s API: a later Flink run does not publish files left by a failed run', async (api) => {
    const { stage } = engines();
    const directory = `flink/${api}/failed`;
    // The third subtask commits five rows when it fails. The later run has no third subtask.
    const failing = job(api, { 'it.parallelism': 3, 'it.failures': 1 });
    expect(await engines().run('flink', failing([uri(directory)]))).toContain('The task fails on purpose');
    expect(await stage.files(directory)).toEqual([]);
    const [token = ''] = await stage.tokens(directory);

    await engines().succeeds('flink', job(api, { 'it.first': 100, 'it.last': 199 })([uri(directory)]));
    expect(await engines().rows(directory)).toEqual(range(100, 199));

    // Flink never calls abortJob, so the operator or gc has to end the failed run.
    expect(await stage.reader.listUploads(`${directory}/`)).not.toEqual([]);
    const abort = [join(repoRoot, 'dist/main.js'), 'jobs', 'abort', token];
    await runTool(process.execPath, [...abort, '--config', stage.daemon.configFile], {
      purpose: 'the CLI',
    });
    await stage.expectNothingLeft(directory);
    expect(await engines().rows(directory)).toEqual(range(100, 199));
  });

  const laterRows = { 'it.first': 100, 'it.last': 199 };

  it('mapred API: a second job on one directory replaces the rows, as with Hadoop’s committer', async () => {
    const jobs = [job('mapred'), job('mapred', laterRows)];
    expect(await engines().matchesStock('flink', jobs, ['flink/mapred/twice'])).toEqual([range(100, 199)]);
  });

  // With this API, each subtask renames the earlier job's file of its own name, after it has committed.
  it('mapreduce API: a second job with inline files adds its rows, as with Hadoop’s committer', async () => {
    const jobs = [job('mapreduce'), job('mapreduce', { ...laterRows, 'commitbridge.inline-limit': 16_384 })];
    expect(await engines().matchesStock('flink', jobs, ['flink/mapreduce/inline'])).toEqual([range(0, 199)]);
  });

  it('mapreduce API: a second job fails if Flink’s renames outrank its uploads, and its rerun adds the rows', async () => {
    const directory = 'flink/mapreduce/twice';
    await engines().commits('flink', job('mapreduce'), [directory]);
    const later = job('mapreduce', laterRows);

    const failure = await engines().run('flink', later([uri(directory)]));
    expect(failure).toMatch(/was rolled back: another writer wrote or deleted \S+\/tmp-r-0000[12] /);
    expect(failure).not.toContain('Empty the destination');
    expect(await engines().rows(directory)).toEqual(range(0, 99));

    await engines().commits('flink', later, [directory]);
    expect(await engines().rows(directory)).toEqual(range(0, 199));
  });

  it.each(apis)(
    '%s API: a restarted DataStream job writes the same rows as Hadoop’s committer',
    async (api) => {
      const conf = { 'it.datastream': 'true', 'it.failures': 1, 'it.restarts': 1 };
      const rows = await engines().matchesStock('flink', [job(api, conf)], [`flink/${api}/stream`]);
      expect(rows).toEqual([range(0, 99)]);
    },
  );

  it('a Flink job with a fixed job ID is rejected unless commitbridge.job.run-id is set', async () => {
    const fixed = { 'it.job-id': '000000006e6b13320000000000000000' };
    const failure = await engines().run('flink', job('mapreduce', fixed)([uri('flink/fixed')]));
    expect(failure).toContain('Set commitbridge.job.run-id');

    const named = job('mapreduce', {
      'it.job-id': '000000006e6b13330000000000000000',
      'commitbridge.job.run-id': 'first-run',
    });
    await engines().commits('flink', named, ['flink/fixed']);
    expect(await engines().rows('flink/fixed')).toEqual(range(0, 99));
  });

  it('a Flink job fails if two of its sinks write to the same directory', async () => {
    const failure = await engines().run('flink', job('mapred')([uri('flink/same'), uri('flink/same')]));
    // The first message appears if the sinks overlap in time, and the second if they do not.
    expect(failure).toMatch(/by task attempt start-of-an-execution|Give each sink its own directory/);
  });

  it('a Flink job is rejected if it reuses the job token of a failed job', async () => {
    const token = { 'commitbridge.job.token': 'reused' };
    const outputs = [uri('flink/reused')];
    const failing = job('mapred', { ...token, 'it.failures': 1 });
    expect(await engines().run('flink', failing(outputs))).toContain('The task fails on purpose');
    expect(await engines().run('flink', job('mapred', token)(outputs))).toContain('by another driver');
    expect(await engines().stage.files('flink/reused')).toEqual([]);
  });
}
