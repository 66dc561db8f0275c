import * as z from 'zod';
import { utf8Bytes } from '../text/utf8.js';
import { identityJson, identitySchema, type UploadIdentity } from './attempt-record.js';
import { decodeJson, encodeJson } from './codec.js';

const format = 'commitbridge/ledger/1';

const schema = z.object({ format: z.literal(format), uploads: z.array(identitySchema) });

const groupFormat = 'commitbridge/record-group/1';

const groupSchema = schema.extend({
  group: z.object({ format: z.literal(groupFormat), pendingsets: z.array(z.string()).min(1) }),
});

/**
 * A ledger segment that also holds task records. Code that only needs the uploads can read it as a plain
 * segment.
 */
export interface RecordGroup {
  readonly uploads: readonly UploadIdentity[];
  /** The pendingsets exactly as CommitTask encoded them. */
  readonly pendingsets: readonly Uint8Array[];
}

/**
 * Encodes `opened/START-SEQ`: the uploads that a daemon opened since its last segment and that no record
 * lists yet.
 */
export function encodeLedgerSegment(uploads: readonly UploadIdentity[]): Uint8Array {
  return encodeJson({ format, uploads: uploads.map(identityJson) });
}

export function decodeLedgerSegment(body: Uint8Array, where: string): readonly UploadIdentity[] {
  return decodeJson(schema, body, where).uploads;
}

/** Encodes a record group, which is stored as `opened/START-SEQ-tasks-COUNT`. */
export function encodeRecordGroup({ uploads, pendingsets }: RecordGroup): Uint8Array {
  const texts = pendingsets.map((record) => Buffer.from(record).toString());
  const group = { format: groupFormat, pendingsets: texts };
  return encodeJson({ format, group, uploads: uploads.map(identityJson) });
}

export function decodeRecordGroup(body: Uint8Array, where: string): RecordGroup {
  const { uploads, group } = decodeJson(groupSchema, body, where);
  return { uploads, pendingsets: group.pendingsets.map(utf8Bytes) };
}
