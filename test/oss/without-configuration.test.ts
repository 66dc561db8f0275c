import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { endpointOf } from '../../src/adapters/oss/oss-options.js';
import { failureOf } from '../../src/adapters/rest/rest-errors.js';
import type { OssStoreConfig } from '../../src/config/config.js';
import type { Environment } from '../../src/config/credentials.js';
import { parseDestination, spellDestination } from '../../src/config/destination/destination.js';
import { libraryConfig, type LibraryOptions } from '../../src/config/destination/library-config.js';
import { describeRoot } from '../../src/staging/describe-root.js';
import { runInProcess } from '../support/daemon/command.js';
import { OssDouble } from '../support/oss-double/index.js';

const keys = { OSS_ACCESS_KEY_ID: 'id', OSS_ACCESS_KEY_SECRET: 'secret' };
const internal = 'oss-cn-hangzhou-internal.aliyuncs.com';
const external = 'oss-cn-hangzhou.aliyuncs.com';
const emrTable = `oss://lake.${internal}/t`;

/** The store of a task, which parses the destination that its job passes on. */
function storeFor(written: string, env: Environment, options: LibraryOptions = {}): OssStoreConfig {
  const passedOn = spellDestination(parseDestination(written, env), written);
  return libraryConfig(parseDestination(passedOn, env), options, env).config.stores.get(
    'main',
  ) as OssStoreConfig;
}

it.each<[string, Environment, LibraryOptions, string]>([
  [emrTable, {}, {}, internal],
  [emrTable, {}, { staging: 'oss://state/jobs' }, internal],
  [emrTable, { OSS_REGION: 'cn-beijing', OSS_ENDPOINT: 'oss-cn-beijing.aliyuncs.com' }, {}, internal],
  [emrTable, { OSS_ENDPOINT: external }, {}, external],
  [emrTable, {}, { store: { internal: false } }, external],
  [emrTable, {}, { store: { endpoint: 'files.example.com', cname: true } }, 'files.example.com'],
  [`oss://lake.${external}`, {}, {}, external],
  ['oss://lake/t', { OSS_REGION: 'cn-hangzhou' }, {}, external],
  ['oss://lake/t', { OSS_ENDPOINT: 'cn-hangzhou.oss.aliyuncs.com' }, {}, 'cn-hangzhou.oss.aliyuncs.com'],
  [
    'oss://lake/t',
    { OSS_REGION: 'cn-hangzhou', OSS_ENDPOINT: 'oss-accelerate-overseas.aliyuncs.com' },
    {},
    'oss-accelerate-overseas.aliyuncs.com',
  ],
])('%s with the variables %j and the options %j is reached at %s', (uri, env, options, host) => {
  const { endpoint, region, internal } = storeFor(uri, { ...keys, ...env }, options);
  expect([region, endpoint ?? endpointOf({ region, internal })]).toEqual(['cn-hangzhou', `https://${host}`]);
});

// The expected hosts are those of Aliyun's package alibabacloud-credentials 1.0.12.
it.each([
  ['cn-hangzhou', undefined, 'https://sts.cn-hangzhou.aliyuncs.com'],
  ['cn-hangzhou', 'True', 'https://sts-vpc.cn-hangzhou.aliyuncs.com'],
  ['', 'true', undefined],
])('the STS region %j and the VPC switch %j select the STS endpoint %s', (region, isVpc, endpoint) => {
  const env = { ALIBABA_CLOUD_STS_REGION: region, ALIBABA_CLOUD_VPC_ENDPOINT_ENABLED: isVpc };
  const pod = {
    ALIBABA_CLOUD_ROLE_ARN: 'role',
    ALIBABA_CLOUD_OIDC_PROVIDER_ARN: 'provider',
    ALIBABA_CLOUD_OIDC_TOKEN_FILE: '/token',
  };
  const assumed = (sts: object): object =>
    storeFor(emrTable, { ...env, ...keys }, { store: { credentials: { sts } } }).credentials;
  expect(storeFor(emrTable, { ...env, ...pod }).credentials).toMatchObject({ kind: 'oidc', endpoint });
  expect(assumed({ roleArn: 'role' })).toMatchObject({ kind: 'sts', endpoint });
  expect(assumed({ roleArn: 'role', endpoint: 'https://sts.test' })).toMatchObject({
    endpoint: 'https://sts.test',
  });
});

it.each([
  [400, '<Code>PublicEndpointForbidden</Code>', /oss-REGION-internal.*bind a domain.*cname/],
  [
    403,
    `<Code>AccessDenied</Code><Endpoint>${external}</Endpoint>`,
    /bucket's endpoint is oss-cn-hangzhou\./,
  ],
])('the error %i %s says which endpoint to use', (status, xml, advice) => {
  const answer = { status, headers: {}, body: Buffer.from(`<Error>${xml}</Error>`) };
  expect(failureOf(answer, 'PUT', false).message).toMatch(advice);
});

it('`publish` to a versioned bucket advises an option, with which it then succeeds', async () => {
  const double = await OssDouble.start({ buckets: ['lake', 'state'], region: 'cn-hangzhou' });
  const source = mkdtempSync(join(tmpdir(), 'commitbridge-oss-'));
  onTestFinished(() => {
    rmSync(source, { recursive: true });
    return double.stop();
  });
  double.setVersioning('lake', 'Enabled');
  writeFileSync(join(source, 'a'), 'a');
  const env = {
    OSS_ACCESS_KEY_ID: double.accessKey.accessKeyId,
    OSS_ACCESS_KEY_SECRET: double.accessKey.accessKeySecret,
  };
  const table = (): string[] =>
    [...double.stateOf('lake').versions.entriesFrom('t/')]
      .map(([key]) => key)
      .filter((key) => !key.includes('/.'));
  const publish = ['publish', source, emrTable, '--endpoint-url', double.endpoint];

  const refused = await runInProcess(publish, env);
  expect(refused.stderr).toMatch(/Set --staging to .*versioning/);
  expect(table()).toEqual([]);

  const { code, stderr } = await runInProcess([...publish, '--staging', 'oss://state/jobs'], env);
  expect(code, stderr).toBe(0);
  expect(table()).toEqual(['t/_SUCCESS', 't/a']);
});

it('the daemon of a Python job gets the region and the internal endpoint of the URI', async () => {
  const question = { destination: emrTable, staging: 'oss://state/jobs', store: {} };
  const noStores = (): never => expect.unreachable('a chosen staging root needs no request');
  expect(await describeRoot(question, keys, noStores)).toMatchObject({
    store: { region: 'cn-hangzhou', internal: true },
  });
  const accelerated = { ...question, destination: 'oss://lake.oss-accelerate.aliyuncs.com/t' };
  expect(await describeRoot(accelerated, { ...keys, OSS_REGION: 'cn-hangzhou' }, noStores)).toMatchObject({
    store: { region: 'cn-hangzhou', endpoint: 'https://oss-accelerate.aliyuncs.com' },
  });
});
