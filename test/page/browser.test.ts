import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type BrowserContext, chromium, type Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { findChromium } from '../../scripts/lib/chromium.mjs';
import type { PageServer } from '../../src/page/page-server.js';
import { startDouble } from '../protocol/s3-scene.js';
import { addTroubles, startWatchfulDaemon } from '../support/daemon/troubled-lake.js';
import { closeAllDaemons } from '../support/memory-daemon/index.js';
import { flags, startScene, startStalledScene } from './scene.js';

const sizes = { phone: { width: 360, height: 740 }, desktop: { width: 1_280, height: 900 } };

/** If this names a directory, the tests save screenshots there and use realistic names instead of hostile ones. */
const pictures = process.env['COMMITBRIDGE_TEST_PICTURES'];
const names =
  pictures === undefined
    ? {
        markup: `<img src="/taken" onerror="document.title='taken'"><script>document.title='taken'</script>`,
        long: 'x'.repeat(300),
      }
    : { markup: '', long: 'returns' };

let dir: string;
let server: PageServer | undefined;
let context: BrowserContext | undefined;

beforeAll(async () => {
  dir = await mkdtemp(join(tmpdir(), 'commitbridge-browser-'));
  const executablePath = findChromium();
  if (executablePath === undefined)
    throw new Error('chromium was not found on the PATH; run this suite through npm test to get it');
  server = await startScene(names);
  context = await chromium.launchPersistentContext(dir, { executablePath, args: flags });
});

afterAll(async () => {
  await context?.close();
  await server?.close();
  await closeAllDaemons();
  await rm(dir, { recursive: true, force: true });
});

/** Opens the page, and records the browser's requests, console messages and errors. */
async function open(size: { width: number; height: number }, colorScheme: 'light' | 'dark' = 'light') {
  const page = await context!.newPage();
  await page.setViewportSize(size);
  await page.emulateMedia({ colorScheme });
  const requests: string[] = [];
  const complaints: string[] = [];
  page.on('request', (request) => requests.push(request.url()));
  page.on('console', (message) => complaints.push(message.text()));
  page.on('pageerror', (error) => complaints.push(error.message));
  await page.goto(server!.url);
  return { page, requests, complaints };
}

/** Returns the elements that extend beyond the right edge of the window. */
function tooWide(page: Page): Promise<string[]> {
  return page.evaluate(`[...document.querySelectorAll('body *')]
    .filter((element) => element.getBoundingClientRect().right > document.documentElement.clientWidth + 1)
    .map((element) => element.outerHTML.slice(0, 200))`);
}

describe.each(Object.entries(sizes))('on a %s', (name, size) => {
  it.each(['light', 'dark'] as const)(
    'the status page fits the window in %s mode, and HTML in job names is neither executed nor loaded',
    async (scheme) => {
      const { page, requests, complaints } = await open(size, scheme);
      expect(await tooWide(page)).toEqual([]);
      const overflow = 'document.documentElement.scrollWidth - document.documentElement.clientWidth';
      expect(await page.evaluate(overflow)).toBe(0);
      expect(await page.title()).toBe('2 stuck – Commitbridge');
      expect(await page.locator('img, script, iframe').count()).toBe(0);
      expect(requests.filter((url) => !url.startsWith('data:'))).toEqual([server!.url]);
      expect(complaints).toEqual([]);
      if (pictures !== undefined)
        await page.screenshot({ path: join(pictures, `${name}-${scheme}.png`), fullPage: true });
      await page.close();
    },
  );
});

it('the status page lists stuck jobs first, each with the reason and the commands to resolve it', async () => {
  const { page } = await open(sizes.phone);
  expect(await page.getByRole('heading', { level: 2 }).first().textContent()).toBe('Stuck (2)');
  const text = await page.getByRole('main').getByRole('listitem').first().innerText();
  expect(text).toContain('A plain listing shows a part of the job in s3://lake/warehouse/sales.db/orders/');
  expect(text).toContain('commitbridge jobs repair 20260102-orders --config /etc/commitbridge/config.yaml');
  expect(text).toContain(names.markup);
  await page.close();
});

it('the status page lists a damaged and a blocked table first, each with its next steps', async () => {
  const store = await startDouble();
  const daemon = await startWatchfulDaemon(store, { page: { listen: '127.0.0.1:0' } });
  await addTroubles(store, daemon);
  const page = await context!.newPage();
  await page.goto(String((await daemon.process.waitForLog('page listening'))['url']));
  await page.getByRole('heading', { name: 'Stuck (2)' }).waitFor();
  const [damaged, blocked] = await page.locator('.card').allInnerTexts();
  expect(damaged).toMatch(/^Damaged table: s3:\/\/lake\/orders.*with 1 of the job's 2 files.*State\s+left/s);
  expect(damaged).toContain(`commitbridge jobs repair orders --config ${daemon.configFile} --accept`);
  expect(blocked).toMatch(/^Blocked table: s3:\/\/lake\/clicks.*refuses to delete/s);
  expect(blocked).toContain(`commitbridge jobs repair clicks --config ${daemon.configFile}`);
  if (pictures !== undefined) await page.screenshot({ path: join(pictures, 'tables.png'), fullPage: true });
  await page.close();
});

it('the status page begins with a stalled commit, and shows its mode and its progress', async () => {
  const stalled = await startStalledScene();
  onTestFinished(() => stalled.server.close());
  const page = await context!.newPage();
  await page.setViewportSize(sizes.phone);
  await page.goto(stalled.server.url);
  await page.getByRole('heading', { name: 'Committing (1)' }).waitFor();
  expect(await page.getByRole('heading', { level: 2 }).first().textContent()).toBe('Committing (1)');
  const card = (await page.locator('.card').first().innerText()).replaceAll(/\s+/g, ' ');
  expect(card).toMatch(/^Stalled commit: s3:\/\/lake\/warehouse\/orders .*It has made no progress for \d+/);
  expect(card).toContain(
    'Token 20260102-orders Principal local State publishing Mode dynamic-overwrite Progress publishing files, 36 of 60',
  );
  expect(card).not.toContain('Last activity');
  expect(await tooWide(page)).toEqual([]);
  if (pictures !== undefined) {
    await page.setViewportSize(sizes.desktop);
    await page.screenshot({ path: join(pictures, 'stalled.png') });
  }
  await stalled.finish();
  await page.close();
});

it('the labels of a job stay on one line on a phone, even next to a long token', async () => {
  const { page } = await open(sizes.phone);
  const brokenLabels = await page.evaluate(`[...document.querySelectorAll('dt')]
    .filter((label) => {
      const text = document.createRange();
      text.selectNodeContents(label);
      return text.getClientRects().length > 1;
    })
    .map((label) => label.textContent)`);
  expect(await page.locator('dt').count()).toBeGreaterThan(0);
  expect(brokenLabels).toEqual([]);
  await page.close();
});

if (pictures !== undefined) {
  it('saves a screenshot of the status page for the documentation', async () => {
    const { page } = await open({ width: 900, height: 523 });
    await page.screenshot({ path: join(pictures, 'page.png') });
    await page.close();
  });
}

it('the status page’s links work with the keyboard, and the refresh link turns on automatic refresh', async () => {
  const { page } = await open(sizes.desktop);
  for (const name of ['Refresh', 'every 30 s', '2 stuck', '0 committing', '1 recently failed']) {
    await page.keyboard.press('Tab');
    expect(await page.evaluate('document.activeElement.textContent.trim().replace(/\\s+/g, " ")')).toBe(name);
  }
  await page.keyboard.press('Enter');
  await page.waitForURL(({ hash }) => hash === '#failed');
  await page.getByRole('link', { name: 'every 30 s' }).click();
  expect(await page.locator('meta[http-equiv=refresh]').getAttribute('content')).toMatch(/^30;/);
  await page.close();
});
