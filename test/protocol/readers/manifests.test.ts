import { setImmediate as turn } from 'node:timers/promises';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { byDepth } from '../../../scripts/lib/depth.mjs';
import {
  bucket,
  closeAllDaemons,
  expectError,
  startMemoryDaemon,
  TestJob,
  type MemoryDaemon,
} from '../../support/memory-daemon/index.js';
import { ReadyJob, SharedTable } from '../../support/memory-daemon/shared-table.js';

const replace = { conflictMode: 'CONFLICT_MODE_REPLACE' } as const;
const symlink = '_symlink_format_manifest/manifest';
const base = `s3a://${bucket}/table/`;

let daemon: MemoryDaemon;
beforeEach(async () => {
  daemon = await startMemoryDaemon();
});
afterEach(closeAllDaemons);

async function prepare(names: string[], options = {}) {
  const job = new TestJob(daemon.client, daemon.memory, { destination: `s3a://${bucket}/table` });
  await job.setup({ publishManifest: true, ...options });
  await job.runTask(0, Object.fromEntries(names.map((name) => [name, 'rows'])));
  return job;
}
const commit = async (names: string[], options = {}) => (await prepare(names, options)).commit();
const put = (name: string, body: Uint8Array = Buffer.from('old')) =>
  daemon.memory.put({ bucket, key: `table/${name}` }, body, {});
const peek = (name: string) => daemon.memory.peek({ bucket, key: `table/${name}` });
const text = (name: string) => Buffer.from(peek(name)?.body ?? []).toString();

/** Returns the files that each of the two manifests currently lists. */
function views(): string[][] {
  const { files } = JSON.parse(text('_manifest.json')) as { files: { uri: string }[] };
  const lists = [files.map(({ uri }) => uri), text(symlink).split('\n').slice(0, -1)];
  return lists.map((uris) => uris.map((uri) => uri.replace(base, '')));
}

function expectNamed(...names: string[]) {
  expect(views()).toEqual([names, names]);
}

it('a polling reader never sees files of two jobs in a manifest during many overwrites', async () => {
  const overwrites = byDepth(20, 200);
  const filesOf = (job: number) => [`p=0/${job}`, `p=1/${job}`];
  await commit(filesOf(0), replace);
  const seen = new Set<string>();
  const read = () => {
    for (const view of views())
      seen.add(view.map((name) => (peek(name) === undefined ? 'missing' : name)).join());
    return undefined;
  };
  // Also read before each store request, so that no intermediate state is missed.
  daemon.faults.watch(read);
  const over = new AbortController();
  const reader = (async () => {
    while (!over.signal.aborted) await turn().then(read);
  })();
  try {
    for (let job = 1; job <= overwrites; job++) await commit(filesOf(job), replace);
  } finally {
    over.abort();
    await reader;
  }
  expect([...seen]).toEqual(Array.from({ length: overwrites + 1 }, (_, job) => filesOf(job).join()));
});

it('the first manifest lists existing data, and a partition overwrite keeps the other partitions', async () => {
  for (const name of ['p=0/old', 'p=1/old', '_metadata', '.hidden', '_spark_metadata/0']) await put(name);
  await commit(['p=1/new'], { ...replace, conflictScope: 'CONFLICT_SCOPE_PARTITIONS' });
  expectNamed('p=0/old', 'p=1/new');
  expect(JSON.parse(text('_manifest.json'))).toMatchObject({ files: [{ bytes: 3 }, { bytes: 4 }] });
});

it('the manifests list the files of all concurrent appends', async () => {
  const names = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h'];
  const jobs = await Promise.all(names.map((name) => prepare([name])));
  await Promise.all(jobs.map((job) => job.commit()));
  expectNamed(...names);
});

it('a retry after an expired signature does not count toward the retry limit for manifest write conflicts', async () => {
  const job = await prepare(['a']);
  const kinds = ['access-denied', 'access-denied', ...Array<'conflict'>(19).fill('conflict')] as const;
  let met = 0;
  daemon.faults.watch(({ op, key }) => {
    const kind = op === 'sendPut' && key.endsWith('_manifest.json') ? kinds[met++] : undefined;
    return kind && { fail: 'before', kind };
  });
  await job.commit();
  expect(met).toBe(kinds.length + 1);
  expectNamed('a');
});

it('the manifests list no file of a half-published job', async () => {
  // The commit is held instead of failed, because the next job may wait for a failed commit and roll it back.
  const finish = await new ReadyJob(daemon, await prepare(['a', 'b'])).commitHalf();
  await commit(['c']);
  expect(peek('a')).toBeDefined();
  expectNamed('c');
  await finish();
  expectNamed('a', 'b', 'c');
});

it('a job that is finished after a later overwrite does not add its deleted files to the manifests', async () => {
  const early = await prepare(['a'], replace);
  daemon.faults.watch(({ op }) => (op === 'sendPut' ? { fail: 'before' } : undefined));
  await expectError(early.commit(), 'STORE_UNAVAILABLE');
  daemon.faults.watch();
  // A daemon of a release without the commit queue would have left no entries.
  await daemon.idle();
  await daemon.memory.deleteMany(bucket, new SharedTable(daemon.memory, '').queued());
  await commit(['b'], replace);
  await early.commit();
  expectNamed('b');
});

it.each([
  ['another scheme and CRLF', Buffer.from(`s3://${bucket}/table/é\r\n\r\n`)],
  ['a BOM', Buffer.from(`\ufeff${base}é`)],
  ['white space at the end of a line', Buffer.from(`${base}é \t\n`)],
])('a job keeps the entries of another tool’s symlink manifest with %s', async (_, body) => {
  await put('é');
  await put(symlink, body);
  await commit(['a']);
  expectNamed('a', 'é');
});

it('a file whose name ends with a space stays in the manifests', async () => {
  await commit(['a ']);
  await commit(['b']);
  expectNamed('a ', 'b');
});

it('an entry that ends with a space does not list the half-published file without that space', async () => {
  await commit(['a ']);
  const finish = await new ReadyJob(daemon, await prepare(['a', 'b'])).commitHalf();
  await commit(['c']);
  expect(peek('a')).toBeDefined();
  expectNamed('a ', 'c');
  await finish();
});

it('the entry of a deleted file does not list another writer’s file without its final space', async () => {
  await commit(['a ']);
  await daemon.memory.deleteMany(bucket, ['table/a ']);
  await put('a');
  await commit(['b']);
  expectNamed('b');
});

it('a file whose name ends with a space stays listed if a person has added it to the symlink manifest', async () => {
  await commit(['a']);
  await put('b ');
  await put(symlink, Buffer.from(`${base}a\n${base}b \n`));
  await commit(['c']);
  expect(views()[1]).toEqual(['a', 'b ', 'c']);
});

it('a symlink manifest in UTF-16 fails the commit before any file is visible', async () => {
  await put('é');
  await put(symlink, Buffer.from(`\ufeff${base}é\n`, 'utf16le'));
  await expectError(commit(['a']), 'RECORD_UNREADABLE', /UTF-8/);
});

it('writes that would make a manifest wrong are rejected before any file is visible', async () => {
  await commit(['a']);
  await expectError(commit(['a', 'b']), 'DESTINATION_EXISTS', /unique file names/);
  const job = await prepare(['b'], { allowOtherLocations: true });
  const open = (uri: string) => daemon.client.openFile({ job: job.ref, attempt: job.attempt(1).ref, uri });
  await expectError(open(`s3://${bucket}/elsewhere/c`), 'PATH_OUTSIDE_DESTINATION', /publish_manifest/);
  await expectError(open(`${base}_manifest.json`), 'INVALID_FIELD', /publish_manifest/);
  await expectError(open(`${base}_symlink_format_manifest/z`), 'INVALID_FIELD', /publish_manifest/);
  await put('_manifest.json', Buffer.from('{"of":"another tool"}'));
  await expectError(job.commit(), 'RECORD_UNREADABLE', /_manifest\.json.*delete both manifests/);
  expect(peek('b')).toBeUndefined();
});

it('a store without If-Match supports manifests only for overwrites', async () => {
  daemon = await startMemoryDaemon({ capabilities: { conditionalOverwrite: false } });
  await expectError(prepare(['a']), 'UNSUPPORTED', /works only if .* is replace/);
  await commit(['a'], replace);
  await commit(['b'], replace);
  expectNamed('b');
});

it('a job with manifests succeeds despite other writers’ unusual keys and a rewritten _metadata file', async () => {
  for (const name of ['/double', 'tab\tbed', 'two\nlines']) await put(name);
  await commit(['a', '_metadata']);
  await commit(['b', '_metadata']);
  expectNamed('/double', 'a', 'b', 'tab\tbed');
});
