import { randomBytes } from 'node:crypto';
import { appendFileSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { runJob } from '../../src/index.js';
import { errorBody, type Intervention } from '../support/observer/index.js';
import { watchParts } from '../support/observer/parts-in-flight.js';
import { Bucket, digests, Disk, serve, startCommand, type Result } from './lakes.js';

const mebibyte = 1024 * 1024;
const disk = new Disk();
const bucket = new Bucket();
const file = randomBytes(72 * mebibyte + 1);
const twoParts = file.subarray(0, 9 * mebibyte);
let daemon: Awaited<ReturnType<typeof serve>>;

beforeAll(async () => {
  daemon = await serve('s3://lake/', { ...bucket.env, ...disk.env });
});
afterAll(() => daemon.stop());
afterEach(() => bucket.observer.clearRules());

it('the library has eight parts of a large file in flight', async () => {
  const table = bucket.newTable();
  const peak = watchParts(bucket.observer, /\/file$/, 8);

  await runJob(table, { store: bucket.store }, (job) => job.writeFile('file', file));

  expect(peak).toEqual({ parts: 8, mebibytes: 64 });
  expect(await bucket.read(table)).toMatchObject(digests({ file }));
});

describe.each([
  ['without a daemon', (): string[] => []],
  ['with a daemon', (): string[] => ['--daemon', daemon.address]],
])('`publish` %s', (_name, options) => {
  const publish = (source: string, table: string): Promise<Result> =>
    startCommand(['publish', source, table, ...options()], { ...bucket.env, ...disk.env }).result;

  it('sends eight parts of a large file before the first is stored', async () => {
    const table = bucket.newTable();
    const peak = watchParts(bucket.observer, /\/file$/, 8);

    const { code, stderr } = await publish(disk.directoryWith({ file }), table);

    expect([code, stderr, peak]).toEqual([0, '', { parts: 8, mebibytes: 64 }]);
    expect(await bucket.read(table)).toEqual(digests({ file, _SUCCESS: '' }));
  });

  it.each<[string, Intervention]>([
    ['is throttled', { before: () => ({ do: 'respond', status: 503, body: errorBody('SlowDown', '') }) }],
    ['loses its response', { after: () => ({ do: 'drop' }) }],
  ])('reads a part again if it %s', async (_fault, fault) => {
    const table = bucket.newTable();
    const rule = bucket.observer.on({ kind: 'part', key: /\/file$/, times: 2 }, fault);

    const { code } = await publish(disk.directoryWith({ file: twoParts }), table);

    expect([code, rule.applied, rule.seen]).toEqual([0, 2, 4]);
    expect(await bucket.read(table)).toEqual(digests({ file: twoParts, _SUCCESS: '' }));
  });

  it.each([
    ['grows', (path: string) => appendFileSync(path, 'more')],
    ['shrinks', (path: string) => truncateSync(path, mebibyte)],
    ['is overwritten in place', (path: string) => writeFileSync(path, 'other', { flag: 'r+' })],
  ])('publishes nothing if a large file %s while its parts are sent', async (_change, change) => {
    const [source, table] = [disk.directoryWith({ file, other: twoParts }), bucket.newTable()];
    bucket.observer.on({ kind: 'part', key: /\/file$/, times: 1 }, () => {
      change(join(source, 'file'));
    });

    const { code, stderr } = await publish(source, table);

    expect([code, stderr]).toEqual([
      1,
      expect.stringMatching(/^(?:commitbridge: )?"\S+\/file" changed during the upload/),
    ]);
    expect([await bucket.read(table), await bucket.openUploads(table)]).toEqual([{}, 0]);
  });
});

it('`publish` uploads a large file through the AWS SDK, which needs its parts in memory', async () => {
  const table = bucket.newTable();
  const args = ['publish', disk.directoryWith({ file: twoParts }), table, '--set', 'stores.main.client=sdk'];

  const { code, stderr } = await startCommand(args, { ...bucket.env, ...disk.env }).result;

  expect([code, stderr]).toEqual([0, '']);
  expect(await bucket.read(table)).toEqual(digests({ file: twoParts, _SUCCESS: '' }));
});
