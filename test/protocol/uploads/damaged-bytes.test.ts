import { crc32 } from 'node:zlib';
import { describe, expect, it, onTestFinished } from 'vitest';
import { loadConfig } from '../../../src/config/load.js';
import { parseUri } from '../../../src/core/uri.js';
import { buildApp } from '../../../src/wiring/build-app.js';
import { FlippingProxy } from '../../support/bit-flips/flipping-proxy.js';
import { startServed } from '../../support/daemon/served-daemon.js';
import { fakeClouds, fakeS3, type FakeCloud } from '../../support/fake-clouds.js';
import { DaemonClient, expectError } from '../../support/memory-daemon/index.js';
import type { ClosedFile } from '../../support/memory-daemon/wire.js';
import { silent, unmeasured } from '../../support/silent.js';

const rows = Buffer.from('the rows of a file');

/** A job that is set up, on a daemon that reaches the store through the damaging proxy. */
async function scene(cloud: FakeCloud) {
  const { root, endpoint, settings, stop } = await cloud.start();
  onTestFinished(stop);
  const proxy = await FlippingProxy.start(endpoint, [rows.toString()]);
  onTestFinished(() => proxy.stop());
  const daemon = await startServed({
    ...settings,
    COMMITBRIDGE_STORES_MAIN_ENDPOINT: proxy.endpoint,
  });
  const client = new DaemonClient(daemon.address);
  const { config } = loadConfig({ env: settings });
  const reader = await buildApp({ config, logger: silent, metrics: unmeasured, isReadOnly: true });
  onTestFinished(async () => {
    client.close();
    await Promise.all([daemon.stop(), reader.close()]);
  });
  const job = { tokens: ['job'], jobAttempt: 0, destination: `${root}/t` };
  await client.setupJob({ job, setupId: 'driver', protocolVersion: 1 });
  const names = { job, attempt: { task: 'm-000000', attemptNumber: 0, attemptId: 'first' } };
  const uri = `${root}/t/a`;
  async function publish(file: ClosedFile, driver = client): Promise<string> {
    await client.commitTask(names, [file]);
    await driver.commitJob({ job });
    const { bucket, key } = parseUri(uri, 'uri');
    return Buffer.from((await reader.stores.get('main')!.get({ bucket, key }))!.body).toString();
  }
  return { client, proxy, names, uri, publish, endpoint, settings };
}

describe.each([fakeS3([]), ...fakeClouds])('a bit that flips on the way to $name', (cloud) => {
  it('a bit flip in an inline file is detected, and the file is sent again', async () => {
    const { proxy, uri, publish } = await scene(cloud);
    expect(await publish({ inline: { uri, content: rows } })).toBe(rows.toString());
    expect(proxy.flipped).toHaveLength(1);
  });

  it('a bit flip in a part that is uploaded through the daemon is detected, and the part is sent again', async () => {
    const { client, proxy, names, uri, publish } = await scene(cloud);
    const { file } = await client.openFile({ ...names, uri, dataPlanes: ['DATA_PLANE_STREAM'] });
    const stream = client.uploadPartStream();
    stream.send({ header: { ...names, file, partNumber: 1, sizeBytes: rows.length } });
    stream.send({ data: rows });
    const { part } = await stream.end();
    expect(await publish({ pending: file, parts: [part!] })).toBe(rows.toString());
    expect(proxy.flipped).toHaveLength(1);
  });
});

describe.each([fakeS3([]), ...fakeClouds])('a bit that flips on the way from $name', (cloud) => {
  it('a bit flip in a task record that another daemon reads is detected, and the record is read again', async () => {
    const { endpoint, settings, uri, publish } = await scene(cloud);
    const content = Buffer.from('a file inside a task record');
    const proxy = await FlippingProxy.start(endpoint, [content.toString('base64')], 'responses');
    const other = await startServed({ ...settings, COMMITBRIDGE_STORES_MAIN_ENDPOINT: proxy.endpoint });
    const driver = new DaemonClient(other.address);
    onTestFinished(async () => {
      driver.close();
      await other.stop();
      proxy.stop();
    });
    expect(await publish({ inline: { uri, content } }, driver)).toBe(content.toString());
    expect(proxy.flipped).toHaveLength(1);
  });
});

describe('an inline file with a CRC-32', () => {
  it('an inline file with a CRC-32 mismatch is rejected with a retryable error, and the retry succeeds', async () => {
    const { client, names, uri, publish } = await scene(fakeS3([]));
    const inline = { uri, content: rows, crc32: crc32(rows) };
    const damaged = { ...inline, content: Buffer.from('the rows of a fild') };
    await expectError(client.commitTask(names, [{ inline: damaged }]), 'STORE_UNAVAILABLE', /CRC-32 differs/);
    expect(await publish({ inline })).toBe(rows.toString());
  });
});
