import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, readdir, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { installVenv, listens, ManagedChild, repoRoot } from '../servers/index.js';
import { defaultSpark, installConnectJar, installSparkJars, type SparkVersion } from './spark-jars.js';
import { patienceMs } from '../patience.js';

const log4jFile = join(repoRoot, 'test/support/spark/log4j2.properties');
/** Matches the jars for S3A, which the pip package of Spark does not include. */
const s3aJars = /^(hadoop-aws|aws-java-sdk-bundle|bundle|analyticsaccelerator-s3)-\d/;

export interface PipSparkVersion extends SparkVersion {
  /** The name of the virtual environment in which `requirements` is installed. */
  venv: string;
  requirements: string;
  /** The version of the Spark Connect server to fetch. Only Spark 4 includes that server. */
  connect?: string;
}

export const defaultPipSpark: PipSparkVersion = {
  ...defaultSpark,
  venv: 'pyspark',
  requirements: 'clients/python/requirements-pyspark.txt',
};

/** Installs PySpark. Returns its Python, and the additional jars that the tests need. */
export async function installPipSpark(version: PipSparkVersion): Promise<{ python: string; jars: string[] }> {
  const python = await installVenv(version.venv, version.requirements, 'PySpark');
  const { spark, scala, hadoop, connect } = version;
  const jars = (await jarsIn(await installSparkJars({ spark, scala, hadoop }))).filter((jar) =>
    s3aJars.test(basename(jar)),
  );
  if (connect !== undefined) jars.push(await installConnectJar(scala, connect));
  return { python, jars };
}

/**
 * Spark as pip installs it, with its launcher scripts, Spark Connect and the Thrift server. All its configuration is in
 * a `spark-defaults.conf`.
 */
export class PipSpark {
  private constructor(
    private readonly python: string,
    readonly home: string,
  ) {}

  /** Creates a Spark home. The jars in `added` are linked into its `jars` folder. */
  static async create(
    version: PipSparkVersion,
    conf: Record<string, string>,
    added: string[] = [],
  ): Promise<PipSpark> {
    const { python, jars } = await installPipSpark(version);
    const where = 'import pyspark; print(pyspark.__path__[0])';
    const installed = (await promisify(execFile)(python, ['-c', where])).stdout.trim();
    const home = await mkdtemp(join(tmpdir(), 'commitbridge-pip-spark-'));
    for (const name of await readdir(installed))
      if (name !== 'jars' && name !== 'conf') await symlink(join(installed, name), join(home, name));
    await mkdir(join(home, 'jars'));
    for (const jar of [...(await jarsIn(join(installed, 'jars'))), ...jars, ...added])
      await symlink(jar, join(home, 'jars', basename(jar)));
    await mkdir(join(home, 'conf'));
    await symlink(log4jFile, join(home, 'conf/log4j2.properties'));
    const lines = Object.entries(conf).map(([key, value]) => `${key} ${value}\n`);
    await writeFile(join(home, 'conf/spark-defaults.conf'), lines.join(''), { mode: 0o600 });
    return new PipSpark(python, home);
  }

  /** Runs a Python program to its end and returns what it printed. */
  async program(file: string, args: string[], env: Record<string, string> = {}): Promise<string> {
    return this.run(this.python, [file, ...args], env);
  }

  /** Starts a Python program, and does not wait for its end. */
  start(file: string, args: string[]): Promise<ManagedChild> {
    return ManagedChild.start(this.python, [file, ...args], { cwd: this.home, env: this.env });
  }

  /** Runs a script of `bin`, such as `beeline`, to its end and returns what it printed. */
  async script(name: string, args: string[]): Promise<string> {
    return this.run(join(this.home, 'bin', name), args, {});
  }

  /** Starts a server as its script in `sbin` does, and waits until it listens on the port. */
  async serve(mainClass: string, port: number, args: string[]): Promise<ManagedChild> {
    const submit = join(this.home, 'bin/spark-submit');
    const server = await ManagedChild.start(submit, ['--class', mainClass, ...args], {
      cwd: this.home,
      env: this.env,
    });
    const deadline = Date.now() + patienceMs;
    while (!(await listens(port))) {
      if (!server.running || Date.now() > deadline) {
        server.kill();
        throw new Error(`${mainClass} doesn't listen on port ${port}:\n${server.output}`);
      }
      await sleep(100);
    }
    return server;
  }

  async remove(): Promise<void> {
    await rm(this.home, { recursive: true, force: true, maxRetries: 5 });
  }

  get env(): Record<string, string> {
    return {
      SPARK_HOME: this.home,
      SPARK_CONF_DIR: join(this.home, 'conf'),
      SPARK_LOCAL_IP: '127.0.0.1',
      PYSPARK_PYTHON: this.python,
    };
  }

  private async run(command: string, args: string[], env: Record<string, string>): Promise<string> {
    const child = await ManagedChild.start(command, args, { cwd: this.home, env: { ...this.env, ...env } });
    let printed = '';
    child.process.stdout?.on('data', (text: string) => (printed += text));
    await once(child.process, 'close');
    const { code } = await child.exited;
    if (code !== 0) throw new Error(`${command} ended with ${code}:\n${child.output}`);
    return printed;
  }
}

async function jarsIn(directory: string): Promise<string[]> {
  return (await readdir(directory)).map((name) => join(directory, name));
}
