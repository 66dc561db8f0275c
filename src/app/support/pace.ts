import type { Clock } from '../../ports/clock.js';

/** Less than a millisecond of work. */
const perTurn = 4;
/** For so long after a call, since more may come, turns have a rest between them. */
const givesWayMs = 100;
/** Of work without a request in between. */
const longestMs = 0.5;
/** With it a commit sends some 3,000 requests a second, about what S3 takes for a prefix, and leaves the cores to calls. */
const restMs = 1;

/**
 * Spreads what a commit could do all at once over turns of the event loop, a little in each. Otherwise answers that come
 * in a bunch send the next requests in a bunch, which come back as one, and everybody else's calls wait behind it.
 */
export class Pace {
  readonly #waiting: (() => void)[] = [];
  readonly #work: (() => void)[] = [];
  #begunThisTurn = 0;
  #workedThisTurnMs = 0;
  #isTurnAwaited = false;
  #usedMs = -Infinity;
  #calledMs = -Infinity;

  constructor(private readonly clock: Clock) {}

  /** Resolves when the caller may send its request, in the order of the calls. */
  turn(): Promise<void> {
    this.#awaitNextTurn();
    if (this.#begunThisTurn >= perTurn) return new Promise((resolve) => this.#waiting.push(resolve));
    this.#begunThisTurn++;
    return Promise.resolve();
  }

  /** Does a piece of work, as the decoding of a record, in a turn that has time left. */
  async run<T>(work: () => T): Promise<T> {
    if (!this.#hasTime) await new Promise<void>((resolve) => this.#work.push(resolve));
    const beganMs = this.clock.monotonicMs();
    try {
      return work();
    } finally {
      this.#workedThisTurnMs += this.clock.monotonicMs() - beganMs;
      if (this.#workedThisTurnMs > 0) this.#awaitNextTurn();
      if (this.#hasTime) this.#work.shift()?.();
    }
  }

  /** A call was answered. Beside a commit that is a sign of more to come; a job's last one before its commit isn't. */
  giveWay(): void {
    const nowMs = this.clock.monotonicMs();
    if (nowMs - this.#usedMs < givesWayMs) this.#calledMs = nowMs;
  }

  get #hasTime(): boolean {
    return this.#workedThisTurnMs < longestMs;
  }

  #awaitNextTurn(): void {
    if (this.#isTurnAwaited) return;
    this.#isTurnAwaited = true;
    this.#usedMs = this.clock.monotonicMs();
    const givesWay = this.#usedMs - this.#calledMs < givesWayMs;
    this.clock.after(givesWay ? restMs : 0, () => this.#beginTurn());
  }

  #beginTurn(): void {
    this.#isTurnAwaited = false;
    this.#workedThisTurnMs = 0;
    const next = this.#waiting.splice(0, perTurn);
    this.#begunThisTurn = next.length;
    if (next.length > 0) this.#awaitNextTurn();
    for (const begin of next) begin();
    this.#work.shift()?.();
  }
}
