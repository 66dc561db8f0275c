import { Semaphore } from '../app/support/semaphore.js';
import type { Upload } from './connection.js';

export const defaultPartBytes = 8 * 1024 * 1024;
export const bytesInFlight = 8 * defaultPartBytes;
export const partsInFlight = 128;

/** The memory for the parts of all files of a job or task attempt. */
export class PartBuffers {
  readonly #budget = new Semaphore(bytesInFlight);
  readonly #spare: Buffer[] = [];

  /** The result may contain old bytes. */
  take(bytes: number): Buffer {
    const index = this.#spare.findIndex(({ length }) => length === bytes);
    return (index < 0 ? undefined : this.#spare.splice(index, 1)[0]) ?? Buffer.allocUnsafe(bytes);
  }

  /** Reuse keeps memory flat. The garbage collector would let tens of megabytes of sent parts pile up. */
  giveBack(buffer: Buffer): void {
    if (buffer.length < defaultPartBytes) return;
    this.#spare.push(buffer);
    if (this.#spare.length * buffer.length > bytesInFlight) this.#spare.shift();
  }

  /** Runs `send` when few enough bytes are in flight. Two parts may always be, however large they are. */
  whenAdmitted<T>(
    bytes: number,
    { isThroughDaemon = false }: Pick<Upload, 'isThroughDaemon'>,
    send: () => Promise<T>,
  ): Promise<T> {
    // A daemon has one budget for the parts of all its clients, so this client takes less.
    const weight = Math.max(bytes, bytesInFlight / partsInFlight) * (isThroughDaemon ? 2 : 1);
    return this.#budget.run(Math.min(weight, bytesInFlight / 2), send);
  }
}
