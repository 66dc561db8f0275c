import type { Clock } from '../../ports/clock.js';

/** Less than a millisecond of work. */
const perTurn = 4;
/** For so long after a call, since more may come, there are rests between turns. */
const givesWayMs = 100;
/** Of work without a request in between. */
const longestMs = 0.5;
/** Shorter ones are saved up: a thread that is woken for every few requests takes a quarter more CPU time for them. */
const shortestRestMs = 10;
/** What a small call takes until its answer has left, which is several turns. */
const roomMs = 3;
/** So much of a rest that was too long is taken off the next one: a call's room, and a step of the timers. */
const madeUpMs = roomMs + 1;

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
  #arrivedMs = -Infinity;
  #calledMs = -Infinity;
  #restsUntilMs = -Infinity;

  /** @param rateBesideCalls requests a second while it gives way. */
  constructor(
    private readonly clock: Clock,
    private readonly rateBesideCalls = Infinity,
  ) {}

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

  /** A call has arrived. While commits give way, they take a rest now instead of later: their rate stays. */
  makeRoom(): void {
    this.#arrivedMs = this.clock.monotonicMs();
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
    this.clock.after(givesWay ? this.#nextRestMs(this.#usedMs) : 0, () => this.#beginTurn());
  }

  #nextRestMs(nowMs: number): number {
    const turnMs = (1_000 * perTurn) / this.rateBesideCalls;
    this.#restsUntilMs = Math.max(this.#restsUntilMs, nowMs - madeUpMs) + turnMs;
    const restMs = Math.floor(this.#restsUntilMs - nowMs);
    return restMs < shortestRestMs ? 0 : restMs;
  }

  #beginTurn(): void {
    const roomEndsMs = Math.min(this.#arrivedMs, this.#restsUntilMs) + roomMs;
    const restMs = Math.round(roomEndsMs - this.clock.monotonicMs());
    if (restMs > 0) {
      this.clock.after(restMs, () => this.#beginTurn());
      return;
    }
    this.#isTurnAwaited = false;
    this.#workedThisTurnMs = 0;
    const next = this.#waiting.splice(0, perTurn);
    this.#begunThisTurn = next.length;
    if (next.length > 0) this.#awaitNextTurn();
    for (const begin of next) begin();
    this.#work.shift()?.();
  }
}
