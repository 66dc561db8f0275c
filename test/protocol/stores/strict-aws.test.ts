import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { Finding } from '../../../src/cli/check/findings.js';
import { runInProcess } from '../../support/daemon/command.js';
import { bucket } from '../../support/memory-daemon/index.js';
import type { S3Double } from '../../support/s3-double/index.js';
import { startDouble } from '../s3-scene.js';

function directoryWith(files: Readonly<Record<string, string>>): string {
  const directory = mkdtempSync(join(tmpdir(), 'commitbridge-strict-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  for (const [name, content] of Object.entries(files)) writeFileSync(join(directory, name), content);
  return directory;
}

/** Runs a command whose only settings are the AWS profile's endpoint and exported keys. */
function run(
  { endpoint, accessKey, secretKey }: S3Double,
  ...args: string[]
): ReturnType<typeof runInProcess> {
  const home = directoryWith({ config: `[default]\nregion = us-east-1\nendpoint_url = ${endpoint}\n` });
  onTestFinished(() => void vi.unstubAllEnvs());
  for (const name of Object.keys(process.env)) if (name.startsWith('AWS_')) vi.stubEnv(name, undefined);
  vi.stubEnv('AWS_CONFIG_FILE', join(home, 'config'));
  vi.stubEnv('AWS_SHARED_CREDENTIALS_FILE', join(home, 'credentials'));
  vi.stubEnv('AWS_ACCESS_KEY_ID', accessKey);
  vi.stubEnv('AWS_SECRET_ACCESS_KEY', secretKey);
  // If the profile were ignored, the proxy would keep the requests from going to AWS.
  return runInProcess([...args, '--set', `stores.main.proxy.url=${endpoint}`], {});
}

function rejected({ log }: S3Double): string[] {
  // The probes send damaged or incomplete requests on purpose.
  return log
    .filter(
      ({ status, key }) =>
        status === 403 ||
        (status >= 400 && ![404, 409, 412].includes(status) && !key.includes('.commitbridge-')),
    )
    .map(({ kind, key, code }) => `${kind} ${key} ${code}`);
}

describe.each([
  ['a default bucket', {}, []],
  ['a bucket with versioning and Object Lock', { objectLock: true }, ['warn old versions']],
])('default settings on %s', (_name, settings, warnings) => {
  it('`check` passes and leaves nothing behind', async () => {
    const double = await startDouble(settings);
    const { code, stdout } = await run(double, 'check', `s3://${bucket}`, '--json');
    expect(code, stdout).toBe(0);
    const findings = stdout
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as Finding);
    const notable = findings.filter(({ status }) => status !== 'ok' && status !== 'skipped');
    expect(notable.map(({ status, check }) => `${status} ${check}`)).toEqual(warnings);
    expect([...double.memory.objects(), ...double.memory.uploads()]).toEqual([]);
    // `check` sends one DELETE whose URL has expired.
    expect(rejected(double)).toEqual([expect.stringMatching(/^delete \S+-check-\w+ AccessDenied$/)]);
  });

  it('`publish` writes inline files and uploads, overwrites them, and writes deleted keys again', async () => {
    const double = await startDouble(settings);
    const large = (): string => randomBytes(20_000).toString('hex');
    const versions = [
      { 'a b+c': 'one', 'part-0': large(), 'part-1': large(), empty: '' },
      { 'a b+c': 'two', 'part-0': large() },
      { 'part-1': large(), empty: '' },
    ] as Record<string, string>[];
    for (const files of versions) {
      const { code, stderr } = await run(
        double,
        'publish',
        directoryWith(files),
        `s3://${bucket}/t`,
        '--mode',
        'overwrite',
      );
      expect(code, stderr).toBe(0);
      const table = double.memory.objects().filter(({ key }) => key.startsWith('t/'));
      const texts = table.map(({ key, body }) => [key.slice(2), Buffer.from(body).toString()]);
      expect(Object.fromEntries(texts)).toEqual({ ...files, _SUCCESS: expect.any(String) as string });
    }
    expect(double.memory.uploads()).toEqual([]);
    expect(rejected(double)).toEqual([]);
  });
});

it('a server that only the AWS profile names is probed like any server other than AWS', async () => {
  const double = await startDouble({ quirks: ['racy-conditional-put'] });
  const { code, stderr } = await run(double, 'publish', directoryWith({ a: 'a' }), `s3://${bucket}/t`);
  expect(code).not.toBe(0);
  expect(stderr).toMatch(/simultaneous/);
});
