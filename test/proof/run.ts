import { availableParallelism } from 'node:os';
import { missingRows } from './design-rows.js';
import { Enumeration, modelName, runModel, type Extent, type Unit, type UnitResult } from './enumerate.js';
import { impatientName, replayImpatient, runImpatient } from './impatient/impatient-user.js';
import { answerAll, serveQuestions } from './pool.js';
import { parseReplay } from './replay.js';
import { scenarios } from './scenarios/index.js';
import { capabilitiesOf, nameAndStore, onStore, storeNames } from './scenarios/stores.js';
import { Stage, type RunResult, type Scenario } from './stage.js';

const usage = `Usage: npm run proof [-- OPTION …]

Injects a fault at every store request of every scenario, runs the recovery, and checks the contents of the store.
In the scenario 'impatient user', a user reruns the job or changes the table before the recovery.

  --only NAME        run the scenarios whose name starts with NAME, or equals it with =NAME; repeatable
  --except NAME      skip these scenarios; takes names like --only
  --quick            use fixed seeds and only some of the faults at each request, as CI does
  --stride N         inject faults at only one in N requests of each scenario
  --all              run every combination of faults and recoveries, with more seeds
  --store NAME       simulate the capabilities of a store: ${storeNames.join(', ')}
  --seeds N|small    run N schedules per scenario; small is the same as --quick
  --workers N        use N processes (default: one per core)
  --stop             stop at the first violation
  --json             print only the violations and the totals
  --list             list the scenarios
  --replay RUN       repeat one run, as a violation prints it: scenario|seed|faults|recovery|retries
  --model N          check N random histories against the reference model (add --only =model to run only those)
  --mutate [NAME]    apply deliberate bugs to the code, and check that the expected scenarios detect each one;
                     with --all, any scenario may detect it; with --only, apply those that this scenario detects
  --real N           kill real daemons on real S3 servers N times; --seeds N chooses the moments
  -h, --help         show this help`;

interface Options {
  readonly only: readonly string[];
  readonly except: readonly string[];
  readonly extent: Extent;
  readonly seeds: number;
  readonly store: string | undefined;
  readonly workers: number;
  readonly stride: number;
  readonly stops: boolean;
  /** The number of random histories. */
  readonly histories: number;
  readonly isJson: boolean;
}

const raceSeeds = { quick: 2, normal: 3, all: 10 } as const;
const plainSeeds = { quick: 1, normal: 2, all: 4 } as const;
const modelSeeds = { quick: 3_000, normal: 10_000, all: 100_000 } as const;
const partsOf = 6;

export async function main(args: readonly string[]): Promise<number> {
  // Stack traces cost a tenth of the run time, so only a replay captures them.
  if (!args.some((arg) => arg.startsWith('--replay'))) Error.stackTraceLimit = 0;
  if (args.includes('-h') || args.includes('--help')) return print(usage);
  if (args.includes('--list'))
    return print(scenarios.map(({ name, about }) => `${name}: ${about}`).join('\n'));
  const flags = new Map<string, string>();
  const only: string[] = [];
  const except: string[] = [];
  for (let i = 0; i < args.length; i++) {
    const [name = '', inline] = (args[i] ?? '').split(/=(.*)/s);
    const next = args[i + 1];
    const value =
      inline ?? (valued.has(name) && next !== undefined && !next.startsWith('--') ? args[++i] : undefined);
    if (name === '--only') only.push(value ?? '');
    else if (name === '--except') except.push(value ?? '');
    else if (valued.has(name) || bare.has(name)) flags.set(name, value ?? '');
    else return refuse(`There is no option ${name}.`);
  }
  const replay = flags.get('--replay');
  if (replay !== undefined) return replayOne(replay);
  const seeds = flags.get('--seeds');
  const extent: Extent =
    flags.has('--quick') || seeds === 'small' ? 'quick' : flags.has('--all') ? 'all' : 'normal';
  const options: Options = {
    only,
    except,
    extent,
    seeds: seeds === undefined || seeds === 'small' ? 0 : Number(seeds),
    store: flags.get('--store'),
    workers: Number(flags.get('--workers') ?? availableParallelism()),
    stride: Number(flags.get('--stride') ?? 1),
    stops: flags.has('--stop'),
    histories: Number(flags.get('--model') ?? modelSeeds[extent]),
    isJson: flags.has('--json'),
  };
  if (!Number.isInteger(options.seeds) || !(options.workers >= 1))
    return refuse('--seeds takes a whole number, and --workers a number of at least 1.');
  if (!Number.isInteger(options.stride) || options.stride < 1)
    return refuse('--stride takes a whole number of at least 1.');
  if (options.store !== undefined && !storeNames.includes(options.store))
    return refuse(`There is no store ${options.store}.`);
  if (flags.has('--worker')) {
    serveQuestions((unit: Unit) => enumerate(unit, options));
    return 0;
  }
  const mutation = flags.get('--mutate');
  if (mutation !== undefined) {
    const { mutate } = await import('./mutate.js');
    const isChosen = (name: string): boolean => only.length === 0 || only.some((each) => isNamed(name, each));
    return (await mutate(mutation, isChosen, options, print)) ? 0 : 1;
  }
  const kills = flags.get('--real');
  if (kills !== undefined) {
    // Import it only when needed, because it loads gRPC and the AWS SDK.
    const { proveReal } = await import('./real.js');
    return (await proveReal(Number(kills), options.seeds > 0 ? options.seeds : 1, print)) ? 0 : 1;
  }
  return prove(options, args);
}

const valued = new Set([
  '--only',
  '--except',
  '--store',
  '--stride',
  '--seeds',
  '--workers',
  '--replay',
  '--model',
  '--mutate',
  '--real',
]);
const bare = new Set(['--quick', '--all', '--stop', '--json', '--worker']);

function print(text: string): number {
  process.stdout.write(`${text}\n`);
  return 0;
}

function refuse(message: string): number {
  process.stderr.write(`${message}\n\n${usage}\n`);
  return 2;
}

function seedsOf(scenario: Scenario, { seeds, extent }: Options): number {
  if (seeds > 0) return seeds;
  return (scenario.isRace === true ? raceSeeds : plainSeeds)[extent];
}

/** Whether a scenario's name matches a filter. `=NAME` must match exactly, and anything else is a prefix. */
function isNamed(name: string, prefix: string): boolean {
  return prefix.startsWith('=') ? name === prefix.slice(1) : name.startsWith(prefix);
}

function enumerate(unit: Unit, options: Options): Promise<UnitResult> {
  const { name, store } = nameAndStore(unit.scenario);
  if (name === modelName) return runModel(unit, options.histories, options.stops, store);
  if (name === impatientName) return runImpatient(unit, options.extent, options.stops, capabilitiesOf(store));
  const found = scenarios.find((each) => each.name === name);
  if (found === undefined) throw new Error(`there is no scenario ${unit.scenario}`);
  const scenario = onStore(found, store);
  return new Enumeration(
    scenario,
    unit,
    options.extent,
    seedsOf(scenario, options),
    options.stops,
    options.stride,
  ).run();
}

async function prove(options: Options, args: readonly string[]): Promise<number> {
  const names = [...scenarios.map(({ name }) => name), modelName, impatientName];
  const unknown = [...options.only, ...options.except].find(
    (prefix) => !names.some((name) => isNamed(name, prefix)),
  );
  if (unknown !== undefined)
    return refuse(`No scenario matches '${unknown}'. Use --list to see their names.`);
  const isIn = (prefixes: readonly string[], name: string): boolean =>
    prefixes.some((prefix) => isNamed(name, prefix));
  const chosen = names.filter(
    (name) => (options.only.length === 0 || isIn(options.only, name)) && !isIn(options.except, name),
  );
  const startedAt = Date.now();
  const unitName = (name: string): string =>
    options.store === undefined ? name : `${name} @${options.store}`;
  const units = chosen.flatMap((name): Unit[] =>
    Array.from({ length: partsOf }, (_, part) => ({ scenario: unitName(name), part, parts: partsOf })),
  );
  const results = new Map<string, UnitResult[]>();
  const totals = { crashPoints: 0, runs: 0, violations: 0, passed: 0, failed: 0 };
  await answerAll(
    units,
    options.workers,
    args,
    (unit) => enumerate(unit, options),
    (result) => {
      const parts = results.get(result.scenario) ?? [];
      parts.push(result);
      results.set(result.scenario, parts);
      if (parts.length === partsOf || (options.stops && result.violations > 0))
        report(parts, totals, options.isJson);
    },
    () => options.stops && totals.violations > 0,
  );
  if (options.only.length === 0) {
    const missing = missingRows(scenarios.map(({ name }) => name));
    for (const message of missing) print(`uncovered failure mode: ${message}`);
    totals[missing.length === 0 ? 'passed' : 'failed']++;
  }
  const { crashPoints, runs, violations, passed, failed } = totals;
  if (!options.isJson) print(`${Math.round((Date.now() - startedAt) / 1000)} s`);
  print(JSON.stringify({ scenarios: chosen.length, crash_points: crashPoints, runs, violations }));
  print(`${passed} passed, ${failed} failed`);
  return failed === 0 ? 0 : 1;
}

function report(
  parts: readonly UnitResult[],
  totals: { crashPoints: number; runs: number; violations: number; passed: number; failed: number },
  isJson: boolean,
): void {
  const sum = (of: (part: UnitResult) => number): number => parts.reduce((all, part) => all + of(part), 0);
  const name = parts[0]?.scenario ?? '';
  const requests = parts[0]?.requests ?? 0;
  const runs = sum((part) => part.runs);
  const violations = sum((part) => part.violations);
  totals.crashPoints += requests;
  totals.runs += runs;
  totals.violations += violations;
  totals[violations === 0 ? 'passed' : 'failed']++;
  if (!isJson || violations > 0)
    print(`${name}: ${requests} requests, ${runs} runs, ${violations} violations`);
  for (const { replay, triggered, violations: found } of parts
    .flatMap(({ examples }) => examples)
    .slice(0, 5)) {
    print(`  ${triggered.join(', then ') || 'no failure'}`);
    for (const violation of found.slice(0, 4)) print(`    ${violation.split('\n').slice(0, 3).join(' ')}`);
    print(`    npm run proof -- --replay '${replay}'`);
  }
}

function replayRun(text: string): Promise<Pick<RunResult, 'triggered' | 'violations'>> {
  const [first = '', ...story] = text.split('|');
  const { name, store } = nameAndStore(first);
  if (name === impatientName) return replayImpatient(story, capabilitiesOf(store));
  const { scenario, plan } = parseReplay(text, scenarios);
  print(`${scenario.name}: ${scenario.about}`);
  return Stage.run(scenario, plan);
}

async function replayOne(text: string): Promise<number> {
  const result = await replayRun(text);
  print(`  ${result.triggered.join(', then ') || 'no failure'}`);
  for (const violation of result.violations) print(`  ${violation}`);
  const isClean = result.violations.length === 0;
  print(isClean ? '1 passed, 0 failed' : '0 passed, 1 failed');
  return isClean ? 0 : 1;
}

process.exitCode = await main(process.argv.slice(2));
