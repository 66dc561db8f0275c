import { everyNth } from '../support/sampling.js';
import { choicesOf, smallestChoices } from './choices.js';
import type { Coverage, Extent } from './extent.js';
import { chosenHistory, modelPlan, modelScenario } from './histories.js';
import { formatReplay } from './replay.js';
import { onStore } from './scenarios/stores.js';
import { Stage, type RunPlan, type RunResult } from './stage.js';
import { countRun, emptyTally, type Tally, type Violation } from './tally.js';
import type { Unit } from './units.js';

/** To save time, an extent runs one in this many of the histories. */
const strides: Readonly<Record<Extent, number>> = { core: 100, sample: 20, quick: 3, full: 1, all: 1 };

function historiesOf({ extent, seed, histories }: Coverage): number[] {
  const length = histories ?? (extent === 'all' ? 100_000 : 10_000);
  const all = Array.from({ length }, (_, index) => index + 1);
  if (histories !== undefined) return all;
  const core = everyNth(all, strides.core, 0);
  return extent === 'core' ? core : [...new Set([...core, ...everyNth(all, strides[extent], seed)])];
}

/** Runs the unit's share of the random histories. Histories whose first faults have one request number count as one crash point. */
export async function runModel(unit: Unit, coverage: Coverage, store: string | undefined): Promise<Tally> {
  const tally = emptyTally();
  for (const seed of historiesOf(coverage)) {
    const plan = modelPlan(seed);
    const point = plan.faults[0]?.request;
    if ((point ?? seed) % unit.slices !== unit.slice) continue;
    const scenario = onStore(modelScenario(seed), store);
    const result = await Stage.run(scenario, plan);
    if (result.violations.length > 0 && tally.violations === 0)
      tally.examples.push(await smallestHistory(seed, plan, store));
    countRun(tally, String(point), { ...result, replay: formatReplay(scenario.name, plan) });
    if (coverage.stops === true && tally.violations > 0) break;
  }
  return { ...tally, points: tally.tried.length };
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
