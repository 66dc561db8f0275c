// The proof of the statements that change a catalog (docs/internals/proof.md#statements-that-change-a-catalog).
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { byDepth } from '../../../scripts/lib/depth.mjs';
import { buildReleaseJar } from '../../support/daemon/releases.js';
import { chosenMetastore } from './differential/metastore.js';
import { keepsPartitioning, ProofLab, renamesColumn, scenarios } from './differential/statement-proof.js';
import { hiveVersions } from './versions.js';

const metastore = chosenMetastore();
const every = byDepth(5, 1);
const timeout = 1_800_000;
/** The last commit whose jar changed the catalog after the commit. */
const faultyRelease = 'a6fb867c';

describe.each(hiveVersions())(`statements on Spark %s with the ${metastore} metastore`, (_name, version) => {
  describe('with this jar', () => {
    let lab: ProofLab;
    beforeAll(async () => {
      lab = await ProofLab.start(version, metastore);
    });
    afterAll(() => lab.stop());

    it.each(Object.keys(scenarios))(
      'no fault breaks a rule that stock Spark keeps: %s',
      async (name) => {
        const { states, violations, excused } = await lab.prove(name, every);
        console.log([`${states} states: ${name}`, ...excused.map((line) => `  excused: ${line}`)].join('\n'));
        expect(violations).toEqual([]);
        expect(states).toBeGreaterThan(5);
      },
      timeout,
    );

    it(
      'two sessions that redefine one table at once end no worse than in stock Spark',
      { timeout },
      async () => {
        const races = await lab.race(renamesColumn, byDepth(40, 200));
        console.log(races);
        const wrong = (counts: Record<string, number>): number =>
          Object.entries(counts).reduce((sum, [end, count]) => sum + (end.endsWith('right') ? 0 : count), 0);
        expect(races.bridged).not.toHaveProperty(['2 successes, no rows']);
        expect(wrong(races.bridged)).toBeLessThanOrEqual(wrong(races.stock));
      },
    );
  });

  it(
    'the proof finds the faults of a jar that changes the catalog after its commit',
    { timeout },
    async () => {
      const lab = await ProofLab.start(version, metastore, await buildReleaseJar(faultyRelease));
      try {
        const renamed = (await lab.prove(renamesColumn, 1)).violations.join('\n');
        expect(renamed).toMatch(/^TWO_SUCCESSES with SECOND_STATEMENT/m);
        expect(renamed).toMatch(/^QUERY with STOPPED_DRIVER .*\[\[null], \[null]]/m);
        expect(renamed).toMatch(/^QUERY with FAILED_CALL .*\[\[null], \[null]]/m);
        expect(renamed).toMatch(/^RERUN with STOPPED_DRIVER after alterTable/m);
        const partitioned = (await lab.prove(keepsPartitioning, 5)).violations.join('\n');
        expect(partitioned).toMatch(/^QUERY with STOPPED_DRIVER/m);
        console.log(`${renamed}\n${partitioned}`);
      } finally {
        await lab.stop();
      }
    },
  );
});
