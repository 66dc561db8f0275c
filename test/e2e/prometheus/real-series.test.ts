import { expect, it, onTestFinished } from 'vitest';
import { sendPartByFetch } from '../../conformance/put-by-fetch.js';
import { startDouble, written } from '../../protocol/s3-scene.js';
import { Refusal } from '../../support/aws-rules/index.js';
import { Daemon } from '../../support/daemon/daemon.js';
import { eventually } from '../../support/eventually.js';
import { DaemonClient, expectError, TestJob } from '../../support/memory-daemon/index.js';
import { expectAlerts, scrape } from './expect-alerts.js';

it('a bucket that starts to deny access fails only its own jobs, and an alert names its root', async () => {
  const buckets = ['ads', 'sales'];
  const store = await startDouble({ buckets });
  const roots = buckets.map((bucket) => ({ uri: `s3://${bucket}/tables`, store: 'main' }));
  const config = { roots, admin: { listen: '127.0.0.1:0' }, health: { interval: '1s' } };
  const daemon = await Daemon.start({ store, bucket: 'ads', config });
  const client = new DaemonClient(daemon.endpoint);
  onTestFinished(() => {
    client.close();
    return daemon.stop();
  });
  const commitTo = async (bucket: string): Promise<unknown> => {
    const job = new TestJob(client, store.memory, {
      destination: `s3://${bucket}/tables/t`,
      sendPart: sendPartByFetch,
    });
    return (await written(job, { [job.token]: 'rows' })).commit();
  };
  const readiness = async (): Promise<number> => (await fetch(`${daemon.process.adminUrl}/readyz`)).status;
  const deny = (...denied: string[]): void => {
    store.options.before = ({ bucket }) => {
      if (denied.includes(bucket)) throw new Refusal(403, 'AccessDenied');
    };
  };
  const scrapeWith = (rootsDown: number): ReturnType<typeof scrape> =>
    eventually(async () => {
      const series = await scrape(daemon.process);
      const down = [...series].filter(
        ([name, value]) => name.startsWith('commitbridge_root_up') && value === '0',
      );
      expect(down).toHaveLength(rootsDown);
      return series;
    });
  const rootDown = (bucket: string) => ({
    alertname: 'CommitbridgeRootDown',
    root: `s3://${bucket}/tables`,
    store: 'main',
  });

  await daemon.process.waitForLog('admin listening');
  const scrapes = [await scrapeWith(0)];
  await Promise.all(buckets.map(commitTo));
  scrapes.push(await scrapeWith(0));
  await expectAlerts(scrapes, []);

  deny('ads');
  await daemon.process.waitForLog('store does not answer');
  expect(await readiness()).toBe(200);
  await expectError(commitTo('ads'), 'STORE_ACCESS_DENIED');
  await commitTo('sales');
  scrapes.push(await scrapeWith(1));
  await expectAlerts(scrapes, [
    rootDown('ads'),
    { alertname: 'CommitbridgeErrors', reason: 'STORE_ACCESS_DENIED' },
  ]);

  deny(...buckets);
  await eventually(async () => expect(await readiness()).toBe(503));
  scrapes.push(await scrapeWith(2));
  await expectAlerts(scrapes, [
    ...buckets.map(rootDown),
    { alertname: 'CommitbridgeStoreDown', store: 'main' },
  ]);

  deny();
  scrapes.push(await scrapeWith(0));
  await expectAlerts(scrapes, []);
});
