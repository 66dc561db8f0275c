import type { Encryption } from '../../core/job/protection.js';
import type { ObjectAttributes } from '../../core/records/object-attributes.js';
import type { StoreUri } from '../../core/uri.js';
import type { CallOptions } from '../../ports/object-store.js';
import type { RecordsContext } from '../records/context.js';
import type { Root } from '../records/roots.js';

/** The tests of a store that a job's calls ask for. Each throws a `StoreError` if the store fails it. */
export interface Probes {
  /** @throws CommitterError if the daemon had to guess the root's staging root, and may be wrong. */
  readonly confirmStaging?: (root: Root, call?: CallOptions) => Promise<void>;
  /** Waits until the root's capabilities are known well enough for the other tests to begin. */
  readonly startProbe?: (root: Root) => Promise<void>;
  /** @throws CommitterError UNSUPPORTED if other writers of the destination use another commit queue. */
  readonly refuseSplitQueue?: (root: Root, destination: StoreUri) => Promise<void>;
  /** @throws CommitterError UNSUPPORTED if a staging root that the job cannot use may hold its key. */
  readonly claimPrivateKeys?: (root: Root, destination: StoreUri, key: string) => void;
  /** Tests whether the store accepts files there. Returns warnings about missing optional permissions. */
  readonly tryOutput?: (root: Root, destination: StoreUri, hasManifest?: boolean) => Promise<string[]>;
  /** Tests whether the store applies the attributes to files in a directory. */
  readonly tryAttributes?: (root: Root, directory: StoreUri, attributes: ObjectAttributes) => Promise<void>;
  /** Tests whether an encryption names the KMS key of the root's store. */
  readonly isOwnKey?: (root: Root, encryption: Encryption) => Promise<boolean>;
}

export type ProbeContext = RecordsContext & Probes;
