import { appliesTo, isRead, killingModes, livingModes, type Asked, type Fault } from './faults.js';
import { choicesOf, smallestChoices } from './choices.js';
import { chosenHistory, modelPlan, modelScenario } from './histories.js';
import { onStore } from './scenarios/stores.js';
import { recoveries, Stage, type Recovery, type RunPlan, type RunResult, type Scenario } from './stage.js';
import { formatReplay } from './replay.js';

/** How many combinations of fault modes, recoveries and seeds are run. Every request is always covered. */
export type Extent = 'quick' | 'normal' | 'all';

type KillingMode = (typeof killingModes)[number];
type LivingMode = (typeof livingModes)[number];

export interface Unit {
  readonly scenario: string;
  /** This unit covers the requests whose number is `part` modulo `parts`. */
  readonly part: number;
  readonly parts: number;
}

export interface Violation {
  readonly replay: string;
  readonly triggered: readonly string[];
  readonly violations: readonly string[];
}

export interface UnitResult extends Unit {
  readonly requests: number;
  readonly runs: number;
  readonly orphans: number;
  readonly violations: number;
  /** The first few violations. */
  readonly examples: readonly Violation[];
}

/** How many further requests pass before a dead daemon's request takes effect. `undefined` means after all of them. */
const allDelays = [1, 3, 10, undefined] as const;
const delaysOf: Readonly<Record<Extent, (turn: number) => readonly (number | undefined)[]>> = {
  quick: (turn) => [allDelays[turn % allDelays.length]],
  normal: (turn) => [allDelays[turn % allDelays.length], allDelays[(turn + 2) % allDelays.length]],
  all: () => allDelays,
};
/**
 * `quick` injects only one of these modes per request. It always injects `paused`, which lets other daemons overtake.
 */
const troubles: readonly LivingMode[] = ['outage', 'expired', 'slow'];
const maxExamples = 5;

/**
 * Returns the deaths that leave distinct store states. A death before a request equals a death after the request that
 * directly precedes it. A death after a read equals a death before that read.
 */
function deathsThatDiffer(asked: Asked | undefined): readonly KillingMode[] {
  return killingModes.filter((mode) =>
    mode === 'before' ? asked?.follows !== true : asked === undefined || !isRead(asked.kind),
  );
}

/** Runs one part of a scenario's enumeration. */
export class Enumeration {
  private runs = 0;
  private orphans = 0;
  private violations = 0;
  private readonly examples: Violation[] = [];

  constructor(
    private readonly scenario: Scenario,
    private readonly unit: Unit,
    private readonly extent: Extent,
    private readonly seeds: number,
    /** Whether to stop at the first violation. */
    private readonly stopsEarly: boolean,
    /** Faults are injected at one in this many requests. */
    private readonly stride = 1,
  ) {}

  /**
   * A per-scenario offset for the rotation. Scenarios start with the same requests, so what `quick` skips in one, it
   * runs in another.
   */
  private get firstTurn(): number {
    return this.scenario.name.length;
  }

  async run(): Promise<UnitResult> {
    let requests = 0;
    for (let seed = 1; seed <= this.seeds && !this.isOver; seed++) {
      const base = await this.try({ seed, faults: [], recovery: 'clients', retries: true });
      const bare = await this.try({ seed, faults: [], recovery: 'clients', retries: false });
      if (seed === 1) requests = base.requests;
      // The number of requests can differ with and without store retries, so cover the longer run.
      const last = Math.max(base.requests, bare.requests);
      for (let request = 1; request <= last && !this.isOver; request++) {
        if ((Math.floor(request / this.unit.parts) + this.firstTurn + seed) % this.stride !== 0) continue;
        if (request % this.unit.parts === this.unit.part) await this.failAt(seed, request, base);
      }
    }
    return {
      ...this.unit,
      requests,
      runs: this.runs,
      orphans: this.orphans,
      violations: this.violations,
      examples: this.examples,
    };
  }

  private get isOver(): boolean {
    return this.stopsEarly && this.violations > 0;
  }

  private async failAt(seed: number, request: number, base: RunResult): Promise<void> {
    const asked = base.asked[request - 1];
    const kind = asked?.kind;
    const { extent } = this;
    const deaths = extent === 'quick' ? deathsThatDiffer(asked) : killingModes;
    // Further seeds only reorder a few requests, so they run fewer combinations.
    const isReduced =
      seed > 1 && (extent === 'quick' || (extent === 'normal' && this.scenario.isRace !== true));
    for (const [index, mode] of killingModes.entries()) {
      if (!deaths.includes(mode) || (isReduced && mode === 'late')) continue;
      for (const [position, recovery] of recoveries.entries()) {
        if (isReduced && recovery !== 'clients') continue;
        const turn = request + index + position + (extent === 'quick' ? this.firstTurn : seed);
        // `quick` runs two of the four recoveries at this request, and the other two at the next.
        if (extent === 'quick' && !isReduced && turn % 2 === 1) continue;
        const delays = mode === 'late' ? delaysOf[extent](request + position) : [undefined];
        for (const [nth, delayRequests] of delays.entries()) {
          const fault = { request, mode, ...(delayRequests === undefined ? {} : { delayRequests }) };
          const isRetried = (extent === 'quick' ? turn >> 1 : turn) % 2 === 0;
          for (const retries of extent === 'all' ? [true, false] : [isRetried]) {
            const result = await this.try({ seed, faults: [fault], recovery, retries });
            const isNext = this.scenario.isSmall === true && seed === 1 && (nth === 0 || extent === 'all');
            if (isNext) await this.failAgain(fault, deaths, { recovery, retries }, result);
          }
        }
      }
    }
    const turn = request + (extent === 'quick' ? this.firstTurn : 0);
    const trouble = troubles[turn % troubles.length];
    for (const mode of livingModes) {
      if (!appliesTo(mode, kind) || (isReduced && mode !== 'lost')) continue;
      if (extent === 'quick' && troubles.includes(mode) && mode !== trouble) continue;
      // For a read, a lost response has the same effect as a lost request.
      if (extent === 'quick' && mode === 'failed' && isRead(kind)) continue;
      const isBoth = extent === 'all' || (extent === 'normal' && mode === 'lost');
      const isRetried = (extent === 'quick' ? Math.floor(turn / troubles.length) : turn) % 2 === 0;
      for (const retries of isBoth ? [true, false] : [isRetried]) {
        await this.try({ seed, faults: [{ request, mode }], recovery: 'clients', retries });
      }
    }
    if (this.scenario.isSmall === true && this.scenario.isRace === true && seed === 1 && kind === 'complete')
      await this.arriveAnywhere(request);
  }

  /** Delivers a dead daemon's Complete at every possible point between the later requests of other daemons. */
  private async arriveAnywhere(request: number): Promise<void> {
    const one = { seed: 1, recovery: 'clients', retries: false } as const;
    const { requestsAfter } = await this.try({ ...one, faults: [{ request, mode: 'late' }] });
    for (let delayRequests = 1; delayRequests <= requestsAfter && !this.isOver; delayRequests++)
      await this.try({ ...one, faults: [{ request, mode: 'late', delayRequests }] });
  }

  /**
   * Injects a second fault at each request of the recovery and of gc: a death before it, a death after it, or a lost
   * response.
   * - `all` tries all three after every first death.
   * - `normal` uses one recovery per first death. Each pair of requests still gets all three second faults, each after
   *   a different first death.
   * - `quick` uses one first death and one second fault per pair, and skips deaths that equal another one.
   */
  private async failAgain(
    first: Fault,
    deaths: readonly KillingMode[],
    { recovery, retries }: { readonly recovery: Recovery; readonly retries: boolean },
    single: RunResult,
  ): Promise<void> {
    const { extent } = this;
    const { request: at, mode, delayRequests } = first;
    const index = killingModes.findIndex((each) => each === mode);
    if (extent === 'all') {
      // Store retries do not change where a death can happen, so one setting is enough.
      if (retries || (mode === 'late' && delayRequests !== 3)) return;
    } else {
      const turn = at + index + (extent === 'quick' ? this.firstTurn : 0);
      if (recovery !== recoveries[turn % recoveries.length]) return;
      if (extent === 'quick' && mode !== deaths[at % deaths.length]) return;
    }
    const seconds = ['before', 'after', 'lost'] as const;
    for (let request = 1; request <= single.requestsAfter && !this.isOver; request++) {
      for (const [turn, second] of seconds.entries()) {
        if (extent !== 'all' && (request + at + index) % seconds.length !== turn) continue;
        if (extent === 'quick' && second === 'before' && single.asked[request - 1]?.follows === true)
          continue;
        if (extent === 'quick' && second === 'after' && isRead(single.asked[request - 1]?.kind)) continue;
        await this.try({ seed: 1, faults: [first, { request, mode: second }], recovery, retries });
      }
    }
  }

  private async try(plan: RunPlan): Promise<RunResult> {
    const result = await Stage.run(this.scenario, plan);
    this.runs++;
    this.orphans += result.orphans;
    if (result.violations.length > 0) {
      this.violations++;
      if (this.examples.length < maxExamples) {
        const { triggered, violations } = result;
        this.examples.push({ replay: formatReplay(this.scenario.name, plan), triggered, violations });
      }
    }
    return result;
  }
}

export const modelName = 'model';

/** Runs this unit's share of `seeds` random histories. */
export async function runModel(
  unit: Unit,
  seeds: number,
  stopsEarly: boolean,
  store: string | undefined,
): Promise<UnitResult> {
  const result = { ...unit, requests: 0, runs: 0, orphans: 0, violations: 0, examples: [] as Violation[] };
  for (let seed = 1 + unit.part; seed <= seeds; seed += unit.parts) {
    const scenario = onStore(modelScenario(seed), store);
    const plan = modelPlan(seed);
    const { triggered, violations, orphans } = await Stage.run(scenario, plan);
    result.runs++;
    result.orphans += orphans;
    if (violations.length === 0) continue;
    result.violations++;
    if (result.examples.length === 0) result.examples.push(await smallestHistory(seed, plan, store));
    if (result.examples.length < maxExamples)
      result.examples.push({ replay: formatReplay(scenario.name, plan), triggered, violations });
    if (stopsEarly) break;
  }
  return result;
}

/** Shrinks a failing history as far as possible while keeping the same faults. */
async function smallestHistory(seed: number, plan: RunPlan, store: string | undefined): Promise<Violation> {
  const run = (choices: readonly number[]): Promise<RunResult> =>
    Stage.run(onStore(chosenHistory(choices), store), plan);
  const smallest = await smallestChoices(
    choicesOf(seed),
    async (choices) => (await run(choices)).violations.length > 0,
  );
  const { triggered, violations } = await run(smallest);
  return { replay: formatReplay(onStore(chosenHistory(smallest), store).name, plan), triggered, violations };
}
