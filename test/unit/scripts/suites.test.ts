import { describe, expect, it } from 'vitest';
import { Log } from '../../../scripts/lib/log.mjs';
import { withPrerequisites } from '../../../scripts/lib/preparations.mjs';
import { passThrough } from '../../../scripts/lib/run.mjs';
import { toolsOf } from '../../../scripts/lib/run-suites.mjs';
import { allTestFiles, filesOf, inTiers, named, notRun, shardOf } from '../../../scripts/lib/selection.mjs';
import { manualTests, shards, suites } from '../../../scripts/lib/suites.mjs';
import { allVersionNames } from '../../e2e/spark-matrix/versions.js';

const pathsOf = (some: typeof suites) => some.flatMap(({ tests }) => (Array.isArray(tests) ? tests : []));
const namesOf = (some: typeof suites) => some.map(({ name }) => name);

describe('the table of suites', () => {
  it('`npm test` needs only Node, a JDK and Maven, and no other system package', () => {
    expect(toolsOf(inTiers('quick')).toSorted()).toEqual(['java', 'jdk', 'maven', 'node']);
    expect(withPrerequisites(inTiers('quick').flatMap(({ needs }) => needs))).not.toContain('chromium');
  });

  it('CI runs with eight consecutive seeds cover every suite, and every test file that needs no account', () => {
    const covered = inTiers('quick', 'ci', ...Array.from({ length: 8 }, (_, index) => shardOf(13 + index)));
    expect(covered).toEqual(suites);
    const isManual = (file: string) => Object.keys(manualTests).some((path) => file.startsWith(path));
    expect(filesOf(pathsOf(covered))).toEqual(allTestFiles().filter((file) => !isManual(file)));
  });

  it('every path selects a file, every preparation exists, and every name selects one suite', () => {
    expect([...new Set(pathsOf(suites))].filter((path) => filesOf([path]).length === 0)).toEqual([]);
    expect(() => toolsOf(suites)).not.toThrow();
    expect(namesOf(suites).filter((name) => named(name).length !== 1)).toEqual([]);
  });

  it.each(allVersionNames)('Spark %s runs the tests of writes and of Hive tables', (version) => {
    const files = filesOf(pathsOf(suites.filter(({ env }) => env['COMMITBRIDGE_TEST_SPARK'] === version)));
    expect(files).toContain('e2e/spark-matrix/matrix.test.ts');
    expect(files).toContain('e2e/spark-matrix/hive.test.ts');
  });

  it('the summary names exactly the suites that did not run', () => {
    const words = notRun(namesOf(inTiers('quick', 'ci', 1))).flatMap((line) => line.split(' '));
    expect(suites.filter(({ name }) => words.includes(name))).toEqual(inTiers(...shards.slice(1)));
  });
});

it('a suite that exceeds its time limit is killed with its child processes, and fails', async () => {
  const hang = () => passThrough('sh', ['-c', 'sleep 3600 & wait']);
  await expect(new Log('time-limit-test', {}).record(hang, 0.001)).rejects.toThrow('killed after');
});
