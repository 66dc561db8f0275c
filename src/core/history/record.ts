import * as z from 'zod';
import type { PackedList } from '../collections/packed-list.js';
import { writeModes } from '../job/write-mode.js';
import { decodeJson, encodeJson } from '../records/codec.js';
import { undoSchema } from '../records/job-record.js';
import { decodePacked, encodePacked, splitLines } from '../records/lines.js';

const format = 'commitbridge/history/1';
const count = z.int().nonnegative();

/** A path is relative to the job's destination. Anything outside the destination has its URI. */
const path = z.string();

const directorySchema = z.object({
  path,
  added: count,
  replaced: count,
  deleted: count,
  /** How many of the job's files a rollback has found there. A resumed rollback misses some. */
  visible: count.optional(),
});

const headerSchema = z.object({
  format: z.literal(format),
  token: z.string(),
  jobAttempt: count,
  destination: z.string(),
  principal: z.string(),
  description: z.string(),
  applicationId: z.string().optional(),
  mode: z.enum([...writeModes, 'undo']),
  idempotencyKey: z.string().optional(),
  undo: undoSchema.optional(),
  /** Unless the job was committed, its files are the planned changes, of which it may have made any part. */
  result: z.enum(['committed', 'rolled-back', 'left']),
  reason: z.string().optional(),
  endedBy: z.string(),
  createdAt: z.string(),
  decidedAt: z.string(),
  endedAt: z.string(),
  /** The application had just truncated, dropped or redefined the table. */
  followsDeletion: z.literal(true).optional(),
  byHand: z.literal(true).optional(),
  /** The job left no older data file in the directories in which it deleted or replaced one. */
  emptiesDirectories: z.literal(true).optional(),
  /** An undo keeps the marker and the manifests as the job did. */
  successMarker: z.boolean(),
  manifestScheme: z.string().optional(),
  directories: z.array(directorySchema),
  files: count,
});

const fileSchema = z.discriminatedUnion('change', [
  z.object({ change: z.literal('added'), path, size: count, id: z.string() }),
  // The ETag is that of the older file. The plans of the oldest releases lack it.
  z.object({ change: z.literal('replaced'), path, size: count, id: z.string(), etag: z.string().optional() }),
  z.object({ change: z.literal('deleted'), path, etag: z.string(), modifiedMs: z.number().optional() }),
]);

/** The first line of a job's record in the history. One line for each changed file follows. */
export type PastJob = Readonly<Omit<z.infer<typeof headerSchema>, 'format'>>;
export type ChangedDirectory = z.infer<typeof directorySchema>;
export type ChangedFile = Readonly<z.infer<typeof fileSchema>>;

/** The start of a Commitbridge ID is random, and is enough to tell the files of one name apart. */
export function shortId(commitbridgeId: string): string {
  return commitbridgeId.slice(0, 12);
}

export function encodeHistory(job: Omit<PastJob, 'files'>, files: PackedList<ChangedFile>): Uint8Array {
  return Buffer.concat([encodeJson({ format, ...job, files: files.length }), ...encodePacked(files)]);
}

export function decodePastJob(body: Uint8Array, where: string): PastJob {
  const [header = body] = splitLines(body);
  const { format: _, ...job } = decodeJson(headerSchema, header, where);
  return job;
}

/** It throws after the last file if the record is truncated. */
export function* decodeChangedFiles(body: Uint8Array, where: string): Generator<ChangedFile> {
  for (const batch of decodePacked(fileSchema, body, decodePastJob(body, where).files, where)) yield* batch;
}
