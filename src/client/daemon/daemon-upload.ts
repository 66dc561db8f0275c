import { crc32 } from 'node:zlib';
import type { LeanTransport } from '../../adapters/http/lean-transport.js';
import { hashPart } from '../../adapters/system/hash-threads.js';
import { crc32Bytes, type ChecksumAlgorithm } from '../../core/uploads/part-checksum.js';
import { canonicalScheme, schemeOf } from '../../core/uri.js';
import { crc32Of, inMemory, type PartBody } from '../../ports/part-body.js';
import { decodeAlgorithm, encodeAlgorithm } from '../../rpc/checksums.js';
import type { PartChecksum } from '../../rpc/generated/commitbridge/v1/PartChecksum.js';
import type { PendingFile__Output } from '../../rpc/generated/commitbridge/v1/PendingFile.js';
import type { SignedPart__Output } from '../../rpc/generated/commitbridge/v1/SignedPart.js';
import type { UploadPartHeader } from '../../rpc/generated/commitbridge/v1/UploadPartHeader.js';
import type { UploadPartRequest } from '../../rpc/generated/commitbridge/v1/UploadPartRequest.js';
import type { FileRequest, TaskRef, Upload } from '../connection.js';
import { failure } from '../errors.js';
import { longTimeoutMs, type Channels } from './channels.js';
import { putPart } from './put-part.js';
import { uploadService, wireTask } from './wire.js';

const messageBytes = 256 * 1024;
/** A 403 may mean that the signature has expired. After this many tries it means that access is denied. */
const triesOfSignatures = 6;

/** An upload that a daemon has opened. Its parts go to signed URLs, or through the daemon. */
export class DaemonUpload implements Upload {
  readonly partBytes: number;
  readonly isThroughDaemon: boolean;
  readonly takesLazyParts: boolean;
  readonly #refusals = new Map<number, number>();
  /** OpenFile signs the first part, which saves a call for most files. */
  #first: SignedPart__Output | undefined;

  private constructor(
    private readonly channels: Channels,
    private readonly http: LeanTransport,
    private readonly task: TaskRef,
    readonly file: PendingFile__Output,
    first: SignedPart__Output,
    wholeBytes: number,
  ) {
    this.partBytes = Number(first.sizeBytes);
    this.isThroughDaemon = file.streamed;
    this.takesLazyParts = !file.streamed;
    // The checksum of the whole file is that of part 1 only if the file fits into that part.
    if (first.url !== '' && wholeBytes <= this.partBytes) this.#first = first;
  }

  static async open(
    channels: Channels,
    http: LeanTransport,
    task: TaskRef,
    { whole, ...request }: FileRequest,
    algorithm: ChecksumAlgorithm | undefined,
  ): Promise<Upload> {
    // Cloud Storage and OSS only report a CRC32C or CRC-64 of a signed part, and Node has no native code for
    // either. Their parts go through the daemon, which verifies a CRC-32 and sends Content-MD5.
    const isS3 = canonicalScheme(schemeOf(request.uri)) === 's3';
    const { file, signedParts } = await channels.call(uploadService.OpenFile, [
      {
        ...wireTask(task),
        ...request,
        partsToSign: 1,
        sendsChecksums: true,
        firstPartChecksums: await checksumsOf(algorithm, whole),
        dataPlanes: isS3 ? ['DATA_PLANE_DIRECT', 'DATA_PLANE_STREAM'] : ['DATA_PLANE_STREAM'],
      },
    ]);
    return new DaemonUpload(
      channels,
      http,
      task,
      required(file),
      required(signedParts[0]),
      whole?.length ?? 0,
    );
  }

  async sendPart(partNumber: number, body: PartBody, signal: AbortSignal): Promise<string> {
    if (this.isThroughDaemon) return this.#sendThroughDaemon(partNumber, inMemory(body), signal);
    const maySignAgain = (): boolean => {
      const refusals = (this.#refusals.get(partNumber) ?? 0) + 1;
      this.#refusals.set(partNumber, refusals);
      return refusals < triesOfSignatures;
    };
    const what = `part ${partNumber} of ${this.file.uri}`;
    const signed = await this.#sign(partNumber, body);
    return putPart(this.http, what, signed, body, { signal, maySignAgain });
  }

  /** Each try gets a new signature. */
  async #sign(partNumber: number, body: PartBody): Promise<SignedPart__Output> {
    const first = this.#first;
    if (first?.partNumber === partNumber) {
      this.#first = undefined;
      return first;
    }
    const request = {
      ...wireTask(this.task),
      file: this.file,
      firstPartNumber: partNumber,
      count: 1,
      checksums: await checksumsOf(decodeAlgorithm(this.file.partChecksum), body),
    };
    return required((await this.channels.call(uploadService.SignParts, [request])).signedParts[0]);
  }

  async #sendThroughDaemon(partNumber: number, body: Uint8Array, signal: AbortSignal): Promise<string> {
    const header = {
      ...wireTask(this.task),
      file: this.file,
      partNumber,
      sizeBytes: body.length,
      crc32: crc32(body),
    };
    const { part } = await this.channels.call(
      uploadService.UploadPart,
      partMessages(header, body),
      longTimeoutMs,
      signal,
    );
    return required(part).etag;
  }
}

async function checksumsOf(
  algorithm: ChecksumAlgorithm | undefined,
  body: PartBody | undefined,
): Promise<PartChecksum[]> {
  if (algorithm === undefined || body === undefined) return [];
  const value = algorithm === 'md5' ? await hashPart('md5', body) : crc32Bytes(await crc32Of(body));
  return [{ algorithm: encodeAlgorithm(algorithm), value }];
}

function* partMessages(header: UploadPartHeader, body: Uint8Array): Generator<UploadPartRequest> {
  yield { header };
  for (let start = 0; start < body.length; start += messageBytes)
    yield { data: body.subarray(start, start + messageBytes) };
}

function required<T>(field: T | null | undefined): T {
  if (field === null || field === undefined)
    throw failure('INTERNAL', "the daemon's response lacks a required field");
  return field;
}
