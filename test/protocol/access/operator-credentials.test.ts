import { afterEach, expect, it, vi } from 'vitest';
import { loadConfig } from '../../../src/config/load.js';
import { ossCredentials } from '../../../src/wiring/store-access.js';
import { runInProcess } from '../../support/daemon/command.js';
import { S3Scene, startDouble, storeSettings } from '../s3-scene.js';

afterEach(() => vi.unstubAllEnvs());

it.each(['\n', '\r\n'])('configured keys that end in %j work', async (end) => {
  const double = await startDouble();
  const settings = Object.entries(storeSettings('main', double)).map(
    ([name, value]) => [name, value + end] as const,
  );
  expect(await new S3Scene(double, {}, Object.fromEntries(settings)).run('jobs', 'list')).toMatchObject({
    code: 0,
  });
});

it.each(['fast', 'sdk'])('AWS variables that end in a line break work with the %s client', async (client) => {
  const { accessKey, secretKey, region, endpoint } = await startDouble();
  vi.stubEnv('AWS_ACCESS_KEY_ID', `${accessKey}\n`);
  vi.stubEnv('AWS_SECRET_ACCESS_KEY', `${secretKey}\n`);
  const env = {
    AWS_REGION: `${region}\n`,
    AWS_ENDPOINT_URL: `${endpoint}\n`,
    COMMITBRIDGE_STORES_MAIN_CLIENT: client,
  };
  expect(await runInProcess(['jobs', 'list', 's3://lake'], env)).toMatchObject({ code: 0 });
});

it('OSS variables lose their final line break', () => {
  const store = loadConfig({
    env: {
      COMMITBRIDGE_STORES: 'main: {type: oss, region: cn-hangzhou}',
      COMMITBRIDGE_ROOTS: '[{uri: oss://lake, store: main}]',
      OSS_ACCESS_KEY_ID: 'id\n',
      OSS_ACCESS_KEY_SECRET: 'secret\n',
    },
  }).config.stores.get('main');
  expect(store?.type === 'oss' && ossCredentials(store.credentials)).toMatchObject({
    accessKeyId: 'id',
    accessKeySecret: 'secret',
  });
});

it('a team without the configuration or the credentials learns who can run a recommended command', async () => {
  const scene = new S3Scene(
    await startDouble(),
    {},
    { COMMITBRIDGE_STORES_MAIN_CREDENTIALS_ACCESS_KEY_ID: 'other' },
  );
  const command = ['jobs', 'repair', 'job-1', 's3://lake/t'];
  expect((await scene.run(...command)).stderr).toMatch(/STORE_ACCESS_DENIED.*ask the daemon's operator/s);
  expect((await scene.run(...command, '--config', '/none/config.yaml')).stderr).toMatch(
    /can't be read.*ask the daemon's operator/s,
  );
});

it('a mistyped option is not blamed on missing credentials', async () => {
  expect(await runInProcess(['jobs', 'list', 's3://lake', '--log-level', 'loud'], {})).toMatchObject({
    code: 2,
    stderr: 'log.level (flag --log-level) must be one of debug, info, warn, error, not "loud".\n',
  });
});
