import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { runInProcess } from '../../support/daemon/command.js';
import { Refusal, S3Double } from '../../support/s3-double/index.js';

it('the command that a failed `publish` recommends runs as printed, and frees the table', async () => {
  const double = await S3Double.start({ buckets: ['lake'] });
  const source = mkdtempSync(join(tmpdir(), 'commitbridge-'));
  onTestFinished(async () => {
    vi.unstubAllEnvs();
    rmSync(source, { recursive: true });
    await double.stop();
  });
  writeFileSync(join(source, 'new'), 'new');
  const old = { bucket: 'lake', key: 't/old' };
  await double.memory.put(old, Buffer.from('old'), {});
  double.keys.set('id', { secretKey: 'secret' });
  double.options.before = ({ kind, key }) => {
    if (kind === 'delete' && key === old.key) throw new Refusal(403, 'AccessDenied');
  };
  const env = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret', AWS_REGION: 'us-east-1' };
  // The SDK's credential chain reads the environment of the process.
  for (const [name, value] of Object.entries({
    ...env,
    AWS_PROFILE: undefined,
    AWS_SESSION_TOKEN: undefined,
    AWS_EC2_METADATA_DISABLED: 'true',
  }))
    vi.stubEnv(name, value);
  const where = `s3://lake/t --endpoint-url ${double.endpoint} --staging s3://lake/state`;
  const publish = ['publish', source, ...where.split(' '), '--mode', 'overwrite'];

  const { stderr } = await runInProcess(publish, env);
  const [, command = stderr] = /`commitbridge (jobs [^`]+)`/.exec(stderr) ?? [];
  expect(command).toContain(where);
  const repaired = await runInProcess(command.split(' '), env);
  expect(repaired).toMatchObject({ code: 0, stdout: expect.stringMatching(/left as it was.*t\/old/) });

  delete double.options.before;
  expect(await runInProcess(publish, env)).toMatchObject({ code: 0 });
  expect(double.memory.peek(old)).toBeUndefined();
});
