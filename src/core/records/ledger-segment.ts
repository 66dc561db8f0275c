import * as z from 'zod';
import { utf8Bytes } from '../utf8.js';
import { identityJson, identitySchema, type UploadIdentity } from './attempt-record.js';
import { decodeJson, encodeJson } from './codec.js';

const format = 'commitbridge/ledger/1';

const schema = z.object({ format: z.literal(format), uploads: z.array(identitySchema) });

const groupFormat = 'commitbridge/record-group/1';

const groupSchema = schema.extend({
  group: z.object({ format: z.literal(groupFormat), pendingsets: z.array(z.string()).min(1) }),
});

/** A segment that holds the records of task attempts too. Who looks for uploads only reads it as any other. */
export interface RecordGroup {
  readonly uploads: readonly UploadIdentity[];
  /** Encoded, as commitTask made them. */
  readonly pendingsets: readonly Uint8Array[];
}

/** opened/START-SEQ: uploads that a daemon opened since its last segment and that no record holds yet. */
export function encodeLedgerSegment(uploads: readonly UploadIdentity[]): Uint8Array {
  return encodeJson({ format, uploads: uploads.map(identityJson) });
}

export function decodeLedgerSegment(body: Uint8Array, where: string): readonly UploadIdentity[] {
  return decodeJson(schema, body, where).uploads;
}

/** opened/START-SEQ-tasks-COUNT */
export function encodeRecordGroup({ uploads, pendingsets }: RecordGroup): Uint8Array {
  const texts = pendingsets.map((record) => Buffer.from(record).toString());
  const group = { format: groupFormat, pendingsets: texts };
  return encodeJson({ format, group, uploads: uploads.map(identityJson) });
}

export function decodeRecordGroup(body: Uint8Array, where: string): RecordGroup {
  const { uploads, group } = decodeJson(groupSchema, body, where);
  return { uploads, pendingsets: group.pendingsets.map(utf8Bytes) };
}
