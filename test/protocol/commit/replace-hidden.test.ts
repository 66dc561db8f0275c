import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import {
  bucket,
  closeAllDaemons,
  expectError,
  failNth,
  staging,
  startMemoryDaemon,
  TestJob,
  type MemoryDaemon,
  type wire,
} from '../../support/memory-daemon/index.js';

const replace = { conflictMode: 'CONFLICT_MODE_REPLACE' } as const;
const overwrite = { ...replace, replaceHidden: true } as const;
const noMarker = { skipSuccessMarker: true, createDestination: true } as const;

let daemon: MemoryDaemon;
beforeEach(async () => {
  daemon = await startMemoryDaemon();
});
afterEach(closeAllDaemons);

/** A job with one committed task, in a destination that already holds the `old` objects. */
async function prepare(old: string[], written: string[], options: wire.JobOptions, job = newJob()) {
  const directory = job.destination.replace(`s3a://${bucket}/`, '');
  await job.setup(options);
  for (const name of old)
    await daemon.memory.put({ bucket, key: `${directory}/${name}` }, Buffer.from('old'), {});
  await job.runTask(0, Object.fromEntries(written.map((name) => [name, 'new'])));
  return job;
}
const newJob = () => new TestJob(daemon.client, daemon.memory);
/** The destination's own directory marker has the empty name. */
const names = (job: TestJob) => Object.keys(job.visible()).sort();

async function namesAfter(...args: Parameters<typeof prepare>): Promise<string[]> {
  const job = await prepare(...args);
  await job.commit();
  return names(job);
}

describe.each([replace, overwrite])('an overwrite of partitions with %j', (mode) => {
  const options = { ...mode, conflictScope: 'CONFLICT_SCOPE_PARTITIONS' } as const;
  const others = ['_audit/run-1.json', 'top', 'year=2025/month=1/old', 'year=2026/month=2/old'];

  it.each([
    'year=2026/_stats.json',
    'year=2026/_metadata',
    'year=2026/README',
    'year=2025/.keep',
    '_audit/run-2.json',
    '_common_metadata',
  ])('deletes no other partition for the side file %s', async (side) => {
    const written = ['year=2026/month=3/a', side];
    const old = [...others, 'year=2026/month=3/old'];
    expect(await namesAfter(old, written, options)).toEqual([...others, ...written].sort());
  });

  it('empties a partition whose custom location is hidden', async () => {
    expect(await namesAfter(['_moved/old'], ['_moved/a'], { ...options, allowOtherLocations: true })).toEqual(
      ['_moved/a'],
    );
  });

  it('still empties the subdirectories of a partition', async () => {
    const written = ['day=1/a', 'day=1/new/a'];
    expect(await namesAfter(['day=1/hour=1/old', 'day=1/sub/old'], written, options)).toEqual(written);
  });
});

describe('replace_hidden', () => {
  const hidden = [
    '.part-0.crc',
    '_delta_log/',
    '_delta_log/00000.json',
    '_manifest.json',
    'p=1/',
    'p=1/_SUCCESS',
    'p=1_$folder$',
  ];

  it('replace_hidden deletes hidden files and directory markers, and only at the commit', async () => {
    const job = await prepare(hidden, ['a'], overwrite);
    expect(names(job)).toEqual(hidden);
    await job.commit();
    expect(names(job)).toEqual(['a']);
    expect(job.marker()).toContain(job.token);
  });

  it('replace_hidden is off by default: a plain replace keeps hidden files', async () => {
    const kept = [
      '.part-0.crc',
      '_delta_log/',
      '_delta_log/00000.json',
      '_manifest.json',
      'a',
      'p=1_$folder$',
    ];
    expect(await namesAfter([...hidden, 'old'], ['a'], replace)).toEqual(kept);
  });

  it('a plain replace removes the marker of a directory only if nothing remains in it', async () => {
    const kept = ['', '_logs/', '_logs/_SUCCESS', 'p=1/', 'p=2/', 'p=2/q=1/', 'p=2/q=1/_notes'];
    const old = [...kept, 'p=1/old', 'p=2/q=1/old', 'p=3/', 'p=3/q=1/', 'p=3/q=1/old'];
    expect(await namesAfter(old, ['p=1/a'], replace)).toEqual([...kept, 'p=1/a'].sort());
  });

  it.each([
    '_temporary/0/task_1/part-0',
    'p=1/_temporary/0/',
    '__magic_job-7/tasks/part-0.pending',
    '.spark-staging-7/p=1/part-0',
    '.hive-staging_hive_2026-01-02_03-04-05_1/-ext-10000/000000_0',
    '.custom_hive_2026-01-02_03-04-05_1/-ext-10000/000000_0',
    '_SCRATCH0.53/p=1/part-0',
    '_DYN0.53/p=1/part-0',
    '.part-0.inprogress.5ad1',
    '.commitbridge/jobs/token/0/job.json',
  ])('replace_hidden keeps the unfinished work of another job: %s', async (name) => {
    expect(await namesAfter([name, '_old'], ['z'], overwrite)).toEqual([name, 'z']);
  });

  it('replace_hidden works in a destination that is itself under _temporary', async () => {
    const job = new TestJob(daemon.client, daemon.memory, { destination: `s3a://${bucket}/_temporary/t` });
    expect(await namesAfter(['_old'], ['a'], overwrite, job)).toEqual(['a']);
  });

  it('replace_hidden keeps a staging root and the root of another principal inside the destination', async () => {
    daemon = await startMemoryDaemon({
      roots: [
        { uri: `s3a://${bucket}`, staging: 't/_jobs' },
        { uri: `s3a://${bucket}/t/_theirs`, staging, principals: ['bob'] },
      ],
    });
    const job = new TestJob(daemon.client, daemon.memory, { destination: `s3a://${bucket}/t` });
    const left = await namesAfter(['_old', '_theirs/', '_theirs/.x'], ['a'], overwrite, job);
    expect(left).toContain(`_jobs/${job.token}/0/job.json`);
    expect(left.filter((name) => !name.startsWith('_jobs/'))).toEqual(['_theirs/', '_theirs/.x', 'a']);
  });

  it('replace_hidden with the scope "partitions" touches only the partitions that the job writes', async () => {
    const old = ['_top', 'p=1/', 'p=1/.crc', 'p=1/_index/i', 'p=2/.crc'];
    const options = { ...overwrite, conflictScope: 'CONFLICT_SCOPE_PARTITIONS' } as const;
    const left = await namesAfter(old, ['a', 'p=1/a'], options);
    expect(left).toEqual(['_top', 'a', 'p=1/', 'p=1/a', 'p=2/.crc']);
  });

  it('replace_hidden keeps the manifests that the job publishes, even if their content is unchanged', async () => {
    const options = { ...overwrite, publishManifest: true };
    expect(await namesAfter(['_old'], [], options)).toEqual([
      '_manifest.json',
      '_symlink_format_manifest/manifest',
    ]);
  });

  it('replace_hidden is rejected in other conflict modes', async () => {
    await expectError(newJob().setup({ replaceHidden: true }), 'INVALID_FIELD', /replace_hidden/);
  });

  it('a commit with replace_hidden finishes with a warning if the store refuses to delete a directory marker', async () => {
    const job = await prepare(['p=1/', 'p=1/old'], ['a'], overwrite);
    daemon.faults.watch(({ op, key }) =>
      op === 'delete' && key.endsWith('/') ? { fail: 'before', kind: 'invalid' } : undefined,
    );
    await job.commit();
    expect(names(job)).toEqual(['a', 'p=1/']);
    expect(daemon.logs.map(({ message }) => message)).toContainEqual(
      expect.stringContaining('empty directory'),
    );
  });

  it('an overwrite does not report success while a _spark_metadata directory hides the new files', async () => {
    const job = await prepare(['_spark_metadata/'], ['a'], overwrite);
    daemon.faults.watch(({ op, key }) =>
      op === 'delete' && key.endsWith('/') ? { fail: 'before', kind: 'access-denied' } : undefined,
    );
    await expectError(job.commit(), 'STORE_ACCESS_DENIED');
    daemon.faults.watch();
    await job.commit();
    expect(names(job)).toEqual(['a']);
  });
});

describe('create_destination', () => {
  it('create_destination writes a directory marker only if the destination would otherwise not exist', async () => {
    expect(await namesAfter([], [], noMarker)).toEqual(['']);
    expect(await namesAfter(['old'], [], { ...overwrite, ...noMarker })).toEqual(['']);
    expect(await namesAfter(['old'], [], noMarker)).toEqual(['old']);
    expect(await namesAfter([], ['a'], noMarker)).toEqual(['a']);
    expect(await namesAfter([], [], { createDestination: true })).toEqual([]);
    expect(await namesAfter([], [], { skipSuccessMarker: true })).toEqual([]);
  });

  it('a commit with create_destination finishes with a warning if the store rejects the directory marker', async () => {
    const job = await prepare([], [], noMarker);
    daemon.faults.watch(({ op, key }) =>
      op === 'sendPut' && key.endsWith('/') ? { fail: 'before', kind: 'invalid' } : undefined,
    );
    await job.commit();
    expect(daemon.logs.map(({ message }) => message)).toContainEqual(
      expect.stringContaining('directory marker'),
    );
  });
});

it.each(['before', 'after'] as const)(
  'a retried commit finishes an overwrite without files if any store request fails %s taking effect',
  async (when) => {
    for (let nth = 1; ; nth++) {
      const old = ['_delta_log/0.json', 'p=1/', 'p=1/old'];
      const job = await prepare(old, [], { ...overwrite, ...noMarker });
      await daemon.idle();
      daemon.faults.watch(failNth(nth, when));
      await job.commit().catch(() => job.commit());
      expect(names(job), `request ${nth}`).toEqual(['']);
      const wasReached = daemon.faults.calls.length >= nth;
      daemon.faults.watch();
      if (!wasReached) break;
    }
  },
);
