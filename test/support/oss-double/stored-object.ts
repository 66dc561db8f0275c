import { createHash } from 'node:crypto';
import type { KeyValue } from '../../../src/core/records/object-attributes.js';
import { parseTagging } from '../s3-double/tags.js';
import { combineCrc64, crc64 } from './crc64.js';
import { OssError } from './oss-error.js';

/** The bytes of an object or a part, with their size and checksums. */
export interface Content {
  chunks: readonly Buffer[];
  size: number;
  /** Upper-case hex, without quotes. */
  etag: string;
  crc64: bigint;
}

/** The headers that a client stores with an object and gets back on GET and HEAD. */
export interface ObjectHeaders {
  /** `x-oss-meta-…`, Content-Type, Cache-Control and the like, names in lower case. */
  entries: Readonly<Record<string, string>>;
  storageClass: string;
  tags?: readonly KeyValue[];
}

export interface StoredObject extends Content, ObjectHeaders {
  type: 'Normal' | 'Multipart' | 'Symlink';
  /** The key that a symbolic link points to. */
  target?: string;
  /** The time in ms, rounded down to whole seconds. */
  lastModified: number;
}

export function contentOf(body: Buffer): Content {
  return {
    chunks: [body],
    size: body.length,
    etag: createHash('md5').update(body).digest('hex').toUpperCase(),
    crc64: crc64(body),
  };
}

/** Joins parts into a multipart object. Its ETag is the MD5 of the parts' ETags, followed by the number of parts. */
export function joinedContent(parts: readonly Content[]): Content {
  const hash = createHash('md5');
  for (const { etag } of parts) hash.update(etag, 'latin1');
  return {
    chunks: parts.flatMap(({ chunks }) => chunks),
    size: parts.reduce((sum, { size }) => sum + size, 0),
    etag: `${hash.digest('hex').toUpperCase()}-${parts.length}`,
    crc64: parts.reduce((sum, part) => combineCrc64(sum, part.crc64, part.size), 0n),
  };
}

/** Returns the bytes from `start` to `end` (exclusive), without copying them. */
export function slice(chunks: readonly Buffer[], start: number, end: number): Buffer[] {
  const result: Buffer[] = [];
  let offset = 0;
  for (const chunk of chunks) {
    const from = Math.max(start - offset, 0);
    const to = Math.min(end - offset, chunk.length);
    if (from < to) result.push(chunk.subarray(from, to));
    offset += chunk.length;
    if (offset >= end) break;
  }
  return result;
}

const keptHeaders = [
  'cache-control',
  'content-disposition',
  'content-encoding',
  'content-language',
  'content-type',
  'expires',
];

const storageClasses = ['Standard', 'IA', 'Archive', 'ColdArchive', 'DeepColdArchive'];

export function objectHeaders(headers: ReadonlyMap<string, string>, bucketClass: string): ObjectHeaders {
  const entries: Record<string, string> = { 'content-type': 'application/octet-stream' };
  for (const [name, value] of headers) {
    if (name.startsWith('x-oss-meta-') && !/^[a-z\d-]+$/.test(name))
      throw new OssError(400, 'InvalidArgument', 'The name of the user metadata is invalid.');
    if (value !== '' && (keptHeaders.includes(name) || name.startsWith('x-oss-meta-'))) entries[name] = value;
  }
  const storageClass = headers.get('x-oss-storage-class') ?? bucketClass;
  const tagging = headers.get('x-oss-tagging');
  const tags = tagging === undefined ? [] : parseTagging(tagging, /^[\w +\-=.:/]*$/);
  if (tags === undefined) throw new OssError(400, 'InvalidTag', 'The tag is invalid.');
  return { entries, tags, storageClass: storageClasses.includes(storageClass) ? storageClass : 'Standard' };
}
