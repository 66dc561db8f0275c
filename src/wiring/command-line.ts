import { createInterface } from 'node:readline';
import { exitCodes } from '../cli/exit-codes.js';
import { runCli } from '../cli/run.js';
import { onStopSignal } from '../cli/stop-signals.js';
import { buildApp } from './build-app.js';
import { version } from './version.js';

/** How long the Python package's helper process waits for another question before it frees its memory. */
const idleHelperMs = 120_000;

/** Runs the command that the process's arguments name, and sets the exit code. */
export async function main(): Promise<void> {
  // Ignore EPIPE: a reader such as `head` may close the pipe before the output ends.
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code === 'EPIPE') return;
    process.stderr.write(
      `Cannot write to standard output: ${error.message}. Redirect it to another place.\n`,
    );
    process.exit(exitCodes.failed);
  });
  // Keep serving jobs even if the log cannot be written, for example because its pipe is closed or its disk is full.
  process.stderr.on('error', () => undefined);

  process.exitCode = exitCodes.failed; // in case the event loop empties before the command finishes
  if (process.argv[2] === 'internal-describe-root') return answerPython();
  process.exitCode = await runCli(process.argv.slice(2), {
    io: {
      env: process.env,
      stdout: process.stdout,
      stderr: process.stderr,
      isTerminal: process.stderr.isTTY,
      screenRows: process.stdout.isTTY ? process.stdout.rows : undefined,
    },
    buildApp,
    version,
    onStopSignal: (callback) => onStopSignal(process, callback),
    onHangUp: (callback) => {
      process.on('SIGHUP', callback);
    },
  });

  // The process normally exits by itself. Force the exit if a socket to an unresponsive store keeps the event loop
  // alive.
  setTimeout(() => process.exit(), 2_000).unref();
}

/** Answers each line of stdin with one line of JSON. Lines with notices may come before it. */
async function answerPython(): Promise<never> {
  const { describeRoot } = await import('../staging/describe-root.js');
  const questions = createInterface(process.stdin);
  let idle: NodeJS.Timeout | undefined;
  for await (const question of questions) {
    clearTimeout(idle);
    const answer = await describeRoot(JSON.parse(question), process.env, buildApp, (notice) =>
      process.stdout.write(`${JSON.stringify(notice)}\n`),
    );
    await new Promise((resolve) => process.stdout.write(`${JSON.stringify(answer)}\n`, resolve));
    idle = setTimeout(() => questions.close(), idleHelperMs);
  }
  process.exit(exitCodes.ok);
}
