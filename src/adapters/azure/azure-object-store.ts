import { isProbeKey } from '../../core/layout/staging-layout.js';
import { compareUtf8 } from '../../core/text/utf8.js';
import type { Clock, Random } from '../../ports/clock.js';
import {
  StoreError,
  type CallOptions,
  type CompletedPart,
  type CompleteOptions,
  type DeleteOptions,
  type FileToCome,
  type InitiateOptions,
  type LifecycleRule,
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
  type PreparedPut,
  type PutOptions,
  type PutResult,
  type StoreCapabilities,
  type UploadPage,
  type UploadPageOptions,
  type UploadRef,
} from '../../ports/object-store.js';
import type { PartBody } from '../../ports/part-body.js';
import { headerOf, type HttpAnswer } from '../http/lean-transport.js';
import { checkComplete, checkKey, checkPartNumber, checkPut } from '../requests/check-request.js';
import { requireCapability } from '../requests/require-capability.js';
import { listKeptUploads } from '../uploads/list-uploads.js';
import { noPartUrls } from '../uploads/parts.js';
import { RootPlaces } from '../uploads/root-places.js';
import { whyBlocksAreLost } from './azure-errors.js';
import { AZURE_CAPABILITIES, type AzureStoreOptions } from './azure-options.js';
import { BlobDeletions } from './blob-deletions.js';
import { Blobs, md5Of, putResult } from './blobs.js';
import { BlockUploads, uploadIdName } from './block-uploads.js';

/** Adapter for the Blob service of one Azure storage account, with or without a hierarchical namespace. */
export class AzureObjectStore implements ObjectStore {
  readonly capabilities: StoreCapabilities;
  readonly presignPart = noPartUrls;
  readonly sendPart = noPartUrls;
  readonly #blobs: Blobs;
  readonly #deletions: BlobDeletions;
  readonly #places: RootPlaces;
  readonly #uploads: BlockUploads;

  constructor(options: AzureStoreOptions, clock: Clock, random: Pick<Random, 'bytes'>) {
    this.capabilities = { ...AZURE_CAPABILITIES, ...options.capabilities };
    this.#blobs = new Blobs(options, clock);
    this.#places = new RootPlaces(options.roots);
    this.#deletions = new BlobDeletions(this.#blobs, this.#places.stagings);
    const { presign } = this.capabilities;
    this.#uploads = new BlockUploads(this.#blobs, { places: this.#places, clock, random, presign });
  }

  async initiate(object: ObjectRef, options: InitiateOptions, call?: CallOptions): Promise<string> {
    checkKey(this.capabilities, object.key);
    return this.#uploads.initiate(object, options, call);
  }

  async uploadPart(upload: UploadRef, number: number, body: PartBody, call?: CallOptions): Promise<PartInfo> {
    checkPartNumber(this.capabilities, number);
    return this.#uploads.uploadPart(upload, number, body, call);
  }

  async complete(
    upload: UploadRef,
    parts: readonly CompletedPart[],
    options: CompleteOptions,
    call?: CallOptions,
  ): Promise<PutResult> {
    checkComplete(this.capabilities, parts, options);
    return this.#uploads.complete(upload, parts, options, call);
  }

  async abort(upload: UploadRef, call?: CallOptions): Promise<'aborted' | 'absent'> {
    const result = await this.#uploads.abort(upload, call);
    // A probe belongs to no job whose cleanup would remove its blocks.
    if (this.#blobs.isHierarchical === true && isProbeKey(upload.key)) await this.discardParts(upload, call);
    return result;
  }

  discardParts(object: ObjectRef, call?: CallOptions): Promise<void> {
    return this.#uploads.discardParts(object, call);
  }

  /** Earlier responses have nearly always shown this, so it costs no request. */
  async hasRealDirectories(directory: ObjectRef, call?: CallOptions): Promise<boolean> {
    if (this.#blobs.isHierarchical === undefined)
      await this.#blobs.read('HEAD', this.#places.of(directory).staging, call);
    return this.#blobs.isHierarchical === true;
  }

  listUploads(
    bucket: string,
    prefix: string,
    page: UploadPageOptions,
    call?: CallOptions,
  ): Promise<UploadPage> {
    return listKeptUploads(this.#places, { bucket, prefix }, page, (...at) =>
      this.#uploads.kept(...at, call),
    );
  }

  listParts(upload: UploadRef, page: PartPageOptions, call?: CallOptions): Promise<PartPage> {
    return this.#uploads.listParts(upload, page, call);
  }

  async put(
    object: ObjectRef,
    body: Uint8Array,
    options: PutOptions,
    call?: CallOptions,
  ): Promise<PutResult> {
    checkPut(this.capabilities, object, options);
    return this.#blobs.put(object, body, options, call);
  }

  async get(object: ObjectRef, call?: CallOptions): Promise<ObjectBody | undefined> {
    const found = await this.#blobs.read('GET', object, call);
    return found && { ...headOf(found), body: found.body };
  }

  async head(object: ObjectRef, call?: CallOptions): Promise<ObjectHead | undefined> {
    const found = await this.#blobs.read('HEAD', object, call);
    return found && headOf(found);
  }

  async obstacleTo({ bucket, key, upload }: FileToCome, call?: CallOptions): Promise<string | undefined> {
    const old = await this.#blobs.sendIfThere({ method: 'HEAD', bucket, key }, call);
    const type = old && headerOf(old, 'x-ms-blob-type');
    if (type !== undefined && type !== 'BlockBlob')
      return `the existing blob has the type ${type} and cannot be replaced: delete it`;
    if (old && headerOf(old, 'x-ms-lease-status') === 'locked')
      return 'another client holds a lease on the existing blob';
    if (old && isRetained(old)) return 'a legal hold or an immutability policy protects the existing blob';
    if (
      upload === undefined ||
      (await this.#uploads.hasParts({ bucket, key, ...upload }, upload.etags, call))
    )
      return undefined;
    return `${whyBlocksAreLost}: run the job again`;
  }

  delete(object: ObjectRef, options: DeleteOptions, call?: CallOptions): Promise<'deleted' | 'absent'> {
    return this.#deletions.delete(object, options, call);
  }

  deleteMany(): Promise<never> {
    return Promise.reject(new StoreError('unsupported', 'the Azure adapter does not support batch deletes'));
  }

  async list(bucket: string, prefix: string, page: ListPageOptions, call?: CallOptions): Promise<ObjectPage> {
    const isAfter = (key: string): boolean => compareUtf8(key, page.startAfter ?? '') > 0;
    const found = await this.#blobs.list(bucket, prefix, page, call);
    // Azure lists only what is inside a directory, but the directory's own key also has the prefix.
    const isOwnListed = page.directories === true && page.continuation === undefined && prefix.endsWith('/');
    const own = isOwnListed ? await this.#blobs.readDirectory({ bucket, key: prefix }, call) : undefined;
    const objects = [...(own ? [{ ...headOf(own), key: prefix }] : []), ...found.objects].filter(({ key }) =>
      isAfter(key),
    );
    const prefixes = found.prefixes.filter(isAfter);
    // Skip empty pages. Azure ends a page at each of its partition boundaries, and a page may hold only
    // directories. If the marker does not advance, the page is returned so that the caller can report the
    // problem.
    if (
      objects.length + prefixes.length === 0 &&
      found.next !== undefined &&
      found.next !== page.continuation
    )
      return this.list(bucket, prefix, { ...page, continuation: found.next }, call);
    return { ...found, objects, prefixes };
  }

  async preparePut(object: ObjectRef, options: PutOptions, seconds: number): Promise<PreparedPut> {
    requireCapability(this.capabilities, 'presign');
    checkPut(this.capabilities, object, options);
    const request = await this.#blobs.connection.presign(this.#blobs.putRequest(object, options), seconds);
    return { object, options, expiresAtMs: request.expiresAtMs, request };
  }

  sendPut({ request }: PreparedPut, body: Uint8Array, call?: CallOptions): Promise<PutResult> {
    const whole = request && { ...request, headers: { ...request.headers, ...md5Of(body) } };
    return putResult(this.#blobs.connection.sendPresigned('PUT', whole, body, call?.signal));
  }

  async prepareDelete(object: ObjectRef, options: DeleteOptions, seconds: number): Promise<PreparedDelete> {
    requireCapability(this.capabilities, 'presign');
    return this.#deletions.prepare(object, options, seconds);
  }

  prepareDeleteMany(): Promise<never> {
    return Promise.reject(new StoreError('unsupported', 'the Azure adapter does not support batch deletes'));
  }

  sendDeleteMany(): Promise<never> {
    return this.prepareDeleteMany();
  }

  sendDelete(prepared: PreparedDelete, call?: CallOptions): Promise<'deleted' | 'absent'> {
    return this.#deletions.send(prepared, call);
  }

  /**
   * The rules are unknown, because Azure serves lifecycle rules from its management API and not from the Blob
   * service.
   */
  lifecycle(): Promise<readonly LifecycleRule[] | undefined> {
    return Promise.resolve(undefined);
  }

  connectAhead(bucket: string, count: number): Promise<void> {
    return this.#blobs.connection.connectAhead(bucket, count);
  }

  close(): Promise<void> {
    this.#blobs.connection.close();
    return Promise.resolve();
  }
}

function isRetained(properties: HttpAnswer): boolean {
  const dateOf = (name: string): number => Date.parse(headerOf(properties, name) ?? '');
  return (
    headerOf(properties, 'x-ms-legal-hold') === 'true' ||
    dateOf('x-ms-immutability-policy-until-date') > dateOf('date')
  );
}

/**
 * Removes the adapter's internal upload ID from the metadata, so that callers see only the metadata that they
 * wrote.
 */
function headOf({ etag, sizeBytes, lastModifiedMs, metadata }: ObjectHead): ObjectHead {
  const given = Object.entries(metadata).filter(([name]) => name !== uploadIdName);
  return { etag, sizeBytes, lastModifiedMs, metadata: Object.fromEntries(given) };
}
