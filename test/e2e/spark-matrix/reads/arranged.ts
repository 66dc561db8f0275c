import { expect, it, onTestFinished } from 'vitest';
import { runJob } from '../../../../src/index.js';
import type { StepConf } from '../../../support/spark/index.js';
import { Gate } from '../../spark/gate.js';
import { consistentReads as on, consistentReadsKey as key, plainReads as off } from '../bindings.js';
import { daemonFor, uri, type Stage } from '../stage.js';

const view = (name: string, path: string, options = ''): string =>
  `create temporary view ${name} (id int) using csv options (path '${path}' ${options})`;
const table = (name: string, directory: string): string[] => [
  `create table ${name} (id int, p int) using csv partitioned by (p) location '${uri(directory)}'`,
  `alter table ${name} add partition (p = 0) partition (p = 1)`,
];
const oldRows = ['[1,0]', '[2,1]'];

/** Reads with `commitbridge.spark.consistent-reads` at chosen moments, next to default and plain reads. */
export function arrangedReads(stage: () => Stage): void {
  async function rows(conf: StepConf, ...statements: string[]): Promise<string[] | undefined> {
    return (await stage().run({ do: 'sql', conf, statements })).texts;
  }

  function failure(conf: StepConf, ...statements: string[]): Promise<string> {
    return stage().fails({ do: 'sql', conf, statements });
  }

  async function write(directory: string, files: Record<string, number>): Promise<void> {
    await runJob(uri(directory), { daemon: stage().daemon.endpoint }, (job) =>
      Promise.all(Object.entries(files).map(([path, id]) => job.writeFile(path, `${id}\n`))),
    );
  }

  async function create(name: string, directory = name): Promise<void> {
    await write(directory, { 'p=0/old.csv': 1, 'p=1/old.csv': 2 });
    await stage().sql(...table(name, directory));
  }

  async function expectFiles(name: string, count: number): Promise<void> {
    const dataFiles = async (): Promise<string[]> =>
      (await stage().files(name)).filter((file) => file.endsWith('.csv'));
    await expect.poll(dataFiles).toHaveLength(count);
  }

  const overwrite = (name: string) =>
    ({
      do: 'save',
      format: 'csv',
      mode: 'overwrite',
      partition_by: 'p',
      path: uri(name),
      query: 'select id + 10 as id, id as p from range(0, 2, 1, 1)',
    }) as const;

  it('a consistent read during an overwrite sees only the old rows, and then only the new rows', async () => {
    const name = 'mid_commit';
    await create(name);
    const byPath = [view('v', uri(name)), 'select * from v'];
    const byName = `select * from ${name}`;
    const lastFile = new Gate(stage().observer, { kind: 'put', key: /^mid_commit\/p=1\/part/ });
    const deletes = new Gate(stage().observer, { kind: 'delete', key: /^mid_commit\/p=/ });
    onTestFinished(() => [lastFile, deletes].forEach((gate) => gate.open()));
    const written = stage().run(overwrite(name));

    await expectFiles(name, 3);
    expect(await rows(off, byName)).toHaveLength(3);
    expect(await rows({}, byName)).toEqual(oldRows);
    expect(await rows(on, ...byPath)).toEqual(oldRows);
    expect(await rows({ [`spark.hadoop.${key}`]: 'true' }, byName)).toEqual(oldRows);
    const withSubquery = `select id, (select max(id) from ${name} where p = 0) from ${name} where p = 0`;
    expect(await rows(on, withSubquery)).toEqual(['[1,1]']);

    lastFile.open();
    await deletes.reached;
    expect(await rows(off, ...byPath)).toHaveLength(4);
    expect(await rows({}, ...byPath)).toEqual(['[10,0]', '[11,1]']);
    expect(await rows(on, ...byPath)).toEqual(['[10,0]', '[11,1]']);
    expect(await rows(on, byName)).toEqual(['[10,0]', '[11,1]']);
    deletes.open();
    await written;
  });

  it('after a crash, a job with consistent reads fails without a daemon, and builds on whole jobs with one', async () => {
    const name = 'crashed';
    await create(name, 'crash/table');
    const daemon = await daemonFor(stage().access, 'crash');
    const viaThatDaemon = {
      'commitbridge.endpoints': daemon.endpoint,
      'commitbridge.rpc.retry-timeout': '0s',
    };
    const lastFile = new Gate(stage().observer, { kind: 'put', key: /^crash\/table\/p=1\/part/ });
    const written = stage().fails({ ...overwrite('crash/table'), conf: viaThatDaemon });
    await expectFiles('crash/table', 3);
    await daemon.kill();
    lastFile.drop();
    await written;

    const byName = `select * from ${name}`;
    expect(await rows(off, byName)).toHaveLength(3);
    expect(await failure({ ...on, ...viaThatDaemon }, byName)).toMatch(
      /The query did not start.* No Commitbridge daemon answers ListCommittedFiles/,
    );
    await daemon.restart();
    // The jar's channel may still be waiting to reconnect, so this write may retry.
    const conf = { ...on, 'commitbridge.endpoints': daemon.endpoint };
    await stage().run({ do: 'save', format: 'parquet', path: uri('crash/copy'), query: byName, conf });
    expect(await stage().parquetIds('crash/copy')).toEqual(['1', '2']);
  });

  it('a consistent read sees a whole job although the session has cached one partition', async () => {
    await create('cached');
    // An insert into this second table does not refresh the first one.
    await stage().sql(...table('cached_twin', 'cached'));
    const session = (id: number): string[] => [
      'explain select * from cached where p = 0',
      `insert into cached_twin values (${id}, 0), (${id}, 1)`,
      `select p from cached where id = ${id}`,
    ];
    expect(await rows(off, ...session(10))).toEqual(['[1]']);
    expect(await rows(on, ...session(20))).toEqual(['[0]', '[1]']);
  });

  it('a consistent read by path finds new partitions, and one by name uses those in the catalog', async () => {
    await create('grown');
    const add = `insert overwrite directory '${uri('grown/p=2')}' using csv select 3`;
    expect(await rows(on, view('v', uri('grown')), add, 'select * from v')).toEqual([...oldRows, '[3,2]']);
    expect(await rows(on, 'select * from grown')).toEqual(oldRows);
  });

  it('a consistent read fails if the partition columns have changed since the DataFrame was made', async () => {
    await write('retyped', { 'p=__HIVE_DEFAULT_PARTITION__/a.csv': 1 });
    const add = `insert overwrite directory '${uri('retyped/p=2')}' using csv select 3`;
    expect(await failure(on, view('v', uri('retyped')), add, 'select * from v')).toContain(
      'have changed to struct<p:int>',
    );
  });

  it('a consistent read selects the same files as Spark', async () => {
    const names = ['a b%20+é.csv', '12:30.csv', 'c.txt', '_d.csv', '.e/f.csv', 'g.csv._COPYING_'];
    await write('odd names', Object.fromEntries(names.map((name, id) => [`_p=x%3Ay/${name}`, id])));
    const read = [view('v', uri('odd names'), ", pathGlobFilter '*.csv*'"), 'select * from v'];
    for (const conf of [off, {}, on]) expect(await rows(conf, ...read)).toEqual(['[0,x:y]', '[1,x:y]']);
  });

  it('a consistent read refuses settings that would skip deleted files, and an invalid value', async () => {
    await create('lenient_reads');
    const byName = 'select * from lenient_reads';
    expect(await failure({ ...on, 'spark.sql.files.ignoreMissingFiles': 'true' }, byName)).toContain(
      'With ignoreMissingFiles',
    );
    const lenient = view('v', uri('lenient_reads'), ", IGNORECORRUPTFILES 'true'");
    expect(await failure(on, lenient, 'select * from v')).toContain('With ignoreCorruptFiles');
    expect(await failure({ [key]: 'yes' }, byName)).toContain('it must be true or false');
    expect(await rows({ [key]: 'yes' }, `set \`${key}\`=true`, byName)).toEqual(oldRows);
  });

  it('the driver warns once about each scan that consistent reads do not cover', async () => {
    await create('uncovered');
    const elsewhere = await daemonFor(stage().access, 'elsewhere');
    async function warnings(conf: StepConf, path: string): Promise<string[]> {
      const explain = 'explain select * from v';
      const { statements = [] } = await stage().run({
        do: 'program',
        statements: [view('v', uri(path)), explain, explain].map((sql) => ({ sql, observe: false })),
        database: '',
        directories: [],
        conf: { ...on, ...conf },
      });
      return statements.flatMap(({ error, log }) => error ?? log);
    }
    const because = (reason: string): unknown[] => [
      expect.stringContaining(`does not cover the scan of ${uri('uncovered')}, because ${reason}`),
    ];

    expect(await warnings({}, 'uncovered')).toEqual([]);
    expect(await warnings({}, 'uncovered/*/*.csv')).toEqual([]);
    expect(await warnings({}, 'uncovered/p=*')).toEqual([]);
    expect(await warnings({}, 'uncovered/p=0/old.csv')).toEqual(because('it names files'));
    expect(await warnings({ 'commitbridge.endpoints': elsewhere.endpoint }, 'uncovered')).toEqual(
      because("it is outside the daemon's roots"),
    );
    const conf = { ...on, 'spark.sql.sources.useV1SourceList': '' };
    await stage().run({ do: 'load', format: 'csv', schema: 'id int', path: uri('uncovered'), conf });
    await expect.poll(() => stage().spark.log).toContain('because DataSource V2 lists its own files');
  });
}
