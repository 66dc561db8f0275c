import type { Dialect } from './dialect.js';
import type { RestRequest } from './rest-connection.js';

/**
 * Returns the policy action that a request needs. Errors include it, because many stores only say "access
 * denied".
 */
export function neededAction({ prefix }: Dialect, request: RestRequest): string | undefined {
  // Cloud Storage names the missing permission in its own error message.
  if (prefix === 'x-goog-') return undefined;
  return prefix === 'x-oss-'
    ? `oss:${actionOf(request, ofOss)}`
    : `s3:${actionOf(request, ofS3)}${furtherActions(request)}`;
}

function furtherActions({ method, key, query, headers = {} }: RestRequest): string {
  // S3 denies the read of a missing key to a caller who may not list it.
  if (method === 'GET' || method === 'HEAD')
    return key === undefined || query !== undefined ? '' : ' (and s3:ListBucket if the key is missing)';
  return (
    ('if-match' in headers ? ',s3:GetObject' : '') +
    ('x-amz-copy-source' in headers ? ',s3:GetObjectVersion' : '') +
    ('x-amz-acl' in headers ? ',s3:PutObjectAcl' : '') +
    ('x-amz-tagging' in headers ? ',s3:PutObjectTagging' : '')
  );
}

/** The actions that have different names in S3 and OSS. */
const ofS3 = {
  lifecycle: 'GetLifecycleConfiguration',
  uploads: 'ListBucketMultipartUploads',
  objects: 'ListBucket',
  parts: 'ListMultipartUploadParts',
} as const;
const ofOss = {
  lifecycle: 'GetBucketLifecycle',
  uploads: 'ListMultipartUploads',
  objects: 'ListObjects',
  parts: 'ListParts',
} as const;

function actionOf(
  { method, key, query = {} }: RestRequest,
  names: Readonly<Record<keyof typeof ofS3, string>>,
): string {
  if ('versions' in query) return 'ListBucketVersions';
  if ('versionId' in query)
    return `GetObjectVersion${'acl' in query ? 'Acl' : 'tagging' in query ? 'Tagging' : ''}`;
  if (key === undefined) {
    if (method === 'POST') return 'DeleteObject';
    return 'lifecycle' in query ? names.lifecycle : 'uploads' in query ? names.uploads : names.objects;
  }
  const isOfUpload = 'uploadId' in query;
  if (method === 'GET' || method === 'HEAD') return isOfUpload ? names.parts : 'GetObject';
  if (method === 'DELETE') return isOfUpload ? 'AbortMultipartUpload' : 'DeleteObject';
  return 'PutObject';
}
