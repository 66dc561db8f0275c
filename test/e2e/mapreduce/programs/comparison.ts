import { dirname } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ownTools } from '../../../support/hadoop/tool-shell.js';
import { versions } from '../versions.js';
import { programs, type Program, type ProgramName } from './programs.js';
import { Site, type Store } from './site.js';

export type Case = readonly [program: ProgramName, store: Store];

interface Outcome {
  readonly exitCodes: readonly number[];
  /** See Contents.java. */
  readonly files: Readonly<Record<string, string>>;
  readonly log: string;
}

/** Defines a test for each case. It runs the program with and without the site file, and compares the outcomes. */
export function compareWithStock(
  runner: 'LocalJobRunner' | 'YARN',
  cases: readonly Case[],
  moreTests?: (site: () => Site) => void,
): void {
  describe.each(versions())(`Hadoop %s, ${runner}, third-party programs`, { timeout: 900_000 }, (version) => {
    let site: Site;
    beforeAll(async () => {
      site = await Site.start(version, runner === 'YARN');
    }, 900_000);
    afterAll(() => site.stop());

    it.each(cases)('%s on %s: the site file changes no file and no exit code', (name, store) =>
      compare(site, name, store),
    );
    moreTests?.(() => site);
  });
}

async function compare(site: Site, name: ProgramName, store: Store): Promise<void> {
  const program: Program = programs[name];
  const input = await site.inputOn(store);
  const defaultFs = program.needsDefaultFs === true ? ['-fs', site.uri(store, '')] : [];
  const directory = name.replaceAll(/\W+/g, '-');
  const run = async (side: 'stock' | 'bridged'): Promise<Outcome> => {
    const output = site.uri(store, `${side}/${directory}`);
    const exitCodes = [];
    for (const [tool, ...args] of program.commands(input, output))
      exitCodes.push((await site[side].run(tool, ...defaultFs, ...args)).exitCode);
    const log = site[side].log.slice(-8_000);
    const { stdout } = await site.stock.succeed(`${ownTools}.Contents`, output);
    const stable = program.varies === undefined ? stdout : stdout.replaceAll(program.varies, '');
    return { exitCodes, files: JSON.parse(stable) as Outcome['files'], log };
  };
  const [before, jobsBefore] = await Promise.all([site.committed(store), site.decidedJobs(store)]);
  const [stock, bridged] = await Promise.all([run('stock'), run('bridged')]);

  expect(stock.exitCodes, stock.log).toEqual(program.exitCodes ?? stock.exitCodes.map(() => 0));
  expect(Object.keys(stock.files), stock.log).toEqual(program.files.toSorted());
  expect(bridged.exitCodes, bridged.log).toEqual(stock.exitCodes);
  expect(bridged.files, bridged.log).toEqual(stock.files);
  if (store !== 'HDFS' && program.hasOwnCommitter !== true) {
    const committed = (await site.committed(store)).filter((each) => !before.includes(each));
    await expect.poll(() => site.decidedJobs(store)).toBeGreaterThan(jobsBefore);
    expect(committed.length > 0, 'whether a job has published').toBe(stock.exitCodes.includes(0));
    // Each directory with a marker is a job's output, so the daemon must have committed it.
    const markers = Object.keys(stock.files).filter((file) => file.endsWith('_SUCCESS'));
    if (program.movesItsOutput !== true)
      for (const marker of markers) expect(committed).toContain(dirname(`bridged/${directory}/${marker}`));
  }
  await expect.poll(() => site.openUploads(store)).toEqual([]);
}
