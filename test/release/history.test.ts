import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { historyKey, historyOfTable } from '../../src/core/history/layout.js';
import { parseToken } from '../../src/core/ids.js';
import { parseUri } from '../../src/core/uri.js';
import { sendPartByFetch } from '../conformance/put-by-fetch.js';
import { replace, S3Scene, startDouble, written } from '../protocol/s3-scene.js';
import { startCommandLake } from '../support/daemon/command-lake.js';
import { Daemon } from '../support/daemon/daemon.js';
import { buildRelease, lastRelease } from '../support/daemon/releases.js';
import { bucket, DaemonClient, TestJob } from '../support/memory-daemon/index.js';

const table = `s3a://${bucket}/sales/t`;

it("the last release finds a team's staging root that has 40,000 records in its history", async () => {
  const main = await buildRelease(lastRelease);
  const { s3, source, run } = await startCommandLake();
  const team = 'sales/.commitbridge/jobs';
  expect(await run(`publish ${source} ${table} --staging s3://${bucket}/${team}`)).toMatchObject({ code: 0 });
  const directory = historyOfTable(team, parseUri(table, 'table'), false);
  for (let number = 1; number <= 40_000; number++) {
    const name = { token: parseToken(`old-${number}`), jobAttempt: 0, decidedMs: number };
    await s3.memory.put({ bucket, key: historyKey(directory, name) }, new Uint8Array(), {});
  }
  // It gets the fake store's address and credentials from this process's environment.
  const args = [main, 'publish', source, table, '--mode', 'overwrite', '--json'];
  const { stdout } = await promisify(execFile)(process.execPath, args);
  const { token } = JSON.parse(stdout) as { token: string };
  expect(s3.memory.peek({ bucket, key: `${team}/${token}/0/job.json` })).toBeDefined();
});

it.each([
  { result: 'rolled-back', kind: 'complete', key: 'sales/t/b', deleted: 0, visible: { old: 'old' } },
  { result: 'committed', kind: 'delete', key: 'sales/t/old', deleted: 1, visible: { a: 'a', b: 'b' } },
])('a job of the last release enters the history if a repair ends it as $result', async (end) => {
  let isHeld = false;
  const double = await startDouble({
    before({ kind, key }) {
      if (isHeld || kind !== end.kind || key !== end.key) return undefined;
      isHeld = true;
      return new Promise<void>(() => undefined);
    },
  });
  const daemon = await Daemon.start({ store: double, bucket, main: await buildRelease(lastRelease) });
  const client = new DaemonClient(daemon.endpoint);
  onTestFinished(() => {
    client.close();
    return daemon.stop();
  });
  await double.memory.put({ bucket, key: 'sales/t/old' }, Buffer.from('old'), {});
  const dead = new TestJob(client, double.memory, { destination: table, sendPart: sendPartByFetch });
  await written(dead, { a: 'a', b: 'b' }, replace);
  const cut = dead.commit().catch(() => 'cut');
  await expect.poll(() => isHeld && 'a' in dead.visible()).toBe(true);
  await daemon.kill();
  expect(await cut).toBe('cut');

  const scene = new S3Scene(double);
  expect(await scene.run('jobs', 'repair', dead.token)).toMatchObject({ code: 0 });
  expect(dead.visible()).toEqual(end.visible);
  expect(JSON.parse((await scene.run('history', table, '--json')).stdout)).toMatchObject({
    token: dead.token,
    mode: 'overwrite',
    result: end.result,
    added: 2,
    deleted: end.deleted,
  });
});
