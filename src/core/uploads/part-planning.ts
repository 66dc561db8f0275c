export interface PartLimits {
  readonly minPartBytes: number;
  readonly maxPartBytes: number;
  readonly maxParts: number;
  readonly maxObjectBytes: number;
  readonly equalParts: boolean;
  readonly dearSignatures?: true;
}

export const defaultFirstPartBytes = 8 * 1024 * 1024;
const runLengths = [1_000, 500, 250, 100, 50, 20, 10, 1];

/** The sizes of a file's parts, as multiples of the first size. */
interface Growth {
  /** The multiples of the first parts. The last entry also applies to the parts that follow. */
  readonly start: readonly number[];
  /** The size doubles after every run of this many parts. */
  readonly runLength: number;
}

/** A client that sends one part at a time waits a round trip for each, so its parts soon become large. */
const serialStart = [1, 2, 4, 8];
const largestSerialMultiple = 8;

/**
 * A store limits the rate of each request, so a fast client needs many parts in flight in little memory. A
 * small part also frees its memory sooner, for a writer that waits with the rest of a Parquet row group.
 */
const parallelStart = [1];
/** IAM's quota of 1,000 signatures per second would limit a project to 8 GiB/s with the smallest parts. */
const dearlySignedStart = [1, 2, 4];
/** With shorter runs, files of a few GiB would get larger parts than those of a serial client. */
const parallelRunLengths = [1_000, 500, 300];

/**
 * Chooses part sizes for a file whose final length is unknown.
 *
 * After the first parts, the size doubles once per run of parts, so that the store's part limit is enough for
 * terabytes. (In HADOOP-16900, a file with more than 10,000 parts was silently truncated.)
 *
 * If the store requires equal parts, every part has eight times the first size: by default 64 MiB, which
 * allows 625 GiB in 10,000 parts. If the client asks for a size, every part has that size.
 */
export class PartPlan {
  /** True if the parts are sized for a client that uploads several of them at once. */
  readonly isParallel: boolean;
  readonly #first: number;
  readonly #growth: Growth;

  /** @param sendsInParallel applies only if neither the client nor the configuration has chosen a size. */
  constructor(
    readonly limits: PartLimits,
    firstPartBytes = defaultFirstPartBytes,
    askedPartBytes = 0,
    sendsInParallel = false,
  ) {
    const isAsked = askedPartBytes > 0;
    const areEqual = isAsked || limits.equalParts;
    const ownBytes = areEqual ? firstPartBytes * largestSerialMultiple : firstPartBytes;
    this.#first = clamp(isAsked ? askedPartBytes : ownBytes, limits.minPartBytes, limits.maxPartBytes);
    const serial = areEqual ? { start: [1], runLength: limits.maxParts } : this.#serialGrowth();
    const mayBeParallel = sendsInParallel && !areEqual && firstPartBytes === defaultFirstPartBytes;
    const parallel = mayBeParallel ? this.#parallelGrowth(serial) : undefined;
    this.isParallel = parallel !== undefined;
    this.#growth = parallel ?? serial;
  }

  /** The size in bytes of part `partNumber`, counted from 1. The last part of a file may be smaller. */
  sizeOf(partNumber: number): number {
    return this.#size(partNumber, this.#growth);
  }

  #serialGrowth(): Growth {
    const { maxObjectBytes, maxParts, maxPartBytes } = this.limits;
    // On OSS, the largest object consists only of the largest parts. A plan that aimed at that size
    // would make clients buffer gigabytes for an ordinary file.
    const wantedBytes = Math.min(maxObjectBytes, (maxParts * maxPartBytes) / 2);
    return this.#slowestGrowth(serialStart, runLengths, wantedBytes) ?? { start: serialStart, runLength: 1 };
  }

  /** Smaller parts must not reduce the largest file, so their runs may have to be shorter. */
  #parallelGrowth(serial: Growth): Growth | undefined {
    const wantedBytes = Math.min(this.limits.maxObjectBytes, this.#maxFileBytes(serial));
    const start = this.limits.dearSignatures === true ? dearlySignedStart : parallelStart;
    return this.#slowestGrowth(start, parallelRunLengths, wantedBytes);
  }

  #slowestGrowth(start: Growth['start'], lengths: readonly number[], fileBytes: number): Growth | undefined {
    return lengths
      .map((runLength) => ({ start, runLength }))
      .find((growth) => this.#maxFileBytes(growth) >= fileBytes);
  }

  #size(partNumber: number, { start, runLength }: Growth): number {
    const multiple = start[Math.min(partNumber, start.length) - 1] ?? 1;
    const run = Math.floor((partNumber - 1) / runLength);
    return Math.min(this.#first * multiple * 2 ** Math.min(run, 40), this.limits.maxPartBytes);
  }

  #maxFileBytes(growth: Growth): number {
    const { maxParts } = this.limits;
    let bytes = 0;
    for (let before = 0; before < maxParts; before += growth.runLength) {
      const end = Math.min(before + growth.runLength, maxParts);
      // The first parts differ in size, so add them one by one.
      let part = before;
      while (part < Math.min(end, growth.start.length)) bytes += this.#size(++part, growth);
      if (part < end) bytes += (end - part) * this.#size(end, growth);
    }
    return bytes;
  }
}

function clamp(value: number, low: number, high: number): number {
  return Math.min(Math.max(value, low), high);
}
