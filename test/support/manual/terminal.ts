import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { ManagedChild } from '../servers/index.js';

/** One bash process, which keeps its aliases, variables and background jobs from one command to the next. */
export class Terminal {
  private readonly exitCodes: AsyncIterator<string>;
  private commands = 0;

  private constructor(
    private readonly bash: ManagedChild,
    /** Outside the working directory, where a command of the manual may search all files. */
    private readonly outputs: string,
  ) {
    this.exitCodes = createInterface(bash.process.stdout!)[Symbol.asyncIterator]();
  }

  static async open(cwd: string, env: Record<string, string | undefined>): Promise<Terminal> {
    const bash = await ManagedChild.start('bash', ['-O', 'expand_aliases'], { cwd, env, stdin: 'pipe' });
    return new Terminal(bash, await mkdtemp(join(tmpdir(), 'commitbridge-terminal-')));
  }

  /** Runs a command that must succeed, and returns its stdout. */
  async run(command: string): Promise<string> {
    const file = join(this.outputs, `stdout-${++this.commands}`);
    this.bash.process.stdin!.write(`{ ${command}\n} < /dev/null > '${file}'; echo $?\n`);
    const code: unknown = (await this.exitCodes.next()).value;
    const stdout = await readFile(file, 'utf8');
    if (code !== '0')
      throw new Error(`${command} exited with ${String(code)}:\n${stdout}${this.bash.output}`);
    return stdout;
  }

  /** Also kills the background jobs. */
  async close(): Promise<void> {
    this.bash.kill();
    await this.bash.exited;
    await rm(this.outputs, { recursive: true, force: true });
  }
}
