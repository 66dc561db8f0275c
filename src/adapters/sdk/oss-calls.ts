import type OSS from 'ali-oss';
import { StoreError } from '../../ports/object-store.js';
import { inMemory } from '../../ports/part-body.js';
import { withContentType } from '../oss/oss-signer.js';
import { quotedEtag } from '../rest/complete-xml.js';
import type { RestRequest } from '../rest/rest-connection.js';
import { isSubresource, operationOf } from './operation.js';

/** Expresses a request as a call of ali-oss, which then chooses the URL, the headers and the XML body. */
export function callOss(client: OSS, request: RestRequest): Promise<unknown> {
  const { bucket, key = '', completion: parts = [], deletion } = request;
  const body = inMemory(request.body) ?? new Uint8Array();
  const { uploadId = '', partNumber } = request.query ?? {};
  const query = Object.fromEntries(
    Object.entries(request.query ?? {}).filter(([name]) => !isSubresource(name)),
  );
  // ali-oss computes the MD5 of every body except a part.
  const { 'content-md5': md5, ...headers } = withContentType(request);
  const content = Buffer.from(body.buffer, body.byteOffset, body.byteLength);
  const options = { headers };
  switch (operationOf(request)) {
    case 'PutObject':
      return client.put(key, content, options);
    case 'GetObject':
      return client.get(key, options);
    case 'HeadObject':
      return client.head(key, options);
    case 'DeleteObject':
      return client.delete(key, options);
    case 'GetObjectTagging':
      return client.getObjectTagging(key, options);
    case 'CreateMultipartUpload':
      return client.initMultipartUpload(key, options);
    case 'UploadPart':
      return client.uploadPart(key, uploadId, Number(partNumber), content, 0, content.length, {
        headers: { ...headers, ...(md5 !== undefined && { 'content-md5': md5 }) },
      });
    case 'CompleteMultipartUpload': {
      // ali-oss would sort the list and drop repeated parts, where the store rejects such a list.
      if (parts.some((part, index) => part.partNumber <= (parts[index - 1]?.partNumber ?? 0)))
        throw new StoreError('invalid-parts', 'the parts are not listed in ascending order');
      const numbered = parts.map((part) => ({ number: part.partNumber, etag: quotedEtag(part.etag) }));
      return client.completeMultipartUpload(key, uploadId, numbered, options);
    }
    case 'AbortMultipartUpload':
      return client.abortMultipartUpload(key, uploadId, options);
    case 'ListParts':
      return client.listParts(key, uploadId, query, options);
    case 'ListMultipartUploads':
      return client.listUploads(query, options);
    case 'ListObjectsV2':
      return client.listV2(query, options);
    case 'DeleteObjects':
      return client.deleteMulti(deletion?.objects.map((object) => object.key) ?? [], options);
    case 'GetBucketLifecycle':
      return client.getBucketLifecycle(bucket, options);
  }
}
