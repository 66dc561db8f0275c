import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { startDouble } from '../../protocol/s3-scene.js';
import { addTroubles, startWatchfulDaemon } from '../../support/daemon/troubled-lake.js';
import { eventually } from '../../support/eventually.js';
import { expectAlerts, scrape, type Scrape } from './expect-alerts.js';

const rules = readFileSync('deploy/prometheus/alerts.yaml', 'utf8');

it('a damaged and a blocked table each raise an alert, whose steps end it', async () => {
  const store = await startDouble();
  const daemon = await startWatchfulDaemon(store, { admin: { listen: '127.0.0.1:0' } });
  const scrapeWith = (tables: string): Promise<Scrape> =>
    eventually(async () => {
      const series = await scrape(daemon.process);
      expect([...series].flatMap(([name, value]) => (name.includes('_tables{') ? value : []))).toEqual([
        tables,
        tables,
      ]);
      return series;
    });
  const follow = async (step: string, token = ''): Promise<string> => {
    expect(rules).toContain(`\`commitbridge ${step}\``);
    const { code, output } = await daemon.command(...step.replace('TOKEN', token).split(' '));
    expect(code, output).toBe(0);
    return output;
  };

  await daemon.process.waitForLog('admin listening');
  const scrapes = [await scrapeWith('0')];
  await addTroubles(store, daemon);
  scrapes.push(await scrapeWith('1'));
  expect(
    daemon.process.logs.filter(({ message }) => /^table |^background/.test(String(message))),
  ).toMatchObject([
    { message: 'table blocked', job: 'clicks' },
    { message: 'table damaged', job: 'orders' },
  ]);
  const labels = { store: 'main', staging: 'lake/.commitbridge/jobs' };
  await expectAlerts(scrapes, [
    { alertname: 'CommitbridgeTableDamaged', ...labels },
    { alertname: 'CommitbridgeTableBlocked', ...labels },
  ]);

  expect(await follow('jobs list --state damaged')).toMatch(/DESTINATION\norders +0 +left,damaged .*\s*$/);
  expect(await follow('jobs show TOKEN', 'orders')).toMatch(/missingFiles .*s3:\/\/lake\/orders\/b/);
  await follow('jobs repair TOKEN --accept', 'orders');
  expect(await follow('jobs list --state blocked')).toMatch(
    /DESTINATION\nclicks +0 +published,blocked .*\s*$/,
  );
  delete store.options.before;
  expect(await follow('jobs repair TOKEN', 'clicks')).toMatch(/^state +done/m);
  scrapes.push(await scrapeWith('0'));
  await expectAlerts(scrapes, []);
});
