import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { MemoryObjectStore } from '../../../src/adapters/memory/memory-object-store.js';
import { runInProcess } from '../daemon/command.js';
import { startServed, type Settings } from '../daemon/served-daemon.js';
import { write } from '../directories/lake.js';
import { DaemonClient, TestJob, type wire } from '../memory-daemon/index.js';
import { replace } from '../memory-daemon/shared-table.js';
import { OssDouble } from '../oss-double/index.js';
import { contentOf, objectHeaders } from '../oss-double/stored-object.js';
import { S3Double } from '../s3-double/index.js';
import { Gateway } from './gateway.js';

const bucket = 'lake';

export const startS3 = async (): Promise<GatewayLake<S3Double>> =>
  GatewayLake.start(await S3Double.start({ buckets: [bucket] }));
export const startOss = async (): Promise<GatewayLake<OssDouble>> =>
  GatewayLake.start(await OssDouble.start({ buckets: [bucket, 'state'] }));

export const bothStores: readonly (readonly [string, () => Promise<GatewayLake>])[] = [
  ['S3', startS3],
  ['OSS', startOss],
];

/** The content of a table whose files all hold this text. */
export function holding(text: string, names: readonly string[]): Record<string, string> {
  return Object.fromEntries(names.map((name) => [name, text]));
}

/** Tables on a fake store behind a gateway, for one test. Each job and each command has a new engine. */
export class GatewayLake<Fake extends S3Double | OssDouble = S3Double | OssDouble> {
  /** The table that the methods work on. */
  table = 't';
  staging: string | undefined;

  private constructor(
    readonly fake: Fake,
    readonly gateway: Gateway,
  ) {}

  static async start<Fake extends S3Double | OssDouble>(fake: Fake): Promise<GatewayLake<Fake>> {
    const gateway = await Gateway.start(fake.endpoint);
    onTestFinished(() => gateway.stop().then(() => fake.stop()));
    return new GatewayLake(fake, gateway);
  }

  /** Writes files with the content `old`, as other software would. */
  async seed(...names: string[]): Promise<void> {
    const { fake } = this;
    const body = Buffer.from('old');
    const object = { ...contentOf(body), ...objectHeaders(new Map(), 'Standard'), lastModified: 0 };
    for (const key of names.map((name) => `${this.table}/${name}`)) {
      if (fake instanceof S3Double) await fake.memory.put({ bucket, key }, body, {});
      else fake.stateOf(bucket).put(key, { ...object, type: 'Normal' });
    }
  }

  /** The content of each data file, from the fake's own state. */
  files(): Record<string, string> {
    const { _SUCCESS: _marker, ...files } = this.#objects();
    return files;
  }

  get hasMarker(): boolean {
    return '_SUCCESS' in this.#objects();
  }

  /**
   * Runs a job whose files hold its token, and aborts it after a failure. A name that ends in `inline` is an inline file.
   *
   * @returns `committed`, or the job's first error.
   */
  async job(token: string, names: string[], options: wire.JobOptions = replace): Promise<string> {
    const daemon = await startServed(this.#settings);
    const client = new DaemonClient(daemon.address);
    const job = new TestJob(client, new MemoryObjectStore({ buckets: [] }), {
      token,
      destination: this.#uri,
    });
    try {
      await job.setup(options);
      await (await write(job.attempt(0), names)).commit();
      await job.commit();
      return 'committed';
    } catch (error) {
      await job.abort().catch(() => undefined);
      return String(error);
    } finally {
      client.close();
      await daemon.stop();
    }
  }

  run(...args: string[]): ReturnType<typeof runInProcess> {
    return runInProcess(args, this.#settings);
  }

  /** Runs `jobs repair`, and returns its report. */
  async repair(token: string): Promise<Record<string, unknown>> {
    const { code, stdout, stderr } = await this.run('jobs', 'repair', token, '--json');
    if (code !== 0) throw new Error(`jobs repair ${token} failed: ${stderr}`);
    return JSON.parse(stdout) as Record<string, unknown>;
  }

  /** Overwrites the table with `publish`. */
  publish(files: Readonly<Record<string, string>>, ...args: string[]): ReturnType<typeof runInProcess> {
    const source = mkdtempSync(join(tmpdir(), 'commitbridge-'));
    onTestFinished(() => rmSync(source, { recursive: true }));
    for (const [name, content] of Object.entries(files)) writeFileSync(join(source, name), content);
    return this.run('publish', source, this.#uri, '--mode', 'overwrite', ...args);
  }

  #objects(): Record<string, string> {
    const { fake } = this;
    const prefix = `${this.table}/`;
    const all =
      fake instanceof S3Double
        ? fake.memory.objects(bucket).map(({ key, body }) => ({ key, chunks: [body] }))
        : Array.from(fake.stateOf(bucket).versions.entriesFrom(prefix), ([key, versions]) => ({
            key,
            chunks: versions.at(-1)?.object?.chunks,
          }));
    return Object.fromEntries(
      all.flatMap(({ key, chunks }) =>
        chunks && key.startsWith(prefix)
          ? [[key.slice(prefix.length), Buffer.concat(chunks).toString()]]
          : [],
      ),
    );
  }

  get #type(): string {
    return this.fake instanceof S3Double ? 's3' : 'oss';
  }

  get #uri(): string {
    return `${this.#type}://${bucket}/${this.table}`;
  }

  get #settings(): Settings {
    const { fake, staging }: GatewayLake = this;
    const { accessKeyId, accessKeySecret } =
      fake instanceof S3Double
        ? { accessKeyId: fake.accessKey, accessKeySecret: fake.secretKey }
        : fake.accessKey;
    return {
      COMMITBRIDGE_STORES_MAIN_TYPE: this.#type,
      COMMITBRIDGE_STORES_MAIN_ENDPOINT: this.gateway.endpoint,
      COMMITBRIDGE_STORES_MAIN_REGION: fake.region,
      COMMITBRIDGE_STORES_MAIN_PATH_STYLE: 'true',
      COMMITBRIDGE_STORES_MAIN_CREDENTIALS_ACCESS_KEY_ID: accessKeyId,
      COMMITBRIDGE_STORES_MAIN_CREDENTIALS_SECRET_ACCESS_KEY: accessKeySecret,
      COMMITBRIDGE_ROOTS: JSON.stringify([{ uri: `${this.#type}://${bucket}/`, store: 'main', staging }]),
      COMMITBRIDGE_RETRY_BASE_DELAY: '1ms',
      COMMITBRIDGE_RETRY_MAX_DELAY: '1ms',
    };
  }
}
