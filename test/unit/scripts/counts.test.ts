import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import {
  closingLineCounts,
  junitCounts,
  vitestCounts,
  withRunFailure,
} from '../../../scripts/lib/counts.mjs';

const directory = mkdtempSync(join(tmpdir(), 'commitbridge-counts-'));
afterAll(() => rmSync(directory, { recursive: true }));

function report(text: string): string {
  const file = join(directory, 'report');
  writeFileSync(file, text);
  return file;
}

function vitest(...statuses: string[]) {
  const assertionResults = statuses.map((status) => ({ status, title: 'a', fullName: 'a' }));
  const testResults = [{ name: 'a.test.ts', status: 'passed', assertionResults }];
  return vitestCounts(report(JSON.stringify({ testResults })), directory);
}

const junit = (attributes: string) => junitCounts([report(`<testsuite ${attributes}></testsuite>`)]);

it.each([
  ['Vitest wrote no report', () => vitestCounts(join(directory, 'missing'), directory)],
  ['Vitest found no test', () => vitest()],
  ['Vitest skipped every test', () => vitest('skipped', 'todo')],
  ['JUnit wrote no report', () => junitCounts([join(directory, 'missing')])],
  ['JUnit found no test', () => junit('tests="0"')],
  ['JUnit skipped every test', () => junit('tests="2" skipped="2"')],
  ['a program printed nothing', () => closingLineCounts('')],
  ['a program skipped every test', () => closingLineCounts('0 passed, 0 failed, 2 skipped')],
])('a suite fails despite the exit code 0 if %s', (_, counts) => {
  expect(withRunFailure(counts(), 0)).toMatchObject({ passed: 0, failed: 1 });
});

it.each([
  ['Vitest', () => vitest('passed', 'skipped')],
  ['JUnit', () => junit('tests="2" skipped="1"')],
  ['a program', () => closingLineCounts('1 passed, 0 failed, 1 skipped')],
])('a suite of %s with a passed test passes only with the exit code 0', (_, counts) => {
  expect(withRunFailure(counts(), 0)).toMatchObject({ passed: 1, failed: 0, skipped: 1 });
  expect(withRunFailure(counts(), 1)).toMatchObject({ failed: 1 });
});
