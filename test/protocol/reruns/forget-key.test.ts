import { afterEach, beforeEach, expect, it } from 'vitest';
import { forgetKey, type ForgottenKey } from '../../../src/app/operator/forget-key.js';
import { parseUri } from '../../../src/core/uri.js';
import { CrashedTable } from '../../support/memory-daemon/crashed-table.js';
import { bucket, closeAllDaemons, staging } from '../../support/memory-daemon/index.js';

const keyed = { idempotencyKey: 'monday' };

let table: CrashedTable;
beforeEach(async () => void (table = await new CrashedTable().start()));
afterEach(closeAllDaemons);

const forget = (key = 'monday'): Promise<ForgottenKey> =>
  forgetKey(table.daemon.app.context, key, parseUri(table.uri, 'destination'));
/** A key has two: the original, and the copy for other names of the bucket. */
const receipts = (): string[] => table.keys('.used-keys/');

it('forget-key frees one key of one destination, also in a former staging root and if it is damaged', async () => {
  await table.commit(['a'], keyed);
  await table.memory.put({ bucket, key: receipts()[0]! }, Buffer.from('{'), {});
  await table.commit(['b'], { idempotencyKey: 'tuesday' });
  await table.commit(['c'], keyed, 'p=1');
  await table.start({ roots: [{ uri: `s3a://${bucket}`, staging: '.moved', formerStaging: staging }] });
  expect([await forget(), await forget()]).toMatchObject([{ forgotten: true }, { forgotten: false }]);
  expect(receipts()).toHaveLength(4);
  await table.commit(['d'], keyed);
  expect(table.shared.names()).toEqual(['a', 'b', 'd', 'p=1/c']);
});

it('forget-key refuses the key of a running commit, and no other', async () => {
  const first = await table.shared.job(['a'], keyed, { token: 'first' });
  const finish = await first.commitUntil(({ key }) => key.endsWith('/outcome.json') && receipts().length > 0);
  await expect(forget()).rejects.toThrow('job first is committing');
  expect(await forget('tuesday')).toMatchObject({ forgotten: false });
  await finish();
  expect(await forget()).toMatchObject({ usedBy: 'first' });
});

it('a slow forget-key keeps the receipt of a later run', async () => {
  await table.commit(['a'], keyed);
  const { faults } = table.daemon;
  let release = (): void => undefined;
  const until = new Promise<void>((resolve) => (release = resolve));
  faults.watch(({ op }) => (op === 'delete' ? { hold: 'before', until } : undefined));
  const slow = forget();
  await faults.reached(() => faults.calls.some(({ op }) => op === 'delete'));
  await table.start();
  await forget();
  await table.commit(['b'], keyed);
  release();
  await expect(slow).rejects.toThrow('another job has just used it');
  expect(receipts()).toHaveLength(2);
});

it.each(['before', 'after'] as const)(
  'forget-key can be repeated after requests that fail %s their effect',
  async (fail) => {
    await table.commit(['a'], keyed);
    for (const failing of ['get', 'list', 'delete']) {
      table.daemon.faults.watch(({ op }) => (op === failing ? { fail } : undefined));
      await expect(forget()).rejects.toMatchObject({ name: 'StoreError' });
    }
    expect(table.daemon.logs.map(({ message }) => message)).toContain('forgetting idempotency key');
    table.daemon.faults.watch();
    await forget();
    expect(receipts()).toEqual([]);
  },
);
