import { describe, expect, it } from 'vitest';
import { collectGarbage } from '../../../src/app/gc/collect-garbage.js';
import { areaOf, changeKey, changeLifeMs } from '../../../src/core/layout/change-layout.js';
import { parseToken } from '../../../src/core/ids.js';
import { bucket, staging, startMemoryDaemon, TestJob } from '../../support/memory-daemon/index.js';
import { append, replace, SharedTable } from '../../support/memory-daemon/shared-table.js';
import { gate } from '../gates.js';
import {
  advance,
  commit,
  isOfRecord,
  keysBelow,
  listed,
  memory,
  put,
  reader,
  records,
  table,
  uri,
  useReader,
} from './reader.js';

useReader();

describe('ListCommittedFiles', () => {
  it('names each data file once per directory, and the directories that it does not serve', async () => {
    await put(
      't/a',
      't/_p=1/b',
      't/_p=1/',
      't/_SUCCESS',
      't/.a.crc',
      't/_temporary/c',
      't/_metadata',
      't2/d',
    );
    const directories = [
      `${uri}/_p=1/`,
      'gs://other/t',
      uri,
      `${uri}/missing`,
      `${uri}/_temporary`,
      uri,
      `s3a://${bucket}/.commitbridge/jobs`,
    ];
    const [message] = await reader.client.listCommittedFiles({ directories, skipUnserved: true });
    expect(message!.unservedDirectories).toEqual([1, 6]);
    expect(
      message!.files.map(({ directory, path, sizeBytes }) => `${directory} ${path} ${sizeBytes}`).sort(),
    ).toEqual(['0 b 3', '2 _p=1/b 3', '2 a 3', '4 c 3', '5 _p=1/b 3', '5 a 3']);
    await expect(listed('gs://other/t')).rejects.toMatchObject({ reason: 'OUTSIDE_ROOTS' });
    await expect(reader.client.listCommittedFiles({})).rejects.toMatchObject({ reason: 'INVALID_FIELD' });
    const tooMany = { directories: Array<string>(100_001).fill(uri) };
    await expect(reader.client.listCommittedFiles(tooMany)).rejects.toMatchObject({
      reason: 'LIMIT_EXCEEDED',
    });
  });

  it('streams a large table in several messages', async () => {
    await put(...Array.from({ length: 10_001 }, (_, index) => `t/${index}`));
    const messages = await reader.client.listCommittedFiles({ directories: [uri] });
    expect(messages).toHaveLength(21);
    expect(new Set(messages.flatMap(({ files }) => files.map(({ path }) => path))).size).toBe(10_001);
  });

  it('shows the old files after a crash before the job is published', async () => {
    await put('t/p=1/old');
    await (await table.job(['p=1/a', 'p=2/a'], replace)).dieHalfway();
    expect(table.names()).toEqual(['p=1/a', 'p=1/old']);
    // This is how s3proxy lists an object while it is being written.
    await put('t/p=2/a-0f8fad5b-d9cb-469f-a165-70867728950e');
    expect(await listed()).toEqual(['p=1/old']);
    expect(await listed(`${uri}/p=1`)).toEqual(['old']);
    expect(await listed(`s3://${bucket}`)).toEqual(['t/p=1/old']);
  });

  it('shows the new files after a crash before the old ones are deleted', async () => {
    await put(...Array.from({ length: 2_000 }, (_, index) => `t/old-${index}`));
    const job = await table.job(['a', 'b'], replace, { token: 'seven77' });
    await job.dieAt(({ op }) => op === 'delete' || op === 'sendDeleteMany');
    expect(table.names()).toHaveLength(2_002);
    const [message] = await reader.client.listCommittedFiles({ directories: [uri] });
    expect(message!.files).toMatchObject([
      { path: 'a', sizeBytes: '7' },
      { path: 'b', sizeBytes: '7' },
    ]);
  });

  it('knows a job that reaches the bucket under another scheme', async () => {
    await (await table.job(['a', 'b'], append)).dieHalfway();
    const other = await startMemoryDaemon({ memory, roots: [{ uri: `gs://${bucket}` }] });
    expect(await listed(`gs://${bucket}/t`, other.client)).toEqual([]);
  });

  it('names a job that overwrites files of the same name, and does not list the table while it waits', async () => {
    await put('t/p=1/a', 't/p=1/b', 't/p=2/c');
    await (await table.job(['p=1/a', 'p=1/b'], append, { token: 'stuck' })).dieHalfway();
    await expect(listed()).rejects.toThrow(
      /job stuck overwrites files of the same name.*`commitbridge jobs repair stuck s3:/,
    );
    expect(reader.faults.calls.filter(({ key }) => key === 't/')).toEqual([]);
    expect(await listed(`${uri}/p=2`)).toEqual(['c']);
  });

  it('refuses a file or a glob, but not a missing directory or one with a star in its name', async () => {
    await put('t/p=a*/x');
    await expect(listed(`${uri}/p=a*/x`)).rejects.toMatchObject({ reason: 'INVALID_FIELD' });
    await expect(listed(`${uri}/**/*.parquet`)).rejects.toThrow(/is a glob/);
    await put('t/a');
    await expect(listed(`${uri}/a`)).rejects.toThrow(/is a file/);
    expect([await listed(`${uri}/p=a*`), await listed(`${uri}/p=b`)]).toEqual([['x'], []]);
  });

  it('warns once about a staging root below the directory', async () => {
    await put(
      't/team/a',
      't/team/.commitbridge/jobs/.staging-root',
      't/team/.commitbridge/jobs/j/0/job.json',
    );
    expect(await listed()).toEqual(['team/a']);
    expect(reader.logs.flatMap(({ fields }) => fields['why'] ?? [])).toEqual([
      expect.stringContaining('/t/team has its own staging root'),
    ]);
  });

  it('stops if its caller disconnects', async () => {
    await put(...Array.from({ length: 1_001 }, (_, index) => `t/${index}`));
    const firstPage = gate();
    reader.faults.watch(({ key }) => {
      if (key !== 't/') return undefined;
      reader.client.cancelCalls();
      return { hold: 'after', until: firstPage.opened };
    });
    await expect(listed()).rejects.toThrow(/Cancelled/);
    await expect.poll(() => reader.logs.map(({ fields }) => fields['code'])).toContain('CANCELLED');
    firstPage.open();
    await reader.faults.quiet();
    expect(reader.faults.calls.filter(({ key }) => key === 't/')).toHaveLength(1);
  });

  it('fails if any of its requests fails', async () => {
    await (await table.job(['a', 'b'], append)).dieHalfway();
    await listed();
    for (const { index } of reader.faults.calls) {
      reader.faults.watch((call) => (call.index === index ? { fail: 'before' } : undefined));
      await expect(listed()).rejects.toMatchObject({ reason: 'STORE_UNAVAILABLE' });
    }
  });

  it('ignores a record whose job an older release has deleted, also if the token is used again', async () => {
    await commit(['a'], append, { token: 'nightly' });
    await memory.deleteMany(bucket, keysBelow(`${staging}/nightly/`));
    expect(await listed()).toEqual(['a']);
    await (await table.job(['b', 'c'], append, { token: 'nightly' })).dieHalfway();
    expect(await listed()).toEqual(['a']);
  });

  it('ignores a job that has a late queue entry, and of which gc has left only the decision', async () => {
    await commit(['a'], append, { token: 'old' });
    await memory.deleteMany(bucket, [`${staging}/old/0/job.json`, `${staging}/old/0/outcome.json`]);
    await put(`${staging}/.queue/old/0.ticket`);
    expect(await listed()).toEqual(['a']);
  });

  it('lets a reader list a root, but neither write there nor list a root inside it', async () => {
    await put('t/a');
    const root = { uri: `s3a://${bucket}`, principals: ['etl'], readers: ['analyst'] };
    const roots = [root, { uri: `s3a://${bucket}/hr/pay`, principals: ['hr'] }];
    const daemon = await startMemoryDaemon({
      memory,
      roots,
      tokens: {
        'token-of-the-analyst': 'analyst',
        'token-of-the-etl-job': 'etl',
        'token-of-the-hr-team': 'hr',
      },
    });
    const analyst = daemon.connect('token-of-the-analyst');
    expect(await listed(uri, analyst)).toEqual(['a']);
    expect(await listed(uri, daemon.connect('token-of-the-etl-job'))).toEqual(['a']);
    const refusal = { reason: 'PRINCIPAL_NOT_ALLOWED' };
    await expect(listed(uri, daemon.connect('token-of-the-hr-team'))).rejects.toMatchObject(refusal);
    await expect(listed(`s3a://${bucket}/hr`, analyst)).rejects.toMatchObject(refusal);
    await expect(new TestJob(analyst, memory, { destination: uri }).setup()).rejects.toMatchObject(refusal);
  });

  it('does not list job state', async () => {
    await commit(['a'], append);
    expect(await listed(`s3a://${bucket}/${staging}`)).toEqual([]);
  });
});

describe('a listing of many directories', () => {
  const numbered = (count: number, name: (index: number) => string): string[] =>
    Array.from({ length: count }, (_, index) => name(index));

  /** Checks the files against the store's, and returns the number of requests for the table. */
  async function requestsFor(directories: string[]): Promise<number> {
    const messages = await reader.client.listCommittedFiles({
      directories: directories.map((key) => `s3a://${bucket}/${key}`),
    });
    const found = messages.flatMap(({ files }) =>
      files.map(({ directory, path }) => `${directories[directory]}/${path}`),
    );
    const wanted = new Set(directories);
    expect(found.sort()).toEqual(
      keysBelow('t/')
        .filter((key) => wanted.has(key.replace(/\/\w+$/, '')))
        .sort(),
    );
    return reader.faults.calls.filter(({ key }) => key.startsWith('t/')).length;
  }

  it.each(['t/p=', 't/'])('is one flat listing for 2,000 directories named %s…', async (start) => {
    const directories = numbered(2_000, (index) => `${start}${index}`);
    await put(
      ...directories.slice(5).map((key) => `${key}/a`),
      `${start}7/b`,
      `${start}7-dropped/a`,
      `${start}7.txt`,
    );
    expect(await requestsFor(directories)).toBe(2);
  });

  it('does not page through a large partition between or after the wanted ones', async () => {
    await put('t/p=0/a', 't/p=1/a', 't/p=3/a', ...numbered(5_000, (index) => `t/p=2/${index}`));
    expect(await requestsFor(['t/p=0', 't/p=1', 't/p=3'])).toBe(3);
    reader.faults.watch();
    expect(await requestsFor(['t/p=0', 't/p=1'])).toBe(1);
  });

  it.each([
    ['its directory', ['t']],
    ['its partitions', numbered(12, (p) => `t/p=${p}`)],
  ])('lists the rest of a table with large partitions concurrently, given %s', async (_name, directories) => {
    const files = numbered(6_000, (index) => `t/p=${index % 12}/${index}`);
    await put('t/first', 't/z-last', ...files);
    reader.faults.watch();
    const request = { directories: directories.map((directory) => `s3a://${bucket}/${directory}`) };
    const found = (await reader.client.listCommittedFiles(request))
      .flatMap((message) => message.files)
      .map(({ directory, path }) => `${directories[directory]}/${path}`);
    const expected = directories.length === 1 ? ['t/first', 't/z-last', ...files] : files;
    expect(found.sort()).toEqual(expected.sort());
    // The flat listing has covered the first eight.
    expect(reader.faults.calls.filter(({ key }) => /^t\/p=\d+\/$/.test(key))).toHaveLength(4);
  });

  it.each([
    ['the table', 't/_checkpoints', ['t'], 4],
    ['a partition', 't/p=1/z/.state', ['t'], 9],
    ['one of several partitions', 't/p=1/z/.state', ['t/p=0', 't/p=1', 't/p=2'], 7],
  ])('does not page through a large hidden directory in %s', async (_name, hidden, directories, requests) => {
    const files = ['t/p=1/a', 't/p=2/a'];
    await put(...files, ...numbered(10_000, (index) => `${hidden}/${index}`));
    const request = { directories: directories.map((directory) => `s3a://${bucket}/${directory}`) };
    const found = (await reader.client.listCommittedFiles(request))
      .flatMap((message) => message.files)
      .map(({ directory, path }) => `${directories[directory]}/${path}`);
    expect(found.sort()).toEqual(files);
    expect(reader.faults.calls.filter(({ key }) => key.startsWith('t/')).length).toBeLessThanOrEqual(
      requests,
    );
  });

  it('lists each partition if their parent is denied, but fails if a later page is', async () => {
    await put('t/p=1/a', ...numbered(1_001, (index) => `t/p=0/${index}`));
    const denyPage = (page: number): void => {
      let pages = 0;
      reader.faults.watch(({ key }) =>
        key === 't/p=' && ++pages === page ? { fail: 'before', kind: 'access-denied' } : undefined,
      );
    };
    denyPage(1);
    expect(await requestsFor(['t/p=0', 't/p=1'])).toBe(4);
    denyPage(2);
    await expect(requestsFor(['t/p=0', 't/p=1'])).rejects.toHaveProperty('reason');
  });
});

describe('the requests that a listing adds to a flat listing', () => {
  async function added(): Promise<string[]> {
    reader.faults.watch();
    await listed();
    return reader.faults.calls.filter(({ key }) => key !== 't/').map(({ op }) => op);
  }

  it('are three, and six after any number of recent commits, although another table is busy', async () => {
    await (await new SharedTable(memory, `s3a://${bucket}/busy`).job(['a', 'b'], append)).dieHalfway();
    await put('t/old');
    expect(await added()).toEqual(Array(3).fill('list'));
    const on = await commit(['first'], append);
    for (const name of 'abcdefgh') await commit([name], append, { on });
    expect(await added()).toEqual(Array(6).fill('list'));
  });

  it('are four next to thousands of recent commits to other tables', async () => {
    const keys = Array.from({ length: 5_000 }, (_, index) => {
      const area = areaOf({ scheme: 's3', bucket, key: `busy-${index % 50}` });
      return changeKey(staging, {
        area,
        token: parseToken(`job-${index}`),
        jobAttempt: 0,
        plan: '0'.repeat(64),
      });
    });
    await put('t/old', ...keys);
    expect(await added()).toEqual(Array(4).fill('list'));
    await (await table.job(['a', 'b'], append)).dieHalfway();
    expect(await listed()).toEqual(['old']);
  });
});

describe('change records', () => {
  it('cost a commit one PUT, and one LIST if it also deletes the expired ones', async () => {
    await commit(['a'], append);
    advance(changeLifeMs);
    const on = await commit(['b'], append, { token: 'second' });
    expect(records()).toEqual([expect.stringContaining('/second.0.')]);
    expect(on.faults.calls.filter(isOfRecord).map(({ op }) => op)).toEqual(['put', 'list']);
    expect(on.faults.calls.filter(({ op }) => op === 'deleteMany')).toHaveLength(1);
    on.faults.watch();
    await commit(['c'], append, { on });
    expect(on.faults.calls.filter(isOfRecord).map(({ op }) => op)).toEqual(['put']);
  });

  it('are deleted by gc once they are old and their job has ended', async () => {
    const gc = (dryRun = false): Promise<unknown> =>
      collectGarbage(reader.app.context, { olderThanMs: 86_400_000, ttlMs: 86_400_000, dryRun });
    await commit(['a'], append);
    await (await table.job(['b', 'c'], append, { token: 'open' })).dieHalfway();
    await put(`${staging}/.changes/in-use/notes`);
    await gc();
    advance(changeLifeMs);
    await gc(true);
    expect(records()).toHaveLength(3);
    await gc();
    expect(records()).toEqual([expect.stringContaining('/open.0.'), expect.stringContaining('/notes')]);
  });

  it.each(['before', 'after'] as const)('stop the commit if their PUT fails %s its effect', async (fail) => {
    const { job, daemon } = await table.job(['a'], append);
    daemon.faults.watch((call) => (call.op === 'put' && isOfRecord(call) ? { fail } : undefined));
    await expect(job.commit()).rejects.toMatchObject({ reason: 'STORE_UNAVAILABLE' });
    expect(table.names()).toEqual([]);
    daemon.faults.watch();
    await job.commit();
    expect(records()).toHaveLength(1);
  });

  it('do not stop the commit if the expired ones cannot be listed', async () => {
    const { job, daemon } = await table.job(['a'], append);
    daemon.faults.watch((call) => (call.op === 'list' && isOfRecord(call) ? { fail: 'before' } : undefined));
    await job.commit();
    expect(await listed()).toEqual(['a']);
  });
});
