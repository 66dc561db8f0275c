import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { pipeline } from 'node:stream';
import { expect, it, onTestFinished } from 'vitest';
import { fakeResolver } from '../../support/fake-resolver.js';
import type { TestJob } from '../../support/memory-daemon/index.js';
import { replace, S3Scene, startDouble } from '../s3-scene.js';

const addresses = ['127.0.0.1', '127.0.0.2'];
/** The warm-up opens this many connections whatever the latency and the load are. */
const concurrency = 16;

/** Starts a daemon whose store has a host name with two addresses. */
async function scene() {
  const lookups = fakeResolver(() => addresses);
  const double = await startDouble();
  const accepted: { socket: Socket; address: string }[] = [];
  let port = 0;
  for (const address of addresses) {
    const front = createServer((socket) => {
      accepted.push({ socket, address });
      pipeline(socket, connect(Number(new URL(double.endpoint).port), '127.0.0.1'), socket, () => undefined);
    });
    await once(front.listen(port, address), 'listening');
    onTestFinished(() => void front.close());
    port = (front.address() as AddressInfo).port;
  }
  const settings = {
    COMMITBRIDGE_STORES_MAIN_ENDPOINT: `http://store.test:${port}`,
    COMMITBRIDGE_LIMITS_COMPLETE_CONCURRENCY: String(concurrency),
  };
  const newJob = await new S3Scene(double, {}, settings).serve();

  /** Commits without open connections, and holds each write of the key until the daemon has `count` of them. */
  async function commitCold(job: TestJob, key: string, count: number): Promise<void> {
    const earlier = accepted.splice(0).map(({ socket }) => socket.end());
    await expect.poll(() => earlier.every(({ closed }) => closed)).toBe(true);
    lookups.length = 0;
    const connected = Promise.resolve(expect.poll(() => accepted.length).toBeGreaterThanOrEqual(count));
    double.options.before = (call) =>
      call.method === 'PUT' && call.key.endsWith(key) ? connected.catch(() => undefined) : undefined;
    await Promise.all([connected, job.commit()]);
  }
  return { newJob, commitCold, lookups, accepted };
}

async function withFiles(job: TestJob, names: readonly string[], options = {}): Promise<TestJob> {
  await job.setup(options);
  const attempt = job.attempt(0);
  for (const name of names)
    attempt.files.push({ inline: { uri: `${job.destination}/${name}`, content: Buffer.from('x') } });
  await attempt.commit();
  return job;
}

const numbered = (count: number): string[] => Array.from({ length: count }, (_, index) => `part-${index}`);

it('a commit opens its connections before its decision, to one address and with shared lookups', async () => {
  const { newJob, commitCold, lookups, accepted } = await scene();
  const job = await withFiles(newJob(), numbered(2 * concurrency));
  await commitCold(job, '/decision.json', concurrency);
  expect(Object.keys(job.visible())).toHaveLength(2 * concurrency);
  expect(lookups.length).toBeLessThan(accepted.length - 4);
  expect(new Set(accepted.map(({ address }) => address))).toEqual(new Set([addresses[0]]));
});

it('a commit of one file opens no connection that it does not use, unless it has files to delete', async () => {
  const { newJob, commitCold, accepted } = await scene();
  const small = await withFiles(newJob(), ['only']);
  await commitCold(small, '/only', 1);
  await expect.poll(() => accepted.filter(({ socket }) => socket.bytesRead === 0).length).toBe(0);

  const { destination } = small;
  await (await withFiles(newJob({ destination }), numbered(concurrency - 1))).commit();
  const overwrite = await withFiles(newJob({ destination }), ['new'], replace);
  await commitCold(overwrite, '/new', concurrency);
  expect(overwrite.visible()).toEqual({ new: 'x' });
});
