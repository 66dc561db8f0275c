import { writeSync } from 'node:fs';
import { beforeAll, describe, expect, it } from 'vitest';
import { byDepth } from '../../scripts/lib/depth.mjs';
import { testSeed } from '../../scripts/lib/seed.mjs';
import type { RequestKind } from '../../src/adapters/decorators/intercepted-store.js';
import { oneOfEach } from '../support/sampling.js';
import { appliesTo, faultModes, killingModes, type Fault } from './faults.js';
import { requiringProgress } from './progress.js';
import { formatReplay } from './replay.js';
import { onStore } from './scenarios/stores.js';
import { recoveries, Stage, type RunPlan, type RunResult, type Scenario } from './stage.js';
import type { MakeWorldStore } from './world-store.js';

const isAll = byDepth(false, true);

/** Starts a real adapter for each run, on a disk or against a fake HTTP server of its store. */
export interface Sites {
  /** The store's name, as the proof's `--store` option takes it. */
  readonly store: string;
  start(): Promise<{ readonly makeStore: MakeWorldStore; stop(): Promise<void> }>;
}

async function runOnDouble(sites: Sites, scenario: Scenario, plan: RunPlan): Promise<RunResult> {
  const site = await sites.start();
  try {
    return await Stage.run(scenario, plan, site.makeStore);
  } finally {
    await site.stop();
  }
}

/** The modes that test an adapter most. The others mainly change the timing, which the proof covers in memory. */
const sampledModes: readonly Fault['mode'][] = ['before', 'after', 'lost', 'failed', 'expired'];

/**
 * Returns the faults to inject at the nth request of a scenario. Each run starts a store, so there are few of them.
 * - With `--deep`, a chosen scenario gets every mode, and two recoveries per death.
 * - Otherwise it gets one of those faults, which the seed chooses.
 * - Any other scenario gets one fault. It is fixed, because no larger run has shown that every choice passes.
 */
function plansAt(request: number, kind: RequestKind | undefined, isChosen: boolean): RunPlan[] {
  const plan = (mode: Fault['mode'], turn: number): RunPlan => ({
    seed: 1,
    faults: [{ request, mode, ...(mode === 'late' ? { delayRequests: 1 + (turn % 4) } : {}) }],
    recovery: isKilling(mode) ? recoveries[turn % recoveries.length]! : 'clients',
    retries: turn % 2 === 0,
  });
  if (!isChosen) {
    const mode = faultModes[request % faultModes.length]!;
    return [plan(appliesTo(mode, kind) ? mode : 'lost', request)];
  }
  const plans = faultModes.flatMap((mode, index) => {
    if (!appliesTo(mode, kind) || !(isAll || sampledModes.includes(mode))) return [];
    return (isKilling(mode) ? [0, 2] : [0]).map((step) => plan(mode, request + index + step));
  });
  return isAll ? plans : oneOfEach(plans, () => `${request} ${kind}`, testSeed());
}

function isKilling(mode: Fault['mode']): boolean {
  return killingModes.some((each) => each === mode);
}

/** Defines one test per scenario. It checks the guarantees without faults, and then with one fault at a time. */
export function crashPoints(
  sites: Sites,
  name: string,
  scenarios: readonly Scenario[],
  chosenNames: readonly string[],
): void {
  const isChosen = ({ name: of }: Scenario): boolean => chosenNames.includes(of);
  const tested = isAll ? scenarios : scenarios.filter(isChosen);
  describe(`${name}, on the adapter ${sites.store}`, { timeout: 1_800_000 }, () => {
    beforeAll(() => {
      const extent = isAll
        ? `every fault in ${chosenNames.length} of them, and one fault per request in the others`
        : `one fault per request, chosen by the seed ${testSeed()}; --deep runs the rest`;
      writeSync(
        2,
        `${sites.store}, ${name}: ${tested.length} of ${scenarios.length} scenarios, with ${extent}\n`,
      );
    });

    it('every chosen scenario name exists', () => {
      expect(scenarios.filter(isChosen).map((each) => each.name)).toHaveLength(chosenNames.length);
    });

    it.each(tested.map((scenario) => [scenario.name, scenario] as const))(
      'the guarantees hold with faults at the store requests of the scenario "%s"',
      async (_, scenario) => {
        // On a real adapter, the seed does not determine who wins a race.
        const onIt = onStore(scenario.isRace === true ? scenario : requiringProgress(scenario), sites.store);
        const base = await runOnDouble(sites, onIt, {
          seed: 1,
          faults: [],
          recovery: 'clients',
          retries: true,
        });
        expect(base.violations).toEqual([]);
        const violated: string[] = [];
        let [runs, faults] = [0, 0];
        for (let request = 1; request <= base.requests; request++) {
          for (const plan of plansAt(request, base.asked[request - 1]?.kind, isChosen(scenario))) {
            const { violations, triggered } = await runOnDouble(sites, onIt, plan);
            runs++;
            if (triggered.length > 0) faults++;
            for (const violation of violations)
              violated.push(`${formatReplay(onIt.name, plan)}: ${triggered.join()}: ${violation}`);
          }
        }
        writeSync(
          2,
          `  ${scenario.name}: ${base.requests} requests, ${runs} runs, ${faults} of them triggered their fault\n`,
        );
        expect(violated).toEqual([]);
        // Some faults never trigger, because a run can make fewer requests than the run without faults.
        expect(faults).toBeGreaterThan(runs * 0.9);
      },
    );
  });
}
