import { expect, it, onTestFinished } from 'vitest';
import { StoreError } from '../../src/ports/object-store.js';
import { S3Double } from '../support/s3-double/index.js';
import { startCommand } from './lakes.js';

/** Starts a server that denies each Complete whose User-Agent is not accepted, and returns a function that runs `check`. */
async function serverThatAccepts(isAccepted: (userAgent: string) => boolean) {
  const double = await S3Double.start({
    buckets: ['lake'],
    before: ({ method, query, headers }) => {
      if (method === 'POST' && query.has('uploadId') && !isAccepted(headers['user-agent'] ?? ''))
        throw new StoreError('access-denied', 'Access Denied', { status: 403, code: 'AccessDenied' });
    },
  });
  onTestFinished(() => double.stop());
  const env = {
    AWS_ENDPOINT_URL: double.endpoint,
    AWS_REGION: double.region,
    AWS_ACCESS_KEY_ID: double.accessKey,
    AWS_SECRET_ACCESS_KEY: double.secretKey,
  };
  return (...flags: string[]) => startCommand(['check', 's3://lake/', ...flags], env).result;
}

it('`check` recommends the SDK if the store rejects only the built-in client, and the advice works', async () => {
  const check = await serverThatAccepts((userAgent) => userAgent.startsWith('aws-sdk-js/'));
  const { code, stdout } = await check();
  expect(code).not.toBe(0);
  expect(stdout).toContain('pass with the official SDK: set stores.main.client to sdk');
  expect(await check('--set', 'stores.main.client=sdk')).toMatchObject({ code: 0, stderr: '' });
});

it('`check` does not recommend the SDK if the store rejects both clients', async () => {
  const check = await serverThatAccepts(() => false);
  const { code, stdout } = await check();
  expect(code).not.toBe(0);
  expect(stdout).toContain('Access Denied');
  expect(stdout).not.toContain('SDK');
});

it('`check` does not recommend the SDK if the store has recovered for both clients', async () => {
  let hasRecovered = false;
  const check = await serverThatAccepts(
    (userAgent) => (hasRecovered ||= userAgent.startsWith('aws-sdk-js/')),
  );
  const { code, stdout } = await check();
  expect(hasRecovered).toBe(true);
  expect(code).not.toBe(0);
  expect(stdout).not.toContain('SDK');
});
