// Prepares and runs test suites, several at a time.
import { availableParallelism, totalmem } from 'node:os';
import { noCounts, withFailure } from './counts.mjs';
import { byDepth } from './depth.mjs';
import { Log } from './log.mjs';
import { preparations, withPrerequisites } from './preparations.mjs';
import { printHeader, printResult } from './report.mjs';
import { requireTools } from './requirements.mjs';
import { runJava, runJavaOnSpark, runVitest } from './runners.mjs';
import { runConcurrently } from './schedule.mjs';
import { filesOf } from './selection.mjs';

/** @typedef {import('./suites.mjs').Suite} Suite */
/** @typedef {import('./passes.mjs').Passes} Passes */

/** How much of each resource the running suites and preparations may take together. */
const capacity = {
  // Many tests wait for real timers, so there are more suites than cores.
  suites: availableParallelism() + 1,
  // A cluster is up to three busy JVMs. With more clusters than this, they make each other miss their timeouts.
  clusters: Math.max(2, Math.floor(Math.min(availableParallelism() / 2, totalmem() / 2 ** 32))),
  // Maven's local repository is not safe for concurrent use.
  maven: 1,
};

/** Tests have their own timeouts. This one ends a runner or a download that hangs outside of a test. */
const limitMinutes = () => byDepth(60, 300);

/**
 * Prints a line for each suite when it ends.
 * @param {Suite[]} chosen
 * @param {string} command the name of this run in messages
 * @param {Passes} [passes] if given, a suite that has passed does not run again
 * @returns {Promise<import('./report.mjs').Result[]>}
 */
export async function runSuites(chosen, command, passes) {
  const results = chosen.flatMap(({ name }) => passes?.find(name) ?? []);
  const suites = chosen.filter(({ name }) => !results.some((result) => result.name === name));
  requireTools(toolsOf(suites), command);
  console.log(
    'A first run downloads and builds for some minutes. The output of each step is in test-results/.',
  );
  printHeader();
  results.forEach(printResult);
  const failed = new Set();
  const preparing = suites.flatMap(({ needs, env }) =>
    withPrerequisites(needs).map((name) => preparation(name, env, failed)),
  );
  const running = suites.map((suite) => {
    const after = withPrerequisites(suite.needs).map((name) => idOf(name, suite.env));
    const run = async () => {
      const missing = after.filter((id) => failed.has(id));
      results.push(await runSuite(suite, missing, passes));
    };
    return { name: suite.name, after, takes: resourcesOf(suite), run };
  });
  await runConcurrently(
    [...new Map(preparing.map((task) => [task.name, task])).values(), ...running],
    capacity,
  );
  return results;
}

/** @type {(suites: Suite[]) => string[]} */
export function toolsOf(suites) {
  const needed = withPrerequisites(suites.flatMap(({ needs }) => needs));
  return [...new Set(needed.flatMap((name) => preparations[name].tools))];
}

/** @type {(name: string, env: Suite['env']) => string} */
function idOf(name, env) {
  return ['prepare', name, ...(preparations[name].isPerVersion ? Object.values(env) : [])].join('-');
}

/** @type {(name: string, env: Suite['env'], failed: Set<string>) => import('./schedule.mjs').Task} */
function preparation(name, env, failed) {
  const { tools, make } = preparations[name];
  const id = idOf(name, env);
  const after = withPrerequisites([name])
    .filter((other) => other !== name)
    .map((other) => idOf(other, env));
  const run = async () => {
    if (after.some((other) => failed.has(other))) return;
    try {
      await new Log(id, env).record(make, limitMinutes());
    } catch (error) {
      failed.add(id);
      console.log(`${id} failed: ${error.message}`);
    }
  };
  return { name: id, after, takes: tools.includes('maven') ? { maven: 1 } : {}, run };
}

/** @type {(suite: Pick<Suite, 'needs'>) => boolean} */
function hasJvms({ needs }) {
  return withPrerequisites(needs).includes('bundle');
}

/** @type {(suite: Suite) => Record<string, number>} */
function resourcesOf({ tests, needs }) {
  if (tests === runJava) return { maven: 1 };
  if (tests === runJavaOnSpark) return { maven: 1, clusters: 1 };
  if (needs.includes('two-cores')) return { clusters: 2, suites: 3 };
  return hasJvms({ needs }) ? { clusters: 1 } : { suites: 1 };
}

/** @type {(suite: Suite, failedPreparations: string[], passes?: Passes) => Promise<import('./report.mjs').Result>} */
async function runSuite(suite, failedPreparations, passes) {
  const log = new Log(suite.name, suite.env);
  // The suites with JVMs get the CPU first, because they take longest and have real timeouts.
  if (!hasJvms(suite)) log.niceness = 4;
  const started = performance.now();
  const resultWith = (counts) => {
    const seconds = (performance.now() - started) / 1000;
    return { name: suite.name, counts, seconds, cpuSeconds: log.cpuSeconds };
  };
  let result;
  try {
    if (failedPreparations.length > 0) throw new Error(`${failedPreparations.join(', ')} failed (see above)`);
    passes?.requireSameTree();
    result = resultWith(await log.record(() => runTests(suite), limitMinutes()));
    passes?.record(result);
  } catch (error) {
    result = resultWith(withFailure(noCounts(), error.message));
  }
  if (result.counts.failed > 0) log.printEnd();
  printResult(result);
  return result;
}

/** @type {(suite: Suite) => Promise<import('./counts.mjs').Counts>} */
function runTests(suite) {
  if (!Array.isArray(suite.tests)) return suite.tests();
  const files = filesOf(suite.tests).map((file) => `test/${file}`);
  // Without a file, Vitest would run every test.
  if (files.length === 0) throw new Error(`no test file starts with ${suite.tests.join(' or ')}`);
  // By default Vitest leaves one core idle, which is half of a two-core machine.
  const workers = `--maxWorkers=${hasJvms(suite) ? 1 : '100%'}`;
  return runVitest([...files, '--project=!oss-protocol', workers], {
    isPrivate: suite.needs.includes('yarn'),
  });
}
