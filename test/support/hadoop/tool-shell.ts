import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { compileJar, installMavenJars } from '../java/index.js';
import { repoRoot, type ManagedChild } from '../servers/index.js';
import { installOssJars } from '../spark/spark-jars.js';
import type { Gateway } from './gateway.js';
import { installHadoopJars } from './hadoop-jars.js';

const project = join(repoRoot, 'java-shim/it/mapreduce/programs');
export const ownTools = 'io.commitbridge.it.programs';

export interface ToolResult {
  readonly exitCode: number;
  readonly stdout: string;
  /** When the tool started and ended, in Unix milliseconds. */
  readonly start: number;
  readonly end: number;
}

/** Returns the class path entries of the shell, the OSS connector, and the programs that stock Hadoop lacks. */
export async function installTools(version: string): Promise<string[]> {
  const purpose = 'the third-party Hadoop programs';
  const pom = join(project, 'pom.xml');
  const moreJars = await installMavenJars({ name: 'hadoop-programs', pom, properties: {}, purpose });
  const connector = await installOssJars({ hadoop: version });
  const shell = await compileJar({
    name: `hadoop-${version}-tool-shell`,
    directory: join(project, 'src'),
    jars: await installHadoopJars(version),
    moreJars,
    version,
    purpose,
  });
  return [join(moreJars, '*'), join(connector, '*'), shell];
}

/** A JVM that runs Hadoop's tools in the order of the calls. Its gateway needs the jars of `installTools`. */
export class ToolShell {
  private readonly results: AsyncIterator<string, undefined>;

  private constructor(
    readonly gateway: Gateway,
    private readonly child: ManagedChild,
  ) {
    this.results = createInterface(child.process.stdout!)[Symbol.asyncIterator]();
  }

  static async start(gateway: Gateway, javaOptions: readonly string[] = []): Promise<ToolShell> {
    const args = ['-Xmx1g', ...javaOptions, ...gateway.clientOptions(), `${ownTools}.ToolShell`];
    return new ToolShell(gateway, await gateway.java(args, { stdin: 'pipe' }));
  }

  get pid(): number {
    return this.child.pid;
  }

  /** The tail of the JVM's log. */
  get log(): string {
    return this.child.output;
  }

  async run(tool: string, ...args: string[]): Promise<ToolResult> {
    this.child.process.stdin?.write(`${JSON.stringify([tool, ...args])}\n`);
    const { value } = await this.results.next();
    if (value === undefined) throw new Error(`The JVM ended during ${tool}:\n${this.log}`);
    return JSON.parse(value) as ToolResult;
  }

  /** Runs a tool, and throws if it fails. */
  async succeed(tool: string, ...args: string[]): Promise<ToolResult> {
    const result = await this.run(tool, ...args);
    if (result.exitCode !== 0) throw new Error(`${tool} exited with ${result.exitCode}:\n${this.log}`);
    return result;
  }

  async stop(): Promise<void> {
    this.child.kill();
    await this.child.exited;
  }
}
