import type { StoreCapabilities } from '../../ports/object-store.js';
import type { RootPlace } from '../uploads/root-places.js';

export interface FileStoreOptions {
  /** What keys are paths below. */
  readonly top: string;
  readonly roots: readonly RootPlace[];
  /** What is answered outlasts a loss of power. */
  readonly fsync: boolean;
  readonly capabilities?: Partial<StoreCapabilities>;
}

const maxPartBytes = 1024 ** 3;
const maxParts = 50_000;

export const FILE_CAPABILITIES: StoreCapabilities = {
  // link() fails where there is a file; no call compares the one that it replaces or removes.
  ...{ overwrite: true, conditionalPut: true, conditionalOverwrite: false, conditionalDelete: false },
  ...{ conditionalComplete: true, dearConditionalComplete: false, idempotentComplete: false },
  ...{ presign: true, partUrls: false },
  // A directory is read whole, wherever a listing begins.
  ...{ seekableListing: false, listUploadsByPrefix: true },
  ...{ lateCompletes: false, metadataInStaging: true, obstacles: 'all' as const },
  ...{ equalParts: false, partsNeedMd5: false, emptyParts: true, minPartBytes: 1, maxPartBytes, maxParts },
  // The longest path of macOS, without its first slash and its end.
  ...{ maxObjectBytes: maxPartBytes * maxParts, maxKeyBytes: 1_022 },
};
