import { GcsObjectStore } from '../../src/adapters/gcs/gcs-object-store.js';
import { MemoryObjectStore } from '../../src/adapters/memory/memory-object-store.js';
import { SystemClock } from '../../src/adapters/system/clock.js';
import { crashPoints, type Sites } from '../proof/crash-points.js';
import { RealTime } from '../proof/real-time.js';
import { inlineScenarios } from '../proof/scenarios/inline.js';
import { oneJobScenarios } from '../proof/scenarios/one-job.js';
import { GcsDouble } from '../support/gcs-double/gcs-double.js';

const sites: Sites = {
  store: 'gcs',
  async start() {
    const double = await GcsDouble.start({ limitsRewrites: false });
    const time = new RealTime();
    let adapter: GcsObjectStore | undefined;
    return {
      makeStore: ({ bucket, capabilities, nowMs, partPause }) => {
        const clock = Object.assign(new SystemClock(), { nowMs });
        const memory = new MemoryObjectStore({
          buckets: [bucket],
          capabilities,
          clock,
          partPause: ({ uploadId }) => time.held(partPause(uploadId)),
        });
        Object.assign(double, { memory, nowMs });
        adapter = new GcsObjectStore({ ...double.options, capabilities }, clock);
        const raw = time.watched(adapter, {
          entries: (name) => memory.entries(name),
          peek: (object) => memory.peek(object),
          uploads: (name) => memory.uploads(name),
        });
        return { raw, nextResponse: time.nextResponse, turn: time.turn };
      },
      async stop() {
        await adapter?.close();
        await double.stop();
      },
    };
  },
};

crashPoints(
  sites,
  'single jobs',
  [...oneJobScenarios, ...inlineScenarios],
  ['overwrite', 'replace destination', 'inline', 'job aborted'],
);
