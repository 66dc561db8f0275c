import type { ListedObject, ObjectHead } from '../../ports/object-store.js';
import { headerOf, type HttpAnswer } from '../http/lean-transport.js';
import type { Dialect } from './dialect.js';
import { etagOf } from './rest-answers.js';

/** The fields that both a response's headers and a listing give. */
type Fields = Pick<ListedObject, 'etag' | 'sizeBytes' | 'lastModifiedMs'>;

export type SomeFields = { readonly [Name in keyof Fields]: Fields[Name] | undefined };

/**
 * Reads the fields that a response has. Cloudflare R2 omits the length of an object that it would decompress.
 */
export function fieldsOf(answer: HttpAnswer, dialect: Dialect): SomeFields {
  // So does Cloud Storage, which has another header for it.
  const length = headerOf(answer, 'x-goog-stored-content-length') ?? headerOf(answer, 'content-length');
  return {
    etag: etagOf(answer, dialect),
    sizeBytes: ifNumber(Number.parseInt(length ?? '', 10)),
    lastModifiedMs: ifNumber(Date.parse(headerOf(answer, 'last-modified') ?? '')),
  };
}

export function hasAll(fields: SomeFields): fields is Fields {
  return fields.etag !== undefined && fields.sizeBytes !== undefined && fields.lastModifiedMs !== undefined;
}

export function missingHeader({ etag, sizeBytes }: SomeFields): string {
  if (etag === undefined) return 'etag';
  return sizeBytes === undefined ? 'content-length' : 'last-modified';
}

/**
 * False if the object was replaced between the response and the listing. A transcoded response has another
 * length.
 */
export function agreesWith(listed: Fields, fields: SomeFields): boolean {
  const { etag, lastModifiedMs } = filledFrom(listed, fields);
  if (fields.etag === undefined) return Math.abs(lastModifiedMs - listed.lastModifiedMs) < 1_000;
  return etag.replaceAll('"', '') === listed.etag.replaceAll('"', '');
}

export function filledFrom(listed: Fields, fields: SomeFields): Fields {
  return {
    etag: fields.etag ?? listed.etag,
    sizeBytes: fields.sizeBytes ?? listed.sizeBytes,
    // Callers compare this date with those of headers, which have whole seconds.
    lastModifiedMs: fields.lastModifiedMs ?? Math.floor(listed.lastModifiedMs / 1_000) * 1_000,
  };
}

/** MinIO's version IDs are UUIDs. Its `Server` header would not do, because a proxy replaces that. */
const versionOfMinio = /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/;

export function headOf(answer: HttpAnswer, { prefix }: Dialect, fields: Fields): ObjectHead {
  const metadataPrefix = `${prefix}meta-`;
  const kmsKeyId = headerOf(answer, 'x-amz-server-side-encryption-aws-kms-key-id');
  // Some servers send the version ID `null` without versioning.
  const version = headerOf(answer, 'x-amz-version-id') ?? 'null';
  const isVersioned = version !== 'null';
  return {
    metadata: Object.fromEntries(
      Object.keys(answer.headers)
        .filter((name) => name.startsWith(metadataPrefix))
        .map((name) => [name.slice(metadataPrefix.length), headerOf(answer, name) ?? '']),
    ),
    ...fields,
    ...(kmsKeyId !== undefined && { kmsKeyId }),
    ...(isVersioned && { isVersioned }),
    ...(versionOfMinio.test(version) && { hidesDirectoryIfDeleted: true }),
  };
}

function ifNumber(value: number): number | undefined {
  return Number.isNaN(value) ? undefined : value;
}
