import * as z from 'zod';
import type { FileChanges } from '../job/file-changes.js';
import { decodeJson, encodeJson } from './codec.js';

/**
 * The content of decision.json, which is written once with put-if-absent. That write settles the race between
 * a commit, an abort and a takeover by a later job attempt.
 */
export type Decision =
  | {
      readonly decision: 'commit';
      /** The plan's hash, which is part of the plan's key. */
      readonly plan: string;
      readonly tasks: number;
      readonly files: number;
      readonly bytes: number;
      /**
       * How many final keys already held an object when the plan was made. If any did, the commit cannot be
       * rolled back.
       */
      readonly overwrites: number;
      readonly deletions: number;
      /** Only reports use this. Earlier releases ignore it, and their decisions lack it. */
      readonly changes?: FileChanges | undefined;
      readonly decidedAt: string;
      /**
       * Set if an operator ran `jobs commit`. The output may then be incomplete, because only the driver knew
       * how many tasks the job had.
       */
      readonly byHand?: true | undefined;
      /** The driver has said that the files hold only a schema or a header. Earlier releases ignore this. */
      readonly hasNoRows?: true | undefined;
      /** These are the driver's facts for the history. Earlier releases ignore them. */
      readonly applicationId?: string | undefined;
      readonly followsDeletion?: true | undefined;
    }
  | {
      readonly decision: 'abort';
      readonly reason: string;
      readonly decidedAt: string;
      /** The job that was published with the same idempotency key. Only a job of format 4 can have it. */
      readonly committedBy?: string | undefined;
    }
  | { readonly decision: 'superseded'; readonly by: number; readonly decidedAt: string };

export type CommitDecision = Extract<Decision, { decision: 'commit' }>;

const format = 'commitbridge/decision/1';
const count = z.int().nonnegative();
const common = { format: z.literal(format), decidedAt: z.string() };

const schema = z.discriminatedUnion('decision', [
  z.object({
    ...common,
    decision: z.literal('commit'),
    plan: z.string().regex(/^[0-9a-f]{64}$/),
    tasks: count,
    files: count,
    bytes: count,
    overwrites: count,
    deletions: count,
    changes: z
      .object({
        added: count,
        replaced: count,
        deleted: count,
        kept: count.exactOptional(),
        emptiedPartitions: count.exactOptional(),
      })
      .optional(),
    byHand: z.literal(true).optional(),
    hasNoRows: z.literal(true).optional(),
    applicationId: z.string().optional(),
    followsDeletion: z.literal(true).optional(),
  }),
  z.object({
    ...common,
    decision: z.literal('abort'),
    reason: z.string(),
    committedBy: z.string().optional(),
  }),
  z.object({ ...common, decision: z.literal('superseded'), by: count }),
]);

export function encodeDecision(decision: Decision): Uint8Array {
  return encodeJson({ format, ...decision });
}

export function decodeDecision(body: Uint8Array, where: string): Decision {
  const { format: _, ...decision } = decodeJson(schema, body, where);
  return decision;
}
