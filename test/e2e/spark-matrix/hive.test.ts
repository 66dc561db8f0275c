import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { StepConf } from '../../support/spark/index.js';
import { recommended, stock, uploads } from './bindings.js';
import { DirectoryWatcher } from './directory-watcher.js';
import { metastoreLoad } from './hive-load.js';
import { replacedTables } from './replaced-tables.js';
import { otherBucket, Stage, uri } from './stage.js';
import { hiveVersions } from './versions.js';

/** Makes Spark use Hive's writers. By default it writes Hive's Parquet and ORC tables with its own file sources. */
const hivesOwn: StepConf = {
  'spark.sql.hive.convertMetastoreParquet': 'false',
  'spark.sql.hive.convertMetastoreOrc': 'false',
  'hive.exec.dynamic.partition.mode': 'nonstrict',
};
/** Each format has its own Hive writer, but all of them reach the store in the same way. */
const formats = ['textfile', 'parquet', 'orc'];
const moreFormats = ['sequencefile', 'rcfile', 'avro'];

describe.each(hiveVersions())('Hive table formats on stock Spark %s', (_name, version) => {
  let stage: Stage;
  beforeAll(async () => {
    stage = await Stage.start(version, {
      conf: { 'spark.sql.catalogImplementation': 'hive' },
      // The metastore is discarded with the application, so Derby does not need to sync to disk.
      driverOptions: ['-Dderby.system.durability=test'],
    });
  });
  afterAll(async () => {
    await stage.stop();
  });

  async function sql(statements: string[], conf: StepConf = {}): Promise<string[]> {
    return (await stage.run({ do: 'sql', statements, conf: { ...hivesOwn, ...conf } })).texts ?? [];
  }

  /**
   * Runs the statements with stock Spark and with Commitbridge. Checks that the files and the last statement's rows are
   * equal, and that Commitbridge copies nothing.
   */
  async function asStock(
    directory: string,
    statements: (name: string, location: string) => string[],
  ): Promise<string[]> {
    const run = async (name: string, binding: StepConf): Promise<[files: string[], rows: string[]]> => {
      const location = `${name}/${directory}`;
      const rows = await sql(statements(name, uri(location)), binding);
      return [await stage.files(location), rows];
    };
    const reference = await run('stock', stock);
    const since = stage.observer.lastSeq;
    expect(await run('ours', recommended)).toEqual(reference);
    expect(stage.observer.counts({}, since)).not.toHaveProperty('copy');
    expect(reference[0]).not.toEqual([]);
    return reference[1];
  }

  it.each([...formats, ...moreFormats])(
    'a table stored as %s has the same files and rows as with stock Spark',
    async (format) => {
      const rows = await asStock(`plain-${format}`, (name, location) => [
        `create table ${name}_${format} stored as ${format} location '${location}' as select id, 'a' v from range(0, 10, 1, 2)`,
        `insert overwrite table ${name}_${format} select id, concat('b ', id) from range(20, 24, 1, 2)`,
        `insert into ${name}_${format} select id, null from range(30, 32, 1, 1)`,
        `select * from ${name}_${format}`,
      ]);
      expect(rows).toEqual([...[20, 21, 22, 23].map((id) => `[${id},b ${id}]`), '[30,null]', '[31,null]']);
    },
  );

  it.each(formats)(
    'a partitioned table stored as %s has the same files and rows as with stock Spark',
    async (format) => {
      const rows = await asStock(`parts-${format}`, (name, location) => {
        const table = `${name}_parts_${format}`;
        return [
          `create table ${table} (id bigint) partitioned by (p int, q string) stored as ${format} location '${location}'`,
          `insert into ${table} partition (p = 1, q) select id, concat('q ', id % 2) from range(0, 10, 1, 2)`,
          `insert into ${table} partition (p = 2, q = 'z%') select id from range(10, 12, 1, 2)`,
          `insert into ${table} select id, 3, 'c' from range(20, 24, 1, 2)`,
          `insert overwrite table ${table} partition (p = 1, q) select id, 'q 1' from range(50, 51, 1, 1)`,
          `insert overwrite table ${table} partition (p = 3, q = 'c') select id from range(60, 62, 1, 1)`,
          `insert overwrite table ${table} partition (p = 3, q = 'c') if not exists select 70`,
          `select * from ${table}`,
        ];
      });
      const first = [0, 2, 4, 6, 8].map((id) => `[${id},1,q 0]`);
      expect(rows).toEqual([...first, '[50,1,q 1]', '[10,2,z%]', '[11,2,z%]', '[60,3,c]', '[61,3,c]'].sort());
    },
  );

  it('partition columns with capital letters give the same files and rows as stock Spark', async () => {
    const rows = await asStock('capitals', (name, location) => [
      `create table ${name}_capitals (Id bigint) partitioned by (Day int, inCity string) stored as textfile location '${location}'`,
      `insert into ${name}_capitals partition (Day = 1, inCity) select id, concat('C ', id % 2) from range(0, 4, 1, 2)`,
      `insert into ${name}_capitals partition (day = 2, INCITY = 'C') select id from range(10, 12, 1, 2)`,
      `insert overwrite ${name}_capitals partition (Day, inCity) select id, 1, 'C 1' from range(50, 51, 1, 1)`,
      `select * from ${name}_capitals`,
    ]);
    expect(rows).toEqual(['[0,1,C 0]', '[10,2,C]', '[11,2,C]', '[2,1,C 0]', '[50,1,C 1]']);
    expect(
      (await stage.files('ours/capitals')).filter((key) => /^day=\d\/incity=.*\/part-/.test(key)),
    ).toHaveLength(5);
    // Commitbridge must write to the lower-case directories that Hive created for these partitions.
    await sql(["insert into stock_capitals partition (Day = 1, inCity) select 60, 'C 0'"]);
    expect(await sql(['select Id from stock_capitals where Day = 1'])).toEqual([
      '[0]',
      '[2]',
      '[50]',
      '[60]',
    ]);
    expect((await stage.files('stock/capitals')).filter((key) => key.startsWith('Day='))).toEqual([]);
  });

  // Avro is left out, because Hive's Avro writer uses the directory's URI as a schema name and fails.
  const ofDirectories = [...formats, ...moreFormats].filter((format) => format !== 'avro');
  it.each(ofDirectories)(
    'INSERT OVERWRITE DIRECTORY … STORED AS %s gives the same files and rows as stock Spark',
    async (format) => {
      const insert = (location: string, rows: string): string =>
        `insert overwrite directory '${location}' stored as ${format} select id, 'x' v from range(${rows}, 1, 2)`;
      const rows = await asStock(`directory-${format}`, (name, location) => [
        insert(location, '0, 10'),
        insert(location, '20, 23'),
        `create table ${name}_d_${format} (id bigint, v string) stored as ${format} location '${location}'`,
        `select * from ${name}_d_${format}`,
      ]);
      expect(rows).toEqual(['[20,x]', '[21,x]', '[22,x]']);
    },
  );

  it('no file is visible before the commit, and a failed overwrite keeps the old rows', async () => {
    const location = 'ours/steps';
    await sql([`create table steps (id bigint) stored as textfile location '${uri(location)}'`]);
    const watcher = new DirectoryWatcher(stage, location);
    await sql(['insert into steps select id from range(0, 10, 1, 2)'], uploads.protocol);
    watcher.end();
    expect([...watcher.steps]).toEqual(
      expect.arrayContaining(['put job', 'part', 'put decision', 'complete']),
    );
    expect(watcher.seen.filter((files) => files.length > 0)).toEqual([]);

    const before = await stage.exactFiles(location);
    expect(before).toHaveLength(2);
    const failing = `insert overwrite table steps select if(id = 5, raise_error('on purpose'), id) from range(0, 10, 1, 2)`;
    expect(await stage.fails({ do: 'sql', statements: [failing], conf: hivesOwn })).toContain('on purpose');
    expect(await stage.exactFiles(location)).toEqual(before);
  });

  it('concurrent appends to one new partition keep each other’s rows', async () => {
    await sql([
      `create table together (id bigint) partitioned by (p int) stored as textfile location '${uri('ours/together')}'`,
    ]);
    await Promise.all([1, 2, 3, 4].map((id) => sql([`insert into together select ${id}, 7`])));
    expect(await sql(['select * from together'])).toEqual(['[1,7]', '[2,7]', '[3,7]', '[4,7]']);
  });

  it('an insert into a partition in a different bucket falls back to Hive’s own commit, and the driver warns', async () => {
    const rows = await sql([
      `create table away (id bigint) partitioned by (p int) stored as textfile location '${uri('ours/away')}'`,
      `alter table away add partition (p = 1) location 's3a://${otherBucket}/hive/1'`,
      'insert into away partition (p = 1) select id from range(0, 4, 1, 2)',
      'insert overwrite table away partition (p = 1) select id from range(7, 9, 1, 2)',
      'select * from away',
    ]);
    expect(rows).toEqual(['[7,1]', '[8,1]']);
    expect(stage.spark.log).toMatch(/ WARN .*partition p=1 at .* is not on the filesystem/);
  });

  it('a dynamic insert has Hive move only the partition that is in a different bucket', async () => {
    await sql([
      `create table mixed (id bigint) partitioned by (p int) stored as textfile location '${uri('ours/mixed')}'`,
      `alter table mixed add partition (p = 1) location 's3a://${otherBucket}/hive/mixed' partition (p = 2) location '${uri('ours/custom')}'`,
    ]);
    const since = stage.observer.lastSeq;
    const rows = await sql([
      'insert overwrite mixed select id, id from range(0, 3, 1, 2)',
      'select * from mixed',
    ]);
    expect(rows).toEqual(['[0,0]', '[1,1]', '[2,2]']);
    expect(stage.observer.select({ kind: 'copy', key: /part-/ }, since)).toHaveLength(1);
    expect(await stage.files('ours/custom')).toHaveLength(1);
    expect((await stage.files('ours/mixed')).map((key) => key.split('/')[0])).toEqual(['p=0', 'p=1']);
  });

  it.each([
    ['switched', 'commitbridge.spark.hive-writes', 'false'],
    ['events', 'hive.metastore.dml.events', 'true'],
  ])('%s: with %s=%s, Hive copies each file once and the driver warns', async (table, key, value) => {
    const since = stage.observer.lastSeq;
    const rows = await sql(
      [
        `create table ${table} (id bigint) stored as textfile location '${uri(`ours/${table}`)}'`,
        `insert into ${table} select id from range(0, 4, 1, 4)`,
        `select * from ${table}`,
      ],
      { [key]: value },
    );
    expect(rows).toEqual(['[0]', '[1]', '[2]', '[3]']);
    expect(stage.observer.select({ kind: 'copy' }, since)).toHaveLength(4);
    expect(await stage.files(`ours/${table}`)).toHaveLength(4);
    expect(stage.spark.log).toContain(`left to Hive, because ${key} is ${value}`);
  });

  it('an insert that is left to Hive succeeds if the daemon cannot set the job up', async () => {
    const rows = await sql(
      [
        `create table alone (id bigint) stored as textfile location '${uri('ours/alone')}'`,
        'insert into alone select 1',
        'select * from alone',
      ],
      { 'commitbridge.spark.hive-writes': 'false', 'commitbridge.endpoints': '' },
    );
    expect(rows).toEqual(['[1]']);
  });

  it('a listener finds Spark’s own overwrite in the logical plans, and the documented change in the physical one', async () => {
    await sql([`create table heard (id bigint) stored as textfile location '${uri('ours/heard')}'`]);
    const directory = `directory '${uri('ours/heard')}' stored as textfile`;
    for (const [target, logical, physical] of [
      ['heard', /^InsertIntoHiveTable .* true, false, \[id]/, /InsertIntoHiveTable .* false, false, \[id]/],
      [
        directory,
        /^InsertIntoHiveDirCommand .* true, \[id]/,
        /InsertIntoHadoopFsRelationCommand .* Overwrite/,
      ],
    ] as const) {
      // The shuffle makes adaptive execution plan the command again.
      const query = 'select distinct id from range(2)';
      const { plans } = await stage.run({ do: 'watch', sql: `insert overwrite ${target} ${query}` });
      expect(plans?.analyzed).toMatch(logical);
      expect(plans?.optimized).toMatch(logical);
      expect(plans?.executed).toMatch(physical);
      expect(await sql(['select * from heard'])).toEqual(['[0]', '[1]']);
    }
  });

  metastoreLoad(() => stage);
  replacedTables(() => stage, version);

  it('no open uploads or task records remain after all Hive jobs in this suite', async () => {
    await stage.expectNothingLeft();
  });
});
