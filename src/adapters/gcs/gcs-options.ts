import { LIKE_S3, type StoreCapabilities } from '../../ports/object-store.js';
import type { TransportOptions } from '../http/lean-transport.js';

export interface GcsStoreOptions extends TransportOptions {
  /** `https://host[:port]`; Google's own where it is missing. */
  readonly endpoint?: string | undefined;
  readonly credentials: GcsCredentials;
  /** Name of a key in Cloud KMS. */
  readonly kmsKeyId?: string | undefined;
  /** Pays for requests. */
  readonly userProject?: string | undefined;
  readonly storageClass?: string | undefined;
  readonly capabilities?: Partial<StoreCapabilities>;
}

export type GcsCredentials =
  /** An HMAC key. */
  | { readonly kind: 'static'; readonly accessKeyId: string; readonly secretAccessKey: string }
  /** Application Default Credentials. */
  | { readonly kind: 'default-chain' }
  /** JSON as GOOGLE_APPLICATION_CREDENTIALS would name it. */
  | { readonly kind: 'file'; readonly path: string };

const MIB = 1024 * 1024;

export const GCS_CAPABILITIES: StoreCapabilities = {
  ...LIKE_S3,
  ...{ overwrite: true, conditionalPut: true, conditionalOverwrite: true, conditionalDelete: true },
  // Multipart uploads take no preconditions.
  ...{ conditionalComplete: false, dearConditionalComplete: false, idempotentComplete: false },
  ...{ listUploadsByPrefix: true, presign: true, equalParts: false, partsNeedMd5: false, emptyParts: true },
  ...{ minPartBytes: 5 * MIB, maxPartBytes: 5 * 1024 * MIB, maxParts: 10_000 },
  ...{ maxObjectBytes: 5 * 1024 * 1024 * MIB, maxKeyBytes: 1_024 },
};
