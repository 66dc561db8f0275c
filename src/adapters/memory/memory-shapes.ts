import { StoreError, type ObjectHead, type PartInfo, type PutOptions } from '../../ports/object-store.js';
import { preconditionFailed, unquoted, type Description, type StoredObject } from './memory-bucket.js';

/** Conversions from the memory store's internal state to the types of the ObjectStore interface. */

const MAX_METADATA_BYTES = 2_048;

export function headOf({ etag, body, lastModifiedMs, metadata }: StoredObject): ObjectHead {
  return { etag, sizeBytes: body.byteLength, lastModifiedMs, metadata };
}

export function checkMatch(existing: StoredObject | undefined, etag: string): void {
  if (existing === undefined || unquoted(existing.etag) !== unquoted(etag)) {
    throw preconditionFailed('the ETag of the object does not match the ETag in the request');
  }
}

export function partInfos(
  parts: ReadonlyMap<number, { readonly etag: string; readonly body: Uint8Array }>,
): PartInfo[] {
  return [...parts]
    .map(([partNumber, { etag, body }]) => ({ partNumber, etag, sizeBytes: body.byteLength }))
    .sort((a, b) => a.partNumber - b.partNumber);
}

export function descriptionOf({ attributes, contentType, metadata }: PutOptions): Description {
  const ofJob = Object.fromEntries(attributes?.metadata?.map(({ key, value }) => [key, value]) ?? []);
  return {
    contentType: contentType ?? attributes?.contentType,
    metadata: lowerCaseNames({ ...ofJob, ...metadata }),
    attributes,
  };
}

function lowerCaseNames(metadata: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
  const lowered = Object.fromEntries(
    Object.entries(metadata).map(([name, value]) => [name.toLowerCase(), value]),
  );
  const bytes = Object.entries(lowered).reduce(
    (sum, [name, value]) => sum + Buffer.byteLength(name + value),
    0,
  );
  if (bytes > MAX_METADATA_BYTES) {
    throw new StoreError('invalid', 'the object has more than 2 KiB of metadata', {
      status: 400,
      code: 'MetadataTooLarge',
    });
  }
  return lowered;
}
