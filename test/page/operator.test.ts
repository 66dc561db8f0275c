import { type Browser, chromium, type Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, it, onTestFinished } from 'vitest';
import { findChromium } from '../../scripts/lib/chromium.mjs';
import { MemoryObjectStore } from '../../src/adapters/memory/memory-object-store.js';
import {
  bucket,
  closeAllDaemons,
  smallParts,
  startMemoryDaemon,
  TestJob,
  type MemoryDaemon,
} from '../support/memory-daemon/index.js';
import type { JobOptions } from '../support/memory-daemon/wire.js';
import { flags, MovedClock, startPage } from './scene.js';

let browser: Browser;

beforeAll(async () => {
  browser = await chromium.launch({ executablePath: findChromium()!, args: flags });
});
afterAll(() => browser.close());
afterEach(closeAllDaemons);

/** A daemon with a status page, and a browser that shows it. */
async function newLake() {
  const clock = new MovedClock();
  const memory = new MemoryObjectStore({ buckets: [bucket], capabilities: smallParts, clock });
  const newDaemon = (): Promise<MemoryDaemon> =>
    startMemoryDaemon({
      memory,
      clock,
      isDirect: true,
      retention: { automaticGc: true, ttlMs: 7 * 86_400_000 },
    });
  const daemon = await newDaemon();
  const server = await startPage(daemon);
  const page = await browser.newPage();
  onTestFinished(async () => {
    await page.close();
    await server.close();
  });
  const ready = async (
    token: string,
    table: string,
    paths: readonly string[],
    {
      on = daemon,
      description = '',
      options = {},
    }: { on?: MemoryDaemon; description?: string; options?: JobOptions } = {},
  ): Promise<TestJob> => {
    const job = new TestJob(on.client, memory, { token, destination: `s3a://${bucket}/${table}` });
    await job.setup(options, { description });
    await job.runTask(0, Object.fromEntries(paths.map((path) => [path, 'rows'])));
    return job;
  };
  /** Loads the page until its scan has ended. */
  const view = async (path = ''): Promise<string> => {
    await expect
      .poll(async () => (await page.goto(server.url + path), textOf(page)))
      .not.toContain('Still reading');
    return textOf(page);
  };
  return { clock, daemon, newDaemon, page, ready, view, url: server.url };
}

async function textOf(page: Page, selector = 'body'): Promise<string> {
  return (await page.locator(selector).first().innerText()).replaceAll(/\s+/g, ' ');
}

it('after 150 jobs, the page has the one failure, the right count, and the history of a table', async () => {
  const { page, ready, view, daemon } = await newLake();
  expect(await view()).toContain('No job has failed in the last 7d.');
  await (await ready('failed', 'table-0', [])).abort({ reason: 'out of memory' });
  for (let number = 0; number < 150; number++) {
    const options: JobOptions = number === 11 ? { conflictMode: 'CONFLICT_MODE_REPLACE' } : {};
    await (await ready(`job-${number}`, `table-${number % 5}`, [`day=${number}/a`], { options })).commit();
  }
  await daemon.idle();
  await expect
    .poll(view)
    .toContain('140 more: commitbridge jobs list --config /etc/commitbridge/config.yaml --state');
  expect(await textOf(page, '#failed')).toMatch(/out of memory .* Principal local/);

  await page.getByLabel('History of a table').fill('s3a://lake/table-1/');
  await page.keyboard.press('Enter');
  await page.getByRole('heading', { name: 'History of s3://lake/table-1' }).waitFor();
  expect(await page.locator('#history .card').count()).toBe(30);
  expect(await textOf(page, '#history .card:has-text("overwrite")')).toMatch(
    /Token job-11 .* Deleted 2 Written day=11 Emptied day=1, day=6 .* commitbridge undo job-11 s3:\/\/lake\/table-1 --config/,
  );
  await page.getByRole('link', { name: 's3://lake/table-0' }).first().click();
  await page.getByRole('heading', { name: 'History of s3://lake/table-0' }).waitFor();
  expect(await view('?table=%3Cb%3Eorders')).toContain(
    'The table must be a URI like s3a://bucket/path, at most 2048 bytes; got "<b>orders"',
  );
});

it('the page reloads although its URL has a fragment', async () => {
  const { page, url } = await newLake();
  // The browser's own timer runs, but after no delay.
  await page.route('**/*', async (route) => {
    const response = await route.fetch();
    await route.fulfill({ response, body: (await response.text()).replace('content="30', 'content="0') });
  });
  let loads = 0;
  page.on('request', (request) => (loads += Number(request.isNavigationRequest())));
  void page.goto(`${url}?refresh=30#stuck`).catch(() => undefined);
  await expect.poll(() => loads).toBeGreaterThan(3);
  await page.unrouteAll({ behavior: 'ignoreErrors' });
});

it('the page shows old data as old, and concludes nothing from it', async () => {
  const { clock, daemon, newDaemon, page, ready, view } = await newLake();
  const job = await ready('elsewhere', 'orders', ['a'], { on: await newDaemon() });
  expect(await view()).toContain('Running (1)');
  await job.commit();
  daemon.faults.watch(() => ({ fail: 'before' }));
  clock.skippedMs = 2 * 3_600_000;
  const text = await view();
  expect(text).toContain('This is old data');
  expect(text).not.toMatch(/files are visible|No job is stuck/);
  const asOf = await page.locator('header time').getAttribute('datetime');
  expect(Date.parse(asOf!)).toBeLessThan(clock.nowMs() - 3_600_000);
});

it.each([
  [2, '3 of 12'],
  [1_700, '2550 of 10200'],
])('the card of a dead commit with %i files a day says what a reader sees', async (files, progress) => {
  const { clock, newDaemon, page, ready, view } = await newLake();
  const on = await newDaemon();
  const paths = [1, 2, 3, 4, 5, 6].flatMap((day) =>
    Array.from({ length: files }, (_, file) => `day=${day}/${file}`),
  );
  const job = await ready('dead', 'orders', paths, { on });
  let completes = 0;
  on.faults.watch(({ op }) =>
    op === 'complete' && ++completes > 1.5 * files ? { kill: 'before' } : undefined,
  );
  job.commit().catch(() => undefined);
  await on.faults.reached(() => completes > 1.5 * files);
  await on.faults.quiet();
  on.kill();
  clock.skippedMs = 60_000;
  await view();
  const card = await textOf(page, '#stuck .card');
  expect(card).toContain(
    'a part of the job in s3://lake/orders/day=2; all of its changes in day=1; none of its changes in day=3, day=4, day=5, day=6.',
  );
  expect(card).toContain(`Progress stopped while publishing files, ${progress}`);
});

it("the page does not take this daemon's finished commit for another's, and shows its description as it is", async () => {
  const { daemon, page, ready, view } = await newLake();
  const description = 'بارگذاری سفارش\u200cها\nsecond line';
  const job = await ready('own', 'orders', ['a'], { description });
  let release = (): void => undefined;
  const until = new Promise<void>((resolve) => (release = resolve));
  daemon.faults.watch(({ op }) => (op === 'complete' ? { hold: 'before', until } : undefined));
  const committed = job.commit();
  await daemon.faults.reached(({ op }) => op === 'complete');
  expect(await view()).toContain('This daemon is committing');
  release();
  await committed;
  expect(await view()).not.toContain('Another daemon');
  await expect.poll(view).toContain('Recently done (1)');
  expect(await page.locator('.card p').first().innerText()).toBe(description);
});
