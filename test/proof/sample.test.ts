import { describe, expect, it } from 'vitest';
import { everyNth, oneOfEach } from '../support/sampling.js';
import { runScenario } from './enumerate.js';
import type { Extent } from './extent.js';
import { parseOptions } from './options.js';
import { Report } from './report.js';
import { kindOf } from './request-kinds.js';
import { chooseTrials } from './sample.js';
import { scenarios } from './scenarios/index.js';
import { Stage, type Scenario } from './stage.js';
import { countRun, emptyTally } from './tally.js';
import { faultName, tellingFaults } from './telling-faults.js';
import { trialsOf, type Trial } from './trials.js';
import { unitsOf } from './units.js';
import { bucket, stagingKey } from './world.js';

async function trialsIn(name: string, seed = 1): Promise<Trial[]> {
  const scenario = scenarios.find((each) => each.name === name)!;
  const run = (retries: boolean) => Stage.run(scenario, { seed, faults: [], recovery: 'clients', retries });
  return trialsOf(scenario, { seed, retried: await run(true), bare: await run(false) }, false);
}

describe('the choice of faults', async () => {
  const trials = await trialsIn('one job');
  const choose = (extent: Extent, seed: number) => chooseTrials('one job', trials, { extent, seed });
  const kinds = (some: readonly Trial[]) => new Set(some.map(({ target }) => kindOf(target)));
  const requests = (some: readonly Trial[]) => new Set(some.map(({ faults }) => faults[0].request));

  it('the core has a fault at each kind of request', () => {
    expect(kinds(choose('core', 0))).toEqual(kinds(trials));
  });

  it.each(['sample', 'quick'] as const)('%s contains the same core with every seed', (extent) => {
    for (const seed of [1, 2, 987_654_321]) {
      const chosen = choose(extent, seed);
      expect(choose('core', 0).filter((trial) => !chosen.includes(trial))).toEqual([]);
      expect(chosen.length).toBeLessThan(trials.length / 2);
    }
  });

  it.each([
    ['sample', 90],
    ['quick', 12],
  ] as const)('%s makes exactly the trials of the full proof within %i seeds', (extent, length) => {
    const chosen = new Set(Array.from({ length }, (_, seed) => choose(extent, seed)).flat());
    expect([chosen.size, trials.every((trial) => chosen.has(trial))]).toEqual([trials.length, true]);
  });

  it('quick has a fault at every request', () => {
    expect(requests(choose('quick', 5))).toEqual(requests(trials));
  });

  it.each(Object.entries(tellingFaults))('the core of "%s" has its telling faults', async (name, faults) => {
    const all = [...(await trialsIn(name)), ...(await trialsIn(name, 2)), ...(await trialsIn(name, 3))];
    const core = chooseTrials(name, all, { extent: 'core', seed: 0 });
    for (const fault of faults) {
      const count = (some: readonly Trial[]) =>
        some.filter((trial) => faultName(trial, trial.target) === fault).length;
      expect(count(all), fault).toBeGreaterThan(0);
      expect(count(core), fault).toBe(count(all));
    }
  });

  it.each([
    ['out/p=1/a', 'data'],
    ['out/_SUCCESS', '_SUCCESS'],
    [`${stagingKey}/job/0/decision.json`, 'decision'],
    [`${stagingKey}/job/0/plan-ab12`, 'plan'],
    [`${stagingKey}/job/0/opened/ab-00000001-tasks-2`, 'group'],
    [`${stagingKey}/.queue/job/0.ticket`, 'ticket'],
    [`${stagingKey}/.changes/in-ab/job.0.ab12`, '.changes'],
  ])('the key %s has the class %s', (key, name) => {
    expect(kindOf({ kind: 'put', key })).toBe(`put ${name}`);
  });

  it('consecutive seeds go through all the items of a sample', () => {
    expect([7, 8].map((seed) => everyNth([0, 1, 2], 2, seed))).toEqual([[1], [0, 2]]);
    const chosen = [7, 8].flatMap((seed) => oneOfEach(['a1', 'a2', 'b1'], (item) => item[0]!, seed));
    expect(chosen.sort()).toEqual(['a1', 'a2', 'b1', 'b1']);
  });
});

describe('the report', () => {
  /** Runs a scenario that only sends a HEAD for each key. */
  async function reportOf(keysOf: (stage: Stage) => string[], extent: Extent, slices = 1): Promise<Report> {
    const scenario: Scenario = {
      name: 'heads',
      about: '',
      async run(stage) {
        for (const key of keysOf(stage)) {
          const sent = stage.world
            .daemon()
            .run(({ context }) => context.roots.all[0]!.store.head({ bucket, key }));
          await sent.catch(() => undefined);
        }
      },
    };
    const report = new Report(() => undefined, true);
    for (let slice = 0; slice < slices; slice++) {
      const unit = { scenario: scenario.name, slice, slices };
      report.add(scenario.name, [{ ...unit, ...(await runScenario(scenario, unit, { extent, seed: 0 })) }]);
    }
    return report;
  }

  it('counts only the crash points that were tried', async () => {
    const totals = { crash_points: 1, crash_points_not_tried: 2 };
    expect(await reportOf(() => ['a', 'b', 'c'], 'core')).toMatchObject({ totals, failed: 0 });
  });

  it('does not count a fault that was planned but not triggered', () => {
    const tally = emptyTally();
    countRun(tally, '7', { replay: '', triggered: [], violations: [] });
    expect(tally).toMatchObject({ runs: 1, tried: [] });
  });

  it('counts each crash point in one slice, and accepts an empty slice', async () => {
    const totals = { crash_points: 2, crash_points_not_tried: 0 };
    expect(await reportOf(() => ['a', 'b'], 'quick', 3)).toMatchObject({ totals, failed: 0 });
  });

  it('fails a scenario without a fault', async () => {
    expect(await reportOf(() => [], 'sample')).toMatchObject({
      totals: { scenarios_without_fault: 1 },
      failed: 1,
    });
  });

  it('tries further faults if the chosen ones miss a kind of request', async () => {
    const keysOf = ({ world }: Stage) => [
      (world.options.faults[0]?.mode ?? 'expired') === 'expired' ? 'out/_SUCCESS' : 'out/a',
    ];
    expect(await reportOf(keysOf, 'sample')).toMatchObject({ failed: 0 });
  });

  it('fails a scenario in which a kind of request got no fault', async () => {
    const keysOf = ({ world }: Stage) => [world.options.faults.length === 0 ? 'out/_SUCCESS' : 'out/a'];
    expect(await reportOf(keysOf, 'sample')).toMatchObject({ totals: { violations: 0 }, failed: 1 });
  });
});

describe('--part', () => {
  it.each([
    ['sample', 6],
    ['full', 18],
  ] as const)('divides the extent %s into equal parts without overlap', (extent, units) => {
    const parts = ['1/3', '2/3', '3/3'].map((part) =>
      unitsOf(Array.from('abcdef'), extent, parseOptions(['--part', part]).part),
    );
    expect(parts.map(({ length }) => length * 3)).toEqual([units, units, units]);
    expect(new Set(parts.flat().map(({ scenario, slice }) => `${scenario}${slice}`)).size).toBe(units);
  });

  it.each(['0/3', '4/3', '3'])('rejects %s', (part) => {
    expect(() => parseOptions(['--part', part])).toThrow('--part takes K/N');
  });
});
