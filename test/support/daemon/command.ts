import { PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';
import type { CommandDeps } from '../../../src/cli/command.js';
import { runCli } from '../../../src/cli/run.js';
import { buildApp } from '../../../src/wiring/build-app.js';
import type { Settings } from './served-daemon.js';

/** Runs a command line in this process, with the real stores of its configuration. */
export async function runInProcess(
  args: readonly string[],
  env: Settings,
  onStopSignal: CommandDeps['onStopSignal'] = () => () => undefined,
  confirm?: CommandDeps['io']['confirm'],
  build = buildApp,
): Promise<{ code: number; stdout: string; stderr: string }> {
  const [stdout, stderr] = [new PassThrough(), new PassThrough()];
  const texts = Promise.all([text(stdout), text(stderr)]);
  const code = await runCli(args, {
    io: { isTerminal: false, env: { COMMITBRIDGE_LOG_LEVEL: 'error', ...env }, stdout, stderr, confirm },
    version: '0.0.0',
    onStopSignal,
    onHangUp: () => undefined,
    buildApp: build,
  });
  stdout.end();
  stderr.end();
  const [out, err] = await texts;
  return { code, stdout: out, stderr: err };
}
