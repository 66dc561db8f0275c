import { expect, it, onTestFinished } from 'vitest';
import { SystemClock } from '../../src/adapters/system/clock.js';
import { decodeUpload } from '../../src/adapters/uploads/upload-description.js';
import { crashPoints, type Sites } from '../proof/crash-points.js';
import { RealTime } from '../proof/real-time.js';
import { inlineScenarios } from '../proof/scenarios/inline.js';
import { oneJobScenarios } from '../proof/scenarios/one-job.js';
import { raceScenarios } from '../proof/scenarios/races.js';
import { restartScenarios } from '../proof/scenarios/restarts.js';
import { Stage } from '../proof/stage.js';
import type { RawObject, RawStore } from '../proof/world-store.js';
import { adapterAt, stagingKey } from '../support/azure/account.js';
import { HierarchicalDouble } from '../support/azure/hierarchical-double.js';
import { refused } from '../support/azure/response-forms.js';

const markers = `${stagingKey}/.uploads/`;

function asObject(blob: RawObject): RawObject {
  const id = blob.metadata['commitbridge_id'];
  return id === undefined ? blob : { ...blob, metadata: { 'commitbridge-id': id } };
}

const sites = {
  store: 'azure',
  async start() {
    const double = await HierarchicalDouble.start();
    const time = new RealTime();
    let raw: RawStore | undefined;
    return {
      double,
      time,
      makeStore: ({ capabilities, nowMs }) => {
        double.nowMs = nowMs;
        const clock = Object.assign(new SystemClock(), { nowMs });
        raw = time.watched(adapterAt(double.endpoint, { capabilities }, clock), {
          entries: () => double.files().map(([key, blob]) => [key, asObject(blob)]),
          peek: ({ key }) => (double.entries.has(key) ? asObject(double.entries.get(key)!) : undefined),
          uploads: () =>
            double
              .files()
              .filter(([name]) => name.startsWith(markers))
              .map(([name, { metadata }]) => ({
                ...decodeUpload(Buffer.from(metadata['upload']!, 'base64'), name),
                uploadId: name.slice(markers.length),
                state: 'open',
              })),
        });
        return { raw, nextResponse: time.nextResponse, turn: time.turn };
      },
      async stop() {
        await raw?.close();
        await double.stop();
      },
    };
  },
} satisfies Sites;

crashPoints(
  sites,
  'jobs, aborts and restarts',
  [...oneJobScenarios, ...inlineScenarios, ...raceScenarios, ...restartScenarios],
  [
    'overwrite',
    'replace destination',
    'inline',
    'abortJob right after the decision',
    'a foreign writer during publication',
  ],
);

it.each([
  ['waits for', true, /^$/],
  ['without lateCompletes misses', false, /visible though the job was rolled back/],
])('a rollback %s Put Block List requests that are in flight', async (_, lateCompletes, violated) => {
  const { double, time, makeStore, stop } = await sites.start();
  onTestFinished(stop);
  const scenario = raceScenarios.find(({ name }) => name === 'abortJob right after the decision')!;
  const run = (stage: Stage) => {
    double.around = async ({ method, name, query, headers }, effect) => {
      // A rollback also discards its blocks, which would hide whether it waits. An account without directories keeps them.
      if (method === 'DELETE' && 'if-none-match' in headers) return refused(412, 'ConditionNotMet');
      if (method === 'DELETE' && name.startsWith(markers)) await time.held(stage.world.pass(1_000));
      if (method === 'PUT' && query.get('comp') === 'blocklist') await time.held(stage.world.pass(25_000));
      return effect();
    };
    return scenario.run(stage);
  };
  const plan = { seed: 1, faults: [], recovery: 'clients', retries: true } as const;
  const { violations } = await Stage.run(
    { ...scenario, run, capabilities: { lateCompletes } },
    plan,
    makeStore,
  );
  expect(violations.join()).toMatch(violated);
});
