import {
  isStoreError,
  StoreError,
  type CallOptions,
  type ListedObject,
  type ListPageOptions,
  type ObjectBody,
  type ObjectHead,
  type ObjectRef,
  type ObjectStore,
  type PreparedPut,
  type PutResult,
} from '../../ports/object-store.js';
import { headerOf, type HttpAnswer } from '../http/lean-transport.js';
import type { Dialect } from './dialect.js';
import {
  agreesWith,
  fieldsOf,
  filledFrom,
  hasAll,
  headOf,
  missingHeader,
  type SomeFields,
} from './object-head.js';
import { etagOf, lacking } from './rest-answers.js';
import type { RestRequest } from './rest-connection.js';
import { isNoSuchKey, requestIdOf } from './rest-errors.js';
import { as } from './rest-refusals.js';

interface Requests extends Pick<ObjectStore, 'list'> {
  send(
    request: RestRequest,
    call: CallOptions | undefined,
    isExpected: (answer: HttpAnswer) => boolean,
  ): Promise<HttpAnswer>;
  /** Whether every response of the store has a request ID. */
  namesRequests(): boolean;
}

interface Put extends Pick<PreparedPut, 'object' | 'options'> {
  readonly body: Uint8Array;
}

/**
 * Interprets the responses to HEAD, GET and PUT. If one lacks a header, another request supplies the value,
 * because a failure after a job's decision would leave its table half changed
 * (docs/design/stores.md#missing-headers).
 */
export class RestObjects {
  /** The buckets whose responses have shown that they ignore conditions. */
  readonly #ignoringConditions = new Set<string>();

  constructor(
    private readonly dialect: Dialect,
    private readonly requests: Requests,
  ) {}

  async head(object: ObjectRef, call?: CallOptions): Promise<ObjectHead | undefined> {
    const { dialect } = this;
    const isLink = (answer: HttpAnswer): boolean => dialect.isLink?.(answer) === true;
    const isExpected = (answer: HttpAnswer): boolean => answer.status === 404 || isLink(answer);
    const answer = await this.requests.send({ method: 'HEAD', ...object }, call, isExpected);
    if (isLink(answer)) return this.#headOfLink(object, answer, call);
    if (answer.status === 404) return this.#confirmAbsent(object, answer, call);
    const fields = fieldsOf(answer, dialect);
    if (hasAll(fields)) return headOf(answer, dialect, fields);
    return headOf(answer, dialect, filledFrom(await this.#standIn(object, fields, call), fields));
  }

  async get(object: ObjectRef, call?: CallOptions): Promise<ObjectBody | undefined> {
    const { dialect } = this;
    const download = (): Promise<HttpAnswer> =>
      this.requests.send({ method: 'GET', ...object }, call, isNoSuchKey);
    const answer = await download();
    if (isNoSuchKey(answer)) return undefined;
    this.#noteIgnoredCondition(object, answer);
    const { body } = answer;
    const fields = Object.assign(fieldsOf(answer, dialect), { sizeBytes: body.byteLength });
    if (hasAll(fields)) return { body, ...headOf(answer, dialect, fields) };
    const listed = await this.#standIn(object, fields, call);
    // Another writer may have replaced the object before the listing. With that writer's ETag and the old
    // body, a conditional overwrite would undo its change.
    if (listed.sizeBytes !== body.byteLength || !(await download()).body.equals(body))
      throw lacking(missingHeader(fields));
    return { body, ...headOf(answer, dialect, filledFrom(listed, fields)) };
  }

  async put(put: Put, send: () => Promise<HttpAnswer>, call?: CallOptions): Promise<PutResult> {
    const { object, options, body } = put;
    const { oneShot = false, ifMatch, isDirectory } = options;
    // If versioning was turned on during a commit, an AbortJob would otherwise overwrite the decision to
    // commit.
    if (
      oneShot &&
      this.#ignoringConditions.has(object.bucket) &&
      (await this.head(object, call)) !== undefined
    )
      throw new StoreError('precondition-failed', `${object.key} already exists`);
    const answer = await send().catch((error: unknown) => {
      // S3 returns NoSuchKey for If-Match on a missing key. ObjectStore reports every failed condition as
      // `precondition-failed`.
      throw ifMatch !== undefined && isStoreError(error, 'not-found')
        ? as('precondition-failed', error)
        : error;
    });
    const why = this.#noteIgnoredCondition(object, answer);
    if (oneShot && why !== undefined) throw new StoreError('unsupported', `bucket ${object.bucket} ${why}`);
    // A directory of Ozone has no ETag.
    const etag = isDirectory === true ? '' : etagOf(answer, this.dialect);
    const hasVersionId = (headerOf(answer, 'x-amz-version-id') ?? 'null') !== 'null';
    if (etag !== undefined) return { etag, ...(hasVersionId && { hasVersionId }) };
    // Without a request ID either, the PUT may never have reached the store.
    const found = requestIdOf(answer) === undefined ? undefined : await this.get(object, call).catch(unknown);
    if (found === undefined || Buffer.compare(found.body, body) !== 0) throw lacking('etag');
    return { etag: found.etag };
  }

  #noteIgnoredCondition({ bucket }: ObjectRef, answer: HttpAnswer): string | undefined {
    const why = this.dialect.ignoredCondition?.(answer);
    if (why !== undefined) this.#ignoringConditions.add(bucket);
    return why;
  }

  /**
   * A HEAD follows a symbolic link. But a plan has the link's own entry in a listing, and a DELETE removes
   * the link.
   */
  async #headOfLink(
    object: ObjectRef,
    answer: HttpAnswer,
    call?: CallOptions,
  ): Promise<ObjectHead | undefined> {
    const listed = await this.#listed(object, call);
    const sizeBytes = answer.status === 200 ? fieldsOf(answer, this.dialect).sizeBytes : undefined;
    const ofTarget = { sizeBytes, etag: undefined, lastModifiedMs: undefined };
    return listed && headOf(answer, this.dialect, filledFrom(listed, ofTarget));
  }

  /**
   * A HEAD response has no body, so a missing request ID is the only sign that its 404 comes from a proxy.
   */
  async #confirmAbsent(object: ObjectRef, answer: HttpAnswer, call?: CallOptions): Promise<undefined> {
    if (!this.requests.namesRequests() || requestIdOf(answer) !== undefined) return;
    const isAbsent = await this.#listed(object, call).then((listed) => listed === undefined, unknown);
    if (isAbsent === true) return;
    throw new StoreError(
      'unavailable',
      'the response is a 404 without a request ID, so it probably came from a proxy and not from the store',
      { status: 404 },
    );
  }

  /** Returns the listing's entry for an object whose response lacks a field. */
  async #standIn(object: ObjectRef, fields: SomeFields, call?: CallOptions): Promise<ListedObject> {
    // A response with neither field is probably a proxy's page, which would pass for an object without
    // metadata.
    const isOfObject = fields.etag !== undefined || fields.lastModifiedMs !== undefined;
    const listed = isOfObject ? await this.#listed(object, call) : undefined;
    if (listed === undefined || !agreesWith(listed, fields)) throw lacking(missingHeader(fields));
    return listed;
  }

  async #listed({ bucket, key }: ObjectRef, call?: CallOptions): Promise<ListedObject | undefined> {
    for (let page: ListPageOptions = { delimiter: '/' }; ;) {
      const { objects, next } = await this.requests.list(bucket, key, page, call);
      const found = objects.find((listed) => listed.key === key);
      if (found !== undefined || next === undefined) return found;
      page = { ...page, continuation: next };
    }
  }
}

/**
 * If the second request is refused, the caller reports what was wrong with the first. An outage stays an
 * outage.
 */
function unknown(error: unknown): undefined {
  if (!isStoreError(error) || !error.isAnswer) throw error;
}
