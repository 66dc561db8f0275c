import {
  AbortMultipartUploadCommand,
  CompleteMultipartUploadCommand,
  CreateMultipartUploadCommand,
  DeleteObjectCommand,
  DeleteObjectsCommand,
  GetBucketLifecycleConfigurationCommand,
  GetObjectCommand,
  GetObjectTaggingCommand,
  HeadObjectCommand,
  ListMultipartUploadsCommand,
  ListObjectsV2Command,
  ListPartsCommand,
  PutObjectCommand,
  UploadPartCommand,
  type $Command,
  type S3ClientResolvedConfig,
  type ServiceInputTypes,
  type ServiceOutputTypes,
} from '@aws-sdk/client-s3';
import { storeKey } from '../../core/text/advice.js';
import { msg } from '../../core/text/message.js';
import { StoreError } from '../../ports/object-store.js';
import { inMemory } from '../../ports/part-body.js';
import { quotedEtag } from '../rest/complete-xml.js';
import type { RestRequest } from '../rest/rest-connection.js';
import { isSubresource, operationOf, type Operation } from './operation.js';

export type AwsCommand = $Command<
  ServiceInputTypes,
  ServiceOutputTypes,
  S3ClientResolvedConfig,
  ServiceInputTypes,
  ServiceOutputTypes
>;

const commands: Readonly<Record<Operation, new (input: never) => unknown>> = {
  PutObject: PutObjectCommand,
  GetObject: GetObjectCommand,
  HeadObject: HeadObjectCommand,
  DeleteObject: DeleteObjectCommand,
  GetObjectTagging: GetObjectTaggingCommand,
  CreateMultipartUpload: CreateMultipartUploadCommand,
  UploadPart: UploadPartCommand,
  CompleteMultipartUpload: CompleteMultipartUploadCommand,
  AbortMultipartUpload: AbortMultipartUploadCommand,
  ListParts: ListPartsCommand,
  ListMultipartUploads: ListMultipartUploadsCommand,
  ListObjectsV2: ListObjectsV2Command,
  DeleteObjects: DeleteObjectsCommand,
  GetBucketLifecycle: GetBucketLifecycleConfigurationCommand,
};

/**
 * The SDK's name for each header and query parameter. A command ignores those that its operation does not
 * have.
 */
const inputNames: Readonly<Record<string, string>> = {
  'cache-control': 'CacheControl',
  'content-encoding': 'ContentEncoding',
  'content-md5': 'ContentMD5',
  'content-type': 'ContentType',
  'if-match': 'IfMatch',
  'if-none-match': 'IfNoneMatch',
  'x-amz-acl': 'ACL',
  'x-amz-checksum-crc32': 'ChecksumCRC32',
  'x-amz-checksum-crc32c': 'ChecksumCRC32C',
  'x-amz-request-payer': 'RequestPayer',
  'x-amz-server-side-encryption': 'ServerSideEncryption',
  'x-amz-server-side-encryption-aws-kms-key-id': 'SSEKMSKeyId',
  'x-amz-server-side-encryption-context': 'SSEKMSEncryptionContext',
  'x-amz-storage-class': 'StorageClass',
  'x-amz-tagging': 'Tagging',
  'continuation-token': 'ContinuationToken',
  delimiter: 'Delimiter',
  'encoding-type': 'EncodingType',
  'key-marker': 'KeyMarker',
  'max-keys': 'MaxKeys',
  'max-parts': 'MaxParts',
  'max-uploads': 'MaxUploads',
  'part-number-marker': 'PartNumberMarker',
  partNumber: 'PartNumber',
  prefix: 'Prefix',
  'start-after': 'StartAfter',
  'upload-id-marker': 'UploadIdMarker',
  uploadId: 'UploadId',
};

const metadataPrefix = 'x-amz-meta-';

/**
 * Expresses a request as a command of the AWS SDK, which then chooses the URL, the headers and the XML body.
 */
export function commandOf(request: RestRequest): AwsCommand {
  const { bucket, key, query, headers, body, completion, deletion } = request;
  const Metadata: Record<string, string> = {};
  const input: Record<string, unknown> = {
    Bucket: bucket,
    Key: key,
    Body: inMemory(body),
    Metadata,
    MultipartUpload: completion && {
      Parts: completion.map(({ partNumber, etag }) => ({ PartNumber: partNumber, ETag: quotedEtag(etag) })),
    },
    Delete: deletion && {
      Quiet: deletion.isQuiet,
      Objects: deletion.objects.map((object) => ({ Key: object.key, ETag: object.etag })),
    },
  };
  for (const [name, value] of Object.entries({ ...query, ...headers })) {
    const inputName = inputNames[name];
    if (inputName !== undefined) input[inputName] = value;
    else if (name.startsWith(metadataPrefix)) Metadata[name.slice(metadataPrefix.length)] = value;
    // Dropping an unknown header could turn a conditional write into an unconditional one.
    else if (!isSubresource(name))
      throw new StoreError(
        'unsupported',
        msg`the AWS SDK adapter cannot send ${name}: remove ${storeKey('client')}`,
      );
  }
  return new commands[operationOf(request)](input as never) as AwsCommand;
}
