import {
  StoreError,
  type CompletedPart,
  type PartInfo,
  type PartPage,
  type PartPageOptions,
} from '../../ports/object-store.js';

/** Its ETag is `number-size-tag`, and is the name that the part is stored by. */
export function partOf(partNumber: number, sizeBytes: number, tag: string): PartInfo {
  return { partNumber, sizeBytes, etag: `${partNumber}-${sizeBytes}-${tag}` };
}

/** `undefined` where it is no ETag of {@link partOf}. */
export function parsePart(etag: string): PartInfo | undefined {
  const [, number, size, tag] = /^"?(\d{1,6})-(\d{1,10})-([0-9a-z]{1,12})"?$/.exec(etag) ?? [];
  return tag === undefined ? undefined : partOf(Number(number), Number(size), tag);
}

/** Those that a Complete names. */
export function parseParts(parts: readonly CompletedPart[]): PartInfo[] {
  return parts.map(({ partNumber, etag }, index) => {
    const part = parsePart(etag);
    if (part?.partNumber === partNumber && partNumber > (parts[index - 1]?.partNumber ?? 0)) return part;
    throw new StoreError('invalid-parts', `part ${partNumber} is out of order, or its ETag is not its own`);
  });
}

/** One of each number, ascending. */
export function pageOfParts(
  etags: readonly string[],
  { maxParts = 1_000, continuation = '0' }: PartPageOptions,
): PartPage {
  const found = etags.flatMap((etag) => parsePart(etag) ?? []);
  const left = [...new Map(found.map((part) => [part.partNumber, part])).values()]
    .filter(({ partNumber }) => partNumber > Number(continuation))
    .sort((a, b) => a.partNumber - b.partNumber);
  const parts = left.slice(0, maxParts);
  return left.length > maxParts ? { parts, next: String(parts.at(-1)?.partNumber) } : { parts };
}

/** For `presignPart` and `sendPart`. */
export function noPartUrls(): Promise<never> {
  return Promise.reject(new StoreError('unsupported', 'the store lacks a capability: capability=partUrls'));
}
