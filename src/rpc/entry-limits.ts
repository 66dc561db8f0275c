import protobuf from 'protobufjs';
import { batchLimits } from '../app/context.js';
import { maxConflictPaths, maxNamedPartitions } from '../app/job/check-conflict-options.js';
import { maxTokens } from '../app/records/job-directory.js';
import { maxFiles } from '../app/task/commit-task.js';
import { CommitterError, type ErrorReasonName } from '../core/errors.js';
import { attributeLimits } from '../core/records/object-attributes.js';
import { packageDefinition } from './proto.js';

/** The parts of a DescriptorProto that the scan needs, as proto-loader provides them. */
export interface MessageDescriptor {
  readonly name: string;
  readonly field: readonly FieldDescriptor[];
}

interface FieldDescriptor {
  readonly name: string;
  readonly number: number;
  readonly label: string;
  readonly type: string;
  readonly typeName: string;
}

interface Limit {
  readonly max: number;
  readonly reason: ErrorReasonName;
}

/** The engine enforces the same limits with the same reasons, but only after the request is decoded. */
const statedLimits: Readonly<Record<string, Limit>> = {
  'JobRef.tokens': { max: maxTokens, reason: 'INVALID_FIELD' },
  'JobOptions.conflictPaths': { max: maxConflictPaths, reason: 'INVALID_FIELD' },
  'JobOptions.replacePartitions': { max: maxNamedPartitions, reason: 'INVALID_FIELD' },
  'ObjectAttributes.tags': { max: attributeLimits.tags, reason: 'INVALID_FIELD' },
  'ObjectAttributes.metadata': { max: attributeLimits.metadataEntries, reason: 'INVALID_FIELD' },
  'OpenFileRequest.moreUris': { max: batchLimits.maxMoreUris, reason: 'INVALID_FIELD' },
  'ClosedFiles.files': { max: maxFiles, reason: 'LIMIT_EXCEEDED' },
};

/** Smaller requests are cheap to decode whatever they contain, so most calls skip the scan. */
const minScannedBytes = 64 * 1024;

const [varint, fixed64, delimited, fixed32] = [0, 1, 2, 5];
/** The wire type of each field type that is not a varint. */
const wireTypes: Readonly<Record<string, number>> = {
  TYPE_STRING: delimited,
  TYPE_BYTES: delimited,
  TYPE_MESSAGE: delimited,
  TYPE_FIXED32: fixed32,
  TYPE_SFIXED32: fixed32,
  TYPE_FLOAT: fixed32,
  TYPE_FIXED64: fixed64,
  TYPE_SFIXED64: fixed64,
  TYPE_DOUBLE: fixed64,
};

/**
 * Counts the entries of each field in an encoded request, and stops at the first field that has too many. An
 * empty entry takes two bytes, so one message can hold millions, and decoding those would block the daemon
 * for seconds.
 *
 * @throws CommitterError if a field has too many entries, or a plain Error if the bytes are not a valid
 * message.
 */
export function checkEntryCounts(request: MessageDescriptor, bytes: Buffer): void {
  if (bytes.length < minScannedBytes) return;
  // Fields such as `exact_winners` have no stated limit and grow with `limits.maxMessage`. In a job with over
  // a million tasks, each entry takes more than ten bytes, so such a job still passes.
  const otherwise: Limit = {
    max: Math.max(1_000_000, Math.floor(bytes.length / 10)),
    reason: 'LIMIT_EXCEEDED',
  };
  const reader = protobuf.Reader.create(bytes);
  const tallies = new Map<FieldDescriptor, Limit & { count: number }>();

  const count = (message: MessageDescriptor, field: FieldDescriptor, entries: number): void => {
    const tally = tallies.get(field) ?? {
      ...(statedLimits[`${message.name}.${field.name}`] ?? otherwise),
      count: 0,
    };
    if (tally.count === 0) tallies.set(field, tally);
    tally.count += entries;
    if (tally.count <= tally.max) return;
    const name = field.name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
    throw new CommitterError(
      tally.reason,
      `${name} has more than ${tally.max} entries in one request: send fewer`,
    );
  };

  const scan = (message: MessageDescriptor, end: number): void => {
    while (reader.pos < end) {
      const tag = reader.uint32();
      const wireType = tag & 7;
      const field = message.field.find(({ number }) => number === tag >>> 3);
      if (field === undefined) {
        reader.skipType(wireType);
      } else if (wireType === (wireTypes[field.type] ?? varint)) {
        count(message, field, 1);
        const nested = nestedTypeOf(field);
        if (nested === undefined) reader.skipType(wireType);
        else scan(nested, reader.uint32() + reader.pos);
      } else if (wireType === delimited && field.label === 'LABEL_REPEATED') {
        // A packed list of numbers has at most one entry per byte.
        count(message, field, reader.bytes().length);
      } else {
        // The decoder ignores the wire type of a known field, so it would find entries that this scan skips.
        throw new Error(`${message.name}.${field.name} has the wrong protobuf wire type`);
      }
    }
  };

  scan(request, bytes.length);
}

function nestedTypeOf({ type, typeName }: FieldDescriptor): MessageDescriptor | undefined {
  if (type !== 'TYPE_MESSAGE') return undefined;
  const definition = packageDefinition[`commitbridge.v1.${typeName}`];
  return (definition as { readonly type: MessageDescriptor } | undefined)?.type;
}
