import { afterEach, beforeEach, expect, it } from 'vitest';
import { pathsAmong } from '../../../src/app/job/published-paths.js';
import { parseUri } from '../../../src/core/uri.js';
import { GcScene } from '../../support/gc-scene.js';
import { bucket, closeAllDaemons, staging, type TestJob } from '../../support/memory-daemon/index.js';

let scene: GcScene;
beforeEach(async () => {
  scene = await GcScene.start();
});
afterEach(closeAllDaemons);

/** Prepares a job that replaces these objects with three files. */
async function overwriteOf(...old: readonly string[]): Promise<TestJob> {
  const job = scene.newJob();
  for (const name of old) await scene.put(job, name, '');
  await job.setup({ conflictMode: 'CONFLICT_MODE_REPLACE' });
  await job.runTask(0, { '.own': '1', a: '2', 'p=1/b': '3' });
  return job;
}

it('CommitJob counts files but not directories, and a retry at another daemon reports the same', async () => {
  const job = await overwriteOf('a', 'x', 'p=2/', 'p=2/y', 'p=2/z', '_SUCCESS');
  for (const daemon of [scene.daemon, scene.operator]) {
    const { changes, publishedPaths } = await daemon.client.commitJob({ job: job.ref, listPaths: true });
    expect(changes).toEqual({ added: '2', replaced: '1', deleted: '3', kept: '0', emptiedPartitions: '0' });
    expect(publishedPaths?.paths.toSorted()).toEqual(['.own', 'a', 'p=1/b']);
    await daemon.idle();
  }
});

it.each(['before', 'after'] as const)(
  'a retry succeeds without paths if their read fails (%s)',
  async (fail) => {
    const job = await overwriteOf();
    await job.commit();
    scene.daemon.faults.watch(({ key }) => (key.includes('/.changes/') ? { fail } : undefined));
    const reply = await job.client.commitJob({ job: job.ref, listPaths: true });
    expect(reply).toMatchObject({ files: '3', publishedPaths: null });
  },
);

it('a job that an earlier release has decided reports no counts instead of zeros', async () => {
  const job = await overwriteOf('x');
  await job.commit();
  const released = Buffer.from(JSON.stringify({ ...job.fact('decision.json'), changes: undefined }));
  await scene.memory.put({ bucket, key: `${staging}/${job.token}/0/decision.json` }, released, {});
  expect(await job.commit()).toMatchObject({ files: '3', changes: null });
  expect(await scene.operator.app.admin.show(job.token)).not.toHaveProperty('deleted');
});

it('paths beyond 16 MiB are omitted as a whole', () => {
  const destination = parseUri('s3://lake', 'destination');
  const pathsOf = (length: number): string[] | undefined =>
    pathsAmong({ destination }, [
      Array.from({ length }, () => ({ add: `s3://lake/${'x'.repeat(1_021)}`, size: 1 })),
    ])?.paths;
  expect(pathsOf(16_384)).toHaveLength(16_384);
  expect(pathsOf(16_385)).toBeUndefined();
});

it('an overwrite warns of kept hidden files, but not of markers, checksums, running jobs or its own files', async () => {
  const harmless = ['.own', '.x.crc', '_SUCCESS', '_temporary/0/x', '.empty/', 'p_$folder$'];
  expect((await (await overwriteOf(...harmless)).commit()).warnings).toEqual([]);
  expect((await (await overwriteOf(...harmless, '_delta_log/0.json')).commit()).warnings).toEqual([
    expect.stringMatching(/kept the hidden file \S+_delta_log\/0.json/),
  ]);
});
