import type { Coverage } from './extent.js';
import { formatReplay } from './replay.js';
import { kindOf } from './request-kinds.js';
import { chooseSequels, chooseTrials } from './sample.js';
import { Stage, type RunPlan, type RunResult, type Scenario } from './stage.js';
import { countRun, emptyTally, type Tally } from './tally.js';
import { faultName } from './telling-faults.js';
import { sequelsOf, trialsOf, type Trial } from './trials.js';
import type { Unit } from './units.js';

function schedulesOf({ isRace = false }: Scenario, { extent, schedules }: Coverage): number {
  if (schedules !== undefined) return schedules;
  if (extent === 'all') return isRace ? 10 : 4;
  return isRace ? 3 : 2;
}

/** Runs a scenario without faults, and then with the chosen faults at the unit's share of its requests. */
export async function runScenario(scenario: Scenario, unit: Unit, coverage: Coverage): Promise<Tally> {
  const isAll = coverage.extent === 'all';
  const tally = emptyTally();
  /** The kinds of requests that the scenario sends, and that have had no fault yet. */
  const spared = new Set<string>();
  const isOver = (): boolean => coverage.stops === true && tally.violations > 0;
  const run = async (plan: RunPlan): Promise<RunResult> => {
    const result = await Stage.run(scenario, plan);
    const [first] = result.failed;
    const triggered = result.triggered.map((text, index) =>
      index === 0 ? `${text} [${faultName(plan, first!)}]` : text,
    );
    countRun(tally, String(plan.faults[0]?.request), {
      ...result,
      triggered,
      replay: formatReplay(scenario.name, plan),
    });
    if (first !== undefined) spared.delete(kindOf(first));
    return result;
  };

  let trials: Trial[] = [];
  for (let seed = 1; seed <= schedulesOf(scenario, coverage); seed++) {
    const retried = await run({ seed, faults: [], recovery: 'clients', retries: true });
    const bare = await run({ seed, faults: [], recovery: 'clients', retries: false });
    if (isOver()) return tally;
    for (const { asked, requests } of [retried, bare])
      for (const request of asked.slice(0, requests)) spared.add(kindOf(request));
    trials = trials.concat(trialsOf(scenario, { seed, retried, bare }, isAll));
  }
  const isOwn = ({ faults: [{ request }] }: Trial): boolean => (request - 1) % unit.slices === unit.slice;
  tally.points = new Set(trials.filter(isOwn).map(({ faults: [{ request }] }) => request)).size;

  for (const trial of chooseTrials(scenario.name, trials, coverage).filter(isOwn)) {
    const { requestsAfter } = await run(trial);
    for (const sequel of chooseSequels(sequelsOf(trial, requestsAfter, isAll), coverage)) {
      if (!isOver()) await run(sequel);
    }
    if (isOver()) return tally;
  }
  if (coverage.extent !== 'sample') return tally;
  // A fault can miss its target, because the random readers of a scenario depend on the planned fault.
  for (const kind of spared) {
    const aimed = trials.filter(({ target }) => kindOf(target) === kind);
    for (const trial of new Set([...aimed, ...trials])) if (spared.has(kind)) await run(trial);
  }
  return { ...tally, spared: [...spared] };
}
