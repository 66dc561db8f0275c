import { appliedProtection } from '../../core/job/protection.js';
import type { Clock } from '../../ports/clock.js';
import {
  isStoreError,
  StoreError,
  type CallOptions,
  type DeleteManyResult,
  type DeleteOptions,
  type LifecycleRule,
  type ListPageOptions,
  type ObjectHead,
  type ObjectPage,
  type ObjectRef,
  type PreparedDelete,
} from '../../ports/object-store.js';
import { pruneStateDirectories } from '../directories/state-directories.js';
import type { Dialect } from '../rest/dialect.js';
import { children, optionalText, type XmlElement } from '../rest/rest-answers.js';
import { RestConnection, type Signer } from '../rest/rest-connection.js';
import { RestObjectStore } from '../rest/rest-object-store.js';
import { Folders } from './folders.js';
import { GCS_CAPABILITIES, type GcsStoreOptions } from './gcs-options.js';
import { HmacSigner, TokenSigner } from './gcs-signers.js';
import { GoogleAccount } from './google-account.js';

/**
 * Adapter for the XML API of Google Cloud Storage. It reports an object's generation as its ETag, because
 * that is unique per write.
 */
export class GcsObjectStore extends RestObjectStore {
  readonly #folders: Folders;
  readonly #stagings: readonly ObjectRef[];

  /** @param fetchOfAccount see {@link GoogleAccount}. */
  constructor(options: GcsStoreOptions, clock: Clock, fetchOfAccount?: typeof fetch) {
    const { credentials, endpoint = 'https://storage.googleapis.com' } = options;
    const file = credentials.kind === 'file' ? credentials.path : undefined;
    const signer: Signer<object> =
      credentials.kind === 'static'
        ? new HmacSigner(new URL(endpoint), credentials)
        : new TokenSigner(new URL(endpoint), new GoogleAccount(file, options, clock, fetchOfAccount));
    const dialect = dialectOf(options);
    const connection = new RestConnection(signer, options, clock);
    const hasToken = credentials.kind !== 'static';
    super(
      {
        ...GCS_CAPABILITIES,
        ...(hasToken && { realDirectories: 'by-bucket' }),
        ...(credentials.kind === 'default-chain' && { dearSignatures: true }),
        ...options.capabilities,
      },
      dialect,
      connection,
    );
    this.#folders = new Folders(connection, dialect.always);
    this.#stagings = options.stagings ?? [];
  }

  hasRealDirectories({ bucket, key }: ObjectRef, call?: CallOptions): Promise<boolean> {
    return this.#folders.existIn({ bucket, key: key && `${key}/` }, call);
  }

  override async head(object: ObjectRef, call?: CallOptions): Promise<ObjectHead | undefined> {
    if (!object.key.endsWith('/') || !(await this.#usesFolders(object, call)))
      return super.head(object, call);
    const folder = await this.#folders.get(object, call);
    return folder && { ...folder, metadata: {} };
  }

  /** Folders come after the last page of objects. */
  override async list(
    bucket: string,
    prefix: string,
    page: ListPageOptions,
    call?: CallOptions,
  ): Promise<ObjectPage> {
    const { directories, delimiter, continuation = '' } = page;
    if (
      directories !== true ||
      delimiter !== undefined ||
      !(await this.#usesFolders({ bucket, key: prefix }, call))
    )
      return super.list(bucket, prefix, page, call);
    if (continuation.startsWith(inFolders)) {
      const found = await this.#folders.list(bucket, prefix, continuation.slice(inFolders.length), call);
      return found.next === undefined ? found : { ...found, next: inFolders + found.next };
    }
    const { objects, prefixes, next = inFolders } = await super.list(bucket, prefix, page, call);
    // A directory marker has the same key as its folder.
    return { objects: objects.filter(({ key }) => !key.endsWith('/')), prefixes, next };
  }

  override async delete(
    object: ObjectRef,
    options: DeleteOptions,
    call?: CallOptions,
  ): Promise<'deleted' | 'absent'> {
    return this.#withFolders(object, await super.delete(object, options, call), call);
  }

  /**
   * The deletion of a folder cannot be signed. It follows that of the folder's marker, which fails once it
   * has expired.
   */
  override async sendDelete(prepared: PreparedDelete, call?: CallOptions): Promise<'deleted' | 'absent'> {
    return this.#withFolders(prepared.object, await super.sendDelete(prepared, call), call);
  }

  override async deleteMany(
    bucket: string,
    keys: readonly string[],
    call?: CallOptions,
  ): Promise<DeleteManyResult> {
    if (keys[0] !== undefined && (await this.#usesFolders({ bucket, key: keys[0] }, call)))
      throw new StoreError('unsupported', 'a batch delete would leave empty folders in this bucket');
    return super.deleteMany(bucket, keys, call);
  }

  /**
   * Follows the deletion of an object with that of the folder that it marks, or of the state folders that it
   * empties.
   */
  async #withFolders(
    deleted: ObjectRef,
    result: 'deleted' | 'absent',
    call: CallOptions | undefined,
  ): Promise<'deleted' | 'absent'> {
    if (!(await this.#usesFolders(deleted, call))) return result;
    if (deleted.key.endsWith('/')) return (await this.#folders.remove(deleted, call)) ? 'deleted' : 'absent';
    await pruneStateDirectories(this.#stagings, deleted, (key) =>
      this.#folders.remove({ bucket: deleted.bucket, key: `${key}/` }, call),
    );
    return result;
  }

  /** Without the permissions for folders, the bucket is used like a flat one. The engine warns about that. */
  async #usesFolders(place: ObjectRef, call: CallOptions | undefined): Promise<boolean> {
    try {
      return this.capabilities.realDirectories !== undefined && (await this.#folders.existIn(place, call));
    } catch (error) {
      if (isStoreError(error, 'access-denied')) return false;
      throw error;
    }
  }

  override async lifecycle(
    bucket: string,
    call?: CallOptions,
  ): Promise<readonly LifecycleRule[] | undefined> {
    try {
      const answer = await this.ask(call)({ method: 'GET', bucket, query: { lifecycle: '' } });
      return children(answer, 'Rule').flatMap(rulesOf);
    } catch (error) {
      if (isStoreError(error, 'unsupported', 'access-denied')) return undefined;
      throw error;
    }
  }
}

/** Begins the continuation token of a listing that has reached the folders. */
const inFolders = 'folders ';

const ifGeneration = 'x-goog-if-generation-match';

function dialectOf({ userProject, kmsKeyId, storageClass }: GcsStoreOptions): Dialect {
  return {
    prefix: 'x-goog-',
    versions: {
      header: 'x-goog-generation',
      element: 'Generation',
      // A value that is not a generation must never match. Send 1, which no object has, because 0 matches a
      // missing object.
      ifMatch: (version) => ({ [ifGeneration]: /^[1-9]\d{0,17}$/.test(version) ? version : '1' }),
    },
    ifAbsent: { [ifGeneration]: '0' },
    always: userProject === undefined ? {} : { 'x-goog-user-project': userProject },
    protection: (ofJob) => {
      const key = appliedProtection(ofJob, { encryption: { mode: 'KMS', kmsKeyId } }).encryption?.kmsKeyId;
      return key === undefined ? {} : { 'x-goog-encryption-kms-key-name': key };
    },
    output: storageClass === undefined ? {} : { 'x-goog-storage-class': storageClass },
    // Without this header, a public bucket would serve stale job state from a cache for an hour.
    state: { 'cache-control': 'no-store' },
    namesRequests: false,
    listsDeletions: 'failed',
  };
}

/**
 * Converts a lifecycle rule to one rule per prefix. Rules for noncurrent versions are ignored, because jobs
 * do not need those.
 */
function rulesOf(rule: XmlElement): LifecycleRule[] {
  const [action = {}] = children(rule, 'Action');
  const [condition = {}] = children(rule, 'Condition');
  const age = optionalText(condition, 'Age') ?? ('CreatedBefore' in condition ? '0' : undefined);
  if (age === undefined || optionalText(condition, 'IsLive') === 'false') return [];
  const prefixes = [condition['MatchesPrefix'] ?? ''].flat().filter((each) => typeof each === 'string');
  if ('Delete' in action) return prefixes.map((prefix) => ({ prefix, expirationDays: Number(age) }));
  if (!('AbortIncompleteMultipartUpload' in action)) return [];
  return prefixes.map((prefix) => ({ prefix, daysAfterInitiation: Number(age) }));
}
