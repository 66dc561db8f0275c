import * as z from 'zod';
import { decodeJson, encodeJson } from './codec.js';

/**
 * The content of outcome.json. It is created with put-if-absent as `published` or `rollback`, which settles
 * the race between publication and rollback. Later it is overwritten once, with `done` or `rolled-back`.
 */
export type Outcome =
  | { readonly outcome: 'published' | 'done'; readonly at: string; readonly keepsFiles?: undefined }
  | { readonly outcome: 'done'; readonly at: string; readonly reason: string; readonly keepsFiles: true }
  | {
      readonly outcome: 'rollback' | 'rolled-back';
      readonly at: string;
      readonly reason: string;
      /** The job was ended without changing its destination. Nothing may delete its visible files. */
      readonly keepsFiles?: true;
    };

export type Rollback = Extract<Outcome, { outcome: 'rollback' | 'rolled-back' }>;

/** Every release puts this into the reason of a forced rollback, so whichever call finishes the rollback can recognize it. */
export const byForce = ', by force: ';

/** True if the rollback also deletes files that have replaced older ones. */
export function isForced({ reason }: Rollback): boolean {
  return reason.includes(byForce);
}

const format = 'commitbridge/outcome/1';
const common = { format: z.literal(format), at: z.string() };

const plainSchema = z.discriminatedUnion('outcome', [
  z.object({ ...common, outcome: z.enum(['published', 'done']) }),
  z.object({ ...common, outcome: z.enum(['rollback', 'rolled-back']), reason: z.string() }),
]);

/** An earlier release would ignore `keepsFiles` and delete the files, so such an outcome has a format that it rejects. */
const keepingFormat = 'commitbridge/outcome/2';
const keeping = {
  format: z.literal(keepingFormat),
  at: z.string(),
  reason: z.string(),
  keepsFiles: z.literal(true),
};

const schema = z.discriminatedUnion('format', [
  plainSchema,
  z.object({ ...keeping, outcome: z.enum(['done', 'rollback', 'rolled-back']) }),
]);

export function encodeOutcome(outcome: Outcome): Uint8Array {
  return encodeJson({ format: outcome.keepsFiles === true ? keepingFormat : format, ...outcome });
}

const doneBytes = encodeOutcome({ outcome: 'done', at: '2000-01-01T00:00:00.000Z' }).byteLength;

/** Lets a listing show that a job is done. All dates have the same length, and every other outcome is longer. */
export function isSizeOfDone(sizeBytes: number): boolean {
  return sizeBytes === doneBytes;
}

export function decodeOutcome(body: Uint8Array, where: string): Outcome {
  const { format: _, ...outcome } = decodeJson(schema, body, where);
  return outcome;
}

/** Begins the reason of a rollback that a refused request has caused, in a job that reuses names. */
export const byProtection = 'the store refuses to replace existing files';

export function isByProtection({ reason }: Pick<Rollback, 'reason'>): boolean {
  return reason.startsWith(byProtection);
}
