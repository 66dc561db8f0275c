import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { rm } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import type { Plugin } from 'esbuild';
import { bundleProof } from '../../scripts/lib/proof.mjs';
import type { Extent } from './enumerate.js';
import { mutations, type Mutation } from './mutations/index.js';
import { mutatedSources } from './mutations/mutation.js';

interface Verdict {
  /** A mutant that crashes says nothing about whether the scenarios would detect its bug. */
  readonly kind: 'caught' | 'missed' | 'crashed';
  readonly detail: string;
}

/** Bundles the proof once with each mutation, and checks that a scenario detects the mutation. */
export async function mutate(
  prefix: string,
  isChosenScenario: (name: string) => boolean,
  { workers, extent }: { workers: number; extent: Extent },
  print: (line: string) => void,
): Promise<boolean> {
  const queue = mutations.filter(
    ({ name, tryFirst }) => name.startsWith(prefix) && tryFirst.every(isChosenScenario),
  );
  if (queue.length === 0) throw new Error('No mutation matches. Their names are in test/proof/mutations.');
  const totals = { mutations: 0, caught: 0, passed: 0, failed: 0 };
  const work = async (): Promise<void> => {
    for (let next = queue.shift(); next !== undefined; next = queue.shift()) {
      const { kind, detail } = await judge(next, extent === 'all');
      const isRight = kind === (next.isHarmless === true ? 'missed' : 'caught');
      totals[isRight ? 'passed' : 'failed']++;
      if (next.isHarmless !== true) {
        totals.mutations++;
        if (isRight) totals.caught++;
      }
      print(`${isRight ? 'ok' : 'NOT OK'}  ${next.name}: ${detail}`);
    }
  };
  await Promise.all(Array.from({ length: workers }, work));
  print(JSON.stringify({ mutations: totals.mutations, caught: totals.caught }));
  print(`${totals.passed} passed, ${totals.failed} failed`);
  return totals.failed === 0;
}

async function judge(mutation: Mutation, triesAll: boolean): Promise<Verdict> {
  const program = fileURLToPath(new URL(`../../test-results/mutant-${randomUUID()}.mjs`, import.meta.url));
  const { tryFirst, store, isHarmless = false } = mutation;
  const options = (filter: '--only' | '--except'): string[] => [
    ...(store === undefined ? [] : ['--store', store]),
    ...tryFirst.flatMap((name) => [filter, `=${name}`]),
  ];
  try {
    await bundleProof(program, [replacing(mutatedSources(mutation))]);
    const first = await prove(program, options('--only'));
    if (first.kind !== 'missed' || isHarmless || !triesAll) return first;
    return await prove(program, options('--except'));
  } catch (error) {
    return { kind: 'crashed', detail: String(error) };
  } finally {
    await rm(program, { force: true });
  }
}

function replacing(sources: ReadonlyMap<string, string>): Plugin {
  return {
    name: 'mutation',
    setup({ onLoad }) {
      onLoad({ filter: /\.ts$/ }, ({ path }) => {
        const contents = sources.get(path);
        return contents === undefined ? undefined : { contents, loader: 'ts' };
      });
    },
  };
}

function prove(program: string, options: readonly string[]): Promise<Verdict> {
  const args = ['--max-semi-space-size=64', program, '--quick', '--stop', '--json', '--workers=1'];
  return new Promise((resolve) => {
    execFile(process.execPath, [...args, ...options], (error, stdout, stderr) => {
      if (error === null) resolve({ kind: 'missed', detail: 'no scenario detects it' });
      else resolve(verdictOfFailure(stdout + stderr));
    });
  });
}

function verdictOfFailure(output: string): Verdict {
  const lines = output.split('\n');
  const at = lines.findIndex((line) => / [1-9][0-9]* violations$/.test(line));
  if (at === -1 || /(Type|Reference|Syntax)Error/.test(output))
    return { kind: 'crashed', detail: `the mutated code crashes: ${output.slice(-1_000)}` };
  const [scenario = ''] = (lines[at] ?? '').split(': ');
  return { kind: 'caught', detail: `${scenario}: ${(lines[at + 2] ?? '').trim()}` };
}
