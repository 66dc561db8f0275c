import { execFile } from 'node:child_process';
import type { Plugin } from 'esbuild';
import { proofBundler } from '../../scripts/lib/proof.mjs';
import { everyNth } from '../support/sampling.js';
import { mutations, type Mutation } from './mutations/index.js';
import { mutatedSources } from './mutations/mutation.js';
import { survivors } from './mutations/survivors.js';
import { isChosen, type Options } from './options.js';
import { problemOf, totalsOf, verdictOfFailure, type Judged, type Verdict } from './verdicts.js';

const missed: Verdict = { kind: 'missed', detail: 'its scenarios do not detect it' };

/** Only the sample's core is tried on mutants, so the result holds for every seed. */
const isSample = ({ extent }: Options): boolean => extent === 'sample' || extent === 'core';

/** Bundles the proof once with each mutation, and checks that a scenario detects the mutation. */
export async function mutate(options: Options, print: (line: string) => void): Promise<boolean> {
  const chosen = mutations.filter(
    ({ name, tryFirst, store }) =>
      name.startsWith(options.mutation ?? '') &&
      tryFirst.every((scenario) => isChosen(scenario, options)) &&
      (options.store === undefined || options.store === store),
  );
  const queue = everyNth(chosen, options.part.count, options.part.index);
  if (queue.length === 0) throw new Error('No mutation matches. Their names are in test/proof/mutations.');
  const rest = isSample(options) ? '' : ' A deeper extent must catch those.';
  if (!options.isJson) print(`The core must catch every mutation except the listed survivors.${rest}`);

  const judged: Judged[] = [];
  const failures: string[] = [];
  const work = async (): Promise<void> => {
    let sources = new Map<string, string>();
    const bundler = await proofBundler([replacing((path) => sources.get(path))]);
    /** Returns the verdict of each pass that ran, starting with the core's. */
    const judge = async (mutation: Mutation): Promise<Verdict[]> => {
      sources = mutatedSources(mutation);
      await bundler.context.rebuild();
      const verdicts: Verdict[] = [];
      for (const args of passesFor(mutation, options)) {
        const verdict = await prove(bundler.outfile, args);
        verdicts.push(verdict);
        if (verdict.kind !== 'missed') break;
      }
      return verdicts;
    };
    for (let next = queue.shift(); next !== undefined; next = queue.shift()) {
      const verdicts = await judge(next).catch((error: unknown): Verdict[] => [
        { kind: 'crashed', detail: String(error) },
      ]);
      const last = verdicts.at(-1)!;
      const result = {
        ...next,
        core: verdicts[0]!.kind,
        deeper: verdicts.length > 1 ? last.kind : undefined,
      };
      judged.push(result);
      const problem = problemOf(result, survivors);
      const line = `${labelOf(next)}: ${last.detail}`;
      if (problem !== undefined) {
        failures.push(`FAIL '${next.name}': ${problem}`);
        print(`UNEXPECTED  ${line}`);
      } else if (!options.isJson) print(`ok  ${line}`);
    }
    await bundler.context.dispose();
  };
  await Promise.all(Array.from({ length: options.workers }, work));
  for (const failure of failures) print(failure);
  print(JSON.stringify({ ...totalsOf(judged), left_out: mutations.length - judged.length }));
  print(`${judged.length - failures.length} passed, ${failures.length} failed`);
  return failures.length === 0;
}

function labelOf({ name, isHarmless }: Mutation): string {
  if (isHarmless === true) return `${name} (a control, not counted)`;
  return survivors.includes(name) ? `${name} (a listed survivor of the core)` : name;
}

/** Returns the arguments of the proofs to try on a mutant, with the cheapest first. */
function passesFor({ tryFirst, store, isHarmless }: Mutation, options: Options): string[][] {
  const scenarios = (filter: string): string[] => [
    ...(store === undefined ? [] : ['--store', store]),
    ...tryFirst.flatMap((name) => [filter, `=${name}`]),
  ];
  const expected = scenarios('--only');
  const core = ['--core', ...expected];
  // A control shows that bundling a mutant does not by itself fail the proof. One pass is enough for that.
  if (isSample(options) || isHarmless === true) return [core];
  const passes = [core, ['--quick', ...expected], expected];
  return options.extent === 'all' ? [...passes, ['--quick', ...scenarios('--except')]] : passes;
}

function replacing(sourceOf: (path: string) => string | undefined): Plugin {
  return {
    name: 'mutation',
    setup({ onLoad }) {
      onLoad({ filter: /\.ts$/ }, ({ path }) => {
        const contents = sourceOf(path);
        return contents === undefined ? undefined : { contents, loader: 'ts' };
      });
    },
  };
}

function prove(program: string, options: readonly string[]): Promise<Verdict> {
  // Most mutants fail within a second, which is too soon for the optimizing compiler to pay off.
  const args = [
    '--max-semi-space-size=64',
    '--no-opt',
    program,
    '--seed=0',
    '--stop',
    '--json',
    '--workers=1',
  ];
  return new Promise((resolve) => {
    execFile(process.execPath, [...args, ...options], (error, stdout, stderr) => {
      resolve(error === null ? missed : verdictOfFailure(stdout + stderr));
    });
  });
}
