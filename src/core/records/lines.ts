import { inflateRawSync } from 'node:zlib';
import * as z from 'zod';
import type { PackedList } from '../collections/packed-list.js';
import { decodeJson, encodeJson, unreadable } from './codec.js';

/**
 * Splits bytes into lines without decoding them, because a record can be larger than the longest possible
 * string.
 */
export function* splitLines(body: Uint8Array): Generator<Uint8Array> {
  const newline = 0x0a;
  let start = 0;
  for (let end = body.indexOf(newline); end !== -1; end = body.indexOf(newline, start)) {
    yield body.subarray(start, end);
    start = end + 1;
  }
  if (start < body.length) yield body.subarray(start);
}

/**
 * Encodes a list as JSON lines. A `deflated` line stands for a block of lines, in raw DEFLATE and base64, so
 * that the record of a very large job fits in memory.
 */
export function encodePacked({
  stored: { deflated, rest },
}: Pick<PackedList<unknown>, 'stored'>): Uint8Array[] {
  return [...deflated.map((block) => encodeJson({ deflated: Buffer.from(block).toString('base64') })), rest];
}

const blockSchema = z.object({ deflated: z.string() });

/**
 * Yields the entries that follow a record's header, in small batches. It throws after the last one unless
 * there were `count` of them.
 */
export function* decodePacked<T extends object>(
  schema: z.ZodType<T>,
  body: Uint8Array,
  count: number,
  where: string,
): Generator<readonly T[]> {
  const [, ...lines] = splitLines(body);
  const lineSchema = z.union([schema, blockSchema]);
  let missing = count;
  for (const text of lines) {
    const line = decodeJson(lineSchema, text, where);
    const batch =
      'deflated' in line
        ? Array.from(splitLines(inflate(line.deflated, where)), (each) => decodeJson(schema, each, where))
        : [line];
    missing -= batch.length;
    yield batch;
  }
  if (missing !== 0) throw unreadable(where, 'its line count does not match its header');
}

function inflate(deflated: string, where: string): Uint8Array {
  try {
    return inflateRawSync(Buffer.from(deflated, 'base64'), { maxOutputLength: 1024 * 1024 });
  } catch (cause) {
    throw unreadable(where, 'a compressed block is damaged', cause);
  }
}
