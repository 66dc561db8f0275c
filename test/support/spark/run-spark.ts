import { execFile } from 'node:child_process';
import { readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { ossConnectorConf } from '../hadoop/oss-connector.js';
import { classPathOf } from '../java/class-path.js';
import { patienceMs } from '../patience.js';
import { ManagedChild, missingTool, type S3Access } from '../servers/index.js';
import { jvmOptions, makeSparkHome, type SparkHome } from './spark-home.js';
import { buildSparkJobs, defaultSpark, installOssJars, type SparkVersion } from './spark-jars.js';
import type { SparkStep, StepResult } from './spark-job.js';
import { callsOf, threadDump } from './thread-dump.js';

const jobClass = 'io.commitbridge.it.SparkJob';

export interface SparkOptions {
  steps: SparkStep[];
  /** The server (or the observer in front of it) behind `s3a://`. */
  s3?: S3Access;
  /** The server behind `oss://`, which Spark reaches through hadoop-aliyun. */
  oss?: S3Access;
  /** The Spark master. The default is a local cluster with a driver and two executors, each in its own JVM. */
  master?: string;
  /** Spark settings that override the defaults. */
  conf?: Record<string, string>;
  /** Commitbridge's jar; without it the job is stock Spark alone. */
  bundleJar?: string;
  /** If set, the application starts through spark-submit, which fetches these Maven coordinates from the repository. */
  packages?: { coordinates: string; repository: string; ivyCache?: string };
  /** A main class that reads the job file instead of `SparkJob`. It cannot be combined with `packages`. */
  mainClass?: string;
  /** Additional environment variables of the driver. */
  env?: Readonly<Record<string, string>>;
  /** Additional jars for the driver and the executors. */
  jars?: string[];
  version?: SparkVersion;
  /** JVM options for the driver and the executors. They replace the defaults, which are tuned for short-lived JVMs. */
  jvm?: readonly string[];
  /** Additional JVM options for the driver only. */
  driverOptions?: string[];
  /** Selects, by name, which of Spark's jars the executors get. The default is all. The driver always gets all. */
  executorJars?: (name: string) => boolean;
  /** Keeps the application running after `steps`, so that it accepts `SparkRun.step` until `SparkRun.finishSteps`. */
  follow?: boolean;
}

export interface SparkResult {
  /** Null if a signal killed the driver. */
  exitCode: number | null;
  steps: StepResult[];
  /** The tail of the driver's log. */
  log: string;
  /** The tail of each executor's log. Empty in local mode. */
  executorLogs: string[];
}

/** A running Spark application. */
export class SparkRun {
  /** Resolves when the driver and the executors have exited, even if the job failed. */
  readonly result: Promise<SparkResult>;
  private readonly results: StepResult[] = [];
  private readonly waiting = new Map<number, (result: StepResult) => void>();
  private stepsGiven = 0;

  private constructor(
    private readonly driver: ManagedChild,
    private readonly home: string,
  ) {
    let rest = '';
    driver.process.stdout?.on('data', (text: string) => {
      const lines = (rest + text).split('\n');
      rest = lines.pop() ?? '';
      for (const line of lines) {
        // Search within the line, because other code prints partial lines to the same stream.
        const [result] = /\{"event":"step".*\}/.exec(line) ?? [];
        if (result !== undefined) this.take(JSON.parse(result) as StepResult);
      }
    });
    this.result = this.finish();
  }

  static async start(options: SparkOptions): Promise<SparkRun> {
    const version = options.version ?? defaultSpark;
    const jobsJar = await buildSparkJobs(version, options.bundleJar);
    const bundle = options.bundleJar === undefined ? [] : [options.bundleJar];
    const oss = options.oss === undefined ? [] : await jarsIn(await installOssJars(version));
    const added = [jobsJar, ...bundle, ...oss, ...(options.jars ?? [])];
    const home = await makeSparkHome(version, options);
    const jobFile = join(home.directory, 'job.json');
    const conf = { ...sparkConf(options, home, added), ...options.conf };
    const follow = options.follow === true ? { follow: home.directory } : {};
    await writeFile(jobFile, JSON.stringify({ conf, steps: options.steps, ...follow }), { mode: 0o600 });
    const main =
      options.packages === undefined
        ? ['-cp', [classPathOf(home.jars), ...added].join(delimiter), options.mainClass ?? jobClass, jobFile]
        : submitted(options.packages, home, jobsJar, jobFile);
    const jvm = [
      '-Xmx768m',
      ...jvmOptions,
      ...home.processOptions,
      ...home.archiveOptions,
      ...(options.driverOptions ?? []),
    ];
    const driver = await ManagedChild.start(home.java, [...jvm, ...main], {
      cwd: home.directory,
      env: { ...home.env, ...options.env, SPARK_LOCAL_IP: '127.0.0.1' },
      onMissing: () => missingTool('java', 'Spark'),
    });
    return new SparkRun(driver, home.directory);
  }

  /**
   * Runs a step in an application with `follow`. Steps can run concurrently. Rejects if Spark exits first or the step
   * hangs.
   */
  async step(step: SparkStep): Promise<StepResult> {
    const number = this.stepsGiven++;
    const done = new Promise<StepResult>((resolve) => this.waiting.set(number, resolve));
    await this.give(number, step);
    const ended = this.result.then(({ exitCode, log }) => {
      throw new Error(`Spark ended (exit code ${exitCode ?? 'none'}) before step ${number} did:\n${log}`);
    });
    const late = new AbortController();
    const hangs = sleep(patienceMs, undefined, { signal: late.signal }).then(async () => {
      const dump = await threadDump(this.pid);
      const where = callsOf(dump, `step-${number}`);
      throw new Error(`step ${number} has no result in ${patienceMs} ms, at ${where}:\n${dump}\n${this.log}`);
    });
    hangs.catch(() => undefined);
    return Promise.race([done, ended, hangs]).finally(() => late.abort());
  }

  /** Tells an application with `follow` to exit after its steps have finished, and waits for that. */
  async finishSteps(): Promise<SparkResult> {
    await this.give(this.stepsGiven++, { do: 'stop' });
    return this.result;
  }

  /** The tail of the driver's log so far. */
  get log(): string {
    return this.driver.output;
  }

  private async give(number: number, step: object): Promise<void> {
    const file = join(this.home, `${number}.json`);
    await writeFile(`${file}.new`, JSON.stringify(step), { mode: 0o600 });
    await rename(`${file}.new`, file);
  }

  private take(result: StepResult): void {
    this.results.push(result);
    this.waiting.get(result.step)?.(result);
  }

  get pid(): number {
    return this.driver.pid;
  }

  /** Returns the process ids of the running executors. */
  async executorPids(): Promise<number[]> {
    const { stdout } = await promisify(execFile)('ps', ['-A', '-o', 'pid=,pgid=,args='], {
      maxBuffer: 64 * 1024 * 1024,
    });
    return stdout
      .split('\n')
      .map((line) => line.trim().split(/\s+/))
      .filter(
        ([, group, ...args]) => Number(group) === this.pid && args.join(' ').includes('ExecutorBackend'),
      )
      .map(([pid]) => Number(pid));
  }

  /** Sends SIGKILL to the driver and its executors at the same time. */
  kill(): void {
    this.driver.kill();
  }

  /** Sends SIGKILL to one executor. */
  killExecutor(pid: number): void {
    process.kill(pid, 'SIGKILL');
  }

  private async finish(): Promise<SparkResult> {
    const { code } = await this.driver.exited;
    while ((await this.executorPids()).length > 0) await sleep(50); // they are killed with the driver, but exit later
    const steps = this.results;
    const executorLogs = await this.readExecutorLogs();
    await rm(this.home, { recursive: true, force: true });
    return { exitCode: code, steps, log: this.driver.output, executorLogs };
  }

  private async readExecutorLogs(): Promise<string[]> {
    const work = join(this.home, 'work');
    const names = await readdir(work, { recursive: true }).catch(() => []);
    const logs = names.filter((name) => name.endsWith('stderr')).sort();
    return Promise.all(logs.map(async (name) => (await readFile(join(work, name), 'utf8')).slice(-20_000)));
  }
}

/** Returns the `java` arguments that the spark-submit script would use. */
function submitted(
  { coordinates, repository, ivyCache }: NonNullable<SparkOptions['packages']>,
  home: SparkHome,
  jobsJar: string,
  jobFile: string,
): string[] {
  return [
    '-cp',
    classPathOf(home.jars),
    'org.apache.spark.deploy.SparkSubmit',
    '--packages',
    coordinates,
    '--conf',
    `spark.jars.repositories=${repository}`,
    '--conf',
    `spark.jars.ivy=${ivyCache ?? join(home.directory, 'ivy')}`,
    '--class',
    jobClass,
    jobsJar,
    jobFile,
  ];
}

/** Runs an application to its end. */
export async function runSpark(options: SparkOptions): Promise<SparkResult> {
  const run = await SparkRun.start(options);
  return run.result;
}

async function jarsIn(directory: string): Promise<string[]> {
  return (await readdir(directory)).map((name) => join(directory, name));
}

function sparkConf(options: SparkOptions, home: SparkHome, added: string[]): Record<string, string> {
  const isArchived = options.executorJars === undefined && home.archiveOptions.length > 0;
  const executorOptions = [...home.processOptions, ...(isArchived ? home.archiveOptions : [])];
  return {
    'spark.master': options.master ?? 'local-cluster[2,1,1024]',
    // With `packages`, spark-submit sets spark.jars to the jars that it fetched.
    ...(options.packages === undefined ? { 'spark.jars': added.join(',') } : {}),
    'spark.driver.host': '127.0.0.1',
    'spark.driver.bindAddress': '127.0.0.1',
    'spark.ui.enabled': 'false',
    'spark.local.dir': home.tmp,
    'spark.hadoop.hadoop.tmp.dir': home.tmp,
    'spark.sql.warehouse.dir': join(home.directory, 'warehouse'),
    'spark.sql.shuffle.partitions': '2',
    'spark.executor.extraJavaOptions': executorOptions.join(' '),
    // These are the jars of SPARK_HOME again, under the paths that the class archive requires.
    ...(isArchived ? { 'spark.executor.extraClassPath': classPathOf(home.jars) } : {}),
    'spark.executorEnv.SPARK_LOCAL_IP': '127.0.0.1',
    ...(options.s3 === undefined ? {} : s3aConf(options.s3)),
    ...(options.oss === undefined ? {} : ossConf(options.oss, home)),
  };
}

/** Returns the Spark settings with which S3A connects to a server. */
export function s3aConf(s3: S3Access): Record<string, string> {
  return {
    'spark.hadoop.fs.s3a.endpoint': s3.endpoint,
    'spark.hadoop.fs.s3a.endpoint.region': s3.region,
    'spark.hadoop.fs.s3a.path.style.access': 'true',
    'spark.hadoop.fs.s3a.connection.ssl.enabled': String(s3.endpoint.startsWith('https:')),
    'spark.hadoop.fs.s3a.access.key': s3.accessKey,
    'spark.hadoop.fs.s3a.secret.key': s3.secretKey,
    'spark.hadoop.fs.s3a.aws.credentials.provider': 'org.apache.hadoop.fs.s3a.SimpleAWSCredentialsProvider',
  };
}

function ossConf(oss: S3Access, home: SparkHome): Record<string, string> {
  return { ...ossConnectorConf(oss, 'spark.hadoop.'), 'spark.hadoop.fs.oss.buffer.dir': home.tmp };
}
