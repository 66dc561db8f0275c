// Counts passed, failed and skipped tests from the reports of test runners.
import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join, relative } from 'node:path';
import { stripVTControlCharacters } from 'node:util';

/**
 * @typedef {object} Counts
 * @property {number} passed
 * @property {number} failed
 * @property {number} skipped
 * @property {string[]} failures a line for each failure
 * @property {string[]} notes what the numbers would hide, such as skipped tests, retries and the size of a sample
 */

/** @returns {Counts} */
export function noCounts() {
  return { passed: 0, failed: 0, skipped: 0, failures: [], notes: [] };
}

/**
 * Adds a failure if the runner reported none but exited with an error or ran no tests.
 * @param {Counts} counts
 * @param {number} exitCode
 * @returns {Counts}
 */
export function withRunFailure(counts, exitCode) {
  if (counts.failed > 0) return counts;
  if (exitCode !== 0)
    return withFailure(counts, `the runner exited with code ${exitCode}; see its output above`);
  if (counts.passed === 0) return withFailure(counts, 'the runner ran no tests');
  return counts;
}

/**
 * @param {Counts} counts
 * @param {string} line
 * @returns {Counts}
 */
export function withFailure(counts, line) {
  return { ...counts, failed: counts.failed + 1, failures: [...counts.failures, line] };
}

/**
 * Parses output whose last line is a total such as `12 passed, 0 failed`. Lines that start with FAIL are repeated in
 * the summary, because a truncated CI log may keep nothing else. A line of JSON becomes a note.
 * @param {string} output
 * @returns {Counts}
 */
export function closingLineCounts(output) {
  const lines = output.trimEnd().split('\n');
  const match = /^(\d+) passed, (\d+) failed(?:, (\d+) skipped)?$/.exec(lines.at(-1).trim());
  if (match === null)
    return withFailure(noCounts(), 'the output does not end with a line `N passed, N failed`');
  const [, passed, failed, skipped = 0] = match.map(Number);
  const failures =
    failed > 0
      ? [`${failed} failed; see the output above`, ...lines.filter((line) => line.startsWith('FAIL'))]
      : [];
  return {
    passed,
    failed,
    skipped: skipped || 0,
    failures,
    notes: lines.filter((line) => line.startsWith('{"')),
  };
}

/**
 * Parses the report of Vitest's JSON reporter. A test file that failed to load counts as one failure.
 * @param {string} file
 * @param {string} root test file names are shown relative to this directory
 * @returns {Counts}
 */
export function vitestCounts(file, root) {
  if (!existsSync(file)) return withFailure(noCounts(), 'vitest could not start');
  const counts = noCounts();
  let knownGaps = 0;
  for (const { name: path, status, message, assertionResults } of JSON.parse(readFileSync(file, 'utf8'))
    .testResults) {
    const name = relative(root, path);
    let failedHere = 0;
    for (const test of assertionResults) {
      if (test.title.includes('[known gap: ')) knownGaps += 1;
      if (test.status === 'passed') {
        counts.passed += 1;
        if (test.failureMessages?.length > 0) counts.notes.push(`passed only on a retry: ${test.fullName}`);
      } else if (test.status === 'failed') {
        failedHere += 1;
        counts.failures.push(`${name}: ${test.fullName}: ${firstLine(test.failureMessages?.[0])}`);
      } else {
        counts.skipped += 1;
        // If a file's set-up fails, all its tests are skipped, and the failure is reported instead.
        if (status !== 'failed') counts.notes.push(`skipped: ${test.fullName}`);
      }
    }
    if (status === 'failed' && failedHere === 0) {
      failedHere = 1;
      counts.failures.push(`${name}: ${firstLine(message)}`);
    }
    counts.failed += failedHere;
  }
  if (knownGaps > 0)
    counts.notes.push(
      `${knownGaps} tests expect a known gap of a server, which their titles in ${relative(root, file)} name`,
    );
  return counts;
}

/** Returns the first line of a failure message, truncated and without colour codes. */
function firstLine(message = '') {
  const line = stripVTControlCharacters(message).split('\n')[0].slice(0, 300);
  // Vitest's JSON reporter gives this message for a test that timed out.
  return line === 'Error: STACK_TRACE_ERROR' ? 'timed out' : line;
}

/**
 * @param {Counts} one
 * @param {Counts} other
 * @returns {Counts}
 */
export function sumOf(one, other) {
  return {
    passed: one.passed + other.passed,
    failed: one.failed + other.failed,
    skipped: one.skipped + other.skipped,
    failures: [...one.failures, ...other.failures],
    notes: [...one.notes, ...other.notes],
  };
}

/**
 * Parses the reports that Surefire and Failsafe write in the modules of java-shim.
 * @param {string[]} modules directories
 * @returns {Counts}
 */
export function surefireCounts(modules) {
  return junitCounts(surefireReports(modules));
}

/**
 * Parses JUnit XML reports. Missing files are ignored.
 * @param {string[]} files
 * @returns {Counts}
 */
export function junitCounts(files) {
  const counts = noCounts();
  for (const file of files.filter((file) => existsSync(file))) {
    const xml = readFileSync(file, 'utf8');
    const suite = /<testsuite\b[^>]*>/.exec(xml)?.[0] ?? '';
    const number = (name) => Number(new RegExp(`\\b${name}="(\\d+)"`).exec(suite)?.[1] ?? 0);
    const failed = number('failures') + number('errors');
    counts.failed += failed;
    counts.skipped += number('skipped');
    counts.passed += number('tests') - failed - number('skipped');
    for (const [, attributes, body] of xml.matchAll(/<testcase\b([^>]*[^/>])>([\s\S]*?)<\/testcase>/g)) {
      const attribute = (name) => new RegExp(`\\b${name}="([^"]*)"`).exec(attributes)?.[1] ?? '?';
      const test = `${attribute('classname')}: ${attribute('name')}`;
      if (/<(failure|error)\b/.test(body)) counts.failures.push(test);
      else if (body.includes('<skipped')) counts.notes.push(`skipped: ${test}`);
    }
  }
  return counts;
}

/** @param {string[]} modules */
export function removeSurefireReports(modules) {
  for (const file of surefireReports(modules)) rmSync(file);
}

function surefireReports(modules) {
  return modules
    .flatMap((module) => ['surefire-reports', 'failsafe-reports'].map((name) => join(module, 'target', name)))
    .filter((directory) => existsSync(directory))
    .flatMap((directory) => readdirSync(directory).map((name) => join(directory, name)))
    .filter((file) => /\/TEST-[^/]*\.xml$/.test(file));
}
