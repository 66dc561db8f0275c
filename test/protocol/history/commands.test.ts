import { mkdir, mkdtemp, readdir, realpath, rm, utimes, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { runInProcess } from '../../support/daemon/command.js';

/** A table on a disk, which keeps no versions. */
async function newTable() {
  const home = await realpath(await mkdtemp(join(tmpdir(), 'commitbridge-history-')));
  onTestFinished(() => rm(home, { recursive: true, force: true }));
  const [table, staging] = [join(home, 'orders'), join(home, 'state')];
  await mkdir(staging);
  const run = (...args: string[]) =>
    runInProcess([...args, '--staging', staging], { HOME: home, USER: 'olga' });
  const publish = async (path: string, ...options: string[]): Promise<{ token: string }> => {
    const source = await mkdtemp(join(home, 'source-'));
    await mkdir(dirname(join(source, path)), { recursive: true });
    await writeFile(join(source, path), 'rows');
    const { stdout, stderr } = await run('publish', source, table, '--json', ...options);
    expect(stdout, stderr).not.toBe('');
    return JSON.parse(stdout) as { token: string };
  };
  return { table, staging, run, publish };
}

it('`history` prints the jobs and their files, and `undo` prints its plan until it gets --yes', async () => {
  const { table, run, publish } = await newTable();
  const first = await publish('day=1/a.csv');
  const partitions = [{ directory: `${table}/day=it%27s`, values: { day: "it's" } }];
  const second = await publish('day=it%27s/b.csv', '--mode', 'append', '--idempotency-key', 'k');
  expect(second).toMatchObject({ partitions });
  const repeated = await publish('day=it%27s/b.csv', '--mode', 'append', '--idempotency-key', 'k');
  expect(repeated).toMatchObject({ committedBy: second.token, partitions });

  const listed = await run('history', table, '--limit', '1');
  expect(listed.stdout).toMatch(
    new RegExp(`^TIME .*\n\\S+ +${second.token} +append +committed +1 +0 +0 +day=it%27s +- +local.*\n$`),
  );
  expect(listed.stderr).toContain('There are older jobs');
  expect((await run('history', first.token, table)).stdout).toBe(`added     file://${table}/day=1/a.csv\n`);

  const { stdout: plan } = await run('undo', second.token, table);
  expect(plan).toContain('This deletion is final');
  expect(plan).toContain("ALTER TABLE my_table DROP IF EXISTS PARTITION (`day` = 'it\\'s');");
  expect(await readdir(join(table, 'day=it%27s'))).toEqual(['b.csv']);
  expect(await run('undo', second.token, table, '--yes')).toMatchObject({ code: 0 });
  expect(await readdir(table)).toEqual(['_SUCCESS', 'day=1']);
  const [newest] = (await run('history', table, '--json')).stdout.split('\n');
  expect(JSON.parse(newest!)).toMatchObject({
    mode: 'undo',
    undoes: second.token,
    principal: 'olga',
    deleted: 1,
  });
});

it('`undo` refuses an overwrite on a disk, an unknown job, and a file that has changed after its ID expired', async () => {
  const { table, staging, run, publish } = await newTable();
  await publish('a.csv');
  const overwrite = await publish('b.csv', '--mode', 'overwrite');
  const [kept, changed] = [
    await publish('c.csv', '--mode', 'append'),
    await publish('d.csv', '--mode', 'append'),
  ];
  await rm(join(staging, '.metadata'), { recursive: true });
  await utimes(join(table, 'd.csv'), new Date(), new Date(Date.now() + 60_000));
  for (const [token, why] of [
    [changed.token, 'has changed'],
    ['unknown', 'is not in the history'],
  ] as const)
    expect(await run('undo', token, table, '--yes')).toMatchObject({
      code: 3,
      stderr: expect.stringContaining(why),
    });
  expect(await run('undo', kept.token, table, '--yes')).toMatchObject({ code: 0 });
  await rm(join(table, 'd.csv'));
  expect((await run('undo', overwrite.token, table, '--yes')).stderr).toContain(
    "needs a bucket with S3's API",
  );
  expect(await readdir(table)).toEqual(['_SUCCESS', 'b.csv']);
});
