import type { Mutation } from './mutations/index.js';

export interface Verdict {
  /** A mutant that crashes says nothing about whether the scenarios would detect its bug. */
  readonly kind: 'caught' | 'missed' | 'crashed';
  readonly detail: string;
}

export interface Judged extends Pick<Mutation, 'name' | 'isHarmless'> {
  readonly core: Verdict['kind'];
  /** The verdict of the deeper extents, if they ran. */
  readonly deeper?: Verdict['kind'] | undefined;
}

/** Reads the output of a mutant whose proof has failed. */
export function verdictOfFailure(output: string): Verdict {
  const lines = output.split('\n');
  const at = lines.findIndex((line) => / [1-9][0-9]* violations$/.test(line));
  if (at === -1 || /(Type|Reference|Syntax)Error/.test(output))
    return { kind: 'crashed', detail: `the mutated code crashes: ${output.slice(-1_000)}` };
  const [scenario = ''] = (lines[at] ?? '').split(': ');
  const [fault, violation] = lines.slice(at + 1).map((line) => line.trim());
  return { kind: 'caught', detail: `${scenario}: ${fault}: ${violation}` };
}

/** Says why a mutant fails the run, or returns undefined if its verdicts are the expected ones. */
export function problemOf(
  { name, isHarmless, core, deeper }: Judged,
  survivors: readonly string[],
): string | undefined {
  if (core === 'crashed' || deeper === 'crashed') return 'the mutant crashed';
  if (isHarmless === true)
    return core === 'caught' ? 'this control changes nothing, but fails the proof' : undefined;
  if (deeper === 'missed') return 'the full proof misses it';
  if (core === 'caught' && survivors.includes(name))
    return 'the core now catches it. Remove it from test/proof/mutations/survivors.ts';
  if (core === 'missed' && !survivors.includes(name))
    return 'the core misses it. Add the fault that --mutate NAME prints in brackets to test/proof/telling-faults.ts';
  return undefined;
}

export function totalsOf(judged: readonly Judged[]) {
  const bugs = judged.filter(({ isHarmless }) => isHarmless !== true);
  return {
    mutations: bugs.length,
    caught: bugs.filter(({ core, deeper }) => (deeper ?? core) === 'caught').length,
    missed_by_core: bugs.filter(({ core }) => core === 'missed').map(({ name }) => name),
  };
}
