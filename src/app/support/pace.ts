import type { Clock } from '../../ports/clock.js';

/** Less than a millisecond of work. */
const perTurn = 4;
/** For so long after a call, since more may come, a turn has one request. */
const givesWayMs = 100;
/** Of work without a request in between. */
const longestMs = 0.5;
/** For a call's answer to leave, which takes several turns. */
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
  #mustRest = false;
  #calledMs = -Infinity;
  #allowed = perTurn;

  constructor(private readonly clock: Clock) {}

  /** Resolves when the caller may send its request, in the order of the calls. */
  turn(): Promise<void> {
    this.#awaitNextTurn();
    if (this.#begunThisTurn >= this.#allowed) return new Promise((resolve) => this.#waiting.push(resolve));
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

  /** A call's answer is ready: the next turn comes after a rest. It does come, however many ask. */
  giveWay(): void {
    this.#calledMs = this.clock.monotonicMs();
    this.#mustRest = this.#isTurnAwaited;
  }

  get #hasTime(): boolean {
    return this.#workedThisTurnMs < longestMs;
  }

  #awaitNextTurn(): void {
    if (this.#isTurnAwaited) return;
    this.#isTurnAwaited = true;
    this.clock.after(0, () => {
      if (this.#mustRest) this.clock.after(restMs, () => this.#beginTurn());
      else this.#beginTurn();
    });
  }

  #beginTurn(): void {
    // After a rest a whole turn, or a commit would starve where each turn has calls.
    const isShort = !this.#mustRest && this.clock.monotonicMs() - this.#calledMs < givesWayMs;
    this.#allowed = isShort ? 1 : perTurn;
    this.#isTurnAwaited = this.#mustRest = false;
    this.#workedThisTurnMs = 0;
    const next = this.#waiting.splice(0, this.#allowed);
    this.#begunThisTurn = next.length;
    if (next.length > 0) this.#awaitNextTurn();
    for (const begin of next) begin();
    this.#work.shift()?.();
  }
}
