import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { driverKilled } from './driver-killed.js';
import { exactName } from './exact-name.js';
import { executors } from './executors.js';
import { failedCommit } from './failed-commit.js';
import { fileNames } from './file-names.js';
import { hiddenFiles } from './hidden-files.js';
import { interrupts } from './interrupts.js';
import { outputFormats } from './output-formats.js';
import { overwrites } from './overwrites.js';
import { arrangedReads } from './reads/arranged.js';
import { shortReadLoop } from './reads/loop.js';
import { replacedTables } from './replaced-tables.js';
import { installParquetAvroJars, type SparkVersion } from '../../support/spark/index.js';
import { Stage, uri } from './stage.js';
import { streaming } from './streaming.js';
import { tableOptions } from './table-options.js';
import { fewVersions, versions } from './versions.js';
import { writes } from './writes.js';

/**
 * Runs the tests on each selected Spark version of a major release. They share one application per version, because
 * startup is slow.
 */
export function matrix(major: '3.' | '4.'): void {
  const chosen = versions().filter(([name]) => name.startsWith(major));
  if (chosen.length === 0) it.skip(`no stock Spark ${major}x version was selected`);
  describe.each(chosen)('stock Spark %s', play);
}

function play(name: string, version: SparkVersion): void {
  let running: Stage;
  const stage = (): Stage => running;
  beforeAll(async () => {
    const jars = await installParquetAvroJars(version);
    const conf = {
      // Lets RDD writes append to an existing directory.
      'spark.hadoop.validateOutputSpecs': 'false',
      'spark.decommission.enabled': 'true',
    };
    running = await Stage.start(version, { jars, conf });
  });
  afterAll(async () => {
    await running.stop();
  });

  const isOneOfFew = fewVersions().some(([few]) => few === name);
  if (isOneOfFew) writes(stage);
  if (isOneOfFew) outputFormats(stage);
  overwrites(stage);
  replacedTables(stage, version);
  if (isOneOfFew) {
    tableOptions(stage);
    fileNames(stage);
    interrupts(stage);
    failedCommit(stage);
  }
  streaming(stage);
  arrangedReads(stage);
  if (isOneOfFew) {
    shortReadLoop(stage);
    hiddenFiles(() => running.spark, uri);
    exactName(stage);
    executors(stage);
  }

  it('after all jobs, no JVM still tracks a task attempt, and no upload, record or temporary file remains', async () => {
    const { registries = [] } = await running.run({ do: 'registry' });
    expect(registries).toEqual(Array.from({ length: 9 }, () => 0));
    await running.expectNothingLeft();
  });

  if (isOneOfFew) driverKilled(stage);
}
