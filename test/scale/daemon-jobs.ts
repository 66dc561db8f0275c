import { readdirSync, readFileSync } from 'node:fs';
import { CreateBucketCommand } from '@aws-sdk/client-s3';
import { mapLimit } from '../../src/app/support/map-limit.js';
import { Daemon } from '../support/daemon/daemon.js';
import { DaemonClient } from '../support/memory-daemon/index.js';
import { s3Client, startVersityGw, type S3Server } from '../support/servers/index.js';

/** The resources that the daemon process holds while it is idle. */
interface Held {
  readonly handles: number;
  readonly rssMiB: number;
}

const bucket = 'scale';

/**
 * Runs concurrent jobs through a real daemon with a 256 MB heap and a real S3 server. It measures the process
 * after each quarter of the jobs, and uses the first quarter as the warm-up.
 *
 * @returns a description of the leak, or `undefined` if file handles and memory stay flat or the machine has
 * no /proc.
 */
export async function runDaemonJobs(jobs: number): Promise<string | undefined> {
  const server = await startVersityGw({ aws: false });
  try {
    return await runOn(server, jobs);
  } finally {
    await server.stop();
  }
}

async function runOn(server: S3Server, jobs: number): Promise<string | undefined> {
  const s3 = s3Client(server);
  await s3.send(new CreateBucketCommand({ Bucket: bucket }));
  s3.destroy();
  const daemon = await Daemon.startOnTables({
    store: server,
    bucket,
    nodeArgs: ['--max-old-space-size=256'],
  });
  const client = new DaemonClient(daemon.endpoint);
  const held: Held[] = [];
  try {
    for (let quarter = 0; quarter < 4; quarter++) {
      const tokens = Array.from({ length: jobs / 4 }, (_, index) => `job-${quarter}-${index}`);
      await mapLimit(tokens, 8, (token) => runJob(client, token));
      await new Promise((resolve) => setTimeout(resolve, 2_000));
      const now = measure(daemon.pid);
      if (now === undefined) return undefined;
      held.push(now);
    }
  } finally {
    client.close();
    await daemon.stop();
  }
  const [first, last] = [held[0]!, held.at(-1)!];
  console.log(`    ${held.map(({ handles, rssMiB }) => `${handles} handles, ${rssMiB} MiB`).join('; ')}`);
  if (last.handles > first.handles + 16) return `handles grew from ${first.handles} to ${last.handles}`;
  if (last.rssMiB > first.rssMiB + 64) return `RSS grew from ${first.rssMiB} to ${last.rssMiB} MiB`;
  return undefined;
}

async function runJob(client: DaemonClient, token: string): Promise<void> {
  const job = { tokens: [token], jobAttempt: 0, destination: `s3a://${bucket}/tables/${token}` };
  const attempt = { task: 'm-000000', attemptNumber: 0, attemptId: `attempt_${token}` };
  await client.setupJob({ job, setupId: token, protocolVersion: 1 });
  const { file, signedParts } = await client.openFile({
    job,
    attempt,
    uri: `${job.destination}/part-0`,
    partsToSign: 1,
  });
  const reply = await fetch(signedParts[0]!.url, { method: 'PUT', body: 'x' });
  const parts = [{ partNumber: 1, etag: reply.headers.get('etag') ?? '', sizeBytes: 1 }];
  await client.commitTask({ job, attempt, fileCount: 1 }, [{ pending: file, parts }]);
  const { files } = await client.commitJob({ job });
  if (files !== '1') throw new Error(`${token}: ${files} files`);
}

function measure(pid: number): Held | undefined {
  if (process.platform !== 'linux') return undefined;
  const rss = /^VmRSS:\s+(\d+) kB$/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1];
  return { handles: readdirSync(`/proc/${pid}/fd`).length, rssMiB: Math.round(Number(rss) / 1_024) };
}
