import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { byDepth } from '../../../../scripts/lib/depth.mjs';
import { signatureField } from '../../../support/aws-rules/index.js';
import fc from '../../../support/fast-check.js';
import { bundleJar } from '../../../support/java/bundle-jar.js';
import { classPathOf } from '../../../support/java/class-path.js';
import { compileJar } from '../../../support/java/index.js';
import { repoRoot, runTool, smallJvm } from '../../../support/servers/index.js';
import { installSparkJars, sparkName, type SparkVersion } from '../../../support/spark/spark-jars.js';
import { hiveVersions } from '../versions.js';
import { defaults, generated, regressions, type Settings } from './configurations.js';
import { buckets, secretKey, startNetwork, tlsFile, type Network } from './network.js';

const purpose = 'the comparison with S3A';
const rootOf = (bucket: string, index: number): string => `s3a://${bucket}/${index}/`;

it.each(hiveVersions())(
  'on Spark %s, the plugin writes with the endpoint, credentials and encryption of S3A',
  { timeout: 1_800_000 },
  async (_, version) => {
    const network = await startNetwork();
    onTestFinished(() => network.stop());
    const isSdk1 = version.hadoop.startsWith('3.3.');
    const known = regressions(network, isSdk1);
    const all = [...known, ...fc.sample(generated(network, isSdk1), byDepth(3, 20))];
    const failures = await writeTwice(
      version,
      all.map((settings) => ({ ...defaults(network), ...settings })),
    );

    let compared = 0;
    for (const [index, settings] of all.entries()) {
      for (const bucket of buckets) {
        const failure = failures.find((line) => line.includes(rootOf(bucket, index))) ?? '';
        // S3A itself rejects AES256 together with a key.
        if (index >= known.length && failure.includes('is enabled but an encryption key was set')) continue;
        const stock = creationOf(network, bucket, `${index}/stock`);
        const ours = ['file', '_SUCCESS'].map((name) => creationOf(network, bucket, `${index}/ours/${name}`));
        const context = `bucket ${bucket} with ${JSON.stringify(settings)} ${failure}`;
        expect.soft(stock, context).toBeDefined();
        expect.soft({ failure, ours }, context).toEqual({ failure: '', ours: [stock, stock] });
        compared++;
      }
    }
    console.info(`Compared ${compared} of ${all.length * buckets.length} buckets. S3A rejected the others.`);
  },
);

/** Describes the request that created an object. */
function creationOf({ stores }: Network, bucket: string, key: string): object | undefined {
  const call = stores
    .flatMap(({ log }) => log)
    .find((each) => each.bucket === bucket && each.key === key && ['put', 'initiate'].includes(each.kind));
  if (call === undefined) return undefined;
  const [accessKey, , region] = signatureField({ ...call, body: Buffer.alloc(0) }, 'Credential').split('/');
  const headers = Object.entries(call.headers).filter(([name]) => /^host$|encryption|-acl$/.test(name));
  const token = call.query.get('X-Amz-Security-Token') ?? call.headers['x-amz-security-token'];
  return { accessKey, token, region, ...Object.fromEntries(headers) };
}

/** Runs all configurations in one JVM, and returns a line for each failure. */
async function writeTwice(version: SparkVersion, all: readonly Settings[]): Promise<string[]> {
  const home = mkdtempSync(join(tmpdir(), 'commitbridge-s3a-'));
  onTestFinished(() => rmSync(home, { recursive: true }));
  const jars = await installSparkJars(version);
  const directory = join(repoRoot, 'java-shim/it/s3a/src');
  const program = await compileJar({
    name: `${sparkName(version)}-s3a`,
    directory,
    jars,
    bundleJar,
    version,
    purpose,
  });
  const trusted = join(home, 'trusted.jks');
  const truststore = ['-keystore', trusted, '-storetype', 'JKS', '-storepass', 'unused'];
  await runTool('keytool', ['-importcert', '-noprompt', '-file', tlsFile('ca.pem'), ...truststore], {
    purpose,
  });
  const texts = all.map((settings, index) =>
    Object.entries({
      ...settings,
      'hadoop.tmp.dir': home,
      'fs.s3a.security.credential.provider.path': `localjceks://file${home}/${index}.jceks`,
      'commitbridge.daemon.roots': buckets.map((bucket) => rootOf(bucket, index)).join(),
      'commitbridge.daemon.executable': join(repoRoot, 'dist/main.js'),
      'commitbridge.inline-limit': '0',
    })
      .map((entry) => entry.join('='))
      .join('\n'),
  );
  const options = [
    ...smallJvm,
    `-Djavax.net.ssl.trustStore=${trusted}`,
    // The default makes each read of a keystore's entry twenty times slower.
    '-Djdk.jceks.iterationCount=10000',
    `--class-path=${[classPathOf(jars), bundleJar, program].join(delimiter)}`,
  ];
  const env = {
    AWS_ACCESS_KEY_ID: 'exported',
    AWS_SECRET_ACCESS_KEY: secretKey,
    AWS_SESSION_TOKEN: 'exported',
    AWS_EC2_METADATA_DISABLED: 'true',
  };
  const output = await runTool('java', [...options, 'io.commitbridge.it.s3a.WriteTwice', ...texts], {
    purpose,
    env,
  });
  return output.split('\n').filter((line) => line.startsWith('s3a://'));
}
