import { randomBytes } from 'node:crypto';
import { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, onTestFinished, vi } from 'vitest';
import { fakeResolver } from '../../support/fake-resolver.js';
import { Refusal } from '../../support/s3-double/index.js';
import { StoreNode } from '../../support/servers/store-node.js';
import { S3Scene, startDouble, written } from '../s3-scene.js';
import { sendPartTo } from './bad-node-scene.js';

/** No other request may time out on a busy machine, because the daemon would then be right to leave the node. */
const requestTimeoutMs = 8_000;
const name = 'slow-file';
const files = { [name]: randomBytes(8).toString('hex') };

/** Node's timer for an attempt to connect also fires if this process gets no CPU for a second. */
function neverTimeOutAttempts(): void {
  const connect = Reflect.get(Socket.prototype, 'connect') as (...args: unknown[]) => Socket;
  const spy = vi.spyOn(Socket.prototype, 'connect').mockImplementation(function (this: Socket, ...args) {
    Object.assign(args.flat()[0]!, { autoSelectFamilyAttemptTimeout: 3_600_000 });
    return connect.apply(this, args);
  });
  onTestFinished(() => spy.mockRestore());
}

/** The store assembles the file until the test releases it. Meanwhile it does not know the upload. */
async function commitSlowly(addresses: number) {
  neverTimeOutAttempts();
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

it.each([1, 2])(
  'a Complete that is silent for longer than timeouts.request commits with %i address(es), while other connections are reset',
  async (addresses) => {
    const { nodes, newJob, job, seen, commit } = await commitSlowly(addresses);
    nodes[0].reset('idle');
    // With a second address, no new connection to the first has to succeed.
    nodes[0].resets = addresses === 1 ? 3 : Infinity;
    await written(newJob(), { other: 'row' });
    expect(addresses === 1 ? nodes[0].resets === 0 : nodes[1].served > 0).toBe(true);
    // The silence is the input of this test.
    await sleep(1.5 * requestTimeoutMs);
    seen.release();
    expect([await commit, seen.completes, job.visible()]).toEqual(['committed', 1, files]);
  },
);

it.each(['a reset', 500, 503, 504] as const)(
  'a commit waits for the object if its Complete ended in %s, and the retry gets NoSuchUpload',
  async (end) => {
    const { nodes, job, seen, commit } = await commitSlowly(1);
    let result: string | undefined;
    void commit.then((ended) => (result = ended));
    if (end === 'a reset') nodes[0].reset('busy');
    else nodes[0].giveUp(end);
    await expect.poll(() => result ?? (seen.headsAfterRetry > 3 || undefined)).toBeDefined();
    seen.release();
    expect([await commit, job.visible()]).toEqual(['committed', files]);
  },
);
