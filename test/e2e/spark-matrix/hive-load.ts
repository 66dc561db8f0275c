import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { byDepth } from '../../../scripts/lib/depth.mjs';
import type { StepConf } from '../../support/spark/index.js';
import { recommended, stock } from './bindings.js';
import { uri, type Stage } from './stage.js';

const [total, overwritten] = [byDepth(200, 2_000), byDepth(101, 200)];

/** Counts the calls that the metastore's audit log records for a dynamic overwrite. */
export function metastoreLoad(stage: () => Stage): void {
  describe(`metastore load of a table with ${total} partitions`, () => {
    let elsewhere: string;

    async function overwrite(partitions: number, id: number, binding: StepConf): Promise<string[]> {
      const sql = `insert overwrite wide select ${id}, id from range(0, ${partitions}, 1, 2)`;
      const conf = { 'hive.exec.dynamic.partition.mode': 'nonstrict', ...binding };
      return (await stage().run({ do: 'watch', sql, conf })).calls ?? [];
    }

    beforeAll(async () => {
      elsewhere = await mkdtemp(join(tmpdir(), 'commitbridge-partitions-'));
      await stage().sql(
        `create table wide (id int) partitioned by (p int) stored as textfile location '${uri('wide')}'`,
      );
      await overwrite(overwritten, 0, recommended);
      const unrelated = Array.from(
        { length: total - overwritten },
        (_, index) => `partition (p = ${overwritten + index}) location 'file:${elsewhere}'`,
      );
      await stage().sql(`alter table wide add ${unrelated.join(' ')}`);
    });
    afterAll(() => rm(elsewhere, { recursive: true }));

    it('an overwrite of one partition fetches it by name, and lists no others', async () => {
      const since = stage().observer.lastSeq;
      const calls = await overwrite(1, 1, recommended);
      expect(calls.filter((call) => call.includes('partition'))).toEqual([
        ...Array<string>(3).fill('get_partitions_by_names'),
        'alter_partitions',
      ]);
      // The partitions on another filesystem are not written, so they must not leave the insert to Hive.
      expect(stage().observer.counts({}, since)).not.toHaveProperty('copy');
      expect(await stage().sql('select * from wide where p < 2')).toEqual(['[0,1]', '[1,0]']);
    });

    it(`an overwrite of ${overwritten} makes no more calls than stock Spark, and updates them in batches`, async () => {
      const theirs = await overwrite(overwritten, 2, stock);
      const ours = await overwrite(overwritten, 3, recommended);
      console.info(`Metastore calls: ${ours.length} with Commitbridge, ${theirs.length} without`);
      expect(ours.length).toBeLessThanOrEqual(theirs.length);
      expect(ours.filter((call) => call.startsWith('alter_part'))).toHaveLength(Math.ceil(overwritten / 100));
      const rows = await stage().sql(`select id from wide where p < ${overwritten}`);
      expect(rows).toEqual(Array<string>(overwritten).fill('[3]'));
    });
  });
}
