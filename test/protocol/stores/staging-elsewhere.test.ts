import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { filesIn } from '../../support/files-in.js';
import { bucket, expectError } from '../../support/memory-daemon/index.js';
import { servers, type S3Double } from '../../support/s3-double/index.js';
import { replace, S3Scene, startDouble, storeSettings, written } from '../s3-scene.js';

interface Split {
  readonly scene: S3Scene;
  /** The paths of all files of the staging root. */
  readonly staged: () => Promise<string[]>;
}

const stagings = {
  'a disk': async (files: S3Double): Promise<Split> => {
    const directory = await mkdtemp(join(tmpdir(), 'commitbridge-staging-'));
    onTestFinished(() => rm(directory, { recursive: true }));
    const staged = async (): Promise<string[]> => filesIn(directory).map((file) => basename(file));
    return { scene: new S3Scene(files, { staging: `file://${directory}` }), staged };
  },
  // Both stores have a bucket of that name.
  'another store': async (files: S3Double): Promise<Split> => {
    const state = await startDouble();
    const root = { staging: `s3a://${bucket}/state`, stagingStore: 'state' };
    const staged = (): Promise<string[]> => Promise.resolve(state.memory.objects().map(({ key }) => key));
    return { scene: new S3Scene(files, root, storeSettings('state', state)), staged };
  },
};

describe.each([
  ['Garage', 'a disk'],
  ['Swift', 'another store'],
] as const)('files on a store like %s, with the staging root on %s', (server, where) => {
  const start = async (): Promise<Split> => stagings[where](await startDouble({ quirks: servers[server] }));

  it('`check` passes with the staging root on a separate store, and leaves nothing on either store', async () => {
    const { scene, staged } = await start();
    const { code, stdout } = await scene.run('check');
    expect(code, stdout).toBe(0);
    expect(stdout).toMatch(/^ok .*: jobs: /m);
    expect(/G3: weaker .*job state on a disk/.test(stdout)).toBe(where !== 'another store');
    expect([scene.double.memory.objects(), scene.double.memory.uploads(), await staged()]).toEqual([
      [],
      [],
      [],
    ]);
  });

  it('with a separate staging store, a race between commit and abort publishes all files or none', async () => {
    const { scene } = await start();
    const [first, second] = [await scene.serve(), await scene.serve()];
    for (let round = 0; round < 4; round++) {
      const old = await written(first(), { old: 'old' });
      await old.commit();
      const job = await written(first({ destination: old.destination }), { new: 'new' }, replace);
      const [commit] = await Promise.allSettled([job.commit(), job.through(second().client).abort()]);
      expect(job.visible()).toEqual(commit.status === 'fulfilled' ? { new: 'new' } : { old: 'old' });
    }
    expect(scene.double.memory.objects().filter(({ key }) => !key.startsWith('tables/'))).toEqual([]);
  });

  it('with a separate staging store, an operator can list, commit and garbage-collect jobs', async () => {
    const { scene, staged } = await start();
    const job = await written((await scene.serve())(), { a: 'a' });
    expect(await staged()).toContainEqual(expect.stringMatching(/job\.json$/));
    expect((await scene.run('jobs', 'list')).stdout).toContain(job.token);
    await job.commit();
    expect(await scene.run('jobs', 'commit', job.token)).toMatchObject({ code: 0 });
    expect((await scene.run('gc', '--yes')).stdout).toContain('1 jobs checked');
    expect(job.visible()).toEqual({ a: 'a' });
  });
});

it('a destination is rejected if its bucket and key match a staging root, even on a different store', async () => {
  const { scene } = await stagings['another store'](await startDouble());
  const job = (await scene.serve())({ destination: `s3a://${bucket}/state/t` });
  await expectError(job.setup(), 'OUTSIDE_ROOTS', /is inside a staging root/);
});

it('staging roots with the same bucket and key on two stores are both searched for jobs', async () => {
  const [files, state] = [await startDouble(), await startDouble()];
  const root = { store: 'main', staging: `s3a://${bucket}/state` };
  const roots = [
    { ...root, uri: `s3a://${bucket}/a` },
    { ...root, uri: `s3a://${bucket}/b`, stagingStore: 'state' },
  ];
  const settings = { ...storeSettings('state', state), COMMITBRIDGE_ROOTS: JSON.stringify(roots) };
  const scene = new S3Scene(files, {}, settings);
  const newJob = await scene.serve();
  for (const { uri } of roots) {
    const job = await written(newJob({ destination: `${uri}/t`, token: 'same' }), { file: uri });
    expect((await scene.run('jobs', 'list', '--open')).stdout).toContain(`${uri.replace('s3a', 's3')}/t`);
    expect(await scene.run('uploads', 'abort', '--yes', '--older-than', '0s', uri)).toMatchObject({
      code: 0,
    });
    await job.commit();
    expect(job.visible()).toEqual({ file: uri });
  }
});
