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
import { installParquetAvroJars } from '../../support/spark/index.js';
import { Stage, uri } from './stage.js';
import { streaming } from './streaming.js';
import { tableOptions } from './table-options.js';
import { versions } from './versions.js';
import { writes } from './writes.js';

// These tests share one application per version, because startup is slow.
describe.each(versions())('stock Spark %s', (_name, version) => {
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

  writes(stage);
  outputFormats(stage);
  overwrites(stage);
  replacedTables(stage, version);
  tableOptions(stage);
  fileNames(stage);
  interrupts(stage);
  failedCommit(stage);
  streaming(stage);
  arrangedReads(stage);
  shortReadLoop(stage);
  hiddenFiles(() => running.spark, uri);
  exactName(stage);
  executors(stage);

  it('after all jobs, no JVM still tracks a task attempt, and no upload, record or temporary file remains', async () => {
    const { registries = [] } = await running.run({ do: 'registry' });
    expect(registries).toEqual(Array.from({ length: 9 }, () => 0));
    await running.expectNothingLeft();
  });

  driverKilled(stage);
});
