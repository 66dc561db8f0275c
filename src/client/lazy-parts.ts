import { defaultPartBytes, type PartBuffers } from './part-buffers.js';
import { isTransient } from './retry.js';

/** On a fast link, a lazy part takes only this share of the budget for parts in flight, so that 32 fit. */
const lightBytes = defaultPartBytes / 4;
/** A link counts as fast if a part has reached this rate, in spite of the other parts in flight. */
const fastBytesPerMs = 2_000;

type Send = () => Promise<string>;
/** The engine retries a part a few times before it fails, and reports each retry. */
type SendOnce = (onRepeat: () => void) => Promise<string>;

/**
 * Decides how many parts are in flight if their bytes stay on disk. Memory sets no limit for them, but each
 * further part makes the others wait longer on a slow link or a throttling store. So they count like parts
 * in memory, unless the last part was fast and no part is being retried.
 */
export class LazyParts {
  #isLinkFast = false;
  /** The parts that have failed, and have not ended yet. */
  readonly #retried = new Set<SendOnce>();

  constructor(
    private readonly buffers: PartBuffers,
    private readonly withRetries: (send: Send) => Promise<string>,
  ) {}

  /** Returns the part's ETag. `sendOnce` is first called when the part is admitted. */
  async send(bytes: number, sendOnce: SendOnce): Promise<string> {
    const watched: Send = async () => {
      const startMs = performance.now();
      try {
        const etag = await sendOnce(() => void this.#retried.add(sendOnce));
        // The time of a short last part says little about the link.
        if (bytes >= defaultPartBytes)
          this.#isLinkFast = bytes >= (performance.now() - startMs) * fastBytesPerMs;
        return etag;
      } catch (error) {
        this.#retried.add(sendOnce);
        throw error;
      }
    };
    try {
      if (this.#isLinkFast && this.#retried.size === 0) {
        try {
          return await this.buffers.whenAdmitted(Math.min(bytes, lightBytes), {}, watched);
        } catch (error) {
          // The part queues again at its full weight, and its retry window starts only then.
          if (!isTransient(error)) throw error;
        }
      }
      return await this.buffers.whenAdmitted(bytes, {}, () => this.withRetries(watched));
    } finally {
      this.#retried.delete(sendOnce);
    }
  }
}
