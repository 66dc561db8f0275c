// Looks up suites and their test files in the table of suites.
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './setup.mjs';
import { longRuns, manualTests, shards, suites } from './suites.mjs';

/** @typedef {import('./suites.mjs').Suite} Suite */

/** @type {(...tiers: import('./suites.mjs').Tier[]) => Suite[]} */
export const inTiers = (...tiers) => suites.filter(({ tier }) => tiers.includes(tier));

/** @type {(...names: string[]) => Suite[]} */
export const named = (...names) =>
  suites.filter(({ name }) => names.some((start) => `${name}/`.startsWith(`${start}/`)));

/** @type {(seed: number) => number} */
export const shardOf = (seed) => shards[seed % shards.length];

/** @returns {string[]} every test file, relative to test/ */
export function allTestFiles() {
  return readdirSync(join(root, 'test'), { recursive: true }).filter((file) => file.endsWith('.test.ts'));
}

/**
 * @param {string[]} paths paths from the table
 * @returns {string[]} the test files whose longest matching path is one of these
 */
export function filesOf(paths) {
  const longestFirst = suites
    .flatMap(({ tests }) => (Array.isArray(tests) ? tests : []))
    .sort((a, b) => b.length - a.length);
  return allTestFiles().filter((file) => paths.includes(longestFirst.find((path) => file.startsWith(path))));
}

/**
 * @param {string[]} ran names of suites
 * @returns {string[]} a line for each tier with suites that did not run
 */
export function notRun(ran) {
  const lines = ['quick', 'ci', ...shards].flatMap((tier) => {
    const names = inTiers(tier)
      .map(({ name }) => name)
      .filter((name) => !ran.includes(name));
    return names.length === 0 ? [] : [`${tierName(tier)}: ${names.join(' ')}`];
  });
  return [
    ...lines,
    `only sampled, because they take hours: ${longRuns.join(', ')}`,
    `with a cloud account: ${Object.values(manualTests).join(', ')}`,
  ];
}

/** @type {(tier: import('./suites.mjs').Tier) => string} */
export const tierName = (tier) => (typeof tier === 'number' ? `shard ${tier}` : tier);
