import { UploadPartCommand, type S3Client } from '@aws-sdk/client-s3';
import { getSignedUrl } from '@aws-sdk/s3-request-presigner';
import { toStoreError } from './s3-errors.js';

export interface BucketAddress {
  readonly origin: string;
  /** Host and port, as sent in the Host header. */
  readonly host: string;
  /** Ends in `/`. */
  readonly basePath: string;
}

/**
 * Resolves the URL of each bucket with the SDK's endpoint rules. The result is cached, because resolving
 * takes a millisecond.
 */
export class BucketAddresses {
  private readonly known = new Map<string, Promise<BucketAddress>>();

  constructor(private readonly client: S3Client) {}

  of(bucket: string): Promise<BucketAddress> {
    const known = this.known.get(bucket);
    if (known !== undefined) return known;
    const asked = this.askSdk(bucket).catch((error: unknown) => {
      this.known.delete(bucket);
      throw toStoreError(error, 'invalid');
    });
    this.known.set(bucket, asked);
    return asked;
  }

  /**
   * Lets the SDK sign a dummy URL and takes the address from it. The SDK handles regions, partitions, path
   * style and dotted names.
   */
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
