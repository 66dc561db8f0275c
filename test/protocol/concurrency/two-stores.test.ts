import { afterEach, beforeEach, expect, it } from 'vitest';
import { abortJob } from '../../../src/app/job/abort-job.js';
import { CommitterApp } from '../../../src/app/app.js';
import { commitJob } from '../../../src/app/job/commit-job.js';
import { TaskCommit } from '../../../src/app/task/commit-task.js';
import { openFile } from '../../../src/app/task/open-file.js';
import { setupJob } from '../../../src/app/job/setup-job.js';
import { MemoryObjectStore } from '../../../src/adapters/memory/memory-object-store.js';
import { SystemClock } from '../../../src/adapters/system/clock.js';
import { SystemRandom } from '../../../src/adapters/system/random.js';
import { parseUri } from '../../../src/core/uri.js';
import { silent, unmeasured } from '../../support/silent.js';

const attempt = { task: 'm-000000', attemptNumber: 0, attemptId: 'attempt_0' };

/** Two endpoints that both have a bucket of this name, and jobs of one token on both. */
const bucket = 'bkt';
let stores: Record<'a' | 'z', MemoryObjectStore>;
let app: CommitterApp;

beforeEach(() => {
  stores = {
    a: new MemoryObjectStore({ buckets: [bucket] }),
    z: new MemoryObjectStore({ buckets: [bucket] }),
  };
  app = new CommitterApp({
    roots: (['a', 'z'] as const).map((name) => ({
      uri: parseUri(`s3a://${bucket}/${name}`, 'root'),
      storeName: name,
      store: stores[name],
      staging: { bucket, key: '.commitbridge/jobs' },
      principals: undefined,
    })),
    clock: new SystemClock(),
    random: new SystemRandom(),
    logger: silent,
    metrics: unmeasured,
    options: {
      version: 'test',
      completeConcurrency: 4,
      recordConcurrency: 4,
      signedUrlSeconds: 900,
      firstPartBytes: 8 * 1024 * 1024,
      maxInlineBytes: 1_024,
      maxInlineBytesPerAttempt: 4_096,
      requestBoundMs: 10,
      heldBytes: 20 * 1024 * 1024,
      cleanup: true,
      ledgerIntervalMs: 10,
      recovery: { enabled: true, afterMs: 150_000 },
      maxMessageBytes: 1024 * 1024,
    },
  });
});
afterEach(() => app.close());

async function setUp(name: 'a' | 'z') {
  const job = { tokens: ['nightly'], jobAttempt: 0, destination: `s3a://${bucket}/${name}/d` };
  const options = {
    conflictMode: 'append',
    conflictScope: 'destination',
    conflictPaths: [],
    allowOtherLocations: false,
    successMarker: true,
  } as const;
  await setupJob(app.context, { job, setupId: name, options, description: '', protocolVersion: 1 }, 'local');
  return job;
}

it('jobs with the same token and bucket name on two stores each publish their own files', async () => {
  const jobs = [];
  for (const [name, files] of [
    ['a', 1],
    ['z', 2],
  ] as const) {
    const job = await setUp(name);
    const commit = await TaskCommit.begin(app.context, { job, attempt, fileCount: files }, 'local');
    for (let index = 0; index < files; index++) {
      commit.add([
        { inline: { uri: `${job.destination}/f${index}`, content: Buffer.from('x'), contentType: '' } },
      ]);
    }
    await commit.commit();
    jobs.push(job);
  }
  const counts = await Promise.all(
    jobs.map((job) => commitJob(app.context, { job, exactWinners: undefined }, 'local')),
  );
  expect(counts.map(({ files }) => files)).toEqual([1, 2]);
  expect(stores.z.objects(bucket).filter(({ key }) => key.startsWith('z/d/f'))).toHaveLength(2);
});

it('aborting a job on one store keeps the uploads of a job with the same token on another', async () => {
  const [first, second] = [await setUp('a'), await setUp('z')];
  const open = (job: typeof first): Promise<unknown> =>
    openFile(
      app.context,
      { job, attempt, uri: `${job.destination}/f`, partsToSign: 0, contentType: '' },
      'local',
    );
  await open(first);
  await open(second);
  await abortJob(app.context, { job: first, scope: 'this-and-earlier', reason: '' }, 'local');
  await expect.poll(() => stores.a.uploads(bucket)).toEqual([]);
  // Only the delayed cleanup and the ledger's flush could still abort an upload, so let both finish.
  await app.context.background.idle();
  await app.close();
  expect(stores.z.uploads(bucket)).toHaveLength(1);
});
