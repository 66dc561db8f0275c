// npm test: sets up what a fresh clone lacks and runs test suites. It has no dependencies, because it installs them.
import { parseArgs } from 'node:util';
import { printSummary } from './lib/report.mjs';
import { stopOnSignals } from './lib/run.mjs';
import { runSuites } from './lib/run-suites.mjs';
import { shardNamedByCommit, testSeed } from './lib/seed.mjs';
import { inTiers, named, notRun, shardOf } from './lib/selection.mjs';
import { shards, suites } from './lib/suites.mjs';

const usage = `Usage: npm test [-- OPTION …]

Without options, it runs the tier "quick", which needs only Node.js, a JDK and Maven.

  --ci           run the tiers "quick" and "ci", and one shard
  --shard N      run this shard; with --ci, in place of the shard that the commit selects
  --only A,B     run these suites; "spark" selects every suite that starts with "spark/"
  --all          run every suite, which takes hours (npm run test:all)
  --seed N       rotate the samples with this seed (default: COMMITBRIDGE_TEST_SEED, or the commit's hash)
  -h, --help     show this text and the suites`;

const { chosen, args } = parseCommandLine();
const command = `npm test -- ${args.join(' ')}`;
// Maven starts many times and never runs long, so its optimizing compiler costs more CPU time than it saves.
process.env.MAVEN_OPTS = `-XX:TieredStopAtLevel=1 ${process.env.MAVEN_OPTS ?? ''}`;
stopOnSignals();
console.log(`Running ${command}`);
const results = await runSuites(chosen, 'npm test');
printSummary(results, [
  'Not run (see npm test -- --help):',
  ...notRun(results.map(({ name }) => name)).map((line) => `  ${line}`),
  `This run took ${(process.uptime() / 60).toFixed(1)} minutes. To repeat it: ${command}`,
]);

/** @returns {Selection} */
function parseCommandLine() {
  const [flag, text] = [{ type: 'boolean' }, { type: 'string' }];
  const options = {
    ci: flag,
    all: flag,
    shard: text,
    seed: text,
    only: { ...text, multiple: true },
    help: { ...flag, short: 'h' },
  };
  try {
    const { values } = parseArgs({ options });
    if (values.help) {
      console.log(`${usage}\n\nSuites (scripts/lib/suites.mjs):\n  ${notRun([]).join('\n  ')}`);
      process.exit(0);
    }
    if (values.seed !== undefined) process.env.COMMITBRIDGE_TEST_SEED = values.seed;
    const selection = select(values);
    return { ...selection, args: [...selection.args, `--seed ${testSeed()}`] };
  } catch (error) {
    console.error(`${error.message}\n\n${usage}`);
    process.exit(2);
  }
}

/**
 * @typedef {{ chosen: import('./lib/suites.mjs').Suite[], args: string[] }} Selection suites, and options that select them
 * @param {{ ci?: boolean, all?: boolean, shard?: string, only?: string[] }} options
 * @returns {Selection}
 */
function select({ ci, all, shard, only }) {
  if ([ci ?? shard, all, only].filter((given) => given !== undefined).length > 1)
    throw new Error('--all and --only cannot be combined with each other, with --ci or with --shard.');
  if (all) return { chosen: suites, args: ['--all'] };
  if (only !== undefined) {
    const names = only.flatMap((list) => list.split(','));
    const unknown = names.find((name) => named(name).length === 0);
    if (unknown !== undefined) throw new Error(`There is no suite '${unknown}'.`);
    return { chosen: named(...names), args: [`--only ${names.join(',')}`] };
  }
  if (!ci && shard === undefined) return { chosen: inTiers('quick'), args: [] };
  const number = Number(shard ?? shardNamedByCommit() ?? shardOf(testSeed()));
  if (!shards.includes(number)) throw new Error(`The shard must be a number from 1 to ${shards.length}.`);
  if (!ci) return { chosen: inTiers(number), args: [`--shard ${number}`] };
  // A shard has the longest suites, so it starts before the tier "ci".
  return {
    chosen: ['quick', number, 'ci'].flatMap((tier) => inTiers(tier)),
    args: [`--ci --shard ${number}`],
  };
}
