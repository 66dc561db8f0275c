import { randomUUID } from 'node:crypto';
import { expect, it, onTestFinished } from 'vitest';
import { runJob } from '../../../../src/index.js';
import type { Daemon } from '../../../support/daemon/daemon.js';
import type { StepConf } from '../../../support/spark/index.js';
import { Gate } from '../../spark/gate.js';
import { consistentReads, plainReads } from '../bindings.js';
import { bucket, daemonFor, uri, type Stage } from '../stage.js';

const view = (path: string): string =>
  `create or replace temporary view v (id int) using csv options (path '${uri(path)}')`;
const oldRows = ['[1,0]', '[2,1]'];

/** What a session reads if it has no setting for consistent reads. */
export function defaultReads(stage: () => Stage): void {
  async function rows(conf: StepConf, ...statements: string[]): Promise<string[] | undefined> {
    return (await stage().run({ do: 'sql', conf, statements })).texts;
  }

  /** Runs some statements in one session, and returns the jar's warnings and their errors. */
  async function outcomes(conf: StepConf, ...sql: string[]): Promise<string[]> {
    const { statements = [] } = await stage().run({
      do: 'program',
      statements: sql.map((each) => ({ sql: each, collects: true, observe: false })),
      database: '',
      directories: [],
      conf,
    });
    return statements.flatMap(({ error, log }) => [
      ...log.filter((line) => line.startsWith('WARN')),
      ...(error === undefined ? [] : [error]),
    ]);
  }

  function write(
    directory: string,
    files: Record<string, string>,
    daemon = stage().daemon,
    isOverwrite = false,
  ): Promise<unknown> {
    const conflictMode = isOverwrite ? 'replace' : 'append';
    return runJob(uri(directory), { daemon: daemon.endpoint, conflictMode }, (job) =>
      Promise.all(Object.entries(files).map(([path, text]) => job.writeFile(path, `${text}\n`))),
    );
  }

  async function create(name: string, directory = name): Promise<void> {
    await write(directory, { 'p=0/old.csv': '1', 'p=1/old.csv': '2' });
    await stage().sql(
      `create table ${name} (id int, p int) using csv partitioned by (p) location '${uri(directory)}'`,
      `alter table ${name} add partition (p = 0) partition (p = 1)`,
    );
  }

  /** Kills the daemon of an overwrite that has published one of its two files. */
  async function crash(directory: string, daemon: Daemon): Promise<void> {
    const lastFile = new Gate(stage().observer, { kind: 'put', key: new RegExp(`^${directory}/p=1/part`) });
    const written = stage().fails({
      do: 'save',
      format: 'csv',
      mode: 'overwrite',
      partition_by: 'p',
      path: uri(directory),
      query: 'select id + 10 as id, id as p from range(0, 2, 1, 1)',
      conf: { 'commitbridge.endpoints': daemon.endpoint, 'commitbridge.rpc.retry-timeout': '0s' },
    });
    await expect.poll(() => stage().files(directory)).toContainEqual(expect.stringMatching(/^p=0\/part/));
    await daemon.kill();
    lastFile.drop();
    await written;
  }

  it('by default, a read after a crash sees whole jobs or fails, with and without a daemon', async () => {
    await create('died', 'died/table');
    await write('died/quiet', { 'a.csv': '5' });
    await stage().sql(
      `create table died_serde (id int) partitioned by (p int) stored as textfile location '${uri('died/table')}'`,
      'alter table died_serde add partition (p = 0) partition (p = 1)',
      `create table died_link (id int) partitioned by (p int) stored as textfile location '${uri('died/link')}'`,
      `alter table died_link add partition (p = 0) location '${uri('died/table/p=0')}'`,
    );
    const daemon = await daemonFor(stage().access, 'died', { recovery: { enabled: false } });
    const conf = { 'commitbridge.endpoints': daemon.endpoint };
    const [byName, byPath] = ['select * from died', [view('died/table'), 'select * from v']];
    const quiet = [view('died/quiet'), 'select * from v'];
    // This read tells the application where the staging root is.
    expect(await rows(conf, ...quiet)).toEqual(['[5]']);
    await crash('died/table', daemon);

    const refusal: unknown = expect.stringMatching(
      /holds a part of job.*jobs repair.*consistent-reads to false/,
    );
    expect(await outcomes(conf, byName, ...byPath, 'select * from v where p = 1', ...quiet)).toEqual([
      expect.stringContaining('Queries may see part of a job until the daemon answers again'),
      refusal,
      refusal,
    ]);
    expect(await rows({ ...conf, ...plainReads }, ...byPath)).toHaveLength(3);

    const closed = { uri: uri('died'), store: 'main', staging: uri('.state-of-died/'), principals: [] };
    const inItsPlace = { listen: [daemon.endpoint], roots: [closed], recovery: { enabled: false } };
    const refusing = await daemonFor(stage().access, 'died', inItsPlace);
    expect(await outcomes(conf, byName, ...quiet)).toEqual([refusal]);
    await refusing.stop();

    await daemon.restart();
    const succeeds = async (): Promise<string[]> => outcomes(conf, byName);
    await expect.poll(succeeds).toEqual([]);
    expect(await rows(conf, byName)).toEqual(oldRows);
    expect(await rows(conf, ...byPath)).toEqual(oldRows);
    for (const glob of ['p=*', '*/*.csv', '{p=0/*,p=1}'])
      expect(await rows(conf, view(`died/table/${glob}`), 'select id from v')).toEqual(['[1]', '[2]']);
    expect(await rows(conf, view('died/table/p=0/*'), 'select id from v')).toEqual(['[1]']);
    expect(await rows(conf, 'select max(id), (select max(id) from died where p = 0) from died')).toEqual([
      '[2,1]',
    ]);
    expect(await rows({ ...conf, 'spark.sql.files.ignoreMissingFiles': 'true' }, byName)).toEqual(oldRows);

    const withOption = view('died/table').replace(/\)$/, ", 'fs.s3a.readahead.range' '1K')");
    const uncorrected = [
      ...['', ' where p = 1'].map((filter) => `select * from died_serde${filter}`),
      ...['', ' where p = 0'].map((filter) => `select * from died_link${filter}`),
      withOption,
      'select * from v',
      `select * from text.\`${uri('died/table/*/*.csv')}\``,
    ];
    expect(await outcomes(conf, ...uncorrected)).toEqual(Array.from({ length: 5 }, () => refusal));

    const since = stage().observer.lastSeq;
    expect(await outcomes(conf, 'select * from died_serde where p = 0')).toEqual([refusal]);
    const listed = stage().observer.select({ kind: 'list', key: /^died\// }, since);
    expect(new Set(listed.map(({ prefix }) => prefix))).toEqual(new Set(['died/table/p=0/']));

    const denied = stage().observer.on({ kind: 'list', key: /^\.state-of-died\// }, () => ({
      do: 'respond',
      status: 403,
      body: '<Error><Code>AccessDenied</Code></Error>',
    }));
    onTestFinished(() => denied.remove());
    expect(await rows(conf, `${byName} where p = 0`)).toHaveLength(2);
    expect(await outcomes(conf, byName, byName, ...byPath)).toEqual([
      expect.stringContaining('neither the daemon nor Spark can read its job state'),
    ]);
  });

  it('a scan that the daemon cannot correct waits for a running commit', async () => {
    await create('awaited', 'awaited/table');
    const daemon = await daemonFor(stage().access, 'awaited');
    const conf = { 'commitbridge.endpoints': daemon.endpoint };
    let round = 0;
    /** Ends a half visible overwrite once the query has asked for the unfinished jobs a few times. */
    async function besideCommit<T>(query: () => Promise<T>): Promise<T> {
      const name = `${++round}-${randomUUID()}.csv`;
      const lastFile = new Gate(stage().observer, { kind: 'put', key: `awaited/table/p=1/${name}` });
      onTestFinished(() => lastFile.open());
      const files = { [`p=0/${name}`]: `${round}0`, [`p=1/${name}`]: `${round}1` };
      const written = write('awaited/table', files, daemon, true);
      await expect.poll(() => stage().files('awaited/table')).toContain(`p=0/${round}-UUID.csv`);
      const since = stage().observer.lastSeq;
      const result = query();
      const asked = { kind: 'get', key: /^\.state-of-awaited\/\.changes\// } as const;
      await expect.poll(() => stage().observer.select(asked, since).length).toBeGreaterThan(8);
      lastFile.open();
      await written;
      return result;
    }

    const withOption = view('awaited/table').replace(/\)$/, ", 'fs.s3a.readahead.range' '1K')");
    expect(await besideCommit(() => rows(conf, withOption, 'select id from v'))).toEqual(['[10]', '[11]']);
    const skipping = { ...conf, 'spark.sql.files.ignoreMissingFiles': 'true' };
    expect(await besideCommit(() => rows(skipping, 'select id from awaited'))).toEqual(['[20]', '[21]']);
    const ofFiles = `select * from text.\`${uri('awaited/table/*/*.csv')}\``;
    expect(await besideCommit(() => outcomes(conf, ofFiles))).toEqual([
      expect.stringContaining('from a new DataFrame'),
    ]);
  });

  it('an uncorrected listing with a part of a job is made again after that job has ended', async () => {
    await write('mixed', { 'old.csv': '1' });
    await stage().put('pause/a.csv', '0\n');
    const lastFile = new Gate(stage().observer, { kind: 'put', key: 'mixed/b.csv' });
    const pause = new Gate(stage().observer, { kind: 'get', key: 'pause/a.csv' });
    onTestFinished(() => [lastFile, pause].forEach((gate) => gate.open()));
    const written = write('mixed', { 'a.csv': '2', 'b.csv': '3' });
    await expect.poll(() => stage().files('mixed')).toContain('a.csv');
    const withOption = view('mixed').replace(/\)$/, ", 'fs.s3a.readahead.range' '1K')");
    const paused = `select * from text.\`${uri('pause')}\``;
    const read = outcomes({}, withOption, paused, 'select assert_true(count(*) = 3) from v');
    await Promise.race([pause.reached, read]);
    lastFile.open();
    await written;
    pause.open();
    expect(await read).toEqual([]);
  });

  it('a table that the daemon lists too slowly does not keep the session from using the daemon', async () => {
    await write('slow', { 'a.csv': '1' });
    // S3A does not ask for encoded keys.
    const where = ({ target }: { target: string }): boolean => target.includes('encoding-type');
    const listing = new Gate(stage().observer, { kind: 'list', key: /^slow\//, where });
    const file = new Gate(stage().observer, { kind: 'get', key: 'slow/a.csv' });
    onTestFinished(() => [listing, file].forEach((gate) => gate.open()));
    const read = rows({}, view('slow'), 'select * from v');
    await Promise.race([Promise.all([listing.reached, file.reached]), read]);
    const sinceWarning = (): unknown => stage().spark.log.split('Queries may see part of a job').at(-1);
    await expect.poll(sinceWarning).toContain('new reads see whole jobs');
    file.open();
    expect(await read).toEqual(['[1]']);
  });

  it('a glob has the directories that appear after Spark has expanded it', async () => {
    const daemon = await daemonFor(stage().access, 'growing');
    await write('growing', { 'p=0/old.csv': '1' }, daemon);
    const listing = new Gate(stage().observer, { kind: 'list', key: /^\.state-of-growing\/\.changes\// });
    onTestFinished(() => listing.open());
    // Only a strict read waits for the store however long the gate is closed.
    const conf = { ...consistentReads, 'commitbridge.endpoints': daemon.endpoint };
    const read = rows(conf, view('growing/p=*/*.csv'), 'select id from v');
    await Promise.race([listing.reached, read]);
    await stage().put('growing/p=0/new.csv', '2\n');
    await stage().put('growing/p=1/new.csv', '3\n');
    listing.open();
    expect(await read).toEqual(['[1]', '[2]', '[3]']);
  });

  it('by default, a read by path of a table without commits adds one round, and has stock’s files', async () => {
    const files = ['a.csv', '_metadata_old/b.csv', 'q._COPYING_/c.csv', '_hidden/d.csv'];
    await Promise.all(files.map((file, id) => stage().put(`foreign/${file}`, `${id}\n`)));
    const read = [view('foreign').replace(/\)$/, ', recursiveFileLookup true)'), 'select * from v'];
    const counted = async (conf: StepConf): Promise<unknown[]> => {
      const since = stage().observer.lastSeq;
      const found = await rows(conf, ...read);
      return [found, stage().observer.select({ kind: 'list', key: /^foreign\// }, since).length];
    };
    expect(await counted({})).toEqual(await counted(plainReads));
    await write('foreign', { 'e.csv': '4' });
    expect(await rows({}, ...read)).toEqual(await rows(plainReads, ...read));
  });

  it('a silent store or a wrong setting costs one session one warning, and a quiet table has its rows', async () => {
    await stage().put('silent/table/a.csv', '1\n');
    const daemon = await daemonFor(stage().access, 'silent');
    const conf = { 'commitbridge.endpoints': daemon.endpoint };
    const read = [view('silent/table'), 'select assert_true(count(*) = 1) from v'];
    // Each session has its own warning, so neither has taken over the other's outage.
    expect(await outcomes({ ...conf, 'commitbridge.tls.enabled': 'true' }, ...read, ...read)).toEqual([
      expect.stringContaining('No Commitbridge daemon answers'),
    ]);
    const silence = new Gate(stage().observer, { kind: 'list', key: /^\.state-of-silent\// });
    onTestFinished(() => silence.open());
    expect(await outcomes(conf, ...read, ...read)).toEqual([expect.stringContaining('STORE_UNAVAILABLE')]);
  });

  it('by default, damage in one partition fails only the queries that scan it', async () => {
    await create('damaged', 'damaged/table');
    const daemon = await daemonFor(stage().access, 'damaged');
    const lost = { uri: `s3://${bucket}/damaged/table/p=1/lost.csv`, absent: true };
    const header = { format: 'commitbridge/damage/1', destination: `s3://${bucket}/damaged/table` };
    const record = [{ ...header, pending: 1, visible: 1 }, lost, lost].map((line) => JSON.stringify(line));
    await stage().put('.state-of-damaged/.queue/.left-/job.1', `${record.join('\n')}\n`);
    const conf = { 'commitbridge.endpoints': daemon.endpoint };

    for (const table of ['damaged', 'v']) {
      const query = (filter: string) => [view('damaged/table'), `select * from ${table} where ${filter}`];
      expect(await rows(conf, ...query('p = 0'))).toEqual(['[1,0]']);
      for (const filter of ['p = 1', 'id > 0'])
        expect(await stage().fails({ do: 'sql', conf, statements: query(filter) })).toContain('is damaged');
    }
  });

  it('by default, a read fails if Spark has inferred its schema from an unfinished job', async () => {
    await write('renamed', { 'z.csv': 'old' });
    const lastFile = new Gate(stage().observer, { kind: 'put', key: 'renamed/b.csv' });
    onTestFinished(() => lastFile.open());
    const written = write('renamed', { 'a.csv': 'a,much,longer,header', 'b.csv': 'x' }, stage().daemon, true);
    await expect.poll(() => stage().files('renamed')).toContain('a.csv');
    const inferred = `create temporary view v using csv options (path '${uri('renamed')}', header true)`;
    expect(await stage().fails({ do: 'sql', statements: [inferred, 'select * from v'] })).toContain(
      'give the read a schema',
    );
    lastFile.open();
    await written;
  });

  it('by default, a quiet table has stock’s files and plans, and is listed once', async () => {
    await create('quiet');
    await stage().sql('alter table quiet add partition (p = 2)');
    const queries = [
      'select id, input_file_name(), _metadata.file_size, monotonically_increasing_id() from quiet',
      'explain cost select * from quiet a join quiet b using (id) where b.p = 1',
    ];
    const sizes = (texts: string[] = []): unknown =>
      texts.join().match(/sizeInBytes=[^,)]+|\w+Join\b/g) ?? texts;
    for (const query of queries)
      expect(sizes(await rows({}, query))).toEqual(sizes(await rows(plainReads, query)));

    const since = stage().observer.lastSeq;
    const all = 'select * from quiet';
    expect(await rows({}, `explain ${all}`, `explain ${all} where p = 1`, all)).toEqual(oldRows);
    expect(stage().observer.select({ kind: 'list', key: /^quiet\/p=/ }, since)).toHaveLength(1);
    const uncovered = [view('quiet/*/*.csv'), 'select * from v', view('quiet/p=*'), 'select * from v'];
    expect(await outcomes({}, all, ...uncovered)).toEqual([]);
  });

  it('by default, a view whose file is gone fails as in stock Spark', async () => {
    await write('gone', { 'a.csv': '1' });
    const overwrite = `insert overwrite directory '${uri('gone')}' using csv select 2`;
    const statements = [view('gone'), overwrite, 'select * from v'];
    expect(await stage().fails({ do: 'sql', statements })).toMatch(/FileNotFound|FILE_NOT_EXIST/);
  });
}
