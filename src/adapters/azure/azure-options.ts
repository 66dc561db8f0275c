import type { StoreCapabilities } from '../../ports/object-store.js';
import type { TransportOptions } from '../http/lean-transport.js';
import type { RootPlace } from '../uploads/root-places.js';

export interface AzureStoreOptions extends TransportOptions {
  readonly account: string;
  /** `https://host[:port]` of the account's Blob service. */
  readonly endpoint: string;
  /** Whether URL paths start with the account name, as the Azurite emulator requires. */
  readonly pathStyle: boolean;
  /** The account key in base64. If it is not set, the daemon uses its Microsoft Entra ID identity. */
  readonly accountKey?: string | undefined;
  /** The access tier for the output files of jobs. */
  readonly accessTier?: string | undefined;
  readonly roots: readonly RootPlace[];
  readonly capabilities?: Partial<StoreCapabilities>;
}

/**
 * The API version used for requests and signatures. It is the first version that supports the Cold access
 * tier.
 */
export const API_VERSION = '2021-12-02';

const maxPartBytes = 4_000 * 1024 * 1024;
const maxParts = 50_000;

export const AZURE_CAPABILITIES: StoreCapabilities = {
  overwrite: true,
  conditionalPut: true,
  conditionalOverwrite: true,
  conditionalDelete: true,
  conditionalDeleteMany: false,
  conditionalComplete: true,
  dearConditionalComplete: false,
  idempotentComplete: false,
  ranksUploadsByStart: false,
  // Clients get no part URLs, because a URL that allows writing a block also allows overwriting the whole
  // blob.
  presign: true,
  partUrls: false,
  // A hierarchical namespace sorts the slash before every other character, so listings are not in byte order.
  seekableListing: false,
  listUploadsByPrefix: true,
  lateCompletes: true,
  metadataInStaging: false,
  obstacles: 'replacing' as const,
  realDirectories: 'by-bucket',
  partsAtFinalName: true,
  lazyParts: true,
  equalParts: false,
  partsNeedMd5: false,
  emptyParts: true,
  minPartBytes: 1,
  maxPartBytes,
  maxParts,
  maxObjectBytes: maxPartBytes * maxParts,
  maxKeyBytes: 1_024,
  attributes: {
    // A metadata name must be a C# identifier.
    metadataPunctuation: '_',
    tags: { punctuation: '+-=._:/', isAsciiOnly: true, maxEncodedBytes: 2_048 },
  },
};
