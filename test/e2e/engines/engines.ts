import { delimiter, join } from 'node:path';
import { expect } from 'vitest';
import { defaultHadoop } from '../../support/hadoop/index.js';
import { freePort, type ManagedChild } from '../../support/servers/index.js';
import { eventually } from '../../support/eventually.js';
import { fileOutputCommitter, Stage, uri, type Conf } from '../mapreduce/stage.js';
import { buildEngineJobs } from './engine-jars.js';

export type Engine = 'flink' | 'tez' | 'pig';

/** The settings of a job that writes to the given URIs. */
export type Job = (outputs: readonly string[]) => Conf;

/** Flink's serializers use reflection on these packages. */
const opens = ['java.util', 'java.io', 'java.net'].map((name) => `--add-opens=java.base/${name}=ALL-UNNAMED`);

/** The numbers from `first` to `last`. */
export function range(first: number, last: number): number[] {
  return Array.from({ length: last - first + 1 }, (_, i) => first + i);
}

/** A store, a daemon, and one JVM that runs the jobs of all engines with deploy/hadoop/commitbridge-site.xml. */
export class Engines {
  private constructor(
    readonly stage: Stage,
    private readonly jvm: ManagedChild,
    private readonly port: number,
  ) {}

  static async start({ cluster = false } = {}): Promise<Engines> {
    // Disable inline files, so that every file is an upload and the tests can detect leftover uploads.
    const conf = { 'commitbridge.inline-limit': '0' };
    const stage = await Stage.start({ version: defaultHadoop, cluster, conf });
    try {
      const { gateway } = stage;
      const engines = await buildEngineJobs();
      const classPath = [join(gateway.jars, '*'), ...engines, gateway.confDir, gateway.bundleJar];
      const port = await freePort();
      const jvm = await gateway.java([
        '-Xmx1g',
        ...opens,
        `-Dlog4j.configuration=file:${join(gateway.confDir, 'log4j.properties')}`,
        '-cp',
        classPath.join(delimiter),
        'io.commitbridge.it.engines.EngineServer',
        String(port),
      ]);
      await eventually(() => expect(jvm.output).toContain('EngineServer is listening'));
      return new Engines(stage, jvm, port);
    } catch (error) {
      await stage.stop();
      throw error;
    }
  }

  async stop(): Promise<void> {
    this.jvm.kill();
    await this.jvm.exited;
    await this.stage.stop();
  }

  /** The tail of the JVM's log. */
  get log(): string {
    return this.jvm.output;
  }

  /** Runs a job. Returns its stack trace, or an empty string if it succeeded. */
  async run(engine: Engine, conf: Conf): Promise<string> {
    const body = Object.entries(conf)
      .map(([key, value]) => `${key}=${value}`)
      .join('\n');
    const response = await fetch(`http://127.0.0.1:${this.port}/${engine}`, { method: 'POST', body });
    return response.text();
  }

  async succeeds(engine: Engine, conf: Conf): Promise<void> {
    const failure = await this.run(engine, conf);
    expect(failure, this.log.slice(-8_000)).toBe('');
  }

  /** Runs a job through Commitbridge. Checks that nothing is visible before the commit or left after it. */
  async commits(engine: Engine, job: Job, directories: readonly string[]): Promise<void> {
    const since = this.stage.observer.lastSeq;
    await this.succeeds(engine, job(directories.map(uri)));
    const { observer } = this.stage;
    for (const directory of directories) {
      const tokens = await this.stage.tokens(directory);
      const decisions = observer.select({ kind: 'put', key: /\/decision\.json$/ }, since);
      const decision = decisions.findLast(({ key }) => tokens.includes(key.split('/')[2] ?? ''));
      const key = new RegExp(`^${directory}/.`);
      const [firstWrite] = observer.select({ kind: ['put', 'complete'], key }, since);
      expect(firstWrite?.seq, `first write to ${directory}`).toBeGreaterThan(decision?.seq ?? Infinity);
      expect(await this.stage.files(directory)).toContain('_SUCCESS');
      await this.stage.expectNothingLeft(directory);
    }
  }

  /** Runs the jobs in turn with Commitbridge and with Hadoop's committer. Returns each directory's rows. */
  async matchesStock(
    engine: Engine,
    jobs: readonly Job[],
    directories: readonly string[],
  ): Promise<number[][]> {
    const stock = directories.map((directory) => `stock/${directory}`);
    for (const job of jobs) {
      await this.succeeds(engine, { ...job(stock.map(uri)), ...fileOutputCommitter });
      await this.commits(engine, job, directories);
    }
    const rows = await Promise.all(directories.map(async (directory) => this.rows(directory)));
    expect(rows).toEqual(await Promise.all(stock.map(async (directory) => this.rows(directory))));
    return rows;
  }

  /** The first column of all data files in a directory, sorted. */
  async rows(directory: string): Promise<number[]> {
    const names = (await this.stage.files(directory)).filter((name) => !/^[_.]/.test(name));
    const texts = await Promise.all(names.map(async (name) => this.stage.text(directory, name)));
    const lines = texts.flatMap((text) => text.split('\n').filter((line) => line !== ''));
    return lines.map((line) => Number(line.split('\t')[0])).sort((a, b) => a - b);
  }
}
