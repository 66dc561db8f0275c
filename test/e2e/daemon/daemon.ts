import type { ChildProcess } from 'node:child_process';
import { mkdtemp, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { DaemonProcess, type LogLine } from '../../support/daemon/daemon-process.js';

export type Yaml = Readonly<Record<string, unknown>>;

/** The base configuration for tests: an in-memory store and no drain notice. */
export const memoryConfig: Yaml = {
  listen: ['127.0.0.1:0'],
  stores: { main: { type: 'memory' } },
  roots: [{ uri: 's3a://bucket/tables', store: 'main' }],
  drain: { notice: '0s', grace: '5s' },
  log: { level: 'debug' },
};

export interface CliResult {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs a CLI command until it exits. `code` is null if a signal killed the process. */
export async function runCli(
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
  withChild: (child: ChildProcess) => void = () => undefined,
): Promise<CliResult> {
  const command = await DaemonProcess.run(args, { env });
  withChild(command.child.process);
  return { code: await command.exit(), stdout: command.stdout, stderr: command.stderr };
}

/** Returns the reason why `serve` did not start, from its last log line. */
export function whyNotStarted({ stderr }: CliResult): string {
  const last = JSON.parse(stderr.trim().split('\n').at(-1) ?? '') as LogLine;
  if (last['message'] !== 'not started' || last['level'] !== 'error') throw new Error(stderr);
  return String(last['why']);
}

/** A temporary directory for one test. Closing it also kills the daemons that it started. */
export class Sandbox {
  /** Environment variables for the daemons that this sandbox starts. */
  env: Readonly<Record<string, string>> = {};
  private readonly daemons: DaemonProcess[] = [];

  private constructor(readonly dir: string) {}

  static async make(): Promise<Sandbox> {
    return new Sandbox(await mkdtemp(join(tmpdir(), 'cb-e2e-')));
  }

  path(name: string): string {
    return join(this.dir, name);
  }

  /** Replaces the file atomically. A running daemon could otherwise read it between the truncation and the write. */
  async write(name: string, text: string): Promise<string> {
    const temporary = this.path(`${name}.tmp`);
    await writeFile(temporary, text);
    await rename(temporary, this.path(name));
    return this.path(name);
  }

  async config(...layers: readonly Yaml[]): Promise<string> {
    return this.write('config.yaml', stringify(Object.assign({}, ...layers)));
  }

  /** Starts `serve` and waits until it listens. */
  async serve(...layers: readonly Yaml[]): Promise<DaemonProcess> {
    const daemon = await DaemonProcess.serve(await this.config(memoryConfig, ...layers), { env: this.env });
    this.daemons.push(daemon);
    return daemon;
  }

  async close(): Promise<void> {
    for (const daemon of this.daemons) await daemon.kill();
    await rm(this.dir, { recursive: true, force: true });
  }
}
