import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { runInProcess } from '../../support/daemon/command.js';
import { bucket } from '../../support/memory-daemon/index.js';
import { Refusal } from '../../support/s3-double/oddities.js';
import { replace, S3Scene, startDouble, written } from '../s3-scene.js';

const denied = new Refusal(403, 'AccessDenied', 'Access Denied');

it('`check` neither waits for an unfinished overwrite of its root nor changes that job', async () => {
  const double = await startDouble({
    before({ method, key, query }) {
      if (method === 'POST' && query.has('uploadId') && key === 'table/b') throw denied;
    },
  });
  const destination = `s3a://${bucket}/table`;
  const scene = new S3Scene(double, { uri: destination });
  const job = await written((await scene.serve())({ destination }), { a: 'a', b: 'b' }, replace);
  await expect(job.commit()).rejects.toThrow(/Access Denied/);
  const keys = (): string[] => double.memory.objects().map(({ key }) => key);
  const before = keys();
  expect(before).toContainEqual(expect.stringMatching(/\.ticket$/));

  const { code, stdout } = await scene.run('check');

  expect(code, stdout).toBe(0);
  expect(stdout).toMatch(/^ok .*: jobs: /m);
  expect(keys()).toEqual(expect.arrayContaining(before));
  expect((await scene.run('jobs', 'list')).stdout).toContain('publishing');
});

it('`check` leaves no entry in the commit queue if the commit of a test job fails', async () => {
  const double = await startDouble({
    before({ method, key }) {
      if (method === 'PUT' && key.endsWith('/_SUCCESS')) throw denied;
    },
  });
  const { stdout } = await new S3Scene(double).run('check');
  expect(stdout).toMatch(/^failed .*jobs: the append of a small job failed/m);
  expect([double.memory.objects(), double.memory.uploads()]).toEqual([[], []]);
});

it('`check` leaves only empty directories in a root on a disk', async () => {
  const root = await mkdtemp(join(tmpdir(), 'commitbridge-check-'));
  onTestFinished(() => rm(root, { recursive: true }));
  const { code, stdout } = await runInProcess(['check'], {
    COMMITBRIDGE_STORES_DISK_TYPE: 'file',
    COMMITBRIDGE_ROOTS: JSON.stringify([{ uri: `file://${root}`, store: 'disk' }]),
  });
  expect(code, stdout).toBe(0);
  const left = await readdir(root, { recursive: true, withFileTypes: true });
  expect(left.filter((entry) => !entry.isDirectory() || entry.name.includes('check'))).toEqual([]);
});
