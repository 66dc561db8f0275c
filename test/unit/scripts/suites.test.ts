import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { Log } from '../../../scripts/lib/log.mjs';
import { withPrerequisites } from '../../../scripts/lib/preparations.mjs';
import { passThrough } from '../../../scripts/lib/run.mjs';
import { toolsOf } from '../../../scripts/lib/run-suites.mjs';
import { allTestFiles, filesOf, notRun, select } from '../../../scripts/lib/selection.mjs';
import { manualTests, suites } from '../../../scripts/lib/suites.mjs';
import { allVersionNames } from '../../e2e/spark-matrix/versions.js';

const pathsOf = (some: typeof suites) => some.flatMap(({ tests }) => (Array.isArray(tests) ? tests : []));
const namesOf = (some: typeof suites) => some.map(({ name }) => name);

describe('the table of suites', () => {
  beforeEach(() => void vi.stubEnv('COMMITBRIDGE_TEST_DEEP', undefined));
  afterEach(() => void vi.unstubAllEnvs());

  it('`npm test` needs only Node, a JDK and Maven, and no other system package', () => {
    expect(toolsOf(select({})).toSorted()).toEqual(['java', 'jdk', 'maven', 'node']);
    expect(withPrerequisites(select({}).flatMap(({ needs }) => needs))).not.toContain('chromium');
  });

  it('the release run has every test file that needs no account', () => {
    const isManual = (file: string) => Object.keys(manualTests).some((path) => file.startsWith(path));
    expect(filesOf(pathsOf(select({ all: true })))).toEqual(allTestFiles().filter((file) => !isManual(file)));
  });

  it('every path selects a file, every preparation exists, and every name selects one suite', () => {
    expect([...new Set(pathsOf(suites))].filter((path) => filesOf([path]).length === 0)).toEqual([]);
    expect(() => toolsOf(suites)).not.toThrow();
    vi.stubEnv('COMMITBRIDGE_TEST_DEEP', '1');
    expect(namesOf(suites).filter((name) => select({ only: [name] }).length !== 1)).toEqual([]);
  });

  it.each(allVersionNames)(
    'Spark %s has a tour or all tests in the release run, and all with --deep',
    (version) => {
      const newest = allVersionNames.at(-1);
      const tests = () =>
        filesOf(
          pathsOf(
            select({ all: true }).filter(({ env }) => (env['COMMITBRIDGE_TEST_SPARK'] ?? newest) === version),
          ),
        );
      const including = (...names: string[]): unknown =>
        expect.arrayContaining(names.map((name) => `e2e/spark-matrix/${name}.test.ts`));
      const whole = including('matrix', 'hive', 'speculation');
      expect(tests()).toEqual([allVersionNames[0], newest].includes(version) ? whole : including('tour'));
      vi.stubEnv('COMMITBRIDGE_TEST_DEEP', '1');
      expect(tests()).toEqual(whole);
    },
  );

  it('the summary names exactly the suites that did not run', () => {
    const words = notRun(select({ ci: true })).flatMap((line) => line.split(' '));
    const named = suites.filter(({ name }) => words.includes(name));
    expect(named).toEqual(suites.filter(({ tier }) => tier === 'release' || tier === 'deep'));
  });

  it('--only selects within the other options, and refuses a name that selects nothing', () => {
    expect(namesOf(select({ ci: true, only: ['gcs,go'] }))).toEqual(['go', 'gcs/adapter']);
    expect(namesOf(select({ only: ['gcs'] }))).toEqual(['gcs/adapter', 'gcs/spark']);
    expect(() => select({ only: ['go', 'yarn/older'] })).toThrow("no suite 'yarn/older'");
  });
});

it('a suite that exceeds its time limit is killed with its child processes, and fails', async () => {
  const hang = () => passThrough('sh', ['-c', 'sleep 3600 & wait']);
  await expect(new Log('time-limit-test', {}).record(hang, 0.001)).rejects.toThrow('killed after');
});
