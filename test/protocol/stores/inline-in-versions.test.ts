import { readFileSync } from 'node:fs';
import { expect, it, onTestFinished, vi } from 'vitest';
import { runJob, runTask } from '../../../src/index.js';
import { startServed } from '../../support/daemon/served-daemon.js';
import { bucket } from '../../support/memory-daemon/index.js';
import { S3Scene, startDouble, storeSettings } from '../s3-scene.js';

const row = 'a row that is erased later';

it.each([
  { versioned: true, copies: 0 },
  { versioned: false, copies: 2 },
])('job state gets $copies small files (versioned bucket: $versioned)', async ({ versioned, copies }) => {
  const double = await startDouble({ versioned });
  const settings = {
    ...storeSettings('main', double),
    COMMITBRIDGE_ROOTS: JSON.stringify([{ uri: `s3://${bucket}/`, store: 'main' }]),
  };
  const [first, second] = await Promise.all([startServed(settings), startServed(settings)]);
  for (const daemon of [first, second]) onTestFinished(() => daemon.stop());
  const put = vi.spyOn(double.memory, 'put');

  const { files } = await runJob(`s3://${bucket}/t`, { daemon: first.address }, async (job) => {
    await job.writeFile('own', row);
    // This daemon has not set the job up.
    const task = { ...job.task(0), daemon: { endpoints: second.address } };
    job.add(await runTask(task, (attempt) => attempt.writeFile('of-task', row)));
  });

  const state = put.mock.calls.filter(([{ key }]) => key.startsWith('.commitbridge/'));
  const withRow = state.filter(([, body]) => Buffer.from(body).includes(btoa(row)));
  expect([files, withRow.length]).toEqual([2, copies]);
});

it('`check` prints the documented statement that keeps readers out of the staging root', async () => {
  const { stdout } = await new S3Scene(await startDouble()).run('check');
  const [, printed = ''] = /readers of staging: .*?(\{.*)/.exec(stdout) ?? [];
  const page = readFileSync('docs/reference/staging.md', 'utf8').replaceAll('my-bucket', bucket);
  const [, documented = ''] = /```json\n(\{\s*"Effect": "Deny".*?)```/s.exec(page) ?? [];
  expect(JSON.parse(printed)).toEqual(JSON.parse(documented));
});
