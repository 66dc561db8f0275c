// npm test: sets up what a fresh clone lacks and runs a tier of tests. It has no dependencies, because it installs them.
import { mkdirSync, readFileSync, rmSync, writeFileSync, existsSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { isAll } from './lib/extent.mjs';
import { report } from './lib/report.mjs';
import { stopOnSignals } from './lib/run.mjs';
import { runSuites } from './lib/run-suites.mjs';
import { resultsDir, suites } from './lib/suites.mjs';
import { notInCi, quickTier, restTier, wholeSuites } from './lib/tiers.mjs';

const usage = `Usage: npm test [-- OPTION …]

Without options, it runs the quick tier, which needs only Node.js, a JDK and Maven.

  --only A,B     run these suites whole
  --rest         run the CI tests that the quick tier leaves out; the summary includes the last quick run
  --all          run every suite with the full matrices and more seeds (npm run test:all)
  -h, --help     show this text

Suites:
${Object.entries(suites)
  .map(([name, { about }]) => `  ${name.padEnd(14)} ${about}`)
  .join('\n')}`;

/** The quick tier leaves its results here, so that CI can end with one total for both of its commands. */
const quickResults = join(resultsDir, 'quick-tier.json');

const options = parseOptions();
if (options.all) process.env.COMMITBRIDGE_TEST_ALL = '1';
// Maven starts many times and never runs long, so its optimizing compiler costs more CPU time than it saves.
process.env.MAVEN_OPTS = `-XX:TieredStopAtLevel=1 ${process.env.MAVEN_OPTS ?? ''}`;
stopOnSignals();
if (options.only.length > 0) report(await runSuites(wholeSuites(options.only), 'npm test'));
else if (isAll()) report(await runSuites(wholeSuites(Object.keys(suites)), 'npm run test:all'));
else if (options.rest) await runRest();
else await runQuick();

async function runQuick() {
  rmSync(quickResults, { force: true });
  const results = await runSuites(quickTier(), 'npm test');
  mkdirSync(resultsDir, { recursive: true });
  writeFileSync(quickResults, JSON.stringify(results));
  const names = restTier().map(({ name, part }) => (part === undefined ? name : `the rest of ${name}`));
  report(results, [
    `Not run: ${names.join(', ')}.`,
    'Run one of them with `npm test -- --only NAME`, all of them with `npm test -- --rest`,',
    'or the full matrices with `npm run test:all`. CONTRIBUTING.md lists the tools that they need.',
  ]);
}

async function runRest() {
  const quick = existsSync(quickResults) ? JSON.parse(readFileSync(quickResults, 'utf8')) : [];
  const rest = await runSuites(restTier(), 'npm test -- --rest');
  report(
    [...quick, ...rest],
    [`Not run: the full matrices, ${notInCi().join(', ')}.`, 'Run them with `npm run test:all`.'],
  );
}

function parseOptions() {
  const flag = { type: 'boolean', default: false };
  let values;
  try {
    const only = { type: 'string', multiple: true, default: [] };
    ({ values } = parseArgs({ options: { only, rest: flag, all: flag, help: { ...flag, short: 'h' } } }));
  } catch (error) {
    refuse(error.message);
  }
  if (values.help) {
    console.log(usage);
    process.exit(0);
  }
  const only = values.only.flatMap((list) => list.split(','));
  const unknown = only.find((name) => !Object.hasOwn(suites, name));
  if (unknown !== undefined) refuse(`There is no suite '${unknown}'.`);
  if (values.rest && (values.all || only.length > 0))
    refuse('--rest cannot be combined with --all or --only.');
  return { ...values, only };
}

function refuse(message) {
  console.error(`${message}\n\n${usage}`);
  process.exit(2);
}
