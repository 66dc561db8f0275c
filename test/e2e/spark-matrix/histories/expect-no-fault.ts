import { expect } from 'vitest';
import type { Verdict } from './judge.js';
import { formatVerdict } from './program.js';
import { summaryOf } from './trial.js';

export function expectNoFault(verdicts: Map<string, Verdict>): void {
  console.info(summaryOf(verdicts));
  const faults = [...verdicts].filter(([, { kind }]) => kind === 'fault');
  expect(faults.map(([name, verdict]) => `History ${name}: ${formatVerdict(verdict)}`).join('\n\n')).toBe('');
}
