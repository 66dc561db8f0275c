import { writeFileSync } from 'node:fs';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { probeResultPrefix } from '../../../src/core/layout/staging-layout.js';
import { startCommandLake, type CommandLake } from '../../support/daemon/command-lake.js';
import { prefixPolicy, Refusal, type S3Double } from '../../support/s3-double/index.js';

/** The store changes after a writer has stored its findings, and a new process comes a day later. */

const dayMs = 86_400_000;
let lake: CommandLake;
const publish = (table: string): ReturnType<CommandLake['run']> =>
  lake.run(`publish ${lake.source} s3://lake/${table} --mode overwrite`);
const findings = (): string =>
  lake.s3.memory
    .objects('lake')
    .flatMap(({ key, body }) => (key.includes(probeResultPrefix) ? Buffer.from(body).toString() : []))
    .join();

beforeEach(async () => {
  lake = await startCommandLake();
  writeFileSync(`${lake.source}/new`, Buffer.alloc(100_000));
  vi.setSystemTime(Date.now() - dayMs);
  await publish('t');
  vi.useRealTimers();
});
afterEach(() => vi.useRealTimers());

const denyingSigned = (denied: string) => (s3: S3Double) => {
  s3.options.before = ({ kind, query }) => {
    if (kind === denied && query.has('X-Amz-Signature')) throw new Refusal(403, 'AccessDenied');
  };
};

it.each<[string, (s3: S3Double) => unknown, string]>([
  ['ignores conditions', (s3) => s3.become(['ignores-conditions']), 'does not support conditional PUT'],
  ['has a disabled key', (s3) => s3.become(['key-disabled']), 'KMS key is not enabled'],
  ['denies deletes', (s3) => s3.become(['keeps-files']), 'does not allow files to be deleted'],
  ['denies the table', (s3) => (s3.options.policy = prefixPolicy('lake', '.commitbridge/')), 'refuses files'],
  ['denies signed PUTs', denyingSigned('put'), 'a commit needs signed URLs'],
  ['denies signed DELETEs', denyingSigned('delete'), 'a commit needs signed URLs'],
])('a store that now %s is refused before the first change', async (_, change, message) => {
  const { memory } = lake.s3;
  const keys = (): string[] =>
    memory.objects('lake').flatMap(({ key }) => (key.includes(probeResultPrefix) ? [] : key));
  const before = keys();
  change(lake.s3);
  expect((await publish('t')).stderr).toContain(message);
  expect([keys(), memory.uploads()]).toEqual([before, []]);
});

it('a server that has begun to ignore If-Match on DELETE is tested again before the job', async () => {
  lake.s3.become(['ignores-if-match-on-delete']);
  expect(await publish('t')).toMatchObject({ code: 0 });
  expect(findings()).toContain('ignores If-Match on DELETE');
});

it('a server that has begun to reject CRCs is tested again before the job', async () => {
  lake.s3.options.before = ({ headers }) => {
    if ('x-amz-checksum-crc32' in headers) throw new Refusal(400, 'InvalidRequest');
  };
  expect(await publish('t')).toMatchObject({ code: 0 });
  expect(findings()).toContain('does not accept parts with a CRC-32');
});

it('findings that were copied to an unfit server are not believed', async () => {
  const { memory } = lake.s3;
  for (const { key, body } of memory.objects('lake')) await memory.put({ bucket: 'lake', key }, body, {});
  lake.s3.adopt(['lagging-listing']);
  expect((await publish('t')).stderr).toContain('does not list an object right after its PUT');
});

it('`gc` keeps the findings for a week', async () => {
  vi.setSystemTime(Date.now() + 5 * dayMs);
  // With other settings, the command's own probe does not renew these findings.
  const gc = 'gc s3://lake --yes --set stores.main.storageClass=STANDARD';
  const before = findings();
  expect(before).toContain('testedMs');
  await lake.run(gc);
  expect(findings()).toContain(before);
  vi.setSystemTime(Date.now() + 2 * dayMs);
  await lake.run(gc);
  expect(findings()).not.toContain(before);
});

it('a bucket gains no object per job if it ignores If-Match and denies deletes at its top', async () => {
  const { options, memory } = lake.s3;
  options.before = ({ kind, key, headers }) => {
    if (kind === 'put') Reflect.deleteProperty(headers, 'if-match');
    if (kind === 'delete' && key.startsWith('.')) throw new Refusal(403, 'AccessDenied');
  };
  const leftAfterJob = async (): Promise<number> => {
    expect(await lake.run(`publish ${lake.source} s3://old/team/t --mode overwrite`)).toMatchObject({
      code: 0,
    });
    return memory.objects('old').filter(({ key }) => key.startsWith('.')).length;
  };
  expect([await leftAfterJob(), await leftAfterJob()]).toEqual([2, 2]);
});
