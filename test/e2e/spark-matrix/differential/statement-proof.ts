import { mkdtemp, realpath, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { testSeed } from '../../../../scripts/lib/seed.mjs';
import { Daemon } from '../../../support/daemon/daemon.js';
import { bundleJar } from '../../../support/java/bundle-jar.js';
import { repoRoot } from '../../../support/servers/index.js';
import { SparkRun, type SparkVersion, type StepResult } from '../../../support/spark/index.js';
import { recommended } from '../bindings.js';
import { derbyOptions, startMetastore, type Metastore, type MetastoreKind } from './metastore.js';
import { pairs, save, type Definition } from './overwritten-tables.js';
import type { Statement } from './program.js';

/** A statement, what runs before it, and what another session runs between two of its calls. */
export interface Scenario {
  before: Statement[];
  statement: Statement;
  rivals: Statement[];
}

/** The statement's partitions overlap the old ones, and the rival's overlap those of the statement. */
function overwrite(old: Definition, next: Definition, between: string[] = [], rival = next): Scenario {
  const shifted = (definition: Definition, by: number): Definition => ({
    ...definition,
    query: (definition.query ?? 'id, id % 2 p').replace(/id % 2 p/, `id % 2 + ${by} p`),
  });
  return {
    before: [save(old, 'range(0, 3, 1, 1)'), ...between.map((sql) => ({ sql }))],
    statement: save(shifted(next, 2), 'range(10, 12, 1, 1)'),
    rivals: [save(shifted(rival, 3), 'range(20, 22, 1, 1)')],
  };
}

function sql(before: string[], statement: (rows: string) => string): Scenario {
  return {
    before: before.map((text) => ({ sql: text })),
    statement: { sql: statement('id, id - 8 p from range(10, 12, 1, 1)') },
    rivals: [{ sql: statement('id, id - 17 p from range(20, 22, 1, 1)') }],
  };
}

const formats = { 'file source': 'using json', Hive: 'stored as textfile' };

const otherStatements = Object.entries(formats).flatMap(([kind, format]): [string, Scenario][] => {
  const create = `create table $db.t ${format} partitioned by (p) as select`;
  const filled = [`${create} id, id p from range(0, 3, 1, 1)`];
  return [
    [`CREATE TABLE AS SELECT of a ${kind} table`, sql([], (rows) => `${create} ${rows}`)],
    [`INSERT INTO a ${kind} table`, sql(filled, (rows) => `insert into $db.t select ${rows}`)],
    [`INSERT OVERWRITE of a ${kind} table`, sql(filled, (rows) => `insert overwrite $db.t select ${rows}`)],
  ];
});

const externalHive: Definition = { format: 'hive', path: '$here/t', partition_by: 'p' };

export const renamesColumn = 'a managed table gets another name for its column';
export const keepsPartitioning = 'a managed table keeps its partitioning, in dynamic mode';

export const scenarios: Record<string, Scenario> = {
  [renamesColumn]: overwrite({ query: 'id' }, { query: 'id a' }, [], { query: 'id b' }),
  'a managed table stays as it is, but another session redefines it': overwrite({}, {}, [], {
    query: 'id b',
  }),
  'an external Hive table rewrites its partitions with other columns': {
    before: [save({ ...externalHive, query: 'id, 7 b, id % 2 p' }, 'range(0, 3, 1, 1)')],
    statement: save({ ...externalHive, query: '7 b, id, id % 2 p' }, 'range(10, 12, 1, 1)'),
    rivals: [save({ ...externalHive, query: 'id c, id % 2 p' }, 'range(20, 22, 1, 1)')],
  },
  ...Object.fromEntries(
    Object.entries(pairs).map(([name, [old, next, ...between]]) => [name, overwrite(old, next, between)]),
  ),
  ...Object.fromEntries(otherStatements),
};

/** One Spark application, and a daemon for a directory on a disk. */
export class ProofLab {
  private constructor(
    private readonly spark: SparkRun,
    private readonly root: string,
    private readonly undo: (() => unknown)[],
  ) {}

  /** Without a metastore, the application has Spark's own catalog in memory. */
  static async start(
    version: SparkVersion,
    kind: MetastoreKind | undefined,
    jar = bundleJar,
  ): Promise<ProofLab> {
    const undo: (() => unknown)[] = [];
    try {
      const disk = await realpath(await mkdtemp(join(tmpdir(), 'commitbridge-statements-')));
      undo.push(() => rm(disk, { recursive: true, force: true }));
      const roots = [{ uri: `file://${disk}`, store: 'disk' }];
      const daemon = await Daemon.serve({ stores: { disk: { type: 'file' } }, roots });
      undo.push(() => daemon.stop());
      const metastore: Metastore = kind === undefined ? { conf: {} } : await startMetastore(kind, version);
      undo.push(() => metastore.stop?.());
      const spark = await SparkRun.start({
        steps: [],
        follow: true,
        version,
        // A held task must leave a slot for the second statement.
        master: 'local[2]',
        ...(jar === bundleJar && { bundleJar }),
        jars: [metastore.jars ?? [], jar === bundleJar ? [] : jar].flat(),
        driverOptions: ['-Xms2g', '-Xmx3g', '-XX:ReservedCodeCacheSize=512m', ...derbyOptions],
        conf: {
          ...recommended,
          ...metastore.conf,
          'spark.hadoop.commitbridge.endpoints': daemon.endpoint,
          'spark.hadoop.commitbridge.schemes': 'file',
          'spark.hadoop.fs.file.impl': 'io.commitbridge.it.statements.QuickDisk',
          'spark.log.level': 'OFF',
          'spark.sql.adaptive.enabled': 'false',
          'spark.sql.codegen.wholeStage': 'false',
          'spark.broadcast.blockSize': '128k',
          'spark.broadcast.compress': 'false',
          'spark.buffer.pageSize': '1m',
        },
      });
      undo.push(async () => {
        spark.kill();
        await spark.result;
      });
      return new ProofLab(spark, `file:${disk}`, undo);
    } catch (error) {
      for (const stop of undo.reverse()) await stop();
      throw error;
    }
  }

  async stop(): Promise<void> {
    for (const stop of this.undo.reverse()) await stop();
  }

  /** @param every one of this many failed calls and second statements is tried. */
  async prove(name: string, every: number): Promise<NonNullable<StepResult['proof']>> {
    return (await this.run(name, { every })).proof!;
  }

  async race(name: string, rounds: number): Promise<NonNullable<StepResult['races']>> {
    return (await this.run(name, { every: 1, rounds })).races!;
  }

  private async run(name: string, how: { every: number; rounds?: number }): Promise<StepResult> {
    const result = await this.spark.step({
      do: 'proof',
      ...scenarios[name]!,
      ...how,
      seed: testSeed(),
      root: this.root,
      proxy: join(repoRoot, 'test/support/daemon/call-proxy.mjs'),
      conf: {
        'hive.exec.dynamic.partition.mode': 'nonstrict',
        // Only an insert adds its partitions after the commit. No other statement gets this excuse.
        ...(name.startsWith('INSERT') && { 'proof.split-loads': 'true' }),
      },
    });
    if (result.error !== undefined) throw new Error(result.error);
    return result;
  }
}
