import type { PartChecksum } from '../../core/uploads/part-checksum.js';
import {
  isStoreError,
  type LifecycleRule,
  type CallOptions,
  type CompletedPart,
  type CompleteOptions,
  type DeleteManyResult,
  type DeleteOptions,
  type InitiateOptions,
  type KeyAndEtag,
  type ListPageOptions,
  type ObjectBody,
  type ObjectHead,
  type ObjectPage,
  type ObjectRef,
  type ObjectStore,
  type PartInfo,
  type PartPage,
  type PartPageOptions,
  type PreparedDelete,
  type PreparedDeleteMany,
  type PreparedPut,
  type PutOptions,
  type PutResult,
  type SignedRequest,
  type StoreCapabilities,
  type UploadPage,
  type UploadPageOptions,
  type UploadRef,
} from '../../ports/object-store.js';
import type { PartBody } from '../../ports/part-body.js';
import type { HttpAnswer } from '../http/lean-transport.js';
import { elementOf } from '../http/xml-text.js';
import {
  checkComplete,
  checkDelete,
  checkKey,
  checkPartNumber,
  checkPut,
} from '../requests/check-request.js';
import { checksumHeaders } from '../requests/checksum-headers.js';
import { hashPart } from '../system/hash-threads.js';
import { requireCapability } from '../requests/require-capability.js';
import { completeXml } from './complete-xml.js';
import { conditionHeaders, creationHeaders, type Dialect } from './dialect.js';
import { completedEtag, header, known, xmlOf } from './rest-answers.js';
import type { RestConnection, RestRequest } from './rest-connection.js';
import { conditionalDeletion, deleteObjects, fitsInBatch, goneKeys } from './rest-deletions.js';
import { RestObjects } from './rest-objects.js';
import { digestOf, partRequest } from './rest-puts.js';
import { as, failureOfComplete, isThere } from './rest-refusals.js';
import { neededAction } from './needed-action.js';
import { lifecycleOf, listParts, type Ask } from './rest-listings.js';
import { listObjects } from './rest-object-listing.js';
import { listUploads } from './rest-upload-listing.js';

const MAX_PART_URL_SECONDS = 900;

/**
 * Base adapter for S3's REST API and its close variants in OSS and Cloud Storage. It does not retry failed
 * requests.
 */
export abstract class RestObjectStore implements ObjectStore {
  readonly capabilities: StoreCapabilities;
  readonly #objects: RestObjects;

  constructor(
    capabilities: StoreCapabilities,
    protected readonly dialect: Dialect,
    private readonly connection: RestConnection,
  ) {
    this.capabilities = connection.sendsLazyBodies ? { lazyParts: true, ...capabilities } : capabilities;
    this.#objects = new RestObjects(dialect, {
      send: this.send.bind(this),
      list: this.list.bind(this),
      namesRequests: () => dialect.namesRequests || connection.namesRequests,
    });
  }

  async initiate(object: ObjectRef, options: InitiateOptions, call?: CallOptions): Promise<string> {
    checkKey(this.capabilities, object.key);
    const headers = creationHeaders(this.dialect, { isOutput: true, ...options });
    const { body } = await this.send({ method: 'POST', ...object, query: { uploads: '' }, headers }, call);
    return known(elementOf(body.toString(), 'UploadId'), 'UploadId');
  }

  async uploadPart(
    upload: UploadRef,
    partNumber: number,
    body: PartBody,
    call?: CallOptions,
  ): Promise<PartInfo> {
    checkPartNumber(this.capabilities, partNumber);
    const headers = checksumHeaders(
      call?.checksum ?? { algorithm: 'md5', value: await hashPart('md5', body) },
    );
    const answer = await this.send({ headers, body, ...partRequest(upload, partNumber) }, call);
    return { partNumber, etag: header(answer, 'etag'), sizeBytes: body.byteLength };
  }

  async complete(
    { bucket, key, uploadId }: UploadRef,
    parts: readonly CompletedPart[],
    options: CompleteOptions,
    call?: CallOptions,
  ): Promise<PutResult> {
    checkComplete(this.capabilities, parts, options);
    const headers = { 'content-type': 'application/xml', ...conditionHeaders(this.dialect, options) };
    const body = Buffer.from(completeXml(parts));
    const query = { uploadId };
    const request = { method: 'POST', bucket, key, query, headers, body, completion: parts } as const;
    try {
      return { etag: completedEtag(await this.send(request, call), this.dialect) };
    } catch (error) {
      throw await failureOfComplete(error, () =>
        this.listParts({ bucket, key, uploadId }, { maxParts: 1 }, call),
      );
    }
  }

  async abort({ bucket, key, uploadId }: UploadRef, call?: CallOptions): Promise<'aborted' | 'absent'> {
    const sent = this.send({ method: 'DELETE', bucket, key, query: { uploadId } }, call);
    return (await isThere(sent, 'no-such-upload')) ? 'aborted' : 'absent';
  }

  async listUploads(
    bucket: string,
    prefix: string,
    page: UploadPageOptions,
    call?: CallOptions,
  ): Promise<UploadPage> {
    requireCapability(this.capabilities, 'listUploadsByPrefix');
    return listUploads(this.ask(call), bucket, prefix, page);
  }

  listParts(upload: UploadRef, page: PartPageOptions, call?: CallOptions): Promise<PartPage> {
    return listParts(this.ask(call), upload, page);
  }

  async put(
    object: ObjectRef,
    body: Uint8Array,
    options: PutOptions,
    call?: CallOptions,
  ): Promise<PutResult> {
    checkPut(this.capabilities, object, options);
    const headers = Object.assign({}, creationHeaders(this.dialect, options), digestOf(body));
    const send = (): Promise<HttpAnswer> => this.send({ method: 'PUT', ...object, headers, body }, call);
    return this.#objects.put({ object, options, body }, send, call);
  }

  get(object: ObjectRef, call?: CallOptions): Promise<ObjectBody | undefined> {
    return this.#objects.get(object, call);
  }

  head(object: ObjectRef, call?: CallOptions): Promise<ObjectHead | undefined> {
    return this.#objects.head(object, call);
  }

  async delete(object: ObjectRef, options: DeleteOptions, call?: CallOptions): Promise<'deleted' | 'absent'> {
    checkDelete(this.capabilities, options);
    const sent = this.send(
      { method: 'DELETE', ...object, headers: conditionHeaders(this.dialect, options) },
      call,
    );
    return (await isThere(sent, 'not-found')) ? 'deleted' : 'absent';
  }

  async deleteMany(bucket: string, keys: readonly string[], call?: CallOptions): Promise<DeleteManyResult> {
    if (keys.length === 0) return { failed: [] };
    return deleteObjects(this.ask(call), this.dialect, bucket, keys);
  }

  list(bucket: string, prefix: string, page: ListPageOptions, call?: CallOptions): Promise<ObjectPage> {
    return listObjects(this.ask(call), bucket, prefix, page, this.dialect.versions?.element);
  }

  async presignPart(
    upload: UploadRef,
    partNumber: number,
    expiresInSeconds: number,
    checksum?: PartChecksum,
  ): Promise<SignedRequest> {
    requireCapability(this.capabilities, 'presign');
    checkPartNumber(this.capabilities, partNumber);
    const seconds = Math.min(expiresInSeconds, MAX_PART_URL_SECONDS);
    const request = { headers: checksumHeaders(checksum), ...partRequest(upload, partNumber) };
    const { url, headers, expiresAtMs } = await this.presign(request, seconds);
    return { method: 'PUT', url, headers, expiresAtMs };
  }

  async sendPart(signed: SignedRequest, body: Uint8Array, call?: CallOptions): Promise<PutResult> {
    const answer = await this.connection.sendPresigned('PUT', signed, body, call?.signal);
    return { etag: header(answer, 'etag') };
  }

  async preparePut(object: ObjectRef, options: PutOptions, expiresInSeconds: number): Promise<PreparedPut> {
    requireCapability(this.capabilities, 'presign');
    checkPut(this.capabilities, object, options);
    const { knownBody } = options;
    const digest = knownBody === undefined ? {} : digestOf(knownBody);
    const headers = Object.assign({}, creationHeaders(this.dialect, options), digest);
    const request = { method: 'PUT', ...object, headers } as const;
    const { expiresAtMs, ...signed } = await this.presign(request, expiresInSeconds);
    return { object, options, expiresAtMs, request: signed };
  }

  sendPut(
    { object, options, request }: PreparedPut,
    body: Uint8Array,
    call?: CallOptions,
  ): Promise<PutResult> {
    const send = (): Promise<HttpAnswer> => this.connection.sendPresigned('PUT', request, body, call?.signal);
    return this.#objects.put({ object, options, body }, send, call);
  }

  async prepareDelete(
    object: ObjectRef,
    options: DeleteOptions,
    expiresInSeconds: number,
  ): Promise<PreparedDelete> {
    requireCapability(this.capabilities, 'presign');
    checkDelete(this.capabilities, options);
    const request = {
      method: 'DELETE',
      ...object,
      headers: conditionHeaders(this.dialect, options),
    } as const;
    const { expiresAtMs, ...signed } = await this.presign(request, expiresInSeconds);
    return { object, options, expiresAtMs, request: signed };
  }

  async sendDelete({ request }: PreparedDelete, call?: CallOptions): Promise<'deleted' | 'absent'> {
    const sent = this.connection.sendPresigned('DELETE', request, undefined, call?.signal);
    return (await isThere(sent, 'not-found')) ? 'deleted' : 'absent';
  }

  async prepareDeleteMany(
    bucket: string,
    objects: readonly KeyAndEtag[],
    expiresInSeconds: number,
  ): Promise<PreparedDeleteMany> {
    requireCapability(this.capabilities, 'presign');
    requireCapability(this.capabilities, 'conditionalDeleteMany');
    const named = objects.filter(fitsInBatch);
    const request = conditionalDeletion(bucket, named);
    const { expiresAtMs, ...signed } = await this.presign(request, expiresInSeconds);
    return { bucket, objects: named, expiresAtMs, request: { body: request.body, ...signed } };
  }

  async sendDeleteMany(
    { objects, request }: PreparedDeleteMany,
    call?: CallOptions,
  ): Promise<ReadonlySet<string>> {
    if (objects.length === 0) return new Set();
    return goneKeys(xmlOf(await this.connection.sendPresigned('POST', request, request?.body, call?.signal)));
  }

  lifecycle(bucket: string, call?: CallOptions): Promise<readonly LifecycleRule[] | undefined> {
    return lifecycleOf(this.ask(call), bucket);
  }

  connectAhead(bucket: string, count: number): Promise<void> {
    return this.connection.connectAhead(bucket, count);
  }

  close(): Promise<void> {
    this.connection.close();
    return Promise.resolve();
  }

  protected send(
    request: RestRequest,
    call: CallOptions | undefined,
    isExpected?: (answer: HttpAnswer) => boolean,
  ): Promise<HttpAnswer> {
    const sent = this.connection.send(this.whole(request), call?.signal, isExpected);
    if (request.query?.['uploadId'] === undefined) return sent;
    // Swift, Ceph and s3proxy respond with NoSuchKey to some requests about an upload that has ended.
    return sent.catch((error: unknown) => {
      throw isStoreError(error, 'not-found') ? as('no-such-upload', error) : error;
    });
  }

  private presign(request: RestRequest, seconds: number): ReturnType<RestConnection['presign']> {
    return this.connection.presign(this.whole(request), seconds);
  }

  private whole(request: RestRequest): RestRequest {
    const headers = Object.assign({}, this.dialect.always, request.headers);
    return Object.assign({}, request, { headers, needs: neededAction(this.dialect, request) });
  }

  protected ask(call: CallOptions | undefined): Ask {
    return async (request) => xmlOf(await this.send(request, call));
  }
}
