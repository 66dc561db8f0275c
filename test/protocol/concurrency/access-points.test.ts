import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { MemoryObjectStore } from '../../../src/adapters/memory/memory-object-store.js';
import { forgetKey } from '../../../src/app/operator/forget-key.js';
import { parseUri } from '../../../src/core/uri.js';
import {
  bucket,
  closeAllDaemons,
  expectError,
  smallParts,
  staging,
  startMemoryDaemon,
  type MemoryDaemon,
} from '../../support/memory-daemon/index.js';
import { append, replace, SharedTable } from '../../support/memory-daemon/shared-table.js';

const alias = 'etl-1a2b3c-s3alias';
const keyed = { ...append, idempotencyKey: 'monday' };

/** Every name leads to the same bucket. */
class OneBucket extends MemoryObjectStore {
  protected override bucket() {
    return super.bucket(bucket);
  }
}

let memory: MemoryObjectStore;
let aheadMs: number;
beforeEach(() => {
  aheadMs = 0;
  const clock = { nowMs: () => Date.now() + aheadMs };
  memory = new OneBucket({ buckets: [bucket], capabilities: smallParts, clock });
});
afterEach(closeAllDaemons);

const rootOf = (name: string) => ({ uri: `s3a://${name}` });
const tableAt = (name: string, path = 't'): SharedTable =>
  new SharedTable(memory, `s3a://${name}/${path}`, { roots: [rootOf(name)] });
const names = (): string[] => tableAt(bucket).names();

describe.each([
  [bucket, alias],
  [alias, bucket],
])('a table is written as %s, and then used as %s', (a, b) => {
  it('the second overwrite waits for the first', async () => {
    const first = await tableAt(a).job(['a1', 'a2'], replace);
    const second = await tableAt(b).job(['b1', 'b2'], replace);
    const finish = await first.commitHalf();
    const { done } = await second.commitUntilWaiting();
    await finish();
    await done;
    expect(names()).toEqual(['b1', 'b2']);
  });

  it('a key publishes once, also if its runs overlap, until it is forgotten', async () => {
    const first = await tableAt(a).job(['a1', 'a2'], keyed);
    const second = await tableAt(b).job(['b1'], keyed);
    const finish = await first.commitHalf();
    const { done } = await second.commitUntilWaiting();
    await finish();
    expect([await done, names()]).toMatchObject([{ committedBy: first.job.token }, ['a1', 'a2']]);

    await forgetKey(second.daemon.app.context, 'monday', parseUri(`s3a://${b}/t`, 'destination'));
    await (await tableAt(a).job(['again'], keyed)).job.commit();
    expect(names()).toEqual(['a1', 'a2', 'again']);
  });

  it('a consistent listing shows no part of the commit', async () => {
    const finish = await (await tableAt(a).job(['a1', 'a2'], append)).commitHalf();
    const { client } = await startMemoryDaemon({ memory, roots: [rootOf(b)] });
    const list = async (): Promise<unknown[]> =>
      (await client.listCommittedFiles({ directories: [`s3a://${b}/t`] })).flatMap(({ files }) => files);
    expect([names(), await list()]).toEqual([['a1'], []]);
    await finish();
    expect(await list()).toHaveLength(2);
  });

  it('a dead job stops the next one, which names the command that ends it', async () => {
    aheadMs = -86_400_000;
    await (await tableAt(a).job(['a1', 'a2'], append, { token: 'dead' })).dieHalfway();
    aheadMs = 0;
    const next = tableAt(b)
      .job(['b1'], replace)
      .then(({ job }) => job.commit());
    await expectError(next, 'JOB_ABORTED', new RegExp(`jobs repair dead s3a?://${a}/t`));
    expect(names()).toEqual(['a1']);
  });

  it('a daemon with both roots calls no job a copy', async () => {
    const on = await startMemoryDaemon({ memory, roots: [rootOf(a), rootOf(b)] });
    await tableAt(a).job(['a1'], append, { on });
    expect(new Set((await on.app.admin.list({})).map(({ state }) => state))).toEqual(new Set(['undecided']));
  });

  it('another table neither waits nor shares the key', async () => {
    const finish = await (await tableAt(a).job(['a1', 'a2'], { ...keyed, ...replace })).commitHalf();
    await (await tableAt(b, 'u').job(['b1'], { ...keyed, ...replace })).job.commit();
    await finish();
    expect([names(), tableAt(bucket, 'u').names()]).toEqual([['a1', 'a2'], ['b1']]);
  });
});

it('a key is free once an older release has removed the one receipt that it knows', async () => {
  await (await tableAt(bucket).job(['first'], keyed)).job.commit();
  for (const [key, { body }] of [...memory.entries(bucket)]) {
    if (key.startsWith(`${staging}/.used-keys/`) && !Buffer.from(body).includes('copyOf'))
      await memory.delete({ bucket, key }, {});
  }
  await (await tableAt(bucket).job(['second'], keyed)).job.commit();
  expect(names()).toEqual(['first', 'second']);
});

it('a key is free in a copy of the bucket', async () => {
  await (await tableAt(bucket).job(['first'], keyed)).job.commit();
  await (await tableAt('copy').job(['second'], keyed)).job.commit();
  expect(names()).toEqual(['first', 'second']);
});

it('a job that died without a ticket does not stop the same path in another bucket', async () => {
  aheadMs = -86_400_000;
  await (await tableAt('dev').job(['a'], replace)).dieAt(({ key }) => key.endsWith('.ticket'));
  aheadMs = 0;
  await (await tableAt(bucket).job(['b'], replace)).job.commit();
  expect(names()).toEqual(['b']);
});

describe('another bucket has its staging root in the bucket of the alias', () => {
  /** Only the alias is another name. */
  class TwoBuckets extends MemoryObjectStore {
    protected override bucket(name: string) {
      return super.bucket(name === alias ? bucket : name);
    }
  }
  const put = (name: string, key: string) => memory.put({ bucket: name, key }, Buffer.from('rows'), {});
  const stagingKeys = (part: string): string[] =>
    Array.from(memory.entries(bucket), ([key]) => key).filter((key) => key.includes(part));
  let dev: SharedTable;
  let reader: MemoryDaemon;

  async function listed(): Promise<string[]> {
    const messages = await reader.client.listCommittedFiles({ directories: [`s3a://${alias}/t`] });
    return messages.flatMap(({ files }) => files.map(({ path }) => path));
  }

  beforeEach(async () => {
    const clock = { nowMs: () => Date.now() + aheadMs };
    memory = new TwoBuckets({ buckets: [bucket, 'dev'], capabilities: smallParts, clock });
    dev = new SharedTable(memory, 's3a://dev/t', { roots: [{ uri: 's3a://dev', stagingBucket: bucket }] });
    reader = await startMemoryDaemon({ memory, roots: [rootOf(alias)] });
    await put(bucket, 't/a1');
  });

  it('a commit there hides no file of the same name from a listing', async () => {
    await (await dev.job(['a1', 'a2'], append)).commitHalf();
    expect(await listed()).toEqual(['a1']);
  });

  it('a listing waits for that commit if its record comes from an earlier release', async () => {
    const finish = await (await dev.job(['a1', 'a2'], append)).commitHalf();
    const [key = ''] = stagingKeys('/in-');
    const text = Buffer.from(memory.peek({ bucket, key })!.body).toString();
    await memory.put({ bucket, key }, Buffer.from(text.replace(',"isStagedInBucket":false', '')), {});
    const listing = listed();
    await reader.faults.reached((call) => call.op === 'get' && call.key === key);
    await reader.faults.quiet();
    await finish();
    expect(await listing).toEqual(['a1']);
  });

  it.each(['this', 'an earlier'])(
    'a job on the alias keeps a damage record of %s release',
    async (release) => {
      aheadMs = -86_400_000;
      await Promise.all([put('dev', 't/old1'), put('dev', 't/old2')]);
      await (await dev.job(['a1', 'a2'], replace, { token: 'dead' })).dieHalfway();
      aheadMs = 0;
      await memory.delete({ bucket: 'dev', key: 't/old1' }, {});
      const operator = await startMemoryDaemon({
        memory,
        roots: [{ uri: 's3a://dev', stagingBucket: bucket }],
      });
      await operator.app.admin.repair('dead', 'by hand');
      const [key = ''] = stagingKeys('/.left-');
      const text = Buffer.from(memory.peek({ bucket, key })!.body).toString();
      if (release !== 'this')
        await memory.put({ bucket, key }, Buffer.from(text.replace('"isStagedInBucket":false,', '')), {});

      const { job } = await tableAt(alias).job(['b'], append, { on: reader });
      expect(await job.commit()).toMatchObject({ warnings: [] });
      await reader.idle();
      expect([stagingKeys('/.left-'), await listed()]).toEqual([[key], ['a1', 'b']]);
    },
  );
});
