import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { byDepth } from '../../scripts/lib/depth.mjs';
import { runInProcess } from '../support/daemon/command.js';
import fc, { seed } from '../support/fast-check.js';
import { Bucket, digests, Disk, startCommand, type Lake } from './lakes.js';

const disk = new Disk();
const bucket = new Bucket();
const rounds = byDepth(2, 6);

const filesOf = (name: string, count: number) =>
  Object.fromEntries(
    Array.from({ length: count }, (_, index) => [
      `day=${index % 3}/${name}-${index}`,
      randomBytes(index % 2 === 0 ? 500 : 30_000),
    ]),
  );
const oldFiles = filesOf('old', 4);
const newFiles = filesOf('new', 24);
const [oldSource, newSource] = [disk.directoryWith(oldFiles), disk.directoryWith(newFiles)];

/** Runs a command in this process, which is faster. */
async function run(lake: Lake, ...args: string[]): Promise<void> {
  const flags = lake === bucket ? ['--set', `stores.main=${JSON.stringify(bucket.store)}`] : [];
  expect(await runInProcess([...args, ...flags], disk.env)).toMatchObject({ code: 0 });
}

/** Starts an overwrite of a new table, and returns when its job has been set up. */
async function startOverwrite(lake: Lake) {
  const table = lake.newTable();
  await run(lake, 'publish', oldSource, table);
  const { child, result } = startCommand(
    ['publish', newSource, table, '--mode', 'overwrite', '--log-level', 'debug'],
    lake.env,
  );
  await new Promise<void>((resolve) => {
    child.stderr?.on('data', (chunk: Buffer) => chunk.includes('"job set up"') && resolve());
    void result.then(() => resolve());
  });
  return { table, child, result };
}

describe.each([
  ['a disk', disk],
  ['S3', bucket],
])(`an overwrite on %s (seed ${seed})`, (_name, lake) => {
  let durationMs = 0;

  it('an overwrite publishes all files if it is not interrupted', async () => {
    const { table, result } = await startOverwrite(lake);
    const startedMs = performance.now();
    expect(await result).toMatchObject({ code: 0 });
    durationMs = performance.now() - startedMs;
    expect(await lake.read(table)).toEqual(digests({ ...newFiles, _SUCCESS: '' }));
  });

  // Each round has its own share of the job's duration, so that the rounds reach both the upload and the commit.
  const moments = fc.sample(fc.noBias(fc.nat(999)), 2 * rounds).map((offset, index) => ({
    signal: index % 2 === 0 ? ('SIGKILL' as const) : ('SIGINT' as const),
    percent: Math.floor((100 * (Math.floor(index / 2) + offset / 1_000)) / rounds),
  }));

  it.each(moments)(
    'an overwrite interrupted by $signal at $percent percent leaves either all old or all new files',
    async ({ signal, percent }) => {
      const { table, child, result } = await startOverwrite(lake);
      await sleep((durationMs * percent) / 100);
      child.kill(signal);
      const { code, stderr } = await result;
      // Ctrl-C must need no repair.
      if (signal === 'SIGKILL') {
        await bucket.observer.idle();
        await run(lake, 'gc', table, '--older-than', '0s', '--yes');
        await run(lake, 'uploads', 'abort', table, '--older-than', '0s', '--yes');
      }
      const [before, after] = [digests(oldFiles), digests({ ...newFiles, _SUCCESS: '' })];
      // A process that a signal has killed has no exit code.
      const allowed = code === null ? [before, after] : code === 0 ? [after] : code === 130 ? [before] : [];
      expect(allowed, `exit code ${code}: ${stderr.slice(-2_000)}`).toContainEqual(await lake.read(table));
      expect(await lake.openUploads(table)).toBe(0);
    },
  );
});

it.each([
  ['rolls back new files', oldSource, 130, oldFiles],
  [
    'finishes a job that replaces files',
    disk.directoryWith(filesOf('new', 24)),
    0,
    { ...newFiles, _SUCCESS: '' },
  ],
])('Ctrl-C during the publication %s', async (_name, existing, exitCode, expected) => {
  const table = bucket.newTable();
  await run(bucket, 'publish', existing, table);
  const hold = bucket.observer.holdAfter({ kind: 'complete', key: /new-1$/ });
  const { child, result } = startCommand(['publish', newSource, table, '--mode', 'overwrite'], bucket.env);
  await hold.held;
  const interrupted = bucket.observer.lastSeq;
  // The store must have the rollback's outcome before the commit goes on, or the commit's outcome could overtake it.
  const outcome =
    exitCode === 0 ? undefined : bucket.observer.holdAfter({ kind: 'put', key: /outcome\.json$/ });
  child.kill('SIGINT');
  // The abort tries to write its own decision first. A rollback then writes the outcome.
  await bucket.observer.seen({ kind: 'put', key: /decision\.json$/ }, interrupted);
  await outcome?.held;
  outcome?.release();
  hold.release();
  expect(await result).toMatchObject({ code: exitCode });
  expect([await bucket.read(table), await bucket.openUploads(table)]).toEqual([digests(expected), 0]);
});

it('Ctrl-C rolls back inline files without waiting, even if npm forwards a copy of the signal', async () => {
  const table = bucket.newTable();
  const started = bucket.observer.lastSeq;
  const hold = bucket.observer.holdAfter({ kind: 'put', key: /new-0$/ });
  const { child, result } = startCommand(['publish', newSource, table], bucket.env);
  await hold.held;
  const outcome = bucket.observer.holdAfter({ kind: 'put', key: /outcome\.json$/ });
  // The kernel would merge a copy that arrives before the first signal is handled.
  child.stderr?.on('data', (chunk: Buffer) => chunk.includes('Stopping') && child.kill('SIGINT'));
  child.kill('SIGINT');
  await Promise.race([outcome.held, result]);
  outcome.release();
  hold.release();
  const { code, stderr } = await result;
  expect([code, await bucket.read(table), await bucket.openUploads(table)], stderr).toEqual([130, {}, 0]);
  // This entry is what spares the rollback its wait.
  await bucket.observer.seen({ kind: 'put', key: /_quiet$/ }, started);
});
