import { promisify } from 'node:util';
import { deflateRaw, inflateRaw } from 'node:zlib';
import { compareUtf8, sortUtf8 } from '../../core/utf8.js';

const pack = promisify(deflateRaw);
const unpack = promisify(inflateRaw);

/** Sorted at a time, which takes 2 to 3 ms. */
const defaultRunLength = 4_096;
/** Most jobs have no more, and packing would take longer than a request. */
const maxPlainRuns = 3;
/** Of a run, unpacked at a time. */
const blockLength = 256;

/**
 * Keys of one bucket in the order of its listings, of a job of any size: what doesn't fit a few runs is packed, to some 15
 * bytes a key, and merged when it is read.
 */
export class SortedKeys {
  #open: string[] = [];
  readonly #plainRuns: (readonly string[])[] = [];
  readonly #runs: Promise<readonly Buffer[]>[] = [];
  #size = 0;
  #commonPrefix: string | undefined;

  constructor(private readonly runLength = defaultRunLength) {}

  get size(): number {
    return this.#size;
  }

  /** Of all keys; '' where there are none. */
  get commonPrefix(): string {
    return this.#commonPrefix ?? '';
  }

  add(key: string): void {
    this.#commonPrefix = commonPrefixOf(this.#commonPrefix ?? key, key);
    this.#open.push(key);
    this.#size++;
    if (this.#open.length < this.runLength) return;
    const sorted = sortUtf8(this.#open);
    this.#open = [];
    if (this.#plainRuns.length < maxPlainRuns) {
      this.#plainRuns.push(sorted);
      return;
    }
    const run = packed(sorted);
    run.catch(() => undefined);
    this.#runs.push(run);
  }

  /** Until what was added is packed. Whoever adds many keys at once waits for it, or all of them are packed at once. */
  async settled(): Promise<void> {
    await this.#runs.at(-1);
  }

  /** All keys in order, as often as they are asked for once none is added any more. */
  async *blocks(): AsyncGenerator<readonly string[]> {
    const runs = [
      ...[...this.#plainRuns, sortUtf8(this.#open)].map((keys) => new Run([], keys)),
      ...(await Promise.all(this.#runs)).map((run) => new Run(run)),
    ];
    for (;;) {
      await Promise.all(runs.map((run) => run.fill()));
      // Up to there every run is unpacked.
      const ends = runs.map(({ last }) => last).filter((last) => last !== undefined);
      const [first] = ends;
      if (first === undefined) return;
      const end = ends.reduce((least, last) => (compareUtf8(last, least) < 0 ? last : least), first);
      yield sortUtf8(runs.flatMap((run) => run.takeUpTo(end)));
    }
  }
}

/** A sorted run that is read from its start. */
class Run {
  #next = 0;
  #taken = 0;

  constructor(
    private readonly packed: readonly Buffer[],
    private block: readonly string[] = [],
  ) {}

  /** Unpacks the next block where this one is used up. */
  async fill(): Promise<void> {
    const next = this.packed[this.#next];
    if (this.#taken < this.block.length || next === undefined) return;
    this.#next++;
    this.#taken = 0;
    this.block = JSON.parse((await unpack(next)).toString('utf8')) as string[];
  }

  /** Of the block; `undefined` once all is taken. */
  get last(): string | undefined {
    return this.#taken < this.block.length ? this.block.at(-1) : undefined;
  }

  takeUpTo(end: string): readonly string[] {
    const from = this.#taken;
    for (let key = this.block[from]; key !== undefined && compareUtf8(key, end) <= 0;)
      key = this.block[++this.#taken];
    return this.block.slice(from, this.#taken);
  }
}

async function packed(keys: readonly string[]): Promise<readonly Buffer[]> {
  const blocks: Buffer[] = [];
  // One after the other, since each takes 256 KiB meanwhile; copied, since zlib answers with a view of 16 KiB.
  for (let start = 0; start < keys.length; start += blockLength) {
    const block = JSON.stringify(keys.slice(start, start + blockLength));
    blocks.push(Buffer.from(await pack(block, { level: 1 })));
  }
  return blocks;
}

function commonPrefixOf(a: string, b: string): string {
  if (b.startsWith(a)) return a;
  let length = 0;
  while (length < a.length && a[length] === b[length]) length++;
  // Not within a surrogate pair, which has no UTF-8 of its own.
  if (length > 0 && /[\ud800-\udbff]/.test(a[length - 1] ?? '')) length--;
  return a.slice(0, length);
}
