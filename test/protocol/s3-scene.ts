import { onTestFinished } from 'vitest';
import type { Logger } from '../../src/ports/logger.js';
import { sendPartByFetch } from '../conformance/put-by-fetch.js';
import { runInProcess } from '../support/daemon/command.js';
import { startServed, type Settings } from '../support/daemon/served-daemon.js';
import { bucket, DaemonClient, TestJob, type TestJobOptions } from '../support/memory-daemon/index.js';
import { S3Double, type S3DoubleOptions } from '../support/s3-double/index.js';

/** Starts a fake S3 server that is stopped when the test ends. */
export async function startDouble(options: Partial<S3DoubleOptions> = {}): Promise<S3Double> {
  const double = await S3Double.start({ buckets: [bucket], ...options });
  onTestFinished(() => double.stop());
  return double;
}

export function storeSettings(name: string, { endpoint, accessKey, secretKey }: S3Double): Settings {
  const store = `COMMITBRIDGE_STORES_${name.toUpperCase()}`;
  return {
    [`${store}_TYPE`]: 's3',
    [`${store}_ENDPOINT`]: endpoint,
    [`${store}_CREDENTIALS_ACCESS_KEY_ID`]: accessKey,
    [`${store}_CREDENTIALS_SECRET_ACCESS_KEY`]: secretKey,
  };
}

/** Runs CLI commands and daemons with one configuration, whose root is the whole bucket of a fake S3 server. */
export class S3Scene {
  readonly #settings: Settings;

  /** @param root additional configuration keys of the root. */
  constructor(
    readonly double: S3Double,
    root: Readonly<Record<string, string>> = {},
    settings: Settings = {},
  ) {
    this.#settings = {
      ...storeSettings('main', double),
      COMMITBRIDGE_ROOTS: JSON.stringify([{ uri: `s3a://${bucket}/`, store: 'main', ...root }]),
      ...settings,
    };
  }

  run(...args: string[]): ReturnType<typeof runInProcess> {
    return runInProcess(args, this.#settings);
  }

  /** Starts a daemon, and returns a function that makes jobs for it. */
  async serve(logger?: Logger): Promise<(options?: TestJobOptions) => TestJob> {
    const daemon = await startServed(this.#settings, logger);
    const client = new DaemonClient(daemon.address);
    onTestFinished(() => {
      client.close();
      return daemon.stop();
    });
    return (options) => new TestJob(client, this.double.memory, { sendPart: sendPartByFetch, ...options });
  }
}

export const replace = { conflictMode: 'CONFLICT_MODE_REPLACE' } as const;

/** Sets a job up and commits its one task, but not the job. */
export async function written(
  job: TestJob,
  files: Readonly<Record<string, string>>,
  options: Parameters<TestJob['setup']>[0] = {},
): Promise<TestJob> {
  await job.setup(options);
  await job.runTask(0, files);
  return job;
}
