import { afterEach, expect, it } from 'vitest';
import { closeAllDaemons, startMemoryDaemon, TestJob } from '../../support/memory-daemon/index.js';

afterEach(closeAllDaemons);

const isSegment = ({ op, key }: { readonly op: string; readonly key: string }): boolean =>
  op === 'put' && key.includes('/opened/');

it('the upload ledger records an upload that is opened while the previous flush is in flight', async () => {
  const daemon = await startMemoryDaemon({ ledgerIntervalMs: 10 });
  const job = new TestJob(daemon.client, daemon.memory);
  await job.setup();
  let release: () => void = () => undefined;
  const until = new Promise<void>((resolve) => (release = resolve));
  daemon.faults.watch((request) => (isSegment(request) ? { hold: 'after', until } : undefined));
  const first = job.attempt(0);
  await first.write('a', 'a');
  await daemon.faults.reached(isSegment);
  await first.commit();
  await job.attempt(1).open('never closed');
  release();
  await expect.poll(() => job.staged().filter((name) => name.includes('/opened/'))).toHaveLength(2);
  await job.abort();
  expect(job.openUploads()).toEqual([]);
});

it('a ledger flush that hangs for one job does not block the flushes of other jobs', async () => {
  const daemon = await startMemoryDaemon({ ledgerIntervalMs: 10 });
  const [slow, other] = [1, 2].map(() => new TestJob(daemon.client, daemon.memory));
  await slow!.setup();
  await other!.setup();
  let release: () => void = () => undefined;
  const until = new Promise<void>((resolve) => (release = resolve));
  const isSlow = (request: { readonly op: string; readonly key: string }): boolean =>
    isSegment(request) && request.key.includes(slow!.token);
  daemon.faults.watch((request) => (isSlow(request) ? { hold: 'before', until } : undefined));
  await slow!.attempt(0).open('a');
  await daemon.faults.reached(isSlow);
  await other!.attempt(0).open('a');
  await expect.poll(() => other!.staged().filter((name) => name.includes('/opened/'))).toHaveLength(1);
  release();
});
