// Starts each kind of test runner, and counts its results.
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import {
  closingLineCounts,
  removeSurefireReports,
  sumOf,
  surefireCounts,
  vitestCounts,
  withRunFailure,
} from './counts.mjs';
import { inPrivateNetwork } from './private-network.mjs';
import { proofProgram } from './proof.mjs';
import { logFile, passThrough, passThroughKeepingTail } from './run.mjs';
import { bin, mavenArgs, quietSdk, root } from './setup.mjs';
import { smallJvm } from './small-jvm.mjs';

/** @typedef {import('./counts.mjs').Counts} Counts */

const options = { cwd: root, env: quietSdk };

/** @type {(args: string[], how?: { isPrivate?: boolean }) => Promise<Counts>} */
export async function runVitest(args, { isPrivate = false } = {}) {
  const report = logFile().replace(/log$/, 'json');
  rmSync(report, { force: true });
  const reporters = ['--reporter=default', '--reporter=json', `--outputFile.json=${report}`];
  const command = [bin('vitest'), 'run', ...args, ...reporters];
  const [program, ...rest] = isPrivate ? await inPrivateNetwork(command) : command;
  const exitCode = await passThrough(program, rest, options);
  return withRunFailure(vitestCounts(report, root), exitCode);
}

/** @type {(...args: string[]) => () => Promise<Counts>} */
export function proof(...args) {
  return async () => runProgram(await proofProgram(args));
}

/** @returns {Promise<Counts>} */
export function runScale() {
  return runProgram(['--max-old-space-size=256', '--expose-gc', '--import', 'tsx', 'test/scale/run.ts']);
}

/** @returns {Promise<Counts>} */
export function runJava() {
  // The tests of retries mostly wait for real timers.
  return runMaven('verify', ['tests', 'bundle'], 2);
}

/** @returns {Promise<Counts>} */
export function runJavaOnSpark() {
  return runMaven('test', ['spark-tests'], 1);
}

/** @type {(goal: string, names: string[], forks: number) => Promise<Counts>} */
async function runMaven(goal, names, forks) {
  const modules = names.map((name) => join(root, 'java-shim', name));
  removeSurefireReports(modules);
  const timeout = '-Djunit.jupiter.execution.timeout.default=5m';
  const jvm = `-DargLine=${smallJvm.join(' ')}`;
  const args = mavenArgs(goal, [timeout, jvm, `-DforkCount=${forks}`], names.join(','));
  const exitCode = await passThrough('mvn', args, options);
  if (exitCode !== 0) return withRunFailure(surefireCounts(modules), exitCode);
  // The tests of one module must not hide that the other ran none.
  return modules.map((module) => withRunFailure(surefireCounts([module]), exitCode)).reduce(sumOf);
}

/**
 * Runs a Node program whose last line is `N passed, N failed`.
 * @type {(args: string[]) => Promise<Counts>}
 */
async function runProgram(args) {
  const { exitCode, tail } = await passThroughKeepingTail(process.execPath, args, options);
  return withRunFailure(closingLineCounts(tail), exitCode);
}
