import { crc32 } from 'node:zlib';
import { StoreError } from './store-error.js';

/**
 * Bytes that stay outside of memory, such as a range of a local file. They are read for each checksum, and
 * again while they are sent. If they change in between, the store rejects the checksum.
 */
export interface LazyBody {
  readonly byteLength: number;
  /** Fills all of `target` with the bytes from `offset` on. */
  read(target: Uint8Array, offset: number): Promise<void>;
}

export type PartBody = Uint8Array | LazyBody;

export function isLazy(body: PartBody | undefined): body is LazyBody {
  return body !== undefined && !ArrayBuffer.isView(body);
}

/** For code that cannot send a {@link LazyBody}. Only a store with the capability `lazyParts` gets one. */
export function inMemory<T extends Uint8Array | undefined>(body: T | LazyBody): T {
  if (!isLazy(body)) return body;
  throw new StoreError(
    'unsupported',
    'the store lacks the capability lazyParts, so a part must be in memory',
  );
}

/** Yields the body in order. A piece of a {@link LazyBody} is overwritten by the next one. */
export async function* piecesOf(body: PartBody, pieceBytes: number): AsyncGenerator<Uint8Array> {
  let buffer: Uint8Array | undefined;
  for (let start = 0; start < body.byteLength; start += pieceBytes) {
    if (isLazy(body)) {
      const piece = (buffer ??= Buffer.allocUnsafe(pieceBytes)).subarray(0, body.byteLength - start);
      await body.read(piece, start);
      yield piece;
    } else {
      yield body.subarray(start, start + pieceBytes);
    }
  }
}

export async function crc32Of(body: PartBody): Promise<number> {
  let value = 0;
  for await (const piece of piecesOf(body, 1024 * 1024)) value = crc32(piece, value);
  return value;
}
