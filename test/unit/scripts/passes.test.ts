import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { noCounts, withFailure } from '../../../scripts/lib/counts.mjs';
import { Passes } from '../../../scripts/lib/passes.mjs';

let checkout: string;
const write = (name: string, text: string) => writeFileSync(join(checkout, name), text);
const pass = { name: 'spark/tour', counts: { ...noCounts(), passed: 3 }, seconds: 1, cpuSeconds: 1 };
const resumed = () => new Passes(checkout).find(pass.name);

beforeEach(() => {
  checkout = mkdtempSync(join(tmpdir(), 'commitbridge-passes-'));
  execFileSync('git', ['init', '-q', checkout]);
  write('.gitignore', '.cache/\n*.log\n');
  write('code', 'old');
  vi.stubEnv('COMMITBRIDGE_TEST_SEED', '1');
  vi.stubEnv('COMMITBRIDGE_TEST_DEEP', undefined);
});
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(checkout, { recursive: true });
});

it('a later run reuses a pass and says so, although ignored files have changed', () => {
  new Passes(checkout).record(pass);
  write('run.log', 'output');
  expect(resumed()?.counts).toMatchObject({ passed: 3, notes: [expect.stringContaining('earlier run')] });
  expect(new Passes(checkout).find('spark')).toBeUndefined();
});

it.each([
  ['an edited file', () => write('code', 'new')],
  ['a new file', () => write('more', '')],
  ['a deleted file', () => rmSync(join(checkout, 'code'))],
  ['another seed', () => vi.stubEnv('COMMITBRIDGE_TEST_SEED', '2')],
  ['more depth', () => vi.stubEnv('COMMITBRIDGE_TEST_DEEP', '1')],
])('a pass is not reused with %s', (_name, change) => {
  new Passes(checkout).record(pass);
  change();
  expect(resumed()).toBeUndefined();
});

it('a failed suite runs again', () => {
  new Passes(checkout).record({ ...pass, counts: withFailure(pass.counts, 'stopped') });
  expect(resumed()).toBeUndefined();
});

it('a suite fails if a file changes while it runs, and counts for neither version', () => {
  const passes = new Passes(checkout);
  write('code', 'new');
  expect(() => passes.record(pass)).toThrow(/changed during the run.*: code$/);
  expect(resumed()).toBeUndefined();
  write('code', 'old');
  expect(resumed()).toBeUndefined();
});
