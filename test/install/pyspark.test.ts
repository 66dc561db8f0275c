import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { Bucket, Disk } from '../node/lakes.js';
import { bundleJar } from '../support/java/bundle-jar.js';
import { repoRoot, runTool, smallJvm } from '../support/servers/index.js';
import { defaultPipSpark, installPipSpark, PipSpark } from '../support/spark/pip-spark.js';
import { purpose, wheelIn } from './packages.js';

const disk = new Disk();
const bucket = new Bucket();

it('PySpark appends and overwrites through the jar and the private daemon of the installed wheel', async () => {
  // Other suites share PySpark's environment, which has the dependencies. So the package gets a directory of its own.
  const { python } = await installPipSpark(defaultPipSpark);
  const installed = disk.directoryWith({});
  const wheel = await wheelIn(disk.directoryWith({}), bundleJar);
  await runTool(python, ['-m', 'pip', 'install', '--no-deps', '--target', installed, wheel], { purpose });
  const { endpoint, region, credentials } = bucket.store;
  const spark = await PipSpark.create(defaultPipSpark, {
    'spark.master': 'local[2]',
    'spark.ui.enabled': 'false',
    'spark.driver.extraJavaOptions': smallJvm.join(' '),
    'spark.hadoop.fs.s3a.endpoint': endpoint,
    'spark.hadoop.fs.s3a.endpoint.region': region,
    'spark.hadoop.fs.s3a.path.style.access': 'true',
    'spark.hadoop.fs.s3a.access.key': credentials.accessKeyId,
    'spark.hadoop.fs.s3a.secret.key': credentials.secretAccessKey,
  });
  onTestFinished(() => spark.remove());

  const table = bucket.newTable();
  const example = join(repoRoot, 'clients/python/examples/pyspark_session.py');
  const printed = await spark.program(example, [table.replace('s3:', 's3a:')], {
    ...bucket.env,
    PYTHONPATH: installed,
  });

  expect(printed).toBe('append 10000\nappend 20000\noverwrite 10000\n');
  // Spark's own committer would give the same rows, but it copies files and writes no decision.
  expect(bucket.observer.counts({ kind: 'copy' })).toEqual({});
  const decisions = bucket.observer.select({ kind: 'put', key: /\/decision\.json$/ });
  expect(new Set(decisions.map(({ key }) => key)).size).toBe(3);
  expect(await bucket.openUploads(table)).toBe(0);
});
