import { copyFile, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { serialDeletes } from '../serial-deletes.js';
import { ManagedChild, missingTool, repoRoot, smallJvm, type S3Access } from '../servers/index.js';
import { archiveClasses } from '../java/index.js';
import { buildHadoopJobs, defaultHadoop, hadoopProgram, installHadoopJars } from './hadoop-jars.js';
import { Program } from './program.js';
import { siteXml } from './site-file.js';

export interface GatewayOptions {
  version?: string | undefined;
  bundleJar: string;
  /** The server (or the observer in front of it) behind `s3a://`. */
  s3: S3Access;
  /** Properties for mapred-site.xml. They override the site file in `deploy/hadoop`. */
  conf: Readonly<Record<string, string>>;
  /** If true, the client does not have Commitbridge's jar on its class path, and ships it with each job (`tmpjars`). */
  onlySubmits?: boolean;
  /** If true, the gateway has neither the site file nor Commitbridge's jar. */
  isStock?: boolean;
  /** More properties for core-site.xml, on the gateway and the nodes. */
  coreConf?: Readonly<Record<string, string>>;
  /** More class path entries, on the gateway and the nodes. */
  moreJars?: readonly string[];
}

export interface ClientOptions {
  /** Puts Commitbridge's jar on the client's class path, for a job whose submission code needs it. */
  withJar?: boolean;
}

/** The site file from `deploy/hadoop` that an administrator installs. */
const siteFile = 'commitbridge-site.xml';
const support = join(repoRoot, 'test/support/hadoop');

/**
 * Simulates a machine that submits jobs. It has stock Hadoop, the jar and a configuration directory. Jobs run in the
 * client's own JVM unless a cluster is started.
 */
export class Gateway {
  private constructor(
    readonly version: string,
    /** The working directory, which `remove` deletes. */
    readonly home: string,
    readonly confDir: string,
    /** The directory with stock Hadoop's jars. */
    readonly jars: string,
    /** The jar of the tests' own jobs. */
    readonly jobsJar: string,
    readonly bundleJar: string,
    private readonly options: GatewayOptions,
  ) {}

  static async create(options: GatewayOptions): Promise<Gateway> {
    const { version = defaultHadoop, bundleJar, s3, onlySubmits = false, isStock = false } = options;
    const conf = { ...(onlySubmits ? { tmpjars: `file://${bundleJar}` } : {}), ...options.conf };
    const jars = await installHadoopJars(version);
    const jobsJar = await buildHadoopJobs(version, bundleJar);
    const home = await mkdtemp(join(tmpdir(), 'commitbridge-hadoop-'));
    const confDir = join(home, 'conf');
    await mkdir(confDir);
    await mkdir(join(home, 'tmp'));
    if (!isStock) await copyFile(join(repoRoot, 'deploy/hadoop', siteFile), join(confDir, siteFile));
    await copyFile(join(support, 'log4j.properties'), join(confDir, 'log4j.properties'));
    // The local runner's default is /tmp/hadoop, which only the first user of a machine can write to.
    const localStaging = { 'mapreduce.jobtracker.staging.root.dir': join(home, 'staging') };
    const included = isStock ? [] : [siteFile];
    await writeFile(join(confDir, 'mapred-site.xml'), siteXml({ ...localStaging, ...conf }, included));
    const nodeConf = join(home, 'node');
    await mkdir(nodeConf);
    const core = siteXml({ ...s3aConf(s3), ...options.coreConf });
    // Only the owner may read these files, because they contain the secret key.
    for (const directory of [confDir, nodeConf]) {
      await writeFile(join(directory, 'core-site.xml'), core, { mode: 0o600 });
    }
    const gateway = new Gateway(version, home, confDir, jars, jobsJar, bundleJar, options);
    await gateway.useOption('');
    return gateway;
  }

  /**
   * Speeds up all later JVMs with a class archive. If the archive does not exist yet, `job` runs to record the classes.
   */
  async archiveClasses(job: () => Promise<unknown>): Promise<void> {
    const option = await archiveClasses(`hadoop-${this.version}-classes`, this.jars, async (training) => {
      await this.useOption(training);
      await job();
    });
    await this.useOption(option);
  }

  /** A `java` argument file with the options for all JVMs. */
  get optionsFile(): string {
    return join(this.home, 'jvm-options');
  }

  private async useOption(option: string): Promise<void> {
    await writeFile(this.optionsFile, [...smallJvm, option].join('\n'));
  }

  /** A cluster node's class path: stock Hadoop and the S3A settings, without Commitbridge or the job classes. */
  get nodeClassPath(): string {
    return [...this.stockJars, join(this.home, 'node')].join(delimiter);
  }

  /** The class path of the cluster's own JVM, whose main class is in the jar of the test jobs. */
  get clusterClassPath(): string {
    return [this.nodeClassPath, this.jobsJar].join(delimiter);
  }

  /** Stock Hadoop and the test jobs. Hadoop must come first, or the JVM ignores the class archive. */
  private get classPath(): string {
    return [...this.stockJars, this.jobsJar].join(delimiter);
  }

  private get stockJars(): string[] {
    return [join(this.jars, '*'), ...(this.options.moreJars ?? [])];
  }

  /** Starts a main class, as `hadoop CLASS ARGS` does. */
  async start(mainClass: string, args: readonly string[], options: ClientOptions = {}): Promise<Program> {
    return new Program(await this.java(['-Xmx512m', ...this.clientOptions(options), mainClass, ...args]));
  }

  /** The options with which a client's JVM finds its classes and its configuration. */
  clientOptions(options: ClientOptions = {}): string[] {
    const { withJar = this.options.onlySubmits !== true && this.options.isStock !== true } = options;
    const bundle = withJar ? [this.bundleJar] : [];
    const classPath = [this.classPath, this.confDir, ...bundle].join(delimiter);
    // Name the file explicitly, because one of Hadoop's jars also contains a log4j.properties.
    const log4j = `-Dlog4j.configuration=file:${join(this.confDir, 'log4j.properties')}`;
    return [log4j, '-cp', classPath];
  }

  /** Starts the main class of a jar, as `hadoop jar JAR ARGS` does. */
  async startJar(program: string, args: readonly string[]): Promise<Program> {
    return this.start('org.apache.hadoop.util.RunJar', [await hadoopProgram(this.jars, program), ...args]);
  }

  /** Starts a JVM in the home directory. */
  async java(args: readonly string[], input: { stdin?: 'pipe' } = {}): Promise<ManagedChild> {
    const temporary = `-Djava.io.tmpdir=${join(this.home, 'tmp')}`;
    const own = [`@${this.optionsFile}`, temporary, '--add-opens=java.base/java.lang=ALL-UNNAMED'];
    return ManagedChild.start('java', [...own, ...args], {
      ...input,
      cwd: this.home,
      env: { HADOOP_CONF_DIR: undefined, HADOOP_HOME: undefined },
      onMissing: () => missingTool('java', 'Hadoop'),
    });
  }

  async remove(): Promise<void> {
    await rm(this.home, { recursive: true, force: true, maxRetries: 5, retryDelay: 200 });
  }
}

function s3aConf(s3: S3Access): Record<string, string> {
  return {
    'fs.s3a.endpoint': s3.endpoint,
    'fs.s3a.endpoint.region': s3.region,
    'fs.s3a.path.style.access': 'true',
    'fs.s3a.connection.ssl.enabled': String(s3.endpoint.startsWith('https:')),
    'fs.s3a.access.key': s3.accessKey,
    'fs.s3a.secret.key': s3.secretKey,
    'fs.s3a.aws.credentials.provider': 'org.apache.hadoop.fs.s3a.SimpleAWSCredentialsProvider',
    ...serialDeletes(),
  };
}
