import * as z from 'zod';
import type { PackedList } from '../collections/packed-list.js';
import { decodeJson, encodeJson } from './codec.js';
import { decodePacked, encodePacked, splitLines } from './lines.js';

/** A file that a job adds, or one that it deletes or overwrites, by its canonical URI. */
export type Change = { readonly add: string; readonly size: number } | { readonly remove: string };

const format = 'commitbridge/changes/1';
const count = z.int().nonnegative();
const headerSchema = z.object({
  format: z.literal(format),
  changes: count,
  /** Whether the staging root is in the job's bucket. Earlier releases neither write nor read this field. */
  isStagedInBucket: z.boolean().optional(),
});
const changeSchema = z.union([z.object({ add: z.string(), size: count }), z.object({ remove: z.string() })]);

export function encodeChanges(lists: readonly PackedList<Change>[], isStagedInBucket?: boolean): Uint8Array {
  const changes = lists.reduce((sum, { length }) => sum + length, 0);
  return Buffer.concat([encodeJson({ changes, format, isStagedInBucket }), ...lists.flatMap(encodePacked)]);
}

export function decodeChangesHeader(body: Uint8Array, where: string): z.infer<typeof headerSchema> {
  const [header = body] = splitLines(body);
  return decodeJson(headerSchema, header, where);
}

/** Yields the changes in small batches. It throws after the last one if the record is truncated. */
export function* decodeChanges(body: Uint8Array, where: string): Generator<readonly Change[]> {
  yield* decodePacked<Change>(changeSchema, body, decodeChangesHeader(body, where).changes, where);
}
