import { PassThrough } from 'node:stream';
import { expect, it } from 'vitest';
import { CommandError, exitCodes } from '../../../src/cli/exit-codes.js';
import { reportFailure } from '../../../src/cli/failure.js';

async function reported(error: unknown, isTerminal: boolean, isLog = true): Promise<string> {
  const stderr = new PassThrough();
  await reportFailure(error, { env: {}, stdout: new PassThrough(), stderr, isTerminal }, isLog);
  return String(stderr.read());
}

const taken = new CommandError(exitCodes.failed, 'the port is taken');

it('reportFailure prints plain text on a terminal and for commands other than the daemon', async () => {
  expect(await reported(taken, true)).toBe('the port is taken\n');
  expect(await reported(taken, false, false)).toBe('the port is taken\n');
});

it('reportFailure writes the error as JSON if stderr is the daemon’s log', async () => {
  expect(JSON.parse(await reported(taken, false))).toMatchObject({
    level: 'error',
    message: 'not started',
    why: 'the port is taken',
    exit_code: 1,
  });
  expect(JSON.parse(await reported(new TypeError('a bug'), false))).toMatchObject({
    level: 'error',
    message: 'failed',
    exit_code: 1,
    error: { name: 'TypeError', message: 'a bug' },
  });
});
