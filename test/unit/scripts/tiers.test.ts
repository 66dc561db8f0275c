import { existsSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { needsOf } from '../../../scripts/lib/run-suites.mjs';
import { suites } from '../../../scripts/lib/suites.mjs';
import { leftOutOfCi, notInCi, quickTier, restTier } from '../../../scripts/lib/tiers.mjs';
import { scenarios } from '../../proof/scenarios/index.js';

describe('the test tiers', () => {
  it('`npm test` needs only Node, a JDK and Maven, and no other system package', () => {
    const { tools, needed } = needsOf(quickTier());
    expect(tools.toSorted()).toEqual(['java', 'jdk', 'maven', 'node']);
    expect(needed).not.toContain('chromium');
  });

  it.each(Object.keys(suites).filter((name) => suites[name]!.onlyWithAll !== true))(
    'CI runs every test of the suite %s exactly once, or reports it as not run',
    (name) => {
      const parts = [...quickTier(), ...restTier()]
        .filter((each) => each.name === name)
        .map(({ part }) => part);
      const [sample, excluded] = [parts[0]?.only, parts.at(-1)?.except ?? []];
      expect(parts).toHaveLength(sample === undefined ? 1 : 2);
      expect(excluded.filter((test) => !notInCi().includes(test))).toEqual(sample ?? []);
    },
  );

  it('the test tier definitions refer only to test files and proof scenarios that exist', () => {
    const exists = (test: string) =>
      scenarios.some(({ name }) => name === test) || existsSync(new URL(`../../../${test}`, import.meta.url));
    const tests = quickTier().flatMap(({ part }) => part?.only ?? []);
    expect(tests).not.toEqual([]);
    expect([...tests, ...Object.values(leftOutOfCi).flat()].filter((test) => !exists(test))).toEqual([]);
  });
});
