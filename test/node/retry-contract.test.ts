import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished, vi } from 'vitest';
import type { Connection } from '../../src/client/connection.js';
import { connectToDaemon } from '../../src/client/daemon/daemon-connection.js';
import { messageOf } from '../../src/client/errors.js';
import { retry, retryJobEnd } from '../../src/client/retry.js';

let clock = '';
const now = () => Number(readFileSync(clock, 'utf8'));

vi.mock('node:timers/promises', () => ({
  setTimeout: async (ms: number) => writeFileSync(clock, String(now() + Math.ceil(ms))),
}));

const job = { tokens: ['job'], jobAttempt: 0, destination: 's3://lake/table' };
const attempt = { task: 'm-000000', attemptNumber: 0, attemptId: 'first' };
const calls: Record<string, (connection: Connection) => Promise<unknown>> = {
  CommitJob: (connection) => retryJobEnd(connection, () => connection.commitJob(job, [], false)),
  AbortJob: (connection) => retryJobEnd(connection, () => connection.abortJob(job, 'by a test')),
  SetupTask: (connection) => retry(() => connection.setupTask({ job, attempt })),
};

it('follows the retry contract', async () => {
  const referee = spawn(process.execPath, ['--import', 'tsx', 'test/clients/retry/referee.ts']);
  const ended = Promise.all([text(referee.stderr), once(referee, 'close')]);
  const connections = new Map<string, Connection>();
  onTestFinished(async () => {
    referee.kill();
    for (const connection of connections.values()) await connection.close();
  });
  for await (const line of createInterface(referee.stdout)) {
    const [call = '', endpoints = '', file = ''] = line.split('\t');
    clock = file;
    const connection = connections.get(endpoints) ?? connectToDaemon({ endpoints }, {});
    connections.set(endpoints, connection);
    const time = vi.spyOn(performance, 'now').mockImplementation(now);
    const error = await calls[call]!(connection).then(() => '', messageOf);
    time.mockRestore();
    referee.stdin.write(`${error.replaceAll(/\s/g, ' ')}\n`);
  }
  const [complaints, [exitCode]] = await ended;
  expect(exitCode, complaints).toBe(0);
});
