import { randomBytes } from 'node:crypto';
import { Socket } from 'node:net';
import { expect, onTestFinished, vi } from 'vitest';
import { fakeResolver } from '../../support/fake-resolver.js';
import { Refusal } from '../../support/s3-double/index.js';
import { StoreNode } from '../../support/servers/store-node.js';
import { S3Scene, startDouble, written } from '../s3-scene.js';
import { sendPartTo } from './bad-node-scene.js';

export const requestTimeoutMs = 4_000;
const name = 'slow-file';
export const files = { [name]: randomBytes(8).toString('hex') };

/**
 * After any other timeout, the daemon would be right to leave the node and to retry the Complete. So the daemon's
 * clock advances by at most one step in each turn of the event loop, however long this process gets no CPU.
 */
function ignoreStallsOfThisProcess(): void {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'], shouldAdvanceTime: true });
  onTestFinished(() => void vi.useRealTimers());
  // Node has a timer of its own for each attempt to connect.
  const connect = Reflect.get(Socket.prototype, 'connect') as (...args: unknown[]) => Socket;
  const spy = vi.spyOn(Socket.prototype, 'connect').mockImplementation(function (this: Socket, ...args) {
    Object.assign(args.flat()[0]!, { autoSelectFamilyAttemptTimeout: 3_600_000 });
    return connect.apply(this, args);
  });
  onTestFinished(() => spy.mockRestore());
}

/** The store assembles the file until the test releases it. Meanwhile it does not know the upload. */
export async function commitSlowly(addresses: number) {
  ignoreStallsOfThisProcess();
  const double = await startDouble();
  const first = await new StoreNode('127.0.0.1', double.endpoint).listen();
  const second = await new StoreNode('127.0.0.2', double.endpoint).listen(first.port);
  onTestFinished(() => first.stop().then(() => second.stop()));
  fakeResolver(() => [first.address, second.address].slice(0, addresses));
  const settings = {
    COMMITBRIDGE_STORES_MAIN_ENDPOINT: `http://localhost:${first.port}`,
    COMMITBRIDGE_TIMEOUTS_REQUEST: `${requestTimeoutMs}ms`,
  };
  const serve = await new S3Scene(double, {}, settings).serve();
  const newJob = () => serve({ sendPart: sendPartTo(double.endpoint) });
  const job = await written(newJob(), files);
  const seen = { completes: 0, headsAfterRetry: 0, release: (): void => undefined };
  double.options.before = ({ kind, key }) => {
    if (!key.endsWith(name)) return undefined;
    if (kind === 'head' && seen.completes > 1) seen.headsAfterRetry++;
    if (kind !== 'complete') return undefined;
    if (++seen.completes > 1) throw new Refusal(404, 'NoSuchUpload');
    return new Promise<void>((resolve) => (seen.release = resolve));
  };
  const commit = job.commit().then(
    () => 'committed',
    (error: unknown) => String(error),
  );
  await expect.poll(() => seen.completes).toBe(1);
  return { nodes: [first, second] as const, newJob, job, seen, commit };
}
