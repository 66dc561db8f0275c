import type { StoreCapabilities } from '../../ports/object-store.js';
import type { TransportOptions } from '../http/lean-transport.js';
import type { RootPlace } from '../uploads/root-places.js';

export interface AzureStoreOptions extends TransportOptions {
  readonly account: string;
  /** `https://host[:port]` of the account's Blob service. */
  readonly endpoint: string;
  /** Paths begin with the account, as the emulator has it. */
  readonly pathStyle: boolean;
  /** Base64. Without it: whoever the daemon is to Microsoft Entra ID. */
  readonly accountKey?: string | undefined;
  /** Of the files of jobs. */
  readonly accessTier?: string | undefined;
  readonly roots: readonly RootPlace[];
  readonly capabilities?: Partial<StoreCapabilities>;
}

/** Of the service's API, and of signatures. The first that has the tier Cold. */
export const API_VERSION = '2021-12-02';

const maxPartBytes = 4_000 * 1024 * 1024;
const maxParts = 50_000;

export const AZURE_CAPABILITIES: StoreCapabilities = {
  ...{ overwrite: true, conditionalPut: true, conditionalOverwrite: true, conditionalDelete: true },
  ...{ conditionalComplete: true, dearConditionalComplete: false, idempotentComplete: false },
  // A URL that may put a block may put the blob.
  ...{ presign: true, partUrls: false },
  // A hierarchical namespace sorts the slash before all else.
  ...{ seekableListing: false, listUploadsByPrefix: true },
  ...{ lateCompletes: true, metadataInStaging: false, obstacles: 'replacing' as const },
  ...{ equalParts: false, partsNeedMd5: false, emptyParts: true, minPartBytes: 1, maxPartBytes, maxParts },
  ...{ maxObjectBytes: maxPartBytes * maxParts, maxKeyBytes: 1_024 },
};
