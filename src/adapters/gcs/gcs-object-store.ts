import type { Clock } from '../../ports/clock.js';
import { isStoreError, type CallOptions, type LifecycleRule } from '../../ports/object-store.js';
import type { Dialect } from '../rest/dialect.js';
import { children, optionalText, type XmlElement } from '../rest/rest-answers.js';
import { RestConnection, type Signer } from '../rest/rest-connection.js';
import { RestObjectStore } from '../rest/rest-object-store.js';
import { GCS_CAPABILITIES, type GcsStoreOptions } from './gcs-options.js';
import { HmacSigner, TokenSigner } from './gcs-signers.js';
import { GoogleAccount } from './google-account.js';

/**
 * Adapter for the XML API of Google Cloud Storage. It reports an object's generation as its ETag, because that is
 * unique per write.
 */
export class GcsObjectStore extends RestObjectStore {
  /** @param fetchOfAccount see {@link GoogleAccount}. */
  constructor(options: GcsStoreOptions, clock: Clock, fetchOfAccount?: typeof fetch) {
    const { credentials, endpoint = 'https://storage.googleapis.com' } = options;
    const file = credentials.kind === 'file' ? credentials.path : undefined;
    const signer: Signer<object> =
      credentials.kind === 'static'
        ? new HmacSigner(new URL(endpoint), credentials)
        : new TokenSigner(new URL(endpoint), new GoogleAccount(file, clock, fetchOfAccount));
    super(
      { ...GCS_CAPABILITIES, ...options.capabilities },
      dialectOf(options),
      new RestConnection(signer, options, clock),
    );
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

const ifGeneration = 'x-goog-if-generation-match';

function dialectOf({ userProject, kmsKeyId, storageClass }: GcsStoreOptions): Dialect {
  return {
    prefix: 'x-goog-',
    versions: {
      header: 'x-goog-generation',
      element: 'Generation',
      // A value that is not a generation must never match. Send 1, which no object has, because 0 matches a missing
      // object.
      ifMatch: (version) => ({ [ifGeneration]: /^[1-9]\d{0,17}$/.test(version) ? version : '1' }),
    },
    ifAbsent: { [ifGeneration]: '0' },
    always: userProject === undefined ? {} : { 'x-goog-user-project': userProject },
    creation: kmsKeyId === undefined ? {} : { 'x-goog-encryption-kms-key-name': kmsKeyId },
    output: storageClass === undefined ? {} : { 'x-goog-storage-class': storageClass },
    // Without this header, a public bucket would serve stale job state from a cache for an hour.
    state: { 'cache-control': 'no-store' },
    namesRequests: false,
    listsDeletions: 'failed',
  };
}

/**
 * Converts a lifecycle rule to one rule per prefix. Rules for noncurrent versions are ignored, because jobs do not need
 * those.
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
