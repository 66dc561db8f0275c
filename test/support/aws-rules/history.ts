import { hash } from 'node:crypto';
import type { ObjectRef, UploadRef } from '../../../src/ports/object-store.js';
import { childText, parseXml, xmlDocument } from '../oss-double/xml.js';
import { checksumAlgorithmOf } from './request-rules.js';
import { batchOf, Refusal, textOf, type KnownCall, type S3Answer } from './s3-call.js';
import { isOn, isVersioned, type AwsSettings } from './settings.js';

/** The store behind the rules. */
export interface Backend {
  exists(object: ObjectRef): Promise<boolean>;
  abort(upload: UploadRef): Promise<unknown>;
}

/** Passes the request on to the store. */
type Send = () => Promise<S3Answer>;

interface Upload {
  readonly id: string;
  /** The checksum that CreateMultipartUpload declared. */
  readonly algorithm: string | undefined;
  readonly isComposite: boolean;
  /** Whether a write or a delete of the key that began after this upload has taken effect. */
  isOutranked: boolean;
  ended?: { readonly request?: string; readonly answer?: S3Answer };
}

/** The rules of AWS that depend on the earlier requests for a key. */
export class History {
  /** The uploads of each key, in the order in which they began. */
  readonly #uploads = new Map<string, Upload[]>();
  readonly #conditionalPuts = new Set<string>();

  constructor(
    private readonly settings: AwsSettings,
    private readonly backend: Backend,
  ) {}

  async apply(call: KnownCall, send: Send): Promise<S3Answer> {
    const { kind, query } = call;
    if (kind === 'initiate') return this.#initiate(call, send);
    if (kind === 'put' || (kind === 'copy' && !query.has('uploadId'))) return this.#put(call, send);
    if (kind === 'delete' || kind === 'delete_many') return this.#delete(call, send);
    const upload = this.#uploadsOf(call).find(({ id }) => id === query.get('uploadId'));
    if (upload === undefined) return send();
    if (kind === 'complete') return this.#complete(call, upload, send);
    if (kind === 'abort') return this.#abort(upload, send);
    if (kind === 'part') checkPartChecksum(call, upload);
    return send();
  }

  #uploadsOf(object: ObjectRef): readonly Upload[] {
    return this.#uploads.get(pathOf(object)) ?? [];
  }

  async #initiate(call: KnownCall, send: Send): Promise<S3Answer> {
    const answer = await send();
    const id = /<UploadId>(.*?)</.exec(textOf(answer))?.[1];
    if (id === undefined) return answer;
    const algorithm = call.headers['x-amz-checksum-algorithm']?.toLowerCase();
    // LocalStack test_multipart_checksum_type_default_for_checksum.
    const isFull = algorithm === 'crc64nvme' || call.headers['x-amz-checksum-type'] === 'FULL_OBJECT';
    const upload = { id, algorithm, isComposite: algorithm !== undefined && !isFull, isOutranked: false };
    this.#uploads.set(pathOf(call), [...this.#uploadsOf(call), upload]);
    return answer;
  }

  /** Of two conditional writes in flight, one may get a 409: Guide conditional-writes. */
  async #put(call: KnownCall, send: Send): Promise<S3Answer> {
    const path = pathOf(call);
    const isExclusive = isConditional(call) && isOn(this.settings, 'write-conflicts');
    if (isExclusive && this.#conditionalPuts.has(path)) throw conflict();
    if (isExclusive) this.#conditionalPuts.add(path);
    const earlier = this.#uploadsOf(call);
    try {
      const answer = await send();
      if (succeeded(answer)) outrank(earlier);
      return answer;
    } finally {
      if (isExclusive) this.#conditionalPuts.delete(path);
    }
  }

  /** In a versioned bucket, even the DELETE of an absent key leaves a marker: aws/aws-sdk-go-v2#2607. */
  async #delete(call: KnownCall, send: Send): Promise<S3Answer> {
    const entries =
      call.kind === 'delete' ? [{ key: call.key, etag: call.headers['if-match'] }] : batchOf(call);
    const affected = await Promise.all(
      entries.map(async ({ key, etag }) => {
        const object = { bucket: call.bucket, key };
        const open = this.#uploadsOf(object).filter(({ ended }) => ended === undefined);
        const leavesMarker = isVersioned(this.settings) && etag === undefined;
        return open.length > 0 && (leavesMarker || (await this.backend.exists(object)))
          ? [{ key, open }]
          : [];
      }),
    );
    const answer = await send();
    if (!succeeded(answer)) return answer;
    const kept = call.kind === 'delete' ? [] : keptKeysOf(answer);
    for (const { key, open } of affected.flat()) if (!kept.includes(key)) outrank(open);
    return answer;
  }

  /** The response is 204 also for an upload that was completed or aborted in the last hours: minio/minio#2250. */
  async #abort(upload: Upload, send: Send): Promise<S3Answer> {
    const answer = await send();
    if (succeeded(answer)) upload.ended ??= {};
    const isRemembered = upload.ended !== undefined && isOn(this.settings, 'ended-uploads');
    return answer.status === 404 && isRemembered ? { status: 204 } : answer;
  }

  async #complete(call: KnownCall, upload: Upload, send: Send): Promise<S3Answer> {
    const request = call.body.toString();
    const { ended } = upload;
    // The same Complete again gets 200, even with If-None-Match: understudy R12, step 3, and getmoto/moto#9209.
    if (ended?.answer !== undefined && ended.request === request && isOn(this.settings, 'ended-uploads'))
      return ended.answer;
    checkListedChecksums(request, upload);
    const isLate = ended === undefined && upload.isOutranked && isOn(this.settings, 'start-order');
    const answer = await (isLate ? this.#completeLate(call, upload) : send());
    if (!succeeded(answer) || textOf(answer).includes('<Error>')) return answer;
    // The headers are not kept, because a client sets its clock by the Date header.
    upload.ended = { request, answer: { body: textOf(answer) } };
    const uploads = this.#uploadsOf(call);
    outrank(uploads.slice(0, uploads.indexOf(upload)));
    return answer;
  }

  /**
   * An upload ranks by when it began: understudy R12, step 8. If its key was written or deleted since then:
   * - A conditional Complete gets a 409 that only a new upload cures: LocalStack
   *   test_multipart_if_none_match_with_delete.
   * - A plain Complete gets 200 and changes nothing: Guide mpuoverview, boto/boto3#4476 and basho/riak_cs#533. AWS says
   *   that this might happen. Here it always does.
   */
  async #completeLate(call: KnownCall, { id }: Upload): Promise<S3Answer> {
    if ('if-none-match' in call.headers && (await this.backend.exists(call)))
      throw new Refusal(
        412,
        'PreconditionFailed',
        'At least one of the pre-conditions you specified did not hold',
      );
    if (isConditional(call)) throw conflict();
    await this.backend.abort({ bucket: call.bucket, key: call.key, uploadId: id });
    const etags = parseXml(call.body).children.map((part) => childText(part, 'ETag')?.replaceAll('"', ''));
    const etag = `"${hash('md5', Buffer.from(etags.join(''), 'hex'))}-${etags.length}"`;
    return { body: xmlDocument('CompleteMultipartUploadResult', [['ETag', etag]]) };
  }
}

/**
 * An upload that declared no checksum takes any: LocalStack test_complete_multipart_parts_checksum_default. A composite
 * checksum needs one with each part, and a full-object checksum does not: versity/versitygw#1342.
 */
function checkPartChecksum(call: KnownCall, { algorithm, isComposite }: Upload): void {
  const sent = checksumAlgorithmOf(call);
  if (algorithm === undefined || sent === algorithm || (sent === undefined && !isComposite)) return;
  const types = `expected checksum Type: ${algorithm}, actual checksum Type: ${sent ?? 'null'}`;
  throw new Refusal(400, 'InvalidRequest', `Checksum Type mismatch occurred, ${types}`);
}

/** LocalStack test_complete_multipart_parts_checksum_default and test_complete_multipart_parts_checksum_composite. */
function checkListedChecksums(request: string, { algorithm, isComposite }: Upload): void {
  const listsChecksums = request.includes('<Checksum');
  if (listsChecksums && algorithm === undefined) throw new Refusal(400, 'InvalidPart');
  if (!listsChecksums && isComposite)
    throw new Refusal(400, 'InvalidRequest', 'The complete request must include the checksum for each part.');
}

function keptKeysOf(answer: S3Answer): (string | undefined)[] {
  const { children } = parseXml(Buffer.from(textOf(answer)));
  return children.filter(({ name }) => name === 'Error').map((error) => childText(error, 'Key'));
}

function outrank(uploads: readonly Upload[]): void {
  for (const upload of uploads) upload.isOutranked = true;
}

function pathOf({ bucket, key }: ObjectRef): string {
  return `${bucket}/${key}`;
}

function isConditional({ headers }: KnownCall): boolean {
  return 'if-none-match' in headers || 'if-match' in headers;
}

function succeeded({ status = 200 }: S3Answer): boolean {
  return status < 300;
}

function conflict(): Refusal {
  const message =
    'The conditional request cannot succeed due to a conflicting operation against this resource.';
  return new Refusal(409, 'ConditionalRequestConflict', message);
}
