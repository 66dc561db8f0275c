import { describe, expect, it } from 'vitest';
import { MemoryObjectStore } from '../../../../src/adapters/memory/memory-object-store.js';
import { AttributeProbe } from '../../../../src/adapters/probe/attribute-probe.js';
import { SystemRandom } from '../../../../src/adapters/system/random.js';
import { failNth, FaultyStore, type When } from '../../../support/memory-daemon/faulty-store.js';

const attributes = { tags: [{ key: 'team', value: 'data' }] };

function scene() {
  const memory = new MemoryObjectStore({ buckets: ['lake'] });
  const faulty = new FaultyStore(memory);
  const probe = new AttributeProbe(new SystemRandom());
  const place = {
    store: faulty.store,
    directory: { bucket: 'lake', key: 'table' },
    scratch: { bucket: 'lake', key: 'scratch' },
  };
  return { memory, faulty, run: () => probe.run('root', place, attributes) };
}

const clean = scene();
await clean.run();

describe.each<When>(['before', 'after'])('a request of the attribute check fails %s its effect', (when) => {
  it.each(clean.faulty.calls)(
    'request $index ($op): the table stays empty, and a retry passes',
    async ({ index, op }) => {
      const { memory, faulty, run } = scene();
      faulty.watch(failNth(index, when));
      // A failed cleanup says nothing about the attributes, so it does not fail the job.
      const isCleanup = op === 'abort' || op === 'delete';
      expect(await run().then(() => 'passed', String)).toMatch(
        isCleanup ? 'passed' : `fault ${when} the effect`,
      );
      const objects = memory.objects('lake').map(({ key }) => key);
      expect(objects).toEqual(
        op === 'delete' && when === 'before' ? [expect.stringMatching(/^scratch\//)] : [],
      );
      // An upload can stay open only if its ID never arrived or its abort was lost.
      const mayLeak = op === (when === 'after' ? 'initiate' : 'abort');
      expect(memory.uploads('lake').length).toBeLessThanOrEqual(Number(mayLeak));
      faulty.watch();
      await run();
      expect(faulty.calls).toHaveLength(isCleanup ? 0 : clean.faulty.calls.length);
    },
  );
});
