import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { Daemon } from '../support/daemon/daemon.js';
import { account, accountKey, adapterAt, container, stagingKey } from '../support/azure/account.js';
import { startAzurite, type Azurite } from '../support/azure/azurite.js';
import { installAzureConnector } from '../support/spark/index.js';
import {
  expectOverwriteDespiteKill,
  startSpark,
  stopSpark,
  warningsOfCheck,
} from '../support/spark/table-on-a-store.js';

/** A host name that does not exist. The `.blob.` in it makes the connector use the Blob service. */
const host = `${account}.blob.cloud.invalid`;

let azurite: Azurite;
let daemon: Daemon;
beforeAll(async () => {
  azurite = await startAzurite();
  daemon = await Daemon.serve({
    stores: {
      main: { type: 'azure', endpoint: azurite.endpoint, pathStyle: true, credentials: { accountKey } },
    },
    roots: [{ uri: `wasbs://${container}@${host}/`, store: 'main' }],
  });
});
afterAll(async () => {
  await daemon.stop();
  await azurite.stop();
});

it('the check command warns only that it cannot read Azure’s lifecycle rules', async () => {
  expect((await warningsOfCheck(daemon)).filter((line) => !line.includes('lifecycle rules'))).toEqual([]);
});

it('stock Spark writes a table, overwrites it while an executor dies, and reads it through ABFS', async () => {
  const hadoop = {
    'commitbridge.schemes': 'abfs',
    'fs.azure.account.key': accountKey,
    'fs.azure.account.hns.enabled': 'false',
    'fs.azure.networking.library': 'JDK_HTTP_URL_CONNECTION',
    'fs.azure.always.use.https': 'false',
    'fs.azure.io.retry.max.retries': '2',
  };
  // Use Azurite as the HTTP proxy. Like the real service, it takes the account name from the Host header.
  const proxy = ['-Dhttp.proxyHost=127.0.0.1', `-Dhttp.proxyPort=${new URL(azurite.endpoint).port}`];
  const spark = await startSpark(daemon, await installAzureConnector(), hadoop, proxy);
  onTestFinished(() => stopSpark(spark));
  await expectOverwriteDespiteKill(spark, `abfs://${container}@${host}/table`);

  const store = adapterAt(azurite.endpoint);
  onTestFinished(() => store.close());
  const staged = async () =>
    (await store.list(container, stagingKey, {})).objects.map(({ key }) => key).join();
  await expect.poll(staged, { interval: 200 }).not.toMatch(/\/(tasks|opened|claims|\.uploads)\//);
  expect((await staged()).match(/outcome\.json/g)).toHaveLength(2);
});
