import type { MemoryObjectStore } from '../../../src/adapters/memory/memory-object-store.js';
import { encodeContinuation, decodeContinuation } from '../../../src/adapters/requests/continuation.js';
import {
  isStoreError,
  StoreError,
  type ObjectHead,
  type PutOptions,
} from '../../../src/ports/object-store.js';
import { batchOf, type S3Answer, type S3Call } from '../aws-rules/index.js';
import { childText, parseXml, xmlDocument, type XmlElement } from '../oss-double/xml.js';
import { parseTagging } from './tags.js';

export type { S3Answer, S3Call };

type Objects = Pick<MemoryObjectStore, 'list' | 'delete'>;

/** Serves the S3 calls that the adapter sends, using an in-memory store that follows S3's rules. */
export function answer(store: MemoryObjectStore, call: S3Call, view: Objects = store): Promise<S3Answer> {
  return call.key === '' ? answerBucket(store, call, view) : answerObject(store, call, view);
}

async function answerBucket(store: MemoryObjectStore, call: S3Call, view: Objects): Promise<S3Answer> {
  const { method, bucket, query } = call;
  const prefix = query.get('prefix') ?? '';
  if (method === 'PUT') return {};
  if (method === 'POST') return deleteObjects(view, call);
  if (query.has('lifecycle')) {
    await store.lifecycle(bucket);
    throw new StoreError('not-found', 'no rules', { status: 404, code: 'NoSuchLifecycleConfiguration' });
  }
  const encoding = query.get('encoding-type') ?? undefined;
  const encode = (key: string): string => (encoding === 'url' ? encodeURIComponent(key) : key);
  if (query.has('uploads')) {
    // A key marker without an upload id marker skips all uploads of that key.
    const after = [query.get('key-marker') ?? '', query.get('upload-id-marker') ?? '\u{10ffff}'];
    const { uploads, next } = await store.listUploads(bucket, prefix, {
      ...(query.has('max-uploads') ? { maxUploads: Number(query.get('max-uploads')) } : {}),
      ...(after[0] === '' ? {} : { continuation: encodeContinuation(after) }),
    });
    const [nextKey, nextId] = next === undefined ? [] : decodeContinuation(next);
    return xml('ListMultipartUploadsResult', [
      ['EncodingType', encoding],
      ['IsTruncated', next !== undefined],
      ['NextKeyMarker', nextKey === undefined ? undefined : encode(nextKey)],
      ['NextUploadIdMarker', nextId],
      ...uploads.map(({ key, uploadId, initiatedMs = 0 }): XmlElement => [
        'Upload',
        [
          ['Key', encode(key)],
          ['UploadId', uploadId],
          ['Initiated', new Date(initiatedMs).toISOString()],
        ],
      ]),
    ]);
  }
  const continuation = query.get('continuation-token');
  const { objects, prefixes, next } = await view.list(bucket, prefix, {
    ...(query.has('max-keys') ? { maxKeys: Number(query.get('max-keys')) } : {}),
    ...(query.get('delimiter') === '/' ? { delimiter: '/' } : {}),
    ...(query.has('start-after') ? { startAfter: query.get('start-after') ?? '' } : {}),
    ...(continuation === null ? {} : { continuation }),
  });
  return xml('ListBucketResult', [
    ['EncodingType', encoding],
    ['IsTruncated', next !== undefined],
    ['NextContinuationToken', next],
    ...objects.map(({ key, etag, sizeBytes, lastModifiedMs }): XmlElement => [
      'Contents',
      [
        ['Key', encode(key)],
        ['LastModified', new Date(lastModifiedMs).toISOString()],
        ['ETag', etag],
        ['Size', sizeBytes],
      ],
    ]),
    ...prefixes.map((each): XmlElement => ['CommonPrefixes', [['Prefix', encode(each)]]]),
  ]);
}

/** An entry that fails is an `<Error>` inside a 200: Guide conditional-deletes. */
async function deleteObjects(view: Objects, call: S3Call): Promise<S3Answer> {
  const isQuiet = childText(parseXml(call.body), 'Quiet') === 'true';
  const results = batchOf(call).map(async ({ key, etag }): Promise<XmlElement> => {
    try {
      await view.delete({ bucket: call.bucket, key }, etag === undefined ? {} : { ifMatch: etag });
      return ['Deleted', isQuiet ? undefined : [['Key', key]]];
    } catch (error) {
      if (!isStoreError(error) || error.kind === 'no-such-bucket') throw error;
      return ['Error', Object.entries({ Key: key, Code: error.details.code, Message: error.message })];
    }
  });
  return xml('DeleteResult', await Promise.all(results));
}

async function answerObject(store: MemoryObjectStore, call: S3Call, view: Objects): Promise<S3Answer> {
  const { method, bucket, key, query, headers, body } = call;
  const object = { bucket, key };
  if (query.has('uploads')) {
    const uploadId = await store.initiate(object, creationOf(headers));
    return xml('InitiateMultipartUploadResult', [['UploadId', uploadId]]);
  }
  if (query.has('tagging')) {
    const tags = (store.peek(object)?.attributes?.tags ?? []).map((tag): XmlElement => [
      'Tag',
      [
        ['Key', tag.key],
        ['Value', tag.value],
      ],
    ]);
    return xml('Tagging', [['TagSet', tags]]);
  }
  const uploadId = query.get('uploadId');
  if (uploadId !== null) return answerUpload(store, call, uploadId);
  switch (method) {
    case 'PUT': {
      const { etag } = await store.put(object, body, { ...creationOf(headers), ...conditionOf(headers) });
      return { headers: { etag } };
    }
    case 'DELETE': {
      const ifMatch = headers['if-match'];
      await view.delete(object, ifMatch === undefined ? {} : { ifMatch });
      return { status: 204 };
    }
    default: {
      const found = await store.get(object);
      if (found === undefined)
        throw new StoreError('not-found', 'no such key', { status: 404, code: 'NoSuchKey' });
      return { headers: headersOf(found), body: found.body };
    }
  }
}

async function answerUpload(
  store: MemoryObjectStore,
  { method, bucket, key, query, headers, body }: S3Call,
  uploadId: string,
): Promise<S3Answer> {
  const upload = { bucket, key, uploadId };
  switch (method) {
    case 'PUT': {
      const { etag } = await store.uploadPart(upload, Number(query.get('partNumber')), body);
      return { headers: { etag } };
    }
    case 'DELETE': {
      if ((await store.abort(upload)) === 'aborted') return { status: 204 };
      throw new StoreError('no-such-upload', 'no such upload', { status: 404, code: 'NoSuchUpload' });
    }
    case 'POST': {
      const parts = parseXml(body).children.map((part) => ({
        partNumber: Number(childText(part, 'PartNumber')),
        etag: childText(part, 'ETag') ?? '',
      }));
      const { etag } = await store.complete(
        upload,
        parts,
        headers['if-none-match'] === undefined ? {} : { ifNoneMatch: '*' },
      );
      return xml('CompleteMultipartUploadResult', [['ETag', etag]]);
    }
    default: {
      const after = Number(query.get('part-number-marker') ?? 0);
      const { parts, next } = await store.listParts(upload, {
        ...(query.has('max-parts') ? { maxParts: Number(query.get('max-parts')) } : {}),
        ...(after === 0 ? {} : { continuation: encodeContinuation([String(after)]) }),
      });
      return xml('ListPartsResult', [
        ['IsTruncated', next !== undefined],
        ['NextPartNumberMarker', next === undefined ? undefined : decodeContinuation(next)[0]],
        ...parts.map(({ partNumber, etag, sizeBytes }): XmlElement => [
          'Part',
          [
            ['PartNumber', partNumber],
            ['ETag', etag],
            ['Size', sizeBytes],
          ],
        ]),
      ]);
    }
  }
}

function xml(root: string, children: readonly XmlElement[]): S3Answer {
  return { headers: { 'content-type': 'application/xml' }, body: xmlDocument(root, children) };
}

const metadataPrefix = 'x-amz-meta-';

function creationOf(headers: S3Call['headers']): PutOptions {
  const metadata = Object.fromEntries(
    Object.entries(headers)
      .filter(([name]) => name.startsWith(metadataPrefix))
      .map(([name, value]) => [name.slice(metadataPrefix.length), value]),
  );
  const tagging = headers['x-amz-tagging'];
  const tags = tagging === undefined ? [] : parseTagging(tagging, /^[\p{L}\p{Z}\p{N}_.:/=+\-@]*$/u);
  if (tags === undefined) throw new StoreError('invalid', 'invalid tag', { status: 400, code: 'InvalidTag' });
  const attributes = {
    contentType: headers['content-type'],
    contentEncoding: headers['content-encoding'],
    cacheControl: headers['cache-control'],
    tags,
  };
  return { metadata, attributes };
}

function conditionOf(headers: S3Call['headers']): { ifNoneMatch?: '*'; ifMatch?: string } {
  return {
    ...(headers['if-none-match'] === undefined ? {} : { ifNoneMatch: '*' }),
    ...(headers['if-match'] === undefined ? {} : { ifMatch: headers['if-match'] }),
  };
}

function headersOf({ etag, lastModifiedMs, metadata }: ObjectHead): Record<string, string> {
  const named = Object.entries(metadata).map(([name, value]) => [metadataPrefix + name, value] as const);
  return { etag, 'last-modified': new Date(lastModifiedMs).toUTCString(), ...Object.fromEntries(named) };
}
