import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { RequestMatch } from '../../../support/observer/index.js';
import { repoRoot } from '../../../support/servers/index.js';
import { Gate } from '../../spark/gate.js';
import { pipVersions } from '../versions.js';
import { Notebook, range } from './notebook.js';

const secondFile: RequestMatch = { kind: 'complete', key: /^orders\/part-.*c001/ };
const marker: RequestMatch = { kind: 'put', key: 'orders/_SUCCESS' };
const inTask: RequestMatch = { kind: 'part', key: /^orders\/part-.*c001/ };

/** Each kill hits the driver at a store request. A daemon that survives finishes the commit. */
const kills: [at: RequestMatch, hitsDaemon: boolean][] = [
  [inTask, false],
  [marker, false],
  [inTask, false],
  [secondFile, false],
  [secondFile, true],
  [marker, false],
  [marker, true],
  [secondFile, false],
  [marker, false],
  [marker, false],
];
const batches = 9;

it.each(pipVersions())(
  "the manual's foreachBatch stream has every row once after ten kills on PySpark %s",
  { timeout: 1_800_000 },
  async (_name, version) => {
    const notebook = new Notebook();
    onTestFinished(() => notebook.stop());
    await notebook.start(version);
    const manual = await readFile(join(repoRoot, 'docs/tasks/reruns.md'), 'utf8');
    const [, example = ''] = /```python\n([^`]*foreachBatch[^`]*)```/.exec(manual) ?? [];
    await notebook.append(
      'in',
      Object.fromEntries(range(0, batches).map((n) => [`${n}.csv`, range(10 * n, 10 * n + 10)])),
    );
    async function stream(): Promise<void> {
      await notebook.run(`
        spark.conf.set("commitbridge.inline-limit", "0")
        spark.conf.set("spark.sql.files.maxRecordsPerFile", "5")
        checkpoint = "${notebook.disk}/checkpoint"
        orders = spark.readStream.schema("id long").option("maxFilesPerTrigger", 1).csv(uri("in"))`);
      await notebook.run(`${example}query.processAllAvailable()`);
    }

    const repeatedKeys: string[] = [];
    const noteRepeats = (): unknown =>
      repeatedKeys.push(...(notebook.log.match(/key=[\da-f-]{36}\/\d+/g) ?? []));
    for (const [at, hitsDaemon] of kills) {
      const gate = new Gate(notebook.observer, at);
      await Promise.race([
        gate.reached,
        stream().then(() => expect.fail('The stream ended before its kill.')),
      ]);
      noteRepeats();
      await Promise.all([notebook.killDriver(), hitsDaemon && notebook.daemon.kill()]);
      if (hitsDaemon) {
        gate.drop();
        await notebook.daemon.restart();
      } else gate.open();
      // Otherwise the next gate could hold this job's marker, before the next driver has started.
      await notebook.run('None');
    }
    await stream();
    noteRepeats();

    expect(await notebook.run('ids(spark.read.parquet(uri("orders")))')).toEqual(range(0, 10 * batches));
    console.info(`Spark repeated ${repeatedKeys.length} batches that were already published.`);
    expect(repeatedKeys.length).toBeGreaterThanOrEqual(4);
  },
);
