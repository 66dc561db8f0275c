import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, it, vi } from 'vitest';
import { files, runJob } from '../../../src/index.js';
import { runInProcess } from '../../support/daemon/command.js';
import { startServed } from '../../support/daemon/served-daemon.js';
import { bucket } from '../../support/memory-daemon/index.js';
import type { S3Double } from '../../support/s3-double/index.js';
import { startDouble, storeSettings } from '../s3-scene.js';

const table = `s3://${bucket}/t`;
let ofDaemon: S3Double;
let address: string;
let source: string;

beforeEach(async () => {
  ofDaemon = await startDouble();
  await ofDaemon.memory.put({ bucket, key: 't/old' }, Buffer.from('old'), {});
  const daemon = await startServed({
    ...storeSettings('main', ofDaemon),
    COMMITBRIDGE_ROOTS: JSON.stringify([{ uri: `s3://${bucket}/`, store: 'main' }]),
  });
  ({ address } = daemon);
  source = mkdtempSync(join(tmpdir(), 'commitbridge-'));
  writeFileSync(join(source, 'new'), 'new');
  return () => {
    vi.unstubAllEnvs();
    rmSync(source, { recursive: true });
    return daemon.stop();
  };
});

function variablesFor({ endpoint, accessKey, secretKey }: S3Double): Record<string, string> {
  const variables = {
    COMMITBRIDGE_ENDPOINTS: address,
    AWS_ENDPOINT_URL: endpoint,
    AWS_REGION: 'us-east-1',
    AWS_ACCESS_KEY_ID: accessKey,
    AWS_SECRET_ACCESS_KEY: secretKey,
    AWS_EC2_METADATA_DISABLED: 'true',
  };
  // The AWS SDK reads the variables of the process.
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
  return variables;
}

async function keysOfTable(): Promise<string[]> {
  return (await ofDaemon.memory.list(bucket, 't/', {})).objects.map(({ key }) => key);
}

it('commands and the library refuse a daemon whose store is not that of AWS_ENDPOINT_URL', async () => {
  const env = variablesFor(await startDouble());
  const problem = 'AWS_ENDPOINT_URL names another store';
  const refusal = { code: 2, stderr: expect.stringContaining(problem) };
  expect(await runInProcess(['publish', source, table, '--mode', 'overwrite'], env)).toMatchObject(refusal);
  expect(await runInProcess(['ls', table], env)).toMatchObject(refusal);
  await expect(runJob(table, { conflictMode: 'replace' }, () => undefined)).rejects.toThrow(problem);
  await expect(files(table)).rejects.toThrow(problem);
  expect(await keysOfTable()).toEqual(['t/old']);
});

it('`publish` uses a daemon whose store is that of AWS_ENDPOINT_URL', async () => {
  const warn = vi.spyOn(process, 'emitWarning');
  const { code } = await runInProcess(['publish', source, table], variablesFor(ofDaemon));
  expect([code, warn.mock.calls, await keysOfTable()]).toEqual([0, [], ['t/_SUCCESS', 't/new', 't/old']]);
  warn.mockRestore();
});
