import { afterEach, describe, expect, it } from 'vitest';
import { loadConfig } from '../../src/config/load.js';
import { buildApp } from '../../src/wiring/build-app.js';
import { silent, unmeasured } from '../support/silent.js';
import { startRawServer } from './adapters/http1/raw-server.js';

const stops: (() => unknown)[] = [];
afterEach(async () => {
  for (const stop of stops.splice(0)) await stop();
});

it('buildApp reaches an HTTPS store through the configured proxy, with the proxy credentials', async () => {
  const proxy = await startRawServer(({ socket }) => socket.end('HTTP/1.1 403 Forbidden\r\n\r\n'));
  stops.push(() => proxy.stop());
  const { config } = loadConfig({
    env: {
      COMMITBRIDGE_STORES_MAIN_TYPE: 's3',
      COMMITBRIDGE_STORES_MAIN_ENDPOINT: 'https://store.test',
      COMMITBRIDGE_STORES_MAIN_PROXY_URL: proxy.origin,
      COMMITBRIDGE_STORES_MAIN_PROXY_USERNAME: 'user',
      COMMITBRIDGE_STORES_MAIN_PROXY_PASSWORD: 'pass',
      COMMITBRIDGE_STORES_MAIN_CREDENTIALS_ACCESS_KEY_ID: 'key',
      COMMITBRIDGE_STORES_MAIN_CREDENTIALS_SECRET_ACCESS_KEY: 'secret',
      COMMITBRIDGE_ROOTS: '[{uri: "s3a://lake/", store: main}]',
      COMMITBRIDGE_RETRY_ATTEMPTS: '1',
    },
  });
  const app = await buildApp({ config, logger: silent, metrics: unmeasured, isReadOnly: true });
  stops.unshift(() => app.close());
  await expect(app.stores.get('main')?.get({ bucket: 'lake', key: 'a' })).rejects.toThrow(
    'the proxy responded to CONNECT with 403',
  );
  const authorization = Buffer.from('user:pass').toString('base64');
  expect(proxy.accepted[0]?.received).toMatch(/^CONNECT store\.test:443 HTTP/);
  expect(proxy.accepted[0]?.received).toContain(`proxy-authorization: Basic ${authorization}\r\n`);
});

describe('timeouts.connect', () => {
  it.each(['s3', 'oss'])('the timeouts.connect setting applies to a store of type %s', async (type) => {
    // The server accepts connections but never responds, so the TLS handshake hangs.
    const server = await startRawServer(() => undefined);
    stops.push(() => server.stop());
    const { config } = loadConfig({
      env: {
        COMMITBRIDGE_STORES_MAIN_TYPE: type,
        COMMITBRIDGE_STORES_MAIN_ENDPOINT: server.origin.replace('http:', 'https:'),
        COMMITBRIDGE_STORES_MAIN_REGION: 'cn-hangzhou',
        COMMITBRIDGE_STORES_MAIN_PATH_STYLE: 'true',
        COMMITBRIDGE_STORES_MAIN_CREDENTIALS_ACCESS_KEY_ID: 'key',
        COMMITBRIDGE_STORES_MAIN_CREDENTIALS_SECRET_ACCESS_KEY: 'secret',
        COMMITBRIDGE_ROOTS: `[{uri: ${type === 'oss' ? 'oss' : 's3a'}://lake/, store: main}]`,
        COMMITBRIDGE_TIMEOUTS_CONNECT: '100ms',
        COMMITBRIDGE_RETRY_ATTEMPTS: '1',
      },
    });
    const app = await buildApp({ config, logger: silent, metrics: unmeasured });
    stops.unshift(() => app.close());
    await expect(app.stores.get('main')?.get({ bucket: 'lake', key: 'a' })).rejects.toThrow(
      'CONNECT_TIMEOUT',
    );
  });
});
