import { appliedProtection, type Encryption } from '../../core/job/protection.js';
import type { KeyValue } from '../../core/records/object-attributes.js';
import type { Clock } from '../../ports/clock.js';
import type {
  CallOptions,
  ListedVersion,
  ObjectHead,
  ObjectRef,
  UploadRef,
  VersionRange,
  VersionRef,
} from '../../ports/object-store.js';
import type { Dialect } from '../rest/dialect.js';
import { RestConnection, type Headers } from '../rest/rest-connection.js';
import { RestObjectStore } from '../rest/rest-object-store.js';
import { S3_CAPABILITIES, type S3StoreOptions } from './s3-options.js';
import { S3Signer } from './s3-signer.js';
import { S3Versions, tagsIn } from './s3-versions.js';

/**
 * Adapter for S3 and S3-compatible stores. By default it uses the AWS SDK only to find credentials and
 * endpoints.
 */
export class S3ObjectStore extends RestObjectStore {
  constructor(
    options: S3StoreOptions,
    clock: Clock,
    connection = new RestConnection(new S3Signer(options, clock), options, clock),
  ) {
    super({ ...S3_CAPABILITIES, ...options.capabilities }, dialectOf(options), connection);
  }

  async tagsOf({ bucket, key }: ObjectRef, call?: CallOptions): Promise<readonly KeyValue[]> {
    return tagsIn(await this.ask(call)({ method: 'GET', bucket, key, query: { tagging: '' } }));
  }

  listVersions(object: ObjectRef, call?: CallOptions): Promise<readonly ListedVersion[]> {
    return this.#versions(call).list(object);
  }

  headVersion(version: VersionRef, call?: CallOptions): Promise<ObjectHead> {
    return this.#versions(call).head(version);
  }

  describeVersion(version: VersionRef, call?: CallOptions): Promise<Headers> {
    return this.#versions(call).describe(version);
  }

  copyPart(upload: UploadRef, partNumber: number, from: VersionRange, call?: CallOptions): Promise<string> {
    return this.#versions(call).copyPart(upload, partNumber, from);
  }

  #versions(call: CallOptions | undefined): S3Versions {
    return new S3Versions(this.dialect, (request) => this.send(request, call));
  }
}

function dialectOf({ storageClass, requesterPays, ...store }: S3StoreOptions): Dialect {
  return {
    prefix: 'x-amz-',
    ifAbsent: { 'if-none-match': '*' },
    always: requesterPays === true ? { 'x-amz-request-payer': 'requester' } : {},
    protection(ofJob) {
      const { acl, encryption } = appliedProtection(ofJob, store);
      return { ...(acl !== undefined && { 'x-amz-acl': acl }), ...encryptionHeaders(encryption) };
    },
    output: storageClass === undefined ? {} : { 'x-amz-storage-class': storageClass },
    namesRequests: false,
    listsDeletions: 'failed',
  };
}

function encryptionHeaders(encryption: Encryption | undefined): Headers {
  if (encryption === undefined) return {};
  const name = 'x-amz-server-side-encryption';
  const { mode, kmsKeyId, context } = encryption;
  return {
    [name]: mode,
    ...(kmsKeyId !== undefined && { [`${name}-aws-kms-key-id`]: kmsKeyId }),
    ...(context !== undefined && { [`${name}-context`]: Buffer.from(context).toString('base64') }),
  };
}
