import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { scenarios } from '../proof/scenarios/index.js';

const root = new URL('../..', import.meta.url).pathname;
const page = readFileSync(join(root, 'test/bugs-of-others.md'), 'utf8');

function rowsOf(markdown: string): string[][] {
  return markdown
    .split('\n')
    .filter((line) => line.startsWith('| '))
    .map((line) => line.split(' | ').map((cell) => cell.replace(/^\| | \|$/g, '')))
    .filter(([first]) => first !== 'Report');
}

function filesBelow(folder: string, ending: string): string[] {
  return readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith(ending) && !name.includes('target/'))
    .map((name) => join(root, folder, name));
}

const javaTests = filesBelow('java-shim', 'Test.java').map((file) => ({
  file,
  text: readFileSync(file, 'utf8'),
}));
const scenarioNames = new Set(scenarios.map(({ name }) => name));

/** Returns the tests that a table row cites but that do not exist. */
function missing(shownBy: string): string[] {
  const absent: string[] = [];
  for (const [, file = '', titles = ''] of shownBy.matchAll(
    /`((?:test|clients)\/[^`]+)`:((?:,? "[^"]+")+)/g,
  )) {
    const text = readFileSync(join(root, file), 'utf8').replaceAll("\\'", "'");
    for (const [, title = ''] of titles.matchAll(/"([^"]+)"/g)) if (!text.includes(title)) absent.push(title);
  }
  for (const [, name = '', method = ''] of shownBy.matchAll(/`(\w+Test)\.(\w+)`/g)) {
    const java = javaTests.find(({ file }) => file.endsWith(`/${name}.java`));
    if (java?.text.includes(`void ${method}(`) !== true) absent.push(`${name}.${method}`);
  }
  for (const [, scenario = ''] of shownBy.matchAll(/\*([^*]+)\*/g)) {
    if (!scenarioNames.has(scenario)) absent.push(scenario);
  }
  return absent;
}

function count(shownBy: string): number {
  return [...shownBy.matchAll(/`(?:test|clients)\/[^`]+`: "|`\w+Test\.\w+`|\*[^*]+\*/g)].length;
}

describe('test/bugs-of-others.md', () => {
  it('test/bugs-of-others.md lists at least 60 bug reports, without duplicates', () => {
    const reports = rowsOf(page).map(([name]) => name);
    expect(reports.length).toBeGreaterThanOrEqual(60);
    expect(new Set(reports).size).toBe(reports.length);
  });

  it.each(rowsOf(page))(
    'every test that is cited for the bug report %s exists',
    (_name, _problem, shownBy = '') => {
      expect(count(shownBy)).toBeGreaterThan(0);
      expect(missing(shownBy)).toEqual([]);
    },
  );

  it('the citation check detects a cited test that does not exist', () => {
    const text =
      '`test/unit/bugs-of-others.test.ts`: "detects a cited test that does not exist", "is ' + 'not there"';
    expect(missing(text)).toEqual(['is ' + 'not there']);
    expect(missing('`LifecycleTest.noSuch`; *no such scenario*')).toEqual([
      'LifecycleTest.noSuch',
      'no such scenario',
    ]);
  });

  it('every test in test/protocol/jobs/bugs-of-others.test.ts is cited for a bug report', () => {
    const text = readFileSync(join(root, 'test/protocol/jobs/bugs-of-others.test.ts'), 'utf8');
    const titles = [...text.matchAll(/ it(?:\.each\(.*?\))?\('([^']+)'/g)].map(([, title = '']) => title);
    expect(titles.length).toBeGreaterThan(10);
    expect(titles.filter((title) => !page.includes(title))).toEqual([]);
  });
});
