// npm test: sets up what a fresh clone lacks and runs test suites. It has no dependencies, because it installs them.
import { parseArgs } from 'node:util';
import { Passes, testVariables } from './lib/passes.mjs';
import { printSummary } from './lib/report.mjs';
import { stopOnSignals } from './lib/run.mjs';
import { runSuites } from './lib/run-suites.mjs';
import { testSeed } from './lib/seed.mjs';
import { notRun, select } from './lib/selection.mjs';
import { root } from './lib/setup.mjs';

const usage = `Usage: npm test [-- OPTION …]

Without options, it runs the quick suites, which need only Node.js, a JDK and Maven.

  --ci           try every feature, at small depth (.ci/run)
  --all          run the release's suites, except those that have passed on the same files (npm run test:all)
  --only A,B     run only these suites; "spark" selects every suite that starts with "spark/"
  --deep         use the full numbers of programs, faults and kills; with --all or --only, also every version
  --seed N       choose the samples with this seed (default: COMMITBRIDGE_TEST_SEED, or the commit's hash)
  --list         print the names of the selected suites as JSON, and run nothing
  -h, --help     show this text and the suites`;

/** Variables that the user has exported change what the suites test, so the output shows them. */
const variables = testVariables();
const { chosen, args, values } = parseCommandLine();
if (values.help) console.log(`${usage}\n\nSuites (scripts/lib/suites.mjs):\n  ${notRun([]).join('\n  ')}`);
else if (values.list) console.log(JSON.stringify(chosen.map(({ name }) => name)));
else {
  const command = [...variables, 'npm test --', ...args].join(' ');
  // Maven starts many times and never runs long, so its optimizing compiler costs more CPU time than it saves.
  process.env.MAVEN_OPTS = `-XX:TieredStopAtLevel=1 ${process.env.MAVEN_OPTS ?? ''}`;
  stopOnSignals();
  console.log(`Running ${command}`);
  const results = await runSuites(chosen, 'npm test', values.all ? new Passes(root) : undefined);
  printSummary(results, [
    'Not run (see npm test -- --help):',
    ...notRun(chosen).map((line) => `  ${line}`),
    `This run took ${(process.uptime() / 60).toFixed(1)} minutes. To repeat it: ${command}`,
  ]);
}

function parseCommandLine() {
  const [flag, text] = [{ type: 'boolean' }, { type: 'string' }];
  const options = {
    ci: flag,
    all: flag,
    only: { ...text, multiple: true },
    deep: flag,
    seed: text,
    list: flag,
    help: { ...flag, short: 'h' },
  };
  try {
    const { values } = parseArgs({ options });
    if (values.deep) process.env.COMMITBRIDGE_TEST_DEEP = '1';
    if (values.seed !== undefined) process.env.COMMITBRIDGE_TEST_SEED = values.seed;
    const seed = `--seed ${testSeed()}`;
    const args = [...process.argv.slice(2), ...(values.seed === undefined ? [seed] : [])];
    return { chosen: select(values), args, values };
  } catch (error) {
    console.error(`${error.message}\n\n${usage}`);
    process.exit(2);
  }
}
