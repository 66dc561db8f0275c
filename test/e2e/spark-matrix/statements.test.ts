// The proof of the statements that change a catalog (docs/internals/proof.md#statements-that-change-a-catalog).
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { byDepth } from '../../../scripts/lib/depth.mjs';
import { buildReleaseJar } from '../../support/daemon/releases.js';
import { chosenMetastore } from './differential/metastore.js';
import { keepsPartitioning, ProofLab, renamesColumn, scenarios } from './differential/statement-proof.js';
import { hiveVersions } from './versions.js';

const metastore = chosenMetastore();
const slow = { timeout: 1_800_000 };
const names = Object.keys(scenarios);
const withHive = names.filter((name) => name.includes('Hive'));
const withoutHive = names.filter((name) => !name.includes('Hive'));
/** The last release whose jar changed the catalog after the commit. */
const faultyRelease = 'a6fb867c';

function prove(lab: () => ProofLab, chosen: string[], every: number): void {
  it.each(chosen)('no fault breaks a rule that stock Spark keeps: %s', slow, async (name) => {
    const { states, violations, excused } = await lab().prove(name, every);
    console.log([`${states} states: ${name}`, ...excused.map((line) => `  excused: ${line}`)].join('\n'));
    expect(violations).toEqual([]);
    expect(states).toBeGreaterThan(3);
  });
}

function wrongRounds(counts: Record<string, number>): number {
  return Object.entries(counts).reduce((sum, [end, count]) => sum + (end.endsWith('right') ? 0 : count), 0);
}

describe.each(hiveVersions())('statements on Spark %s', (_name, version) => {
  describe('with Spark’s own catalog', () => {
    let lab: ProofLab;
    beforeAll(async () => {
      lab = await ProofLab.start(version, undefined);
    });
    afterAll(() => lab.stop());

    prove(() => lab, withoutHive, byDepth(5, 1));

    it('two sessions that redefine one table at once end no worse than in stock Spark', slow, async () => {
      const races = await lab.race(renamesColumn, 200);
      console.log(races);
      expect(races.bridged).not.toHaveProperty(['2 successes, no rows']);
      expect(wrongRounds(races.bridged)).toBeLessThanOrEqual(wrongRounds(races.stock));
    });
  });

  describe(`with the ${metastore} metastore`, () => {
    let lab: ProofLab;
    beforeAll(async () => {
      lab = await ProofLab.start(version, metastore);
    });
    afterAll(() => lab.stop());

    prove(() => lab, withHive, byDepth(5, 1));
    prove(() => lab, [renamesColumn, keepsPartitioning], 5);
  });

  it('the proof finds the faults of a jar that changes the catalog after its commit', slow, async () => {
    const lab = await ProofLab.start(version, undefined, await buildReleaseJar(faultyRelease));
    onTestFinished(() => lab.stop());
    const renamed = (await lab.prove(renamesColumn, 1)).violations.join('\n');
    const partitioned = (await lab.prove(keepsPartitioning, 5)).violations.join('\n');
    console.log(`${renamed}\n${partitioned}`);
    expect(renamed).toMatch(/^TWO_SUCCESSES with SECOND_STATEMENT/m);
    expect(renamed).toMatch(/^QUERY with STOPPED_DRIVER .*\[\[null], \[null]]/m);
    expect(renamed).toMatch(/^QUERY with FAILED_CALL .*\[\[null], \[null]]/m);
    expect(renamed).toMatch(/^RERUN with STOPPED_DRIVER after alterTable/m);
    expect(partitioned).toMatch(/^QUERY with STOPPED_DRIVER/m);
  });
});
