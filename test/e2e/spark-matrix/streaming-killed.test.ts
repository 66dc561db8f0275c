import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { byDepth } from '../../../scripts/lib/depth.mjs';
import { testSeed } from '../../../scripts/lib/seed.mjs';
import type { StreamStep } from '../../support/spark/index.js';
import { Gate } from '../spark/gate.js';
import { idsAfterReset, streamState } from './reset-stream.js';
import { Stage, uri } from './stage.js';
import { versions, newest } from './versions.js';

const schema = 'id long';
const triggers = ['processing-time', 'available-now'] as const;
/** The number of store requests, from Spark and the daemon, that cover one batch and part of the next. */
const requestsPerRun = 80;
/** Coprime with the number above, so that each run is killed at a different request. */
const stride = 37;

describe.each(versions())(
  'a streaming query in stock Spark %s is killed',
  { timeout: 1_800_000 },
  (_name, version) => {
    // Each kill costs a start of Spark, so most runs have one kill per trigger.
    const kills = version === newest ? byDepth(triggers.length, 20) : triggers.length;
    let stage: Stage;
    beforeAll(async () => {
      const conf = { 'spark.hadoop.commitbridge.inline-limit': '0' };
      stage = await Stage.start(version, { master: 'local[2]', conf });
    });
    afterAll(async () => {
      await stage.stop();
    });

    const stream = (name: string, more: Partial<StreamStep> = {}): StreamStep => ({
      do: 'stream',
      source: uri(`${name}-source`),
      schema,
      path: uri(name),
      format: 'parquet',
      checkpoint: uri(`${name}-checkpoint`),
      trigger: 'available-now',
      ...more,
    });
    const makeSource = async (name: string, files: number): Promise<string[]> => {
      const query = `select id from range(0, ${10 * files}, 1, ${files})`;
      await stage.run({ do: 'save', query, format: 'json', path: uri(`${name}-source`) });
      return Array.from({ length: 10 * files }, (_, id) => `${id}`).sort();
    };
    /** Reads the sink through its log, as Spark does. */
    const logged = async (name: string): Promise<string[]> => {
      const { texts = [] } = await stage.run({ do: 'load', path: uri(name), format: 'parquet', schema });
      return texts.map((row) => row.slice(1, -1)).sort();
    };

    it('a streaming query that is killed after publishing a batch but before logging it logs each row once, and keeps the first copy', async () => {
      const rows = await makeSource('between', 2);
      const gate = new Gate(stage.observer, { kind: 'put', key: /^between\/_spark_metadata\/./ });
      const written = stage.run(stream('between', { files_per_batch: 2 }));
      written.catch(() => undefined); // expected, because the driver will be killed
      await Promise.race([gate.reached, written]);
      const first = await stage.exactFiles('between');
      expect(await stage.parquetIds('between')).toEqual(rows);
      stage.spark.kill();
      await stage.spark.result;
      gate.drop();

      await stage.restartSpark();
      await stage.run(stream('between', { files_per_batch: 2 }));
      expect(await logged('between')).toEqual(rows);
      expect(await stage.exactFiles('between')).toEqual(expect.arrayContaining(first));
      expect(stage.spark.log).toContain('Batch 0 was published before');
    });

    it.each(
      Array.from({ length: 2 ** streamState.length }, (_, bits) => [
        streamState.filter((_name, bit) => (bits >> bit) % 2 === 1),
      ]),
    )('a stream keeps its files if it restarts without %j', async (deleted) => {
      expect(await idsAfterReset(stage, deleted)).toContain('1');
    });

    it(`a streaming query that is killed ${kills} times at different store requests writes each row once and leaves no open upload`, async () => {
      const rows = await makeSource('any', 4 * (kills + 1));
      const moments: string[] = [];
      for (let life = 0; life < kills; life++) {
        const trigger = triggers[life % triggers.length];
        const last = 1 + ((testSeed() + stride * life) % requestsPerRun);
        const setUp = stage.observer.seen({ kind: 'put', key: /\/job\.json$/ }, stage.observer.lastSeq);
        const died = setUp.then(async ({ seq }) => {
          const { kind, key } = await stage.observer.seen({ nth: last }, seq);
          stage.spark.kill();
          moments.push(`${last}: ${kind} ${key}`);
        });
        const written = stage.run(stream('any', trigger === undefined ? {} : { trigger })).then(() => {
          throw new Error(`run ${life} ended before request ${last}`);
        });
        written.catch(() => undefined); // expected, because the driver will be killed
        await Promise.race([died, written]);
        await stage.restartSpark();
      }
      console.log(`killed at requests\n${moments.join('\n')}`);
      expect(moments).toHaveLength(kills);

      await stage.run(stream('any'));
      expect(await logged('any'), moments.join('\n')).toEqual(rows);
      await stage.expectNothingLeft();
    });
  },
);
