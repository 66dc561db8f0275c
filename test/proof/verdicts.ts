import type { Mutation } from './mutations/index.js';

export interface Verdict {
  /** A mutant that crashes says nothing about whether the scenarios would detect its bug. */
  readonly kind: 'caught' | 'missed' | 'crashed';
  readonly detail: string;
}

export type Judged = Pick<Mutation, 'name' | 'isHarmless'> & Pick<Verdict, 'kind'>;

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

export function isExpected({ kind, isHarmless }: Judged): boolean {
  return kind === (isHarmless === true ? 'missed' : 'caught');
}

/** Misses fail only if less than `percent` of the bugs are caught. A crash or a detected control always fails. */
export function score(judged: readonly Judged[], percent: number) {
  const bugs = judged.filter(({ isHarmless }) => isHarmless !== true);
  const caught = bugs.filter(isExpected).length;
  const missed = bugs.filter(({ kind }) => kind === 'missed').map(({ name }) => name);
  const passed = judged.filter(isExpected).length;
  const tolerated = caught * 100 >= bugs.length * percent ? missed.length : 0;
  return { mutations: bugs.length, caught, missed, passed, failed: judged.length - passed - tolerated };
}
