// Looks up suites and their test files in the table of suites.
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { byDepth } from './depth.mjs';
import { root } from './setup.mjs';
import { manualTests, suites, tiers } from './suites.mjs';

/** @typedef {import('./suites.mjs').Suite} Suite */

/** @type {(options: { ci?: boolean, all?: boolean, only?: string[] }) => Suite[]} */
export function select({ ci, all, only }) {
  if (ci && all) throw new Error('Use either --ci or --all.');
  const order = Object.keys(tiers);
  const last = ci ? 'ci' : all || only ? byDepth('release', 'deep') : 'quick';
  const inTiers = suites.filter(({ tier }) => order.indexOf(tier) <= order.indexOf(last));
  const starts = only?.flatMap((list) => list.split(','));
  const matches = ({ name }, start) => `${name}/`.startsWith(`${start}/`);
  const unknown = starts?.find((start) => !inTiers.some((suite) => matches(suite, start)));
  if (unknown !== undefined)
    throw new Error(`${tiers[last]} has no suite '${unknown}'. Some suites need --deep; see --help.`);
  return inTiers.filter((suite) => starts?.some((start) => matches(suite, start)) ?? true);
}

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

/** @type {(ran: Suite[]) => string[]} a line for each command that tests more */
export function notRun(ran) {
  const lines = Object.entries(tiers).flatMap(([tier, command]) => {
    const left = suites.filter((suite) => suite.tier === tier && !ran.includes(suite));
    return left.length === 0 ? [] : [`${command}: ${left.map(({ name }) => name).join(' ')}`];
  });
  return [
    ...lines,
    ...byDepth(['--deep: the full numbers of programs, faults and kills in each suite'], []),
    'the full proof: npm run proof, also with --store oss',
    `with a cloud account: ${Object.values(manualTests).join(', ')}`,
  ];
}
