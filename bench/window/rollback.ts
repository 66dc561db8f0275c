import { setTimeout as sleep } from 'node:timers/promises';
import type { DaemonClient } from '../../test/support/memory-daemon/client.js';
import type { Sink } from '../lib/sink.js';

const tasks = 20;
const filesPerTask = 100;
export const rollbackFiles = tasks * filesPerTask;

/**
 * Commits a job of inline files while another writer takes the key of its last file, which rolls the job back. Returns
 * the seconds from the job's first visible file to its last deleted one, and the seconds of the whole call.
 */
export async function timeRollback(
  sink: Sink,
  client: DaemonClient,
  bucket: string,
  latencyMs: number,
): Promise<{ visible: number; call: number }> {
  await sink.set({ latency_ms: 0 });
  const job = { tokens: ['rollback'], jobAttempt: 0, destination: `s3a://${bucket}/rollback` };
  const nameOf = (task: number, file: number): string => `part-${100 + task}-${100 + file}.parquet`;
  await client.setupJob({ job, setupId: 'rollback', protocolVersion: 1 });
  for (let task = 0; task < tasks; task++) {
    const attempt = { task: `m-${String(task).padStart(6, '0')}`, attemptNumber: 0, attemptId: `a_${task}` };
    const files = Array.from({ length: filesPerTask }, (_, file) => ({
      inline: { uri: `${job.destination}/${nameOf(task, file)}`, content: Buffer.from('rows') },
    }));
    await client.commitTask({ job, attempt, fileCount: filesPerTask }, files);
  }
  await sink.quiet(300);
  await sink.set({ latency_ms: latencyMs });
  await sink.forgetCounts();

  const started = performance.now();
  const ended = client.commitJob({ job }).then(() => 'The commit succeeded.', String);
  while ((await sink.state()).window_seconds === 0) {
    const early = await Promise.race([ended, sleep(2)]);
    if (early !== undefined) throw new Error(`The commit ended before it published a file: ${early}`);
  }
  const taken = `${sink.plainAccess.endpoint}/${bucket}/rollback/${nameOf(tasks - 1, filesPerTask - 1)}`;
  await fetch(taken, { method: 'PUT', body: 'foreign' });
  const result = await ended;
  const call = (performance.now() - started) / 1_000;
  const left = (await sink.objects(bucket, 'rollback/part-')).length;
  if (!result.includes('rolled back') || left !== 1)
    throw new Error(
      `Expected a rollback that leaves only the foreign file, but found ${left} files. ${result}`,
    );
  return { visible: (await sink.state()).window_seconds, call };
}
