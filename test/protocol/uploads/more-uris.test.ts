import { afterEach, expect, it } from 'vitest';
import {
  bucket,
  closeAllDaemons,
  expectError,
  startMemoryDaemon,
  TestJob,
} from '../../support/memory-daemon/index.js';

afterEach(closeAllDaemons);

async function begin() {
  const daemon = await startMemoryDaemon({ ledgerIntervalMs: 20 });
  const job = new TestJob(daemon.client, daemon.memory);
  await job.setup();
  const attempt = job.attempt(0);
  const open = (names: string[], partsToSign = 1) => {
    const [uri, ...moreUris] = names.map((name) => `${job.destination}/${name}`);
    return daemon.client.openFile({ job: job.ref, attempt: attempt.ref, uri: uri!, moreUris, partsToSign });
  };
  return { daemon, job, attempt, open };
}

const numbered = (count: number) => Array.from({ length: count }, (_, i) => `f${i}`);

it('OpenFile opens additional files in request order, and they commit normally', async () => {
  const { job, attempt, open } = await begin();
  const first = await open(['a', 'p=1/b', 'c']);
  for (const [i, { file, signedParts }] of [first, ...first.more].entries()) {
    const { etag } = await job.sendPart(signedParts[0]!, Buffer.from(String(i)));
    attempt.files.push({ pending: file!, parts: [{ partNumber: 1, etag, sizeBytes: 1 }] });
  }
  await attempt.commit();
  expect(job.visible()).toEqual({});
  await job.commit();
  expect(job.visible()).toEqual({ a: '0', 'p=1/b': '1', c: '2' });
});

it('OpenFile returns an empty entry for an additional file with an invalid path', async () => {
  const { job, open } = await begin();
  const { more } = await open(['a', '../outside', '_SUCCESS', 'b']);
  expect(more.map(({ file }) => file?.uri.split('/').at(-1))).toEqual([undefined, undefined, 'b']);
  expect(job.memory.uploads(bucket)).toHaveLength(2);
});

it('OpenFile fails if the first file is invalid, and AbortJob aborts the additional files', async () => {
  const { job, open } = await begin();
  await expectError(open(['../outside', 'a', 'b']), 'INVALID_FIELD', /path segment/);
  await job.abort();
  await expect.poll(() => job.openUploads()).toEqual([]);
});

it.each([
  ['before', []],
  // If the initiate response is lost, no ledger lists the upload. Only `gc` and lifecycle rules can find it.
  ['after', ['b']],
] as const)(
  'OpenFile opens the other files if CreateMultipartUpload for an additional file fails %s taking effect',
  async (when, left) => {
    const { daemon, job, open } = await begin();
    let initiates = 0;
    daemon.faults.watch(({ op }) => (op === 'initiate' && ++initiates === 2 ? { fail: when } : undefined));
    const { more } = await open(['a', 'b', 'c']);
    expect(more.map(({ file }) => file?.uri.split('/').at(-1))).toEqual([undefined, 'c']);
    await job.abort();
    await expect.poll(() => job.openUploads()).toEqual(left);
  },
);

it('OpenFile accepts up to 64 files and 1,000 parts, and opens nothing above those limits', async () => {
  const { job, open } = await begin();
  await expectError(open(numbered(65)), 'INVALID_FIELD');
  await expectError(open(numbered(10_000)), 'INVALID_FIELD', /more_uris has more than 63 entries/);
  await expectError(open(numbered(11), 91), 'INVALID_FIELD');
  expect(job.openUploads()).toEqual([]);
  await open(numbered(64));
  await open(numbered(10), 100);
  expect(job.openUploads()).toHaveLength(74);
});
