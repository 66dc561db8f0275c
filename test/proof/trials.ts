import { appliesTo, isRead, killingModes, livingModes, type Asked, type Fault } from './faults.js';
import { recoveries, type Recovery, type RunPlan, type RunResult, type Scenario } from './stage.js';

/** A run with one fault. */
export interface Trial extends RunPlan {
  readonly faults: readonly [Fault];
  /** The request that the fault is aimed at. */
  readonly target: Asked;
  /** The further runs that {@link sequelsOf} derives from this one. */
  readonly sequels?: 'second faults' | 'arrivals' | undefined;
}

/** The runs of one schedule without faults. Their requests can differ with and without store retries. */
export interface Baseline {
  readonly seed: number;
  readonly retried: Pick<RunResult, 'requests' | 'asked'>;
  readonly bare: Pick<RunResult, 'requests' | 'asked'>;
}

/** How many further requests pass before a dead daemon's request takes effect. `undefined` means after all of them. */
const delays = [1, 3, 10, undefined] as const;
const secondModes = ['before', 'after', 'lost'] as const;

/** Lists the trials of one schedule in the extent `full` or `all`. */
export function trialsOf(scenario: Scenario, baseline: Baseline, isAll: boolean): Trial[] {
  const length = Math.max(baseline.retried.requests, baseline.bare.requests);
  const trials = Array.from({ length }, (_, index) => trialsAt(index + 1, scenario, baseline, isAll)).flat();
  if (isAll) return trials;
  // Without a race, a further schedule reorders only a few requests.
  if (baseline.seed > 1 && scenario.isRace !== true)
    return trials.filter(
      ({ faults: [{ mode }], recovery }) =>
        recovery === 'clients' && secondModes.some((each) => each === mode),
    );
  // Nobody sees a dead daemon's read arrive, so `late` would only repeat `before`.
  return trials.filter(
    ({ faults: [{ mode }], target, sequels }) =>
      mode !== 'late' || !isRead(target.kind) || sequels !== undefined,
  );
}

function trialsAt(
  request: number,
  scenario: Scenario,
  { seed, retried, bare }: Baseline,
  isAll: boolean,
): Trial[] {
  const trials: Trial[] = [];
  const add = (fault: Fault, recovery: Recovery, retries: boolean, sequels?: Trial['sequels']): void => {
    const target = (retries ? retried : bare).asked[request - 1];
    if (target !== undefined && appliesTo(fault.mode, target.kind))
      trials.push({ seed, faults: [fault], recovery, retries, target, sequels });
  };
  const retriesAt = (turn: number): boolean[] => (isAll ? [true, false] : [turn % 2 === 0]);
  const hasSequels = scenario.isSmall === true && seed === 1;

  for (const [index, mode] of killingModes.entries()) {
    for (const [position, recovery] of recoveries.entries()) {
      const lateBy = isAll
        ? delays
        : [0, 2].map((step) => delays[(request + position + step) % delays.length]);
      for (const [nth, delayRequests] of (mode === 'late' ? lateBy : [undefined]).entries()) {
        const fault = { request, mode, ...(delayRequests === undefined ? {} : { delayRequests }) };
        for (const retries of retriesAt(request + index + position + seed)) {
          // Second faults square the number of runs. They follow one delay and one setting of store retries, and in
          // `full` one recovery per death.
          const failsAgain = isAll
            ? !retries && (mode !== 'late' || delayRequests === 3)
            : nth === 0 && position === (request + index) % recoveries.length;
          add(fault, recovery, retries, hasSequels && failsAgain ? 'second faults' : undefined);
        }
      }
    }
  }
  for (const mode of livingModes) {
    for (const retries of mode === 'lost' ? [true, false] : retriesAt(request))
      add({ request, mode }, 'clients', retries);
  }
  if (hasSequels && scenario.isRace === true && bare.asked[request - 1]?.kind === 'complete')
    add({ request, mode: 'late' }, 'clients', false, 'arrivals');
  return trials;
}

/**
 * Lists the runs that depend on how many requests followed a trial's fault.
 * - `arrivals` delivers a dead daemon's Complete at every point between those requests.
 * - `second faults` fails each of those requests. In `full`, a pair of requests gets each of the three second faults
 *   after a different first death.
 */
export function sequelsOf(trial: Trial, requestsAfter: number, isAll: boolean): RunPlan[] {
  if (trial.sequels === undefined) return [];
  const [first] = trial.faults;
  const requests = Array.from({ length: requestsAfter }, (_, index) => index + 1);
  if (trial.sequels === 'arrivals')
    return requests.map((delayRequests) => ({ ...trial, faults: [{ ...first, delayRequests }] }));
  const offset = first.request + killingModes.findIndex((mode) => mode === first.mode);
  return requests.flatMap((request) =>
    secondModes
      .filter((_, turn) => isAll || (request + offset) % secondModes.length === turn)
      .map((mode) => ({ ...trial, faults: [first, { request, mode }] })),
  );
}
