// Prints the results of a test run. The last line is `N passed, N failed`.
import { noCounts, sumOf } from './counts.mjs';

const maxFailuresShown = 40;

/**
 * @typedef {object} Result
 * @property {string} name the suite
 * @property {import('./counts.mjs').Counts} counts
 * @property {number} seconds
 * @property {number} cpuSeconds
 */

export function printHeader() {
  console.log(`\n${row('suite', 'passed', 'failed', 'skipped', 'seconds', 'of CPU')}`);
}

/** @param {Result} result */
export function printResult({ name, counts: { passed, failed, skipped, notes }, seconds, cpuSeconds }) {
  console.log(row(name, passed, failed, skipped, seconds.toFixed(0), cpuSeconds.toFixed(0)));
  for (const note of notes) console.log(`  ${note}`);
}

/**
 * Also sets the exit code of the process.
 * @param {Result[]} results
 * @param {string[]} notes lines to print before the failures and the total
 */
export function printSummary(results, notes = []) {
  if (notes.length > 0) console.log(`\n${notes.join('\n')}`);
  const failures = results.flatMap(({ name, counts }) => counts.failures.map((line) => `${name}: ${line}`));
  if (failures.length > 0) console.log('\nFailed:');
  for (const line of failures.slice(0, maxFailuresShown)) console.log(`  ${line}`);
  if (failures.length > maxFailuresShown) console.log(`  … and ${failures.length - maxFailuresShown} more`);
  const { passed, failed, skipped } = results.map(({ counts }) => counts).reduce(sumOf, noCounts());
  process.exitCode = failed === 0 ? 0 : 1;
  if (skipped > 0) console.log(`\nSkipped tests, which are listed below their suites: ${skipped}`);
  console.log(`\n${passed} passed, ${failed} failed`);
}

/** @type {(label: string, ...cells: (string | number)[]) => string} */
function row(label, ...cells) {
  return label.padEnd(32) + cells.map((cell) => String(cell).padStart(9)).join('');
}
