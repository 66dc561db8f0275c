import { randomBytes } from 'node:crypto';
import {
  AbortMultipartUploadCommand,
  DeleteObjectCommand,
  ListMultipartUploadsCommand,
  paginateListObjectsV2,
  S3Client,
} from '@aws-sdk/client-s3';
import { mapLimit } from '../../src/app/support/map-limit.js';
import { parseUri } from '../../src/core/uri.js';
import { say } from '../lib/report.js';
import type { Observed, Store } from './store.js';

const requestsAtOnce = 32;

/** A new prefix in a user's S3 bucket. The tables, the job state and the daemon's probe all stay below it. */
export class OwnBucket implements Store {
  readonly uri: string;
  readonly sparkConf: Store['sparkConf'];
  readonly daemonConf: object;
  private readonly client: S3Client;

  private constructor(
    private readonly bucket: string,
    private readonly prefix: string,
    region: string,
  ) {
    const endpoint = process.env['AWS_ENDPOINT_URL_S3'] ?? process.env['AWS_ENDPOINT_URL'];
    const isCustom = endpoint !== undefined;
    this.uri = `s3a://${bucket}/${prefix}`;
    this.client = new S3Client({ region, forcePathStyle: isCustom, followRegionRedirects: true });
    this.sparkConf = {
      'spark.hadoop.fs.s3a.aws.credentials.provider':
        'software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider',
      'spark.hadoop.fs.s3a.endpoint.region': region,
      ...(isCustom && {
        'spark.hadoop.fs.s3a.endpoint': endpoint,
        'spark.hadoop.fs.s3a.path.style.access': 'true',
      }),
    };
    const roots = [{ uri: this.uri, store: 'main', staging: `${this.uri}/.commitbridge/jobs/` }];
    this.daemonConf = { stores: { main: { type: 's3' } }, roots };
  }

  /** Chooses the prefix below `parentUri`, and checks that it is empty. This writes nothing. */
  static async below(parentUri: string): Promise<OwnBucket> {
    if (!/^s3[an]?:\/\//.test(parentUri))
      throw new Error(`--bucket takes a URI such as s3://my-bucket/tmp, not '${parentUri}'.`);
    const { bucket, key } = parseUri(parentUri, '--bucket');
    const name = `commitbridge-bench-${randomBytes(8).toString('hex')}`;
    const prefix = [key.replace(/\/$/, ''), name].filter((segment) => segment !== '').join('/');
    const store = new OwnBucket(bucket, prefix, await configuredRegion());
    const existing = await store.keysBelow(`${prefix}/`).catch((cause: unknown) => {
      const advice = 'Check the bucket’s name, your AWS credentials, AWS_REGION and AWS_ENDPOINT_URL';
      throw new Error(`Cannot list ${store.uri}: ${String(cause)}. ${advice}.`, { cause });
    });
    if (existing.length > 0) throw new Error(`${store.uri} already has objects. Run the benchmark again.`);
    return store;
  }

  begin(): Promise<void> {
    return Promise.resolve();
  }

  end(): Promise<Observed> {
    return Promise.resolve({ window: NaN, requests: undefined });
  }

  keys(directory: string): Promise<string[]> {
    return this.keysBelow(`${this.prefix}/${directory}/`);
  }

  async discard(directory: string): Promise<void> {
    await this.delete(await this.keys(directory));
  }

  /** Spark and the daemons must have stopped, or they could write after the last listing. */
  async stop(): Promise<void> {
    try {
      await this.delete(await this.keysBelow(`${this.prefix}/`));
      await this.abortUploads();
      say(`Deleted the objects and open uploads that the store lists below ${this.uri}/.`);
    } catch (error) {
      say(
        `Could not clean up: ${String(error)}. Delete the objects and uploads below ${this.uri}/ yourself.`,
      );
      process.exitCode = 1;
    } finally {
      this.client.destroy();
    }
  }

  private async keysBelow(Prefix: string): Promise<string[]> {
    const keys: string[] = [];
    for await (const page of paginateListObjectsV2({ client: this.client }, { Bucket: this.bucket, Prefix }))
      keys.push(...(page.Contents ?? []).map(({ Key = '' }) => Key));
    return keys.filter((key) => key.startsWith(Prefix));
  }

  private async delete(keys: readonly string[]): Promise<void> {
    await mapLimit(keys, requestsAtOnce, (Key) =>
      this.client.send(new DeleteObjectCommand({ Bucket: this.bucket, Key })),
    );
  }

  private async abortUploads(): Promise<void> {
    const [Bucket, Prefix] = [this.bucket, `${this.prefix}/`];
    let markers = {};
    for (;;) {
      const page = await this.client.send(new ListMultipartUploadsCommand({ Bucket, Prefix, ...markers }));
      // Some S3 servers ignore the prefix in this request, and list the uploads of other programs too.
      const own = (page.Uploads ?? []).filter(({ Key = '' }) => Key.startsWith(Prefix));
      await mapLimit(own, requestsAtOnce, ({ Key, UploadId }) =>
        this.client.send(new AbortMultipartUploadCommand({ Bucket, Key, UploadId })),
      );
      if (page.IsTruncated !== true) return;
      markers = { KeyMarker: page.NextKeyMarker, UploadIdMarker: page.NextUploadIdMarker };
    }
  }
}

/** The SDK fails without a region, but S3 redirects a request that is signed for the default one. */
async function configuredRegion(): Promise<string> {
  const { config } = new S3Client({});
  return config.region().catch(() => process.env['AWS_DEFAULT_REGION'] ?? 'us-east-1');
}
