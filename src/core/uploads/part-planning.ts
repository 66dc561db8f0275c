export interface PartLimits {
  readonly minPartBytes: number;
  readonly maxPartBytes: number;
  readonly maxParts: number;
  readonly maxObjectBytes: number;
  readonly equalParts: boolean;
}

export const defaultFirstPartBytes = 8 * 1024 * 1024;
const runLengths = [1_000, 500, 250, 100, 50, 20, 10, 1];

/**
 * The part size grows eightfold over the first parts. Stores charge per request, and a 256 MiB file then
 * needs 7 parts instead of 32.
 */
const initialDoublings = 3;

/**
 * Chooses part sizes for a file whose final length is unknown.
 *
 * The first part is small, and each of the next three doubles in size. After that, the size doubles once per
 * run of parts, so that the store's part limit is enough for terabytes. (In HADOOP-16900, a file
 * with more than 10,000 parts was silently truncated.)
 *
 * If the store requires equal parts, every part has eight times the first size: by default 64 MiB, which
 * allows 625 GiB in 10,000 parts. If the client asks for a size, every part has that size.
 */
export class PartPlan {
  readonly #first: number;
  readonly #initialDoublings: number;
  readonly #runLength: number;

  constructor(
    readonly limits: PartLimits,
    firstPartBytes = defaultFirstPartBytes,
    askedPartBytes = 0,
  ) {
    const isAsked = askedPartBytes > 0;
    const areEqual = isAsked || limits.equalParts;
    const ownBytes = areEqual ? firstPartBytes * 2 ** initialDoublings : firstPartBytes;
    const startBytes = isAsked ? askedPartBytes : ownBytes;
    this.#first = clamp(startBytes, limits.minPartBytes, limits.maxPartBytes);
    this.#initialDoublings = areEqual ? 0 : initialDoublings;
    // On OSS, the largest object consists only of the largest parts. A plan that aimed at that size
    // would make clients buffer gigabytes for an ordinary file.
    const wantedBytes = Math.min(limits.maxObjectBytes, (limits.maxParts * limits.maxPartBytes) / 2);
    this.#runLength = areEqual
      ? limits.maxParts
      : (runLengths.find((length) => this.#maxFileBytes(length) >= wantedBytes) ?? 1);
  }

  /** The size in bytes of part `partNumber`, counted from 1. The last part of a file may be smaller. */
  sizeOf(partNumber: number): number {
    return this.#size(partNumber, this.#runLength);
  }

  #size(partNumber: number, runLength: number): number {
    const doublings = Math.min(partNumber - 1, this.#initialDoublings);
    const run = Math.floor((partNumber - 1) / runLength);
    return Math.min(this.#first * 2 ** Math.min(doublings + run, 40), this.limits.maxPartBytes);
  }

  #maxFileBytes(runLength: number): number {
    const { maxParts } = this.limits;
    let bytes = 0;
    for (let start = 0; start < maxParts; start += runLength) {
      const end = Math.min(start + runLength, maxParts);
      // The first parts all differ in size, so add them one by one.
      let part = start;
      while (part < Math.min(end, this.#initialDoublings)) bytes += this.#size(++part, runLength);
      if (part < end) bytes += (end - part) * this.#size(end, runLength);
    }
    return bytes;
  }
}

function clamp(value: number, low: number, high: number): number {
  return Math.min(Math.max(value, low), high);
}
