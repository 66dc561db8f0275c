// The test tiers: which suites, or parts of suites, each command runs.
import { suites } from './suites.mjs';

/**
 * A suite, or a part of a suite, that is selected to run.
 * @typedef {object} Planned
 * @property {string} name the suite's name
 * @property {string[]} needs names of preparations
 * @property {import('./suites.mjs').Part} [part] missing if the whole suite runs
 */

/** `npm test` runs these suites whole. They need only Node, a JDK and Maven. */
const wholeInQuick = ['check', 'unit', 'java', 'protocol'];

/** `npm test` runs a sample of these suites: test files, or scenarios of the proof. */
const samples = {
  e2e: { needs: ['daemon', 's3proxy', 'bundle', 'spark'], tests: ['test/e2e/spark/tables.test.ts'] },
  mapreduce: {
    needs: ['daemon', 's3proxy', 'bundle', 'hadoop'],
    tests: ['test/e2e/mapreduce/local.test.ts'],
  },
  conformance: { needs: ['s3proxy'], tests: ['test/conformance/s3-s3proxy.test.ts'] },
  proof: {
    needs: [],
    tests: [
      'one job',
      'replace destination',
      'abort overlapping commit',
      'speculation with a zombie',
      'restart with recovery, in publication',
      'queue, two overwrites',
    ],
  },
};

/** CI has no time for these test files. Each starts a Spark application of its own. `--only` and `--all` run them. */
export const leftOutOfCi = {
  spark: ['bare-executors', 'hadoop-cloud', 'streaming-killed'].map(
    (name) => `test/e2e/spark-matrix/${name}.test.ts`,
  ),
  e2e: ['attributes', 'shared-table'].map((name) => `test/e2e/spark/${name}.test.ts`),
  oss: ['test/oss/quickstart.test.ts', 'test/oss/sdk-spark.test.ts'],
};

/**
 * @param {string[]} names
 * @returns {Planned[]} in the order in which the suites start
 */
export function wholeSuites(names) {
  return Object.keys(suites)
    .filter((name) => names.includes(name))
    .map((name) => ({ name, needs: suites[name].needs }));
}

/** @returns {Planned[]} what `npm test` runs */
export function quickTier() {
  return wholeSuites([...wholeInQuick, ...Object.keys(samples)]).map((whole) => {
    const sample = samples[whole.name];
    return sample === undefined ? whole : { ...whole, needs: sample.needs, part: { only: sample.tests } };
  });
}

/** @returns {Planned[]} what CI runs after `npm test`. The two tiers together run every CI test once. */
export function restTier() {
  const isLeft = (name) => suites[name].onlyWithAll !== true && !wholeInQuick.includes(name);
  return wholeSuites(Object.keys(suites).filter(isLeft)).map((whole) => {
    const except = [...(samples[whole.name]?.tests ?? []), ...(leftOutOfCi[whole.name] ?? [])];
    return except.length === 0 ? whole : { ...whole, part: { except } };
  });
}

/** @returns {string[]} the suites and test files that `--only` runs, but CI does not */
export function notInCi() {
  const whole = Object.keys(suites).filter((name) => suites[name].onlyWithAll === true);
  return [...whole, ...Object.values(leftOutOfCi).flat()];
}
