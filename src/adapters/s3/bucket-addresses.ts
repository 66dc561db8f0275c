import { UploadPartCommand, type S3Client } from '@aws-sdk/client-s3';
import { getSignedUrl } from '@aws-sdk/s3-request-presigner';
import { toStoreError } from './s3-errors.js';

export interface BucketAddress {
  readonly origin: string;
  /** Host and port, as the header says it. */
  readonly host: string;
  /** Ends in `/`. */
  readonly basePath: string;
}

/** Where buckets are. The SDK's endpoint rules are asked once a bucket, since its way through all of its middleware costs a millisecond. */
export class BucketAddresses {
  private readonly known = new Map<string, Promise<BucketAddress>>();

  constructor(private readonly client: S3Client) {}

  of(bucket: string): Promise<BucketAddress> {
    const known = this.known.get(bucket);
    if (known !== undefined) return known;
    const asked = this.askSdk(bucket).catch((error: unknown) => {
      this.known.delete(bucket);
      throw toStoreError(error);
    });
    this.known.set(bucket, asked);
    return asked;
  }

  /** Region, partition, path style, dots in a bucket's name, …: the SDK knows, and shows it in a URL of its own. */
  private async askSdk(bucket: string): Promise<BucketAddress> {
    const command = new UploadPartCommand({ Bucket: bucket, Key: 'k', UploadId: 'u', PartNumber: 1 });
    const url = new URL(await getSignedUrl(this.client, command, { expiresIn: 60 }));
    return {
      origin: url.origin,
      host: url.host,
      basePath: url.pathname.slice(0, -1),
    };
  }
}
