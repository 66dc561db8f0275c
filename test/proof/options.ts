import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { testSeed } from '../../scripts/lib/seed.mjs';
import { storeNames } from './scenarios/stores.js';
import type { Part } from './units.js';

export const usage = `Usage: npm run proof [-- OPTION …]

Injects a fault at every store request of every scenario, runs the recovery, and checks the contents of the store.
In the scenario 'impatient user', a user reruns the job or changes the table before the recovery.

  --sample           inject faults at each kind of request of each scenario, and at others by the seed
  --core             run only the part of the sample that is the same for every seed
  --quick            inject each fault at each request, with one recovery that the seed chooses
  --all              run every combination of faults and recoveries, with more schedules
  --seed N           rotate --sample, --quick and --real (default: COMMITBRIDGE_TEST_SEED, or the commit)
  --part K/N         run the Kth of N parts, which together make up the run
  --only NAME        run the scenarios whose name starts with NAME, or equals it with =NAME; repeatable
  --except NAME      skip these scenarios; takes names like --only
  --store NAME       simulate the capabilities of a store: ${storeNames.join(', ')}
  --seeds N|small    run N schedules per scenario; small is the same as --quick
  --workers N        use N processes (default: one per core)
  --stop             stop at the first violation
  --json             print only the failures and the totals
  --list             list the scenarios
  --replay RUN       repeat one run, as a violation prints it: scenario|seed|faults|recovery|retries
  --model N          check N random histories against the reference model (add --only =model to run only those)
  --mutate [NAME]    apply deliberate bugs to the code, and check that the expected scenarios detect each one;
                     the core must detect all but the listed survivors, and a deeper extent must detect those;
                     with --core or --sample, only the core runs; with --all, any scenario may detect a survivor;
                     --only, --except and --store choose the bugs by their expected scenarios
  --real N           kill real daemons on real S3 servers N times
  -h, --help         show this help`;

const flag = { type: 'boolean' } as const;
const text = { type: 'string' } as const;
const texts = { type: 'string', multiple: true } as const;
const options = {
  sample: flag,
  core: flag,
  quick: flag,
  all: flag,
  seed: text,
  part: text,
  only: texts,
  except: texts,
  store: text,
  seeds: text,
  workers: text,
  stop: flag,
  json: flag,
  list: flag,
  replay: text,
  model: text,
  mutate: flag,
  real: text,
  help: { ...flag, short: 'h' },
  worker: flag,
} as const;

export type Options = Readonly<ReturnType<typeof parseOptions>>;

/** @throws Error with a message for the user, if the arguments are invalid. */
export function parseOptions(args: string[]) {
  const { values, positionals } = parseArgs({ args, options, allowPositionals: true });
  const mutation = values.mutate === true ? (positionals.shift() ?? '') : undefined;
  if (positionals.length > 0)
    throw new Error(`Unexpected argument '${positionals[0]}'. Quote a name that has spaces.`);
  if (values.seeds === 'small') Object.assign(values, { quick: true, seeds: undefined });
  const [extent, other] = (['core', 'sample', 'quick', 'all'] as const).filter(
    (name) => values[name] === true,
  );
  if (other !== undefined) throw new Error(`Use either --${extent} or --${other}.`);
  if (values.store !== undefined && !storeNames.includes(values.store))
    throw new Error(`There is no store ${values.store}.`);
  const number = (name: 'seed' | 'seeds' | 'workers' | 'model' | 'real', least = 1): number | undefined => {
    const value = values[name];
    if (value === undefined) return undefined;
    if (/^\d{1,15}$/.test(value) && Number(value) >= least) return Number(value);
    throw new Error(`--${name} takes a whole number of at least ${least}.`);
  };
  return {
    extent: extent ?? ('full' as const),
    seed: number('seed', 0) ?? testSeed(),
    part: parsePart(values.part ?? '1/1'),
    only: values.only ?? [],
    except: values.except ?? [],
    store: values.store,
    schedules: number('seeds'),
    workers: number('workers') ?? availableParallelism(),
    histories: number('model'),
    kills: number('real'),
    replay: values.replay,
    mutation,
    stops: values.stop === true,
    isJson: values.json === true,
    isList: values.list === true,
    isHelp: values.help === true,
    isWorker: values.worker === true,
  };
}

function parsePart(value: string): Part {
  const [, nth = 0, count = 0] = /^(\d{1,3})\/(\d{1,3})$/.exec(value)?.map(Number) ?? [];
  if (nth < 1 || nth > count) throw new Error('--part takes K/N with K from 1 to N, such as 2/8.');
  return { index: nth - 1, count };
}

/** Whether a scenario's name matches a filter. `=NAME` must match exactly, and anything else is a prefix. */
export function isNamed(name: string, filter: string): boolean {
  return filter.startsWith('=') ? name === filter.slice(1) : name.startsWith(filter);
}

export function isChosen(name: string, { only, except }: Options): boolean {
  const matches = (filter: string): boolean => isNamed(name, filter);
  return (only.length === 0 || only.some(matches)) && !except.some(matches);
}
