import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { patienceMs } from '../patience.js';
import { ManagedChild, repoRoot } from '../servers/index.js';

export type LogLine = Readonly<Record<string, unknown>>;

export interface LaunchOptions {
  /** Runs this installed `commitbridge` command with this PATH, instead of the build in dist. */
  readonly installed?: { command: string; path: string };
  /** Runs this `main.js` of an earlier release. */
  readonly main?: string | undefined;
  /** Options for Node, such as `--cpu-prof`. */
  readonly nodeArgs?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  readonly cwd?: string;
}

/** One process of the built `commitbridge` command. It inherits no `COMMITBRIDGE_` variable. */
export class DaemonProcess {
  stdout = '';
  stderr = '';
  readonly logs: LogLine[] = [];
  /** Lines on stderr that are not JSON. */
  readonly otherLines: string[] = [];
  isRunning = true;
  private readonly closed: Promise<number | null>;

  private constructor(readonly child: ManagedChild) {
    const { stdout, stderr } = child.process;
    stdout?.on('data', (text: string) => (this.stdout += text));
    stderr?.on('data', (text: string) => (this.stderr += text));
    createInterface(stderr!).on('line', (line) => {
      try {
        this.logs.push(JSON.parse(line) as LogLine);
      } catch {
        this.otherLines.push(line);
      }
    });
    // The last output can arrive after the `exit` event, but not after `close`.
    this.closed = once(child.process, 'close').then(([code]) => {
      this.isRunning = false;
      return code as number | null;
    });
  }

  static async run(args: readonly string[], options: LaunchOptions = {}): Promise<DaemonProcess> {
    const { installed, main = join(repoRoot, 'dist/main.js'), nodeArgs = [], cwd = repoRoot } = options;
    const hidden = Object.keys(process.env).filter((name) => name.startsWith('COMMITBRIDGE_'));
    const env = { ...Object.fromEntries(hidden.map((name) => [name, undefined])), ...options.env };
    return new DaemonProcess(
      await (installed === undefined
        ? ManagedChild.start(process.execPath, [...nodeArgs, main, ...args], { cwd, env })
        : ManagedChild.start(installed.command, [...args], { cwd, env: { ...env, PATH: installed.path } })),
    );
  }

  /** Starts `serve` and waits until it listens. */
  static async serve(configFile: string, options: LaunchOptions): Promise<DaemonProcess> {
    const daemon = await DaemonProcess.run(['serve', '--config', configFile], options);
    try {
      await daemon.waitForLog('listening');
      return daemon;
    } catch (error) {
      await daemon.kill();
      throw error;
    }
  }

  get addresses(): readonly string[] {
    return (this.lineWith('listening')?.['addresses'] ?? []) as string[];
  }

  /** The daemon's first TCP address. */
  get tcp(): string {
    return this.addresses.find((address) => !address.startsWith('unix:')) ?? '';
  }

  get adminUrl(): string {
    return `http://${String(this.lineWith('admin listening')?.['address'])}`;
  }

  async waitForLog(message: string): Promise<LogLine> {
    const deadline = Date.now() + patienceMs;
    for (;;) {
      const line = this.lineWith(message);
      if (line !== undefined) return line;
      if (!this.isRunning || Date.now() > deadline) {
        const what = this.isRunning ? 'timed out' : 'the daemon exited';
        throw new Error(`${what} before the log line "${message}":\n${this.child.output}`);
      }
      await sleep(5);
    }
  }

  signal(name: NodeJS.Signals): void {
    this.child.signal(name);
  }

  /** Waits for the process to exit. The exit code is null if a signal killed it. */
  exit(): Promise<number | null> {
    return this.closed;
  }

  stop(): Promise<number | null> {
    this.signal('SIGTERM');
    return this.closed;
  }

  async kill(): Promise<void> {
    this.signal('SIGKILL');
    await this.closed;
  }

  private lineWith(message: string): LogLine | undefined {
    return this.logs.find((line) => line['message'] === message);
  }
}
