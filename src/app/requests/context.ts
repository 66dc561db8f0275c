import type { Encryption } from '../../core/job/protection.js';
import type { ObjectAttributes } from '../../core/records/object-attributes.js';
import type { StoreUri } from '../../core/uri.js';
import type { RecordsContext } from '../records/context.js';
import type { Root } from '../records/roots.js';

export interface Probes {
  readonly refuseSplitQueue?: RefuseSplitQueue;
  readonly tryOutput?: TryOutput;
  readonly tryAttributes?: TryAttributes;
  readonly isOwnKey?: IsOwnKey;
}

export type ProbeContext = RecordsContext & Probes;

/**
 * Tests whether the store accepts output files at a destination.
 *
 * @returns warnings about missing permissions that the job can do without.
 * @throws StoreError if it does not.
 */
export type TryOutput = (root: Root, destination: StoreUri) => Promise<string[]>;

/** @throws CommitterError UNSUPPORTED if other writers of the destination use another commit queue. */
export type RefuseSplitQueue = (root: Root, destination: StoreUri) => Promise<void>;

/** Tests whether an encryption names the KMS key of the root's store. @throws StoreError */
export type IsOwnKey = (root: Root, encryption: Encryption) => Promise<boolean>;

/** Tests whether the store applies the attributes to files in a directory. @throws StoreError if it does not. */
export type TryAttributes = (root: Root, directory: StoreUri, attributes: ObjectAttributes) => Promise<void>;
