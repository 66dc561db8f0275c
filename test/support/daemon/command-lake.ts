import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished, vi } from 'vitest';
import { quietSdk } from '../../../scripts/lib/setup.mjs';
import { S3Double } from '../s3-double/index.js';
import { runInProcess } from './command.js';

export interface CommandLake {
  readonly s3: S3Double;
  /** A local directory with the one file `new`. */
  readonly source: string;
  /** Runs a command line in this process. */
  readonly run: (line: string) => ReturnType<typeof runInProcess>;
}

/** Starts a fake S3 server for one test, with the buckets `lake` and `old`. */
export async function startCommandLake(): Promise<CommandLake> {
  const s3 = await S3Double.start({ buckets: ['lake', 'old'] });
  const source = mkdtempSync(join(tmpdir(), 'commitbridge-'));
  onTestFinished(async () => {
    vi.unstubAllEnvs();
    rmSync(source, { recursive: true });
    await s3.stop();
  });
  writeFileSync(join(source, 'new'), 'new');
  const env = {
    AWS_ENDPOINT_URL: s3.endpoint,
    AWS_ACCESS_KEY_ID: s3.accessKey,
    AWS_SECRET_ACCESS_KEY: s3.secretKey,
    AWS_REGION: s3.region,
    AWS_EC2_METADATA_DISABLED: 'true',
  };
  // The SDK's credential chain reads the environment of the process.
  for (const [name, value] of Object.entries({
    ...env,
    // The built command has this setting in its bundle.
    ...quietSdk,
    AWS_PROFILE: undefined,
    AWS_SESSION_TOKEN: undefined,
  }))
    vi.stubEnv(name, value);
  const run: CommandLake['run'] = async (line) => {
    // The log goes to the stderr of the process.
    const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
    try {
      const result = await runInProcess(line.split(' '), { ...env, COMMITBRIDGE_LOG_LEVEL: 'warn' });
      return { ...result, stderr: write.mock.calls.map(([text]) => String(text)).join('') + result.stderr };
    } finally {
      write.mockRestore();
    }
  };
  return { s3, source, run };
}
