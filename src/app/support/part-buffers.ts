/** As many as fit in the memory budget at the default part size. */
const maxKept = 16;

/**
 * Reuses the buffers of streamed parts. A new buffer for each part costs a page fault every 4 KiB, and only a
 * full garbage collection frees it. The references are weak, so a daemon that stops streaming can free the
 * memory.
 */
export class PartBuffers {
  readonly #free: WeakRef<Uint8Array>[] = [];
  /** The number of bytes in all parts so far. */
  totalBytes = 0;

  /**
   * Calls `work` with a buffer of exactly `bytes` bytes. The buffer may still hold an earlier part, so `work`
   * must overwrite all of it. If `work` fails, the buffer is not reused.
   *
   * A store request that timed out may still read the buffer after its retry has succeeded. That is harmless.
   * An HTTP request has lost its connection and carries a checksum, and a disk never publishes what such a
   * request wrote.
   */
  async use<T>(bytes: number, work: (buffer: Uint8Array) => Promise<T>): Promise<T> {
    this.totalBytes += bytes;
    const index = this.#free.findLastIndex((kept) => kept.deref()?.length === bytes);
    const reused = index < 0 ? undefined : this.#free.splice(index, 1)[0]?.deref();
    const buffer = reused ?? Buffer.allocUnsafe(bytes);
    const result = await work(buffer);
    if (this.#free.push(new WeakRef(buffer)) > maxKept) this.#free.shift();
    return result;
  }
}
