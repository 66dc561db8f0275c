import { afterEach, expect, it } from 'vitest';
import {
  bucket,
  closeAllDaemons,
  expectError,
  startMemoryDaemon,
  type DaemonClient,
  type MemoryDaemonOptions,
} from '../../support/memory-daemon/index.js';

afterEach(closeAllDaemons);

const directory = `s3a://${bucket}/t`;
type Sees = (key: string) => 'PRESENT' | 'ABSENT' | 'FAILED';
const copy: Sees = (key) => (key === 't/old' ? 'PRESENT' : 'ABSENT');
const other: Sees = () => 'ABSENT';
const blind: Sees = () => 'FAILED';
const onlyTable =
  (sees: Sees): Sees =>
  (key) =>
    key.startsWith('t/') ? sees(key) : 'FAILED';

async function start(options: MemoryDaemonOptions = {}) {
  const daemon = await startMemoryDaemon(options);
  await daemon.memory.put({ bucket, key: 't/old' }, Buffer.from('old'), {});
  const keys = (): string[] => daemon.memory.objects(bucket).map(({ key }) => key);
  const same: Sees = (key) => (keys().includes(key) ? 'PRESENT' : 'ABSENT');
  return { daemon, client: daemon.client, keys, same };
}

async function verdictOf(client: DaemonClient, sees: Sees, more = {}): Promise<string> {
  let response = await client.checkStore({ directory, ...more });
  while (response.witnessKey !== '') {
    const { witnessKey } = response;
    response = await client.checkStore({
      directory,
      ...more,
      witnessKey,
      sighting: `SIGHTING_${sees(witnessKey)}`,
    });
  }
  return response.verdict.replace('STORE_VERDICT_', '');
}

it('CheckStore tells the store from a copy, even if the writer can read only its table', async () => {
  const { daemon, client, keys, same } = await start();
  for (const [sees, verdict] of [
    [same, 'SAME'],
    [copy, 'DIFFERENT'],
    [blind, 'UNKNOWN'],
  ] as const) {
    expect([await verdictOf(client, sees), await verdictOf(client, onlyTable(sees))]).toEqual([
      verdict,
      verdict,
    ]);
    expect(keys()).toEqual(['t/old']);
  }
  await daemon.idle();
});

it('CheckStore never takes an old file for proof if the daemon may not write', async () => {
  const { daemon, client } = await start();
  daemon.faults.watch(({ op }) => (op === 'put' ? { fail: 'before', kind: 'access-denied' } : undefined));
  expect([await verdictOf(client, copy), await verdictOf(client, other)]).toEqual(['UNKNOWN', 'DIFFERENT']);
});

it.each([
  ['for a reader', { readOnly: true }, '', 'UNKNOWN'],
  ['that has no files', { directory: `${directory}/new` }, '', 'UNDECIDED'],
  ['from which it may not delete', {}, 'delete', 'UNKNOWN'],
])('CheckStore writes nothing in a directory %s', async (_, request, denied, verdict) => {
  const { daemon, client, same } = await start();
  daemon.faults.watch(({ op }) => (op === denied ? { fail: 'before', kind: 'access-denied' } : undefined));
  expect(await verdictOf(client, onlyTable(same), request)).toBe(verdict);
  expect(daemon.faults.calls.filter(({ op, key }) => op === 'put' && key.startsWith('t/'))).toEqual([]);
});

it('CheckStore admits a reader only with read_only', async () => {
  const roots = [{ uri: `s3://${bucket}`, principals: ['etl'], readers: ['bi'] }];
  const { daemon, same } = await start({
    roots,
    tokens: { 'token-of-the-reader': 'bi', 'token-of-a-stranger': 'guest' },
  });
  const reader = daemon.connect('token-of-the-reader');
  expect(await verdictOf(reader, same, { readOnly: true })).toBe('SAME');
  await expectError(verdictOf(reader, same), 'PRINCIPAL_NOT_ALLOWED');
  await expectError(
    verdictOf(daemon.connect('token-of-a-stranger'), same, { readOnly: true }),
    'PRINCIPAL_NOT_ALLOWED',
  );
});

it('CheckStore names another witness if the first has vanished, and deletes it at shutdown', async () => {
  const { daemon, client, keys } = await start();
  const { witnessKey } = await client.checkStore({ directory });
  await daemon.memory.delete({ bucket, key: witnessKey }, {});
  const next = await client.checkStore({ directory, witnessKey, sighting: 'SIGHTING_ABSENT' });
  expect(keys().sort()).toEqual([next.witnessKey, 't/old']);
  await daemon.close();
  expect(keys()).toEqual(['t/old']);
});

const probe = `.commitbridge-check-${'0'.repeat(24)}`;
it.each(['u/file', `u/${probe}-witness`, `.commitbridge/jobs/${probe}`, 't/../u/file'])(
  'CheckStore rejects the witness %s',
  async (witnessKey) => {
    const { daemon, client } = await start();
    await expectError(
      client.checkStore({ directory, witnessKey, sighting: 'SIGHTING_ABSENT' }),
      'INVALID_FIELD',
    );
    expect(daemon.faults.calls).toEqual([]);
  },
);

it.each(['before', 'after'] as const)(
  'CheckStore finds a copy and leaves nothing if any request fails %s its effect',
  async (fail) => {
    for (let failing = 1; failing <= 7; failing++) {
      const { daemon, client, keys } = await start();
      daemon.faults.watch(({ index }) => (index === failing ? { fail } : undefined));
      const check = (): Promise<string> => verdictOf(client, onlyTable(copy));
      expect(await check().catch(check)).toBe('DIFFERENT');
      expect(daemon.faults.calls.length).toBeGreaterThanOrEqual(failing);
      await daemon.close();
      expect(keys()).toEqual(['t/old']);
    }
  },
);

const onOss = { roots: [{ uri: `oss://${bucket}` }] };
const newOnOss = { directory: `oss://${bucket}/new` };

it('on OSS, CheckStore tells another store from a client that may only list, even for a new table', async () => {
  const { client, keys, same } = await start(onOss);
  const onlyLists: Sees = (key) => same(`${key}/`);
  for (const request of [newOnOss, { ...newOnOss, readOnly: true }]) {
    const verdicts = [other, onlyLists, same, blind].map((sees) => verdictOf(client, sees, request));
    expect(await Promise.all(verdicts)).toEqual(['DIFFERENT', 'SAME', 'SAME', 'UNDECIDED']);
    expect(keys()).toEqual(['t/old']);
  }
});

it.each(['before', 'after'] as const)(
  'on OSS, CheckStore finds another store and leaves nothing if any request fails %s its effect',
  async (fail) => {
    for (let failing = 1; failing <= 10; failing++) {
      const { daemon, client, keys } = await start(onOss);
      daemon.faults.watch(({ index }) => (index === failing ? { fail } : undefined));
      const check = (): Promise<string> => verdictOf(client, other, newOnOss);
      expect(await check().catch(check)).toBe('DIFFERENT');
      expect(daemon.faults.calls.length).toBeGreaterThanOrEqual(failing);
      await daemon.close();
      expect(keys()).toEqual(['t/old']);
    }
  },
);
