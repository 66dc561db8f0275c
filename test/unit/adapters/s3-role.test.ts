import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import { S3ObjectStore } from '../../../src/adapters/s3/s3-object-store.js';
import type { S3Credentials } from '../../../src/adapters/s3/s3-options.js';
import { SystemClock } from '../../../src/adapters/system/clock.js';
import { errorXml, startScriptedServer, type Answer } from './scripted-server.js';

const object = { bucket: 'bucket', key: 'k' };
const absent = { status: 404, body: errorXml('NoSuchKey') };
const keys: S3Credentials = { kind: 'static', accessKeyId: 'LASTING', secretAccessKey: 'secret' };

const stops: (() => Promise<unknown>)[] = [];
afterEach(async () => {
  await Promise.all(stops.splice(0).map((stop) => stop()));
});

function granted(id: string): Answer {
  const expiration = new Date(Date.now() + 3_600_000).toISOString();
  const values = { AccessKeyId: id, SecretAccessKey: 's', SessionToken: `t-${id}`, Expiration: expiration };
  const elements = Object.entries(values).map(([name, value]) => `<${name}>${value}</${name}>`);
  const body = `<AssumeRoleResponse><AssumeRoleResult><Credentials>${elements.join('')}</Credentials></AssumeRoleResult></AssumeRoleResponse>`;
  return { status: 200, body };
}

async function against(answersOfSts: readonly Answer[], answers: readonly Answer[], credentials = keys) {
  const sts = await startScriptedServer(answersOfSts);
  const server = await startScriptedServer(answers);
  const role = {
    roleArn: 'arn:aws:iam::1:role/r',
    sessionName: 'commitbridge',
    durationSeconds: 1_800,
    externalId: 'x',
    endpoint: sts.endpoint,
  };
  const store = new S3ObjectStore(
    { region: 'eu-west-1', endpoint: server.endpoint, pathStyle: true, credentials, role },
    // Freeze the clock, so that the once-per-second check of the file never runs.
    Object.assign(new SystemClock(), { monotonicMs: () => 0 }),
  );
  stops.push(sts.stop, server.stop, () => store.close());
  const asked = () =>
    sts.seen.map(({ headers }) => /Credential=([^/]+)/.exec(headers.authorization ?? '')?.[1]);
  const tokens = () => server.seen.map(({ headers }) => headers['x-amz-security-token']);
  return { store, sts, asked, tokens };
}

describe('the IAM role of an S3 store', () => {
  it('the S3 adapter assumes its IAM role once for many requests, using the configured access keys', async () => {
    const { store, sts, asked, tokens } = await against([granted('ROLE')], [absent]);
    await Promise.all([store.get(object), store.get(object)]);
    expect(tokens()).toEqual(['t-ROLE', 't-ROLE']);
    expect(asked()).toEqual(['LASTING']);
    expect(sts.seen[0]?.headers.authorization).toContain('/eu-west-1/sts/aws4_request');
    expect(Object.fromEntries(new URLSearchParams(sts.seen[0]?.body.toString()))).toEqual({
      Action: 'AssumeRole',
      Version: '2011-06-15',
      RoleArn: 'arn:aws:iam::1:role/r',
      RoleSessionName: 'commitbridge',
      DurationSeconds: '1800',
      ExternalId: 'x',
    });
  });

  it('the S3 adapter assumes its IAM role again when S3 reports that the role’s credentials have expired', async () => {
    const expired = { status: 400, body: errorXml('ExpiredToken') };
    const { store, tokens } = await against([granted('A'), granted('B')], [expired, absent]);
    await expect(store.get(object)).rejects.toMatchObject({ kind: 'expired-credentials' });
    await store.get(object);
    expect(tokens()).toEqual(['t-A', 't-B']);
  });

  it('the S3 adapter assumes its IAM role with the new access key after a key rotation', async () => {
    const directory = await mkdtemp(join(tmpdir(), 'commitbridge-role-'));
    stops.push(() => rm(directory, { recursive: true }));
    const path = join(directory, 'keys');
    const write = (id: string) => writeFile(path, `{"AccessKeyId":"${id}","SecretAccessKey":"s"}`);
    await write('OLD');
    const expired = { status: 400, body: errorXml('ExpiredToken') };
    const refused = { status: 403, body: errorXml('InvalidClientTokenId') };
    const { store, asked } = await against([granted('A'), refused, granted('B')], [expired, absent], {
      kind: 'file',
      path,
    });
    await expect(store.get(object)).rejects.toMatchObject({ kind: 'expired-credentials' });
    await write('NEWER');
    await store.get(object);
    expect(asked()).toEqual(['OLD', 'OLD', 'NEWER']);
  });

  it('the error names the settings to check if STS denies AssumeRole', async () => {
    const { store } = await against([{ status: 403, body: errorXml('AccessDenied', 'Not you.') }], [absent]);
    await expect(store.get(object)).rejects.toMatchObject({
      kind: 'no-credentials',
      message:
        'STS returned no credentials for arn:aws:iam::1:role/r (Not you.): check stores.NAME.credentials.sts code=AccessDenied',
    });
  });
});
