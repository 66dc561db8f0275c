import { writeSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import type { RequestKind } from '../../src/adapters/decorators/intercepted-store.js';
import { appliesTo, isRead, killingModes, livingModes, type Fault } from './faults.js';
import { formatReplay } from './replay.js';
import { onStore } from './scenarios/stores.js';
import { recoveries, Stage, type RunPlan, type RunResult, type Scenario } from './stage.js';
import type { MakeWorldStore } from './world-store.js';

const isAll = process.env['COMMITBRIDGE_TEST_ALL'] === '1';

/** An adapter as it is, on a disk or over HTTP to a double of its store: a new one for each run. */
export interface Sites {
  /** As `--store` of the proof has it. */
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

/**
 * What fails at the nth request of a scenario. Of `chosen` ones the daemon dies before the request or after it, its reply
 * or the request itself is lost, and the keys that a put or a delete was signed with end on its way; of a request that
 * only asks two of these say all. With `npm run test:oss` and `npm run test:all` each way to fail is tried, and two
 * recoveries for each death. Of others it is one way a request, each in its turn.
 */
export function plansAt(request: number, kind: RequestKind | undefined, isChosen: boolean): RunPlan[] {
  const plan = (mode: Fault['mode'], turn: number): RunPlan => ({
    seed: 1,
    faults: [{ request, mode, ...(mode === 'late' ? { delayRequests: 1 + (turn % 4) } : {}) }],
    recovery: isKilling(mode) ? recoveries[turn % recoveries.length]! : 'clients',
    retries: turn % 2 === 0,
  });
  const all = [...killingModes, ...livingModes];
  if (!isChosen) return [plan(all[request % all.length]!, request)];
  if (!isAll) {
    if (isRead(kind)) return [plan('before', request), plan('lost', request + 1)];
    const isFenced = kind === 'put' || kind === 'delete';
    const some = ['before', 'after', 'lost', 'failed', ...(isFenced ? (['expired'] as const) : [])] as const;
    return some.map((mode, index) => plan(mode, request + index));
  }
  return all.flatMap((mode, index) =>
    isKilling(mode)
      ? [plan(mode, request + index), plan(mode, request + index + 2)]
      : [plan(mode, request + index)],
  );
}

function isKilling(mode: Fault['mode']): boolean {
  return killingModes.some((each) => each === mode);
}

/** A test a scenario: what fails at each of its requests, and that it holds when nothing does. */
export function crashPoints(
  sites: Sites,
  name: string,
  scenarios: readonly Scenario[],
  chosenNames: readonly string[],
): void {
  const isChosen = ({ name: of }: Scenario): boolean => chosenNames.includes(of);
  const tested = isAll ? scenarios : scenarios.filter(isChosen);
  describe(`${name}, on the adapter ${sites.store}`, { timeout: 1_800_000 }, () => {
    it('has the scenarios that are named', () => {
      expect(scenarios.filter(isChosen).map((each) => each.name)).toHaveLength(chosenNames.length);
    });

    it.each(tested.map((scenario) => [scenario.name, scenario] as const))('%s', async (_, scenario) => {
      const onIt = onStore(scenario, sites.store);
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
          if (!plan.faults.every(({ mode }) => appliesTo(mode, base.asked[request - 1]?.kind))) continue;
          const { violations, triggered } = await runOnDouble(sites, onIt, plan);
          runs++;
          if (triggered.length > 0) faults++;
          for (const violation of violations)
            violated.push(`${formatReplay(onIt.name, plan)}: ${triggered.join()}: ${violation}`);
        }
      }
      writeSync(
        2,
        `  ${scenario.name}: ${base.requests} requests, ${runs} runs, ${faults} with their fault\n`,
      );
      expect(violated).toEqual([]);
      // Where a fault before makes it ask for less, the last ones are missing.
      expect(faults).toBeGreaterThan(runs * 0.9);
    });
  });
}
