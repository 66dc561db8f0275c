// bench:spark as a user runs it on a bucket.
import { expect, it } from 'vitest';
import { ManagedChild, repoRoot } from '../../support/servers/index.js';
import { startUsersBucket } from './users-bucket.js';

const announcement = /will write about ([\d.]+) GiB below the new prefix s3a:\/\/lake\/(team\/tmp\/[\w-]+\/)/;

function startBenchmark(env: Record<string, string>, shapes: string): Promise<ManagedChild> {
  const args = ['--bucket', 's3://lake/team/tmp', '--shapes', shapes, '--rounds', '1'];
  return ManagedChild.start(process.execPath, ['--import', 'tsx', 'bench/spark/main.ts', ...args], {
    cwd: repoRoot,
    env,
  });
}

it('announces its size, prints the times, and touches only its own prefix', async () => {
  const { observer, contents, env } = await startUsersBucket();
  const before = await contents();
  const benchmark = await startBenchmark(env, 'small');
  expect((await benchmark.exited).code, benchmark.output).toBe(0);

  const [, gibibytes, prefix] = announcement.exec(benchmark.output)!;
  // Three committers write 2 MiB twice.
  expect(gibibytes).toBe('0.012');
  expect(benchmark.output).toMatch(/2 files of 1 MiB +s3:\/\/lake\/team\/tmp +(\d+\.\d+ \(one run\) *){5}/);
  const writes = observer.select({ where: ({ method }) => method !== 'GET' && method !== 'HEAD' });
  expect(writes.filter(({ kind, key }) => kind !== 'delete_many' && !key.startsWith(prefix!))).toEqual([]);
  expect(writes.filter(({ key }) => key.startsWith(`${prefix}.commitbridge/`))).not.toEqual([]);
  expect(await contents()).toEqual(before);
});

it('deletes its files and uploads after Ctrl-C in the middle of a job', async () => {
  const { observer, contents, env } = await startUsersBucket();
  const before = await contents();
  const part = observer.holdAfter({ kind: 'part', key: /\.parquet$/ });
  const benchmark = await startBenchmark(env, 'small');
  await part.held;
  expect(benchmark.output).toMatch(announcement);
  benchmark.signal('SIGINT');
  expect((await benchmark.exited).code, benchmark.output).toBe(1);
  expect(benchmark.output).toContain('Deleted the objects and open uploads');
  expect(await contents()).toEqual(before);
});
