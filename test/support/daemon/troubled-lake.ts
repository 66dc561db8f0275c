import { onTestFinished, vi } from 'vitest';
import { bucket } from '../memory-daemon/index.js';
import { replace, SharedTable } from '../memory-daemon/shared-table.js';
import { Refusal, type S3Double } from '../s3-double/index.js';
import { Daemon } from './daemon.js';

/** Starts a daemon that looks for dead jobs every few seconds. */
export async function startWatchfulDaemon(
  store: S3Double,
  config: Readonly<Record<string, unknown>>,
): Promise<Daemon> {
  const daemon = await Daemon.start({ store, bucket, config: { recovery: { after: '15s' }, ...config } });
  onTestFinished(() => daemon.stop());
  return daemon;
}

/**
 * Adds two overwrites that died hours ago, and waits until the daemon has reported both tables. It must leave half of the
 * job `orders`, because an old file has expired since. It cannot finish the job `clicks`, because the store denies a delete.
 */
export async function addTroubles({ memory, options }: S3Double, daemon: Daemon): Promise<void> {
  const overwrite = async (token: string): ReturnType<SharedTable['job']> => {
    await memory.put({ bucket, key: `${token}/old` }, Buffer.from('old'), {});
    const job = await new SharedTable(memory, `s3a://${bucket}/${token}`).job(['a', 'b'], replace, { token });
    onTestFinished(() => job.daemon.close());
    return job;
  };
  // The daemon must see neither the wrong time nor a job that is about to die.
  await daemon.process.waitForLog('store probed');
  process.kill(daemon.pid, 'SIGSTOP');
  vi.setSystemTime(Date.now() - 2 * 3_600_000);
  try {
    await (await overwrite('orders')).dieHalfway();
    await memory.delete({ bucket, key: 'orders/old' }, {});
    await (await overwrite('clicks')).dieAt(({ op, key }) => op === 'delete' && key === 'clicks/old');
    options.before = ({ kind, key }) => {
      if (kind === 'delete' && key === 'clicks/old') throw new Refusal(403, 'AccessDenied');
    };
  } finally {
    vi.useRealTimers();
    process.kill(daemon.pid, 'SIGCONT');
  }
  for (const message of ['job not repaired', 'table blocked', 'table damaged'])
    await daemon.process.waitForLog(message);
}
