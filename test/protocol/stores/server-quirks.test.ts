import { describe, expect, it } from 'vitest';
import type { S3Call } from '../../support/s3-double/calls.js';
import { bucket, expectError } from '../../support/memory-daemon/index.js';
import { servers, type Quirk, type S3Double } from '../../support/s3-double/index.js';
import { Refusal } from '../../support/s3-double/oddities.js';
import { replace, S3Scene, startDouble, written } from '../s3-scene.js';

const prefix = ['--prefix', `s3a://${bucket}/tables`];

async function sceneWith(quirks: readonly Quirk[], before?: (call: S3Call) => unknown): Promise<S3Scene> {
  return new S3Scene(await startDouble({ quirks, ...(before && { before }) }));
}

async function openUploads({ memory }: S3Double, names: readonly string[]): Promise<void> {
  for (const name of names) await memory.initiate({ bucket, key: `tables/${name}` }, {});
}

function isJobComplete({ method, query, key }: S3Call): boolean {
  return method === 'POST' && query.has('uploadId') && key.startsWith('tables/');
}

describe.each(['Ceph', 'SeaweedFS', 'Ozone'] as const)('a store that responds like %s', (server) => {
  it('`check` passes on a store with known quirks, and leaves nothing behind', async () => {
    const scene = await sceneWith(servers[server]);
    const { code, stdout } = await scene.run('check');
    expect(code, stdout).toBe(0);
    expect(stdout).toMatch(/^ok .*: jobs: /m);
    expect([scene.double.memory.objects(), scene.double.memory.uploads()]).toEqual([[], []]);
  });

  it('an overwrite completes each upload once if one directory name is a prefix of another', async () => {
    let completes = 0;
    const scene = await sceneWith(
      servers[server],
      (call) => (completes += Number(isJobComplete(call) && !call.key.includes('check'))),
    );
    const newJob = await scene.serve();
    const old = await written(newJob(), {
      'city=New/a': 'old',
      'city=Oslo/a': 'old',
    });
    await old.commit();
    const files = { 'city=New/a': 'new', 'city=New York/a': 'newer' };
    await (await written(newJob({ destination: old.destination }), files, replace)).commit();
    expect(old.visible()).toEqual(files);
    expect(completes).toBe(4);
  });
});

it('a job commits although the store lists entries of the commit queue without an ETag', async () => {
  const newJob = await (await sceneWith(['queue-entries-without-etag'])).serve();
  const job = await written(newJob(), { a: 'new' }, replace);
  await job.commit();
  expect(job.visible()).toEqual({ a: 'new' });
});

it.each<Quirk>(['encodes-objects-silently', 'never-encodes'])(
  'an overwrite deletes old files whose names need URL encoding, on a store with the quirk %s',
  async (quirk) => {
    const newJob = await (await sceneWith([quirk])).serve();
    const old = await written(newJob(), { 'city=New York/a': 'old', 'a+b%41/c': 'old' });
    await old.commit();
    await (await written(newJob({ destination: old.destination }), { b: 'new' }, replace)).commit();
    expect(old.visible()).toEqual({ b: 'new' });
  },
);

it('a job without files creates its destination on a store whose directories have no ETag', async () => {
  const scene = await sceneWith(servers.Ozone);
  const job = (await scene.serve())();
  await job.setup({ skipSuccessMarker: true, createDestination: true });
  await job.commit();
  expect(Object.keys(job.visible())).toEqual(['']);
});

it('an overwrite replaces the right files in a multi-page directory on a store that lists by directory', async () => {
  const scene = await sceneWith(['lists-by-directory']);
  const job = (await scene.serve())();
  const directory = job.destination.replace(`s3a://${bucket}/`, '');
  const names = [
    ...Array.from({ length: 998 }, (_, index) => `city=New/${index}`),
    'city=New/a',
    'city=New York/a',
    'city=New0/a',
  ];
  for (const name of names)
    await scene.double.memory.put({ bucket, key: `${directory}/${name}` }, Buffer.from('old'), {});
  const files = { 'city=New/a': 'new', 'city=New York/a': 'new', 'city=New0/a': 'new' };
  await (await written(job, files, replace)).commit();
  expect(job.visible()).toEqual(files);
});

describe.each<[Quirk, RegExp]>([
  ['racy-conditional-put', /accepted both of two simultaneous PUTs/],
  ['lagging-listing', /does not list an object right after its PUT/],
])('a staging store with the quirk %s', (quirk, reason) => {
  it('`check` rejects a staging store with this quirk and suggests using another store', async () => {
    const { code, stdout } = await (await sceneWith([quirk])).run('check');
    expect(code).toBe(3);
    expect(stdout).toMatch(new RegExp(`^unmet .*${reason.source}.*stagingStore.*file:///`, 'm'));
  });

  it('SetupJob fails with UNSUPPORTED on a staging store with this quirk', async () => {
    const scene = await sceneWith([quirk]);
    await expectError((await scene.serve())().setup(), 'UNSUPPORTED', reason);
    expect(scene.double.memory.objects()).toEqual([]);
  });
});

describe('a store that refuses the right ETag of a multipart object on DELETE', () => {
  it('`check` reports a store that rejects a conditional DELETE of a multipart object despite a matching ETag', async () => {
    const { stdout } = await (await sceneWith(['refuses-if-match-of-multipart'])).run('check');
    expect(stdout).toMatch(/^warn .*conditional delete: .*right ETag of a multipart object/m);
  });

  it.each([
    ['from the start', true],
    ['only after the probe', false],
  ])(
    'an overwrite deletes the old files if the store rejects matching ETags on DELETE %s',
    async (_when, isEarly) => {
      const double = await startDouble({ quirks: isEarly ? ['refuses-if-match-of-multipart'] : [] });
      const newJob = await new S3Scene(double).serve();
      const old = await written(newJob(), { old: 'old' });
      await old.commit();
      double.adopt(['refuses-if-match-of-multipart']);
      await (await written(newJob({ destination: old.destination }), { new: 'new' }, replace)).commit();
      expect(old.visible()).toEqual({ new: 'new' });
    },
  );
});

describe.each<Quirk>(['no-such-key-for-ended-uploads', 'internal-error-for-ended-uploads'])(
  'a store with the quirk %s',
  (quirk) => {
    it('a commit reports an externally aborted upload without retrying, and the published file can be rolled back', async () => {
      let completes = 0;
      const scene = await sceneWith(
        [quirk],
        (call) => (completes += Number(isJobComplete(call) && call.key.endsWith('/lost'))),
      );
      const job = await written((await scene.serve())(), { kept: 'kept', lost: 'lost' });
      const { memory } = scene.double;
      for (const { key, uploadId } of memory.uploads())
        if (key.endsWith('/lost')) await memory.abort({ bucket, key, uploadId });
      await expectError(job.commit(), 'FOREIGN_OBJECT', /is gone/);
      expect(completes).toBe(1);
      await job.abort();
      expect([job.visible(), job.fact('outcome.json')?.['outcome']]).toEqual([{}, 'rolled-back']);
    });
  },
);

it.each([
  ['Garage', 'InvalidRequest', 'Bad request: Date is too old'],
  ['Ozone', 'AuthorizationHeaderMalformed', 'The authorization header you provided is invalid.'],
])(
  'a DELETE is signed again if the store responds with the expired-signature error of %s',
  async (_server, code, message) => {
    let isLate = true;
    const scene = await sceneWith([], ({ method, key }) => {
      if (!isLate || method !== 'DELETE' || !key.endsWith('/old')) return;
      isLate = false;
      throw new Refusal(400, code, message);
    });
    const newJob = await scene.serve();
    const old = await written(newJob(), { old: 'old' });
    await old.commit();
    await (await written(newJob({ destination: old.destination }), { new: 'new' }, replace)).commit();
    expect([isLate, old.visible()]).toEqual([false, { new: 'new' }]);
  },
);

describe('uploads', () => {
  const names = Array.from({ length: 1_100 }, (_, index) => `a b/c=d%41+${index >> 1}`);

  it.each<Quirk>([
    'encodes-uploads-silently',
    'pretends-to-encode-uploads',
    'unsorted-uploads',
    'refuses-upload-id-marker',
  ])(
    '`uploads list` shows each of 1,100 uploads once, with its real key, on a store with the quirk %s',
    async (quirk) => {
      const scene = await sceneWith([quirk]);
      await openUploads(scene.double, names);
      const { stdout } = await scene.run('uploads', 'list', '--json', ...prefix);
      const uris = stdout
        .trim()
        .split('\n')
        .map((line) => (JSON.parse(line) as { uri: string }).uri);
      expect(uris.sort()).toEqual(names.map((name) => `s3://${bucket}/tables/${name}`).sort());
    },
  );

  it('listing uploads fails if the store’s pagination does not advance', async () => {
    const scene = await sceneWith(['ignores-markers']);
    await openUploads(scene.double, names);
    const { code, stderr } = await scene.run('uploads', 'list', ...prefix);
    expect([code === 0, stderr]).toEqual([false, expect.stringContaining('does not advance')]);
  });

  it('`uploads abort` counts only the uploads that the store aborted', async () => {
    const scene: S3Scene = await sceneWith(['encodes-uploads-silently'], async ({ method, key, query }) => {
      if (method === 'DELETE' && key === 'tables/ended')
        await scene.double.memory.abort({ bucket, key, uploadId: query.get('uploadId') ?? '' });
    });
    await openUploads(scene.double, ['a b//c', 'ended']);
    const { stdout } = await scene.run('uploads', 'abort', '--yes', '--older-than', '0s', ...prefix);
    expect(stdout).toMatch(/did not abort an upload of .*\/ended.*\n1 uploads aborted/);
    expect(scene.double.memory.uploads()).toEqual([]);
  });

  it('uploads without a start time are listed, but are aborted only with --older-than 0s', async () => {
    const scene = await sceneWith(['undated-uploads']);
    await openUploads(scene.double, ['a']);
    expect((await scene.run('uploads', 'list', ...prefix)).stdout).toMatch(/^unknown .*tables\/a/m);
    expect((await scene.run('uploads', 'abort', '--yes', ...prefix)).stderr).toMatch(
      /does not report when they began.*--older-than 0s/,
    );
    expect(scene.double.memory.uploads()).toHaveLength(1);
    await scene.run('uploads', 'abort', '--yes', '--older-than', '0s', ...prefix);
    expect(scene.double.memory.uploads()).toEqual([]);
  });
});

it('`check` fails if all individual requests succeed but its test overwrite leaves the old files', async () => {
  const scene = await sceneWith(['ignores-conditional-deletes-of-files']);
  const { code, stdout } = await scene.run('check');
  expect(code).toBe(1);
  expect(stdout).toMatch(/^failed .*jobs: the overwrite of a small job failed: .*left over.*f g$/m);
  expect(scene.double.memory.objects()).toEqual([]);
});
