import type { PartRef } from '../app/requests/closed-file-ref.js';
import type { ClosedFileRef } from '../app/task/commit-task.js';
import type { LazyBody } from '../ports/part-body.js';
import type { FileOptions } from './api.js';
import type { FileRequest, Upload } from './connection.js';
import { failure } from './errors.js';
import { defaultPartBytes } from './part-buffers.js';
import type { Session } from './session.js';

/** What a file needs from its task attempt. */
export interface FileOwner {
  openUpload(request: FileRequest): Promise<Upload>;
  setUp(): Promise<{ readonly maxInlineBytes: number }>;
  /** Returns false if the attempt has no capacity left for an inline file of this size. */
  reserveInline(bytes: number): boolean;
}

/** The content of a file that can be read more than once, and in any order. */
export interface LazySource {
  range(start: number, bytes: number): LazyBody;
  onAllInFlight(): void;
  onStored(bytes: number): void;
}

const mebibyte = 1024 * 1024;

/** Turns the bytes of one file into an inline file or into uploaded parts. Calls must not overlap. */
export class FileContent {
  readonly #request: FileRequest;
  readonly #size: number | undefined;
  readonly #parts: Promise<PartRef>[] = [];
  readonly #isReserved: boolean;
  /** The upload is opened when the file outgrows this size, or is closed. */
  readonly #heldBytes: number;
  #upload: Upload | undefined;
  #buffer: Buffer = Buffer.alloc(0);
  #buffered = 0;
  #written = 0;

  constructor(
    private readonly session: Session,
    private readonly owner: FileOwner,
    uri: string,
    { contentType = '', size, partBytes }: FileOptions,
  ) {
    const neededBytes = Math.ceil((size ?? 0) / session.limits.maxParts / mebibyte) * mebibyte;
    this.#request = { uri, contentType, partBytes: partBytes ?? Math.max(defaultPartBytes, neededBytes) };
    this.#size = size;
    this.#isReserved = size !== undefined && owner.reserveInline(size);
    const onePart = Math.min(this.#request.partBytes, defaultPartBytes) - 1;
    const isHeld = session.connection.wantsWholeFiles === true && (size ?? 0) <= onePart;
    this.#heldBytes = Math.max(session.limits.maxInlineBytes, isHeld ? onePart : 0);
  }

  /** Copies the chunk. It waits while too many parts are in flight. */
  async append(chunk: Buffer): Promise<void> {
    this.#written += chunk.length;
    if (this.#written > (this.#size ?? Infinity)) throw this.#wrongSize();
    if (this.#written > this.#heldBytes) await this.#open();
    await this.#fill(chunk);
  }

  /**
   * Uploads the whole file, whose size must be known, without holding its parts in memory. Returns false and
   * reads nothing if the file is smaller than a part, or if the upload needs its parts in memory.
   */
  async sendLazily(source: LazySource): Promise<boolean> {
    const { session } = this;
    const size = this.#size ?? 0;
    if (size < this.#request.partBytes) return false;
    const upload = await this.#open();
    if (!upload.takesLazyParts) return false;
    while (this.#written < size) {
      const body = source.range(this.#written, Math.min(upload.partBytes, size - this.#written));
      const sizeBytes = body.byteLength;
      this.#written += sizeBytes;
      await this.#startPart(upload, async (partNumber, admitted) => {
        const etag = await session.lazyParts.send(sizeBytes, (onRepeat) => {
          session.signal.throwIfAborted();
          admitted();
          return upload.sendPart(partNumber, body, session.signal, onRepeat);
        });
        source.onStored(sizeBytes);
        return { partNumber, etag, sizeBytes };
      });
    }
    source.onAllInFlight();
    await Promise.all(this.#parts);
    return true;
  }

  /** Resolves when the store has all parts. */
  async close(): Promise<ClosedFileRef> {
    if (this.#written !== (this.#size ?? this.#written)) throw this.#wrongSize();
    const fits = this.#upload === undefined && (this.#isReserved || this.owner.reserveInline(this.#written));
    if (fits && this.#written <= (await this.owner.setUp()).maxInlineBytes) {
      const { uri, contentType } = this.#request;
      return { inline: { uri, contentType, content: this.#buffer.subarray(0, this.#buffered) } };
    }
    const upload = this.#upload ?? (await this.#open(this.#buffer.subarray(0, this.#buffered)));
    if (this.#buffered > 0) await this.#sendBuffer(upload);
    return { pending: upload.file, parts: await Promise.all(this.#parts) };
  }

  async #open(whole?: Uint8Array): Promise<Upload> {
    if (this.#upload !== undefined) return this.#upload;
    const upload = await this.owner.openUpload({ ...this.#request, whole });
    this.#upload = upload;
    this.#requireParts(Math.ceil((this.#size ?? 0) / upload.partBytes), upload);
    // The bytes so far were buffered before the part size was known.
    const early = this.#buffer.subarray(0, this.#buffered);
    this.#takeBuffer();
    await this.#fill(early);
    return upload;
  }

  async #fill(chunk: Buffer): Promise<void> {
    const upload = this.#upload;
    const partBytes = upload?.partBytes ?? this.#heldBytes;
    for (let rest = chunk; rest.length > 0;) {
      this.#grow(Math.min(this.#buffered + rest.length, partBytes), partBytes);
      const copied = rest.copy(this.#buffer, this.#buffered);
      this.#buffered += copied;
      rest = rest.subarray(copied);
      if (upload !== undefined && this.#buffered === partBytes) await this.#sendBuffer(upload);
    }
  }

  /** A file of unknown size starts with a small buffer, so that many small files can be open at once. */
  #grow(neededBytes: number, partBytes: number): void {
    if (neededBytes <= this.#buffer.length) return;
    const sentBytes = this.#parts.length * partBytes;
    const expectedBytes = this.#size === undefined ? sentBytes + 2 * neededBytes : this.#size - sentBytes;
    const larger = this.session.buffers.take(Math.min(expectedBytes, partBytes));
    this.#buffer.copy(larger, 0, 0, this.#buffered);
    this.#buffer = larger;
  }

  #sendBuffer(upload: Upload): Promise<void> {
    const { session } = this;
    const sizeBytes = this.#buffered;
    const buffer = this.#takeBuffer();
    return this.#startPart(upload, (partNumber, admitted) =>
      session.buffers.whenAdmitted(sizeBytes, upload, async () => {
        admitted();
        const body = buffer.subarray(0, sizeBytes);
        const etag = await session.call(() => upload.sendPart(partNumber, body, session.signal));
        session.buffers.giveBack(buffer);
        return { partNumber, etag, sizeBytes };
      }),
    );
  }

  /** Resolves when the part is in flight, not when it is stored. */
  async #startPart(
    upload: Upload,
    send: (partNumber: number, admitted: () => void) => Promise<PartRef>,
  ): Promise<void> {
    const { session } = this;
    const partNumber = this.#parts.length + 1;
    this.#requireParts(partNumber, upload);
    await new Promise<void>((admitted) => {
      // If the session has failed, the part may end without a try.
      this.#parts.push(session.track(send(partNumber, admitted).finally(admitted)));
    });
    session.signal.throwIfAborted();
  }

  #takeBuffer(): Buffer {
    const buffer = this.#buffer;
    this.#buffer = Buffer.alloc(0);
    this.#buffered = 0;
    return buffer;
  }

  #requireParts(count: number, { partBytes }: Upload): void {
    const { maxParts } = this.session.limits;
    if (count <= maxParts) return;
    throw failure(
      'LIMIT_EXCEEDED',
      `${this.#request.uri} is larger than ${maxParts} parts of ${partBytes} bytes: pass size or partBytes when you open it. Parts over 64 MiB need a daemon, and S3, OSS or Cloud Storage`,
    );
  }

  #wrongSize(): Error {
    return failure(
      'INCOMPLETE_FILE',
      `${this.#request.uri} was opened with a size of ${this.#size ?? 0} bytes, but ${this.#written} bytes were written`,
    );
  }
}
