import { mkdir, mkdtemp, realpath, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { chromium } from 'playwright-core';
import { expect, it, onTestFinished } from 'vitest';
import { findChromium } from '../../scripts/lib/chromium.mjs';
import { sendPartByFetch } from '../conformance/put-by-fetch.js';
import { startDouble } from '../protocol/s3-scene.js';
import { Terminal } from '../support/manual/terminal.js';
import { DaemonClient, TestJob } from '../support/memory-daemon/index.js';
import { freePort, repoRoot } from '../support/servers/index.js';
import { flags } from './scene.js';

it('the commands of the page run in another directory, if the daemon has flags and a relative path', async () => {
  const store = await startDouble();
  const home = await realpath(await mkdtemp(join(tmpdir(), 'commitbridge-page-')));
  onTestFinished(() => rm(home, { recursive: true, force: true }));
  await mkdir(join(home, 'elsewhere'));
  await writeFile(join(home, 'secret'), store.secretKey, { mode: 0o600 });
  const credentials = `{ accessKeyId: ${store.accessKey}, secretAccessKeyFile: ./secret }`;
  await writeFile(join(home, 'config.yaml'), `stores: { main: { type: s3, credentials: ${credentials} } }\n`);
  const terminal = await Terminal.open(home, {});
  onTestFinished(() => terminal.close());
  const [address, pageAddress] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`];
  await terminal.run(`alias commitbridge="'${process.execPath}' '${join(repoRoot, 'dist/main.js')}'"`);
  await terminal.run(
    `commitbridge serve --config config.yaml --listen ${address} --page-listen ${pageAddress} ` +
      `--set stores.main.endpoint=${store.endpoint} --set 'roots=[{uri: s3a://lake/, store: main, staging: s3a://lake/state}]' &`,
  );
  const url = `http://${pageAddress}/`;
  await expect.poll(() => fetch(`${url}missing`).then(({ status }) => status, String)).toBe(404);
  const client = new DaemonClient(address);
  onTestFinished(() => client.close());
  for (let number = 0; number < 12; number++) {
    const destination = `s3a://lake/table-${number}`;
    const job = new TestJob(client, store.memory, {
      token: `job-${number}`,
      destination,
      sendPart: sendPartByFetch,
    });
    await job.setup();
    await job.runTask(0, { a: 'rows' });
    await (number === 0 ? job.abort() : job.commit());
  }

  const browser = await chromium.launch({ executablePath: findChromium()!, args: flags });
  onTestFinished(() => browser.close());
  const page = await browser.newPage();
  const commands = async (): Promise<string[]> => {
    await page.goto(`${url}?table=s3://lake/table-1`);
    return page.locator('code', { hasText: /^commitbridge / }).allInnerTexts();
  };
  await expect.poll(commands).toHaveLength(4);
  await terminal.run('cd elsewhere');
  for (const command of await commands()) {
    expect(command).not.toContain(store.secretKey);
    expect(await terminal.run(command)).toMatch(/job-\d|table-1\/a/);
  }
});
