import { writeSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import type { RequestKind } from '../../src/adapters/decorators/intercepted-store.js';
import { appliesTo, isRead, killingModes, livingModes, type Fault } from './faults.js';
import { formatReplay } from './replay.js';
import { onStore } from './scenarios/stores.js';
import { recoveries, Stage, type RunPlan, type RunResult, type Scenario } from './stage.js';
import type { MakeWorldStore } from './world-store.js';

const isAll = process.env['COMMITBRIDGE_TEST_ALL'] === '1';
/** Each run starts a store. By default, a scenario therefore runs only one in this many of its faults. */
const stride = isAll ? 1 : 3;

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

/**
 * Returns the faults to inject at the nth request of a scenario.
 * - A scenario that is not chosen gets one fault per request, and the fault modes rotate.
 * - A chosen scenario gets a death before and after the request, a lost response and a lost request. A PUT or DELETE
 *   also gets expired credentials. A read needs only a death and a lost response.
 * - With `npm run test:oss` or `npm run test:all`, a chosen scenario gets every mode, and two recoveries per death.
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
    const isFenced = kind === 'put' || kind === 'delete' || kind === 'delete_many';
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
    it('every chosen scenario name exists', () => {
      expect(scenarios.filter(isChosen).map((each) => each.name)).toHaveLength(chosenNames.length);
    });

    it.each(tested.map((scenario) => [scenario.name, scenario] as const))(
      'the guarantees hold with faults at the store requests of the scenario "%s"',
      async (_, scenario) => {
        const onIt = onStore(scenario, sites.store);
        const base = await runOnDouble(sites, onIt, {
          seed: 1,
          faults: [],
          recovery: 'clients',
          retries: true,
        });
        expect(base.violations).toEqual([]);
        const violated: string[] = [];
        let [planned, runs, faults] = [0, 0, 0];
        for (let request = 1; request <= base.requests; request++) {
          for (const plan of plansAt(request, base.asked[request - 1]?.kind, isChosen(scenario))) {
            if (!plan.faults.every(({ mode }) => appliesTo(mode, base.asked[request - 1]?.kind))) continue;
            if (planned++ % stride !== 0) continue;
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
