import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { runJob, type JobOptions, type JobWork } from '../../../src/index.js';
import { Daemon } from '../../support/daemon/daemon.js';
import { Observer, StoreReader } from '../../support/observer/index.js';
import { freePort, startVersityGw, type S3Server } from '../../support/servers/index.js';
import { startNginx, type NginxOptions } from '../../support/servers/nginx.js';
import { startTcpRouter } from '../../support/servers/tcp-router.js';
import { Gate } from '../spark/gate.js';

const bucket = 'lake';
/** Too large to go inline. */
const content = randomBytes(20_000);

let server: S3Server;
let observer: Observer;
let reader: StoreReader;
let daemons: Daemon[];

beforeAll(async () => {
  server = await startVersityGw();
  observer = await Observer.start({ endpoint: server.endpoint });
  reader = new StoreReader(server, bucket);
  await reader.createBucket();
  const { region, accessKey, secretKey } = server;
  const store = { endpoint: observer.endpoint, region, accessKey, secretKey };
  const start = async (): Promise<Daemon> => {
    const config = { listen: [`127.0.0.1:${await freePort()}`], drain: { notice: '0s', grace: '1h' } };
    return Daemon.start({ store, bucket, config });
  };
  daemons = [await start(), await start()];
});
afterAll(async () => {
  for (const daemon of daemons) await daemon.kill().then(() => daemon.stop());
  reader.close();
  await observer.stop();
  await server.stop();
});

async function behindNginx(options: Omit<NginxOptions, 'daemons'> = {}) {
  // By default nginx shuns a daemon for 10 s after a failure, which is longer than a restart takes here.
  const upstreams = daemons.map(({ endpoint }) => `${endpoint} max_fails=0`);
  const nginx = await startNginx({ daemons: upstreams, ...options });
  onTestFinished(() => nginx.stop());
  return nginx;
}

function write(table: string, options: JobOptions, work: JobWork): ReturnType<typeof runJob> {
  return runJob(`s3://${bucket}/${table}`, { successMarker: false, ...options }, work);
}

async function names(table: string): Promise<string[]> {
  return (await reader.listObjects(`${table}/`)).map(({ key }) => key.slice(table.length + 1));
}

it('an overwrite commits although nginx cuts each call before the old files are listed', async () => {
  const callTimeoutMs = 2_000;
  const nginx = await behindNginx({ callTimeoutMs });
  await write('slow', { daemon: nginx.address }, (job) => job.writeFile('old', 'old'));
  // The client itself lists nothing then.
  const options = { daemon: nginx.address, conflictMode: 'replace', ignoreOtherWriters: true } as const;
  await write('slow', options, async (job) => {
    await job.writeFile('new', content);
    const rule = observer.on({ kind: 'list', key: 'slow/' }, () => sleep(1.3 * callTimeoutMs, undefined));
    onTestFinished(() => rule.remove());
  });
  expect(await names('slow')).toEqual(['new']);
  const cut = (await nginx.calls()).filter((line) => line.includes('/CommitJob 504 '));
  expect(cut).not.toEqual([]);
});

it("a task with 130 files of 8 KiB commits within nginx's default limit for a request", async () => {
  const { address } = await behindNginx();
  await write('small', { daemon: address }, async (job) => {
    for (let file = 0; file < 130; file++)
      await job.writeFile(`day=2026-03-01/customer=${file}/part-00000.parquet`, randomBytes(8_192));
  });
  expect(await names('small')).toHaveLength(130);
});

it.each(['a TCP router', 'nginx'])(
  'a rolling update behind %s fails neither the small jobs nor a long commit',
  async (kind) => {
    const tables = kind.replaceAll(' ', '-');
    let ready = daemons[0]!;
    const router = await startTcpRouter(() => ready.endpoint);
    onTestFinished(() => router.stop());
    const options = { daemon: kind === 'nginx' ? (await behindNginx()).address : router.address };
    const gate = new Gate(observer, { kind: 'complete', key: `${tables}/long/b` });
    onTestFinished(() => gate.open());
    const long = write(`${tables}/long`, options, async (job) => {
      for (const name of ['a', 'b']) await job.writeFile(name, content);
    });
    await Promise.race([gate.reached, long]);

    const failures: unknown[] = [];
    let [begun, ended, isUpdating] = [0, 0, true];
    const steadyLoad = async (): Promise<void> => {
      while (isUpdating) {
        const table = `${tables}/small/${begun++}`;
        await write(table, options, (job) => job.writeFile('a', content)).catch((error: unknown) =>
          failures.push(error),
        );
        ended++;
        await sleep(50);
      }
    };
    const load = Promise.all([steadyLoad(), steadyLoad()]);
    onTestFinished(() => void (isUpdating = false));
    const afterMoreJobs = async (): Promise<void> => {
      const wanted = ended + 6;
      await expect.poll(() => ended >= wanted || failures.length > 0).toBe(true);
      expect(failures).toEqual([]);
    };

    let cutCommits = 0;
    for (const [index, daemon] of daemons.entries()) {
      await afterMoreJobs();
      ready = daemons[1 - index]!;
      const { process } = daemon;
      process.signal('SIGTERM');
      await process.waitForLog('drain begun');
      // The long commit keeps its daemon draining, so these jobs must move to the other one.
      await afterMoreJobs();
      // A second signal ends the grace period.
      const hurrying = setInterval(() => process.signal('SIGTERM'), 500);
      await process.exit().finally(() => clearInterval(hurrying));
      if (process.logs.some((line) => 'cut_calls' in line)) cutCommits++;
      await daemon.restart();
    }
    await afterMoreJobs();
    gate.open();
    isUpdating = false;
    await Promise.all([long, load]);

    expect(failures).toEqual([]);
    expect(cutCommits).toBeGreaterThan(0);
    expect(await names(`${tables}/long`)).toEqual(['a', 'b']);
    expect(await names(`${tables}/small`)).toHaveLength(begun);
  },
);
