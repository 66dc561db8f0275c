import { keysIn, manifestFormats } from '../../../src/core/records/manifest.js';
import type { Scenario, Stage } from '../stage.js';
import { bucket } from '../world.js';

/** What each manifest that is there names. */
function views({ world }: Stage): string[][] {
  return manifestFormats.flatMap((format) => {
    const found = world.raw.peek({ bucket, key: `out/${format.name}` });
    return found === undefined ? [] : [[...keysIn(format, found.body, format.name)]];
  });
}

function mustName(stage: Stage, ...allowed: readonly string[]): void {
  for (const keys of views(stage)) {
    if (!allowed.includes(keys.join())) stage.checks.violate(`a manifest names ${keys.join()}`);
    if (!keys.every((key) => stage.checks.isThere(key)))
      stage.checks.violate('a manifest names what is gone');
  }
}

/** A reader after each request. */
function watch(stage: Stage, ...allowed: readonly string[]): void {
  const { onEffect } = stage.world;
  stage.world.onEffect = (kind) => {
    onEffect(kind);
    mustName(stage, ...allowed);
  };
}

export const manifestScenarios: readonly Scenario[] = [
  {
    name: 'manifest, replace',
    about: 'at each instant it names the old files or the new ones, and those are there',
    prepare: (stage) => stage.checks.addForeignObject('out/old', true),
    async run(stage) {
      const job = stage.driver({ token: 'job', options: { publishManifest: true, conflictMode: 'replace' } });
      await job.setup();
      await job.runTask(0, ['a', 'b']);
      // Not before: an operator's commit of no tasks rightly empties the table.
      watch(stage, 'out/old', 'out/a,out/b');
      await job.commit();
    },
    check(stage) {
      mustName(stage, 'out/a,out/b');
    },
  },
  {
    name: 'manifest, two appends',
    about: 'each is named whole or not at all, and in the end both are',
    isRace: true,
    capabilities: { conditionalOverwrite: true },
    async run(stage) {
      watch(stage, '', 'out/a,out/b', 'out/c', 'out/a,out/b,out/c');
      const jobs = ['ab', 'c'].map((token) => stage.driver({ token, options: { publishManifest: true } }));
      for (const job of jobs) {
        await job.setup();
        await job.runTask(0, job.options.token.split(''));
      }
      await Promise.all(jobs.map((job) => job.commit()));
    },
    check(stage) {
      mustName(stage, 'out/a,out/b,out/c');
    },
  },
];
