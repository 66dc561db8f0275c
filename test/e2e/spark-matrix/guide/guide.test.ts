import { PutBucketVersioningCommand } from '@aws-sdk/client-s3';
import { appendFile, copyFile, mkdir, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { bundleJar, pluginJar } from '../../../support/java/bundle-jar.js';
import { Observer, StoreReader } from '../../../support/observer/index.js';
import {
  freePort,
  repoRoot,
  smallJvm,
  startVersityGw,
  type S3Access,
} from '../../../support/servers/index.js';
import { startMinioWithKms } from '../../../support/servers/minio.js';
import { s3Client } from '../../../support/servers/s3-server.js';
import { defaultSpark, PipSpark, s3aConf, type PipSparkVersion } from '../../../support/spark/index.js';
import { localStore, undoStory } from './sections.js';
import { Gate } from '../../spark/gate.js';
import { pipVersions } from '../versions.js';
import { outputPattern, stepsOf, uuid, type Step } from '../../../support/manual/steps.js';
import { Terminal } from '../../../support/manual/terminal.js';

/** A new application runs this while the daemon is still dead. */
const readsAfterTheCrash = `
def outcome(frame):
    try: return frame.count()
    except Exception as error: return "refused" if "jobs repair" in str(error) else error
print(outcome(spark.read.parquet("s3a://my-bucket/events"))) # refused
print(outcome(spark.read.text("s3a://my-bucket/quiet"))) # 1
`;

it.each(pipVersions())(
  'the commands and programs of the guide print what it shows, on PySpark %s',
  { timeout: 1_800_000 },
  async (_name, version) => {
    const server = await startVersityGw();
    onTestFinished(() => server.stop());
    const observer = await Observer.start({ endpoint: server.endpoint });
    onTestFinished(() => observer.stop());
    const bucket = new StoreReader(server, 'my-bucket');
    onTestFinished(() => bucket.close());
    await bucket.createBucket();
    const { region, accessKey, secretKey } = server;
    const follow = await newUser(version, { endpoint: observer.endpoint, region, accessKey, secretKey });

    // local-store.test.ts follows the section that this test replaces with its own store.
    const steps = stepsOf(
      (await readFile(join(repoRoot, 'docs/guide.md'), 'utf8'))
        .replace(localStore, '')
        .replace(undoStory, ''),
    );
    async function followThrough(words: string): Promise<void> {
      const count = steps.findIndex(({ text }) => text.includes(words)) + 1;
      expect(count, `the guide has no further step with '${words}'`).toBeGreaterThan(0);
      for (const step of steps.splice(0, count)) await follow(step);
    }
    const table = async (): Promise<object> => ({
      rows: (await bucket.parquetRows('events/')).rows,
      hasSuccess: (await bucket.getObject('events/_SUCCESS')) !== undefined,
    });

    // Up to here, Spark has only the plugin's jar, and no daemon runs outside it.
    await followThrough('COMMITBRIDGE_KEY');
    expect(await bucket.listObjects('events/day=1/part-')).toHaveLength(1);
    expect(await table()).toEqual({ rows: 1200, hasSuccess: true });

    await followThrough('--limits-complete-concurrency');
    expect(await table()).toEqual({ rows: 1200, hasSuccess: true });

    // The gate holds the commit after its third file, so that the guide's loop cannot miss it.
    const gate = new Gate(observer, { kind: 'put', key: /^events\/day=2\/part-/ }, { from: 4 });
    await followThrough('maxRecordsPerFile');
    await expect.poll(() => gate.held).not.toEqual([]);
    await followThrough('--open');
    gate.drop();
    await expect.poll(table).toEqual({ rows: 1203, hasSuccess: false });
    await bucket.putObject('quiet/a.txt', 'row\n');
    await follow({ do: 'paste', text: readsAfterTheCrash });

    await followThrough('jobs repair');
    expect(await table()).toEqual({ rows: 1200, hasSuccess: false });

    for (const step of steps) await follow(step);
    expect(await table()).toEqual({ rows: 1200, hasSuccess: true });
    expect(await bucket.listUploads()).toEqual([]);
  },
);

const refills = `
spark.sql("CREATE DATABASE db LOCATION 's3a://my-bucket/db'")
spark.sql("CREATE TABLE db.t (id INT) USING parquet")
spark.sql("INSERT INTO db.t VALUES (1)")
spark.sql("TRUNCATE TABLE db.t")
spark.sql("INSERT INTO db.t VALUES (2)")
spark.sql("INSERT INTO db.t VALUES (3)")
spark.sql("SELECT 'a' AS name").write.mode("overwrite").saveAsTable("db.t")
`;

it.each(pipVersions())(
  "the guide's undo brings every row back on a versioned MinIO, on PySpark %s",
  { timeout: 900_000 },
  async (_name, version) => {
    const server = await startMinioWithKms('unused', { aws: false });
    onTestFinished(() => server.stop());
    const bucket = new StoreReader(server, 'my-bucket');
    onTestFinished(() => bucket.close());
    await bucket.createBucket();
    const versioning = { Bucket: 'my-bucket', VersioningConfiguration: { Status: 'Enabled' } } as const;
    await s3Client(server).send(new PutBucketVersioningCommand(versioning));
    const follow = await newUser(version, server);
    const guide = await readFile(join(repoRoot, 'docs/guide.md'), 'utf8');
    // The story needs the jar, Spark's settings for it and the alias.
    const needed = stepsOf(guide).filter(({ text }) =>
      /build:plugin|spark\.plugins|SPARK_CONF_DIR|^alias/.test(text),
    );
    const story = stepsOf(undoStory.exec(guide)![0]);
    // The same application also writes another table, which saves starting Spark again.
    story[0]!.text += refills;
    for (const step of [...needed, ...story.slice(0, -1)]) await follow(step);
    expect((await bucket.parquetRows('visits/')).rows).toBe(100);
    await follow(story.at(-1)!);
    expect((await bucket.parquetRows('visits/')).rows).toBe(300);
    const facts = '"followsDeletion":true\\|"mode"';
    const text = `commitbridge history s3://my-bucket/db/t --json | grep -o '${facts}' | cut -c2 | tr -d '\\n'`;
    // Each job prints an `m`, and then an `f` if it follows a deletion. The newest job comes first.
    await follow({ do: 'run', text, output: 'mfmmfm' });
  },
);

/**
 * Sets up what the guide presumes: credentials, and a Spark that can read the bucket. The returned function follows one
 * step. It changes only the path of the clone, the daemon's port and the token of a listed job.
 */
async function newUser(version: PipSparkVersion, store: S3Access): Promise<(step: Step) => Promise<void>> {
  const clone = await mkdtemp(join(tmpdir(), 'commitbridge-guide-'));
  onTestFinished(() => rm(clone, { recursive: true, force: true, maxRetries: 5 }));
  const spark = await PipSpark.create(version, {
    ...s3aConf(store),
    'spark.master': 'local[2]',
    'spark.local.dir': join(clone, 'scratch'),
    'spark.driver.extraJavaOptions': smallJvm.join(' '),
    'spark.ui.enabled': 'false',
    'spark.sql.shuffle.partitions': '1',
  });
  onTestFinished(() => spark.remove());
  // The guide makes the clone Spark's configuration directory. The tests' logging omits the line of a commit.
  const defaults = join(clone, 'spark-defaults.conf');
  await copyFile(join(spark.home, 'conf/spark-defaults.conf'), defaults);
  const logging = await readFile(join(spark.home, 'conf/log4j2.properties'), 'utf8');
  const ourLines = 'logger.ours.name = io.commitbridge\nlogger.ours.level = info\n';
  await writeFile(join(clone, 'log4j2.properties'), logging + ourLines);
  const address = `127.0.0.1:${await freePort()}`;
  const inherited = Object.keys(process.env).filter((name) => /^(AWS|COMMITBRIDGE)_/.test(name));
  const terminal = await Terminal.open(clone, {
    ...Object.fromEntries(inherited.map((name) => [name, undefined])),
    ...spark.env,
    PATH: `${spark.home}/bin:${process.env['PATH']}`,
    HOME: clone,
    AWS_ENDPOINT_URL: store.endpoint,
    AWS_REGION: store.region,
    AWS_ACCESS_KEY_ID: store.accessKey,
    AWS_SECRET_ACCESS_KEY: store.secretKey,
    AWS_EC2_METADATA_DISABLED: 'true',
    COMMITBRIDGE_LISTEN: address,
  });
  onTestFinished(() => terminal.close());

  let listedToken = '';
  return async (step) => {
    switch (step.do) {
      case 'build':
        return linkBuild(clone, step.text);
      case 'configure':
        // This Spark already has hadoop-aws, so the test only compares the versions.
        if (step.text.startsWith('spark.jars.packages')) {
          expect(step.text).toContain(`:hadoop-aws:${defaultSpark.hadoop}\n`);
          return;
        }
        if (step.text.includes('commitbridge.endpoints')) {
          const pluginLines = /^spark\.(jars|plugins|hadoop\.commitbridge\.daemon\.roots) .*\n/gm;
          await writeFile(defaults, (await readFile(defaults, 'utf8')).replaceAll(pluginLines, ''));
        }
        return appendFile(
          defaults,
          step.text.replaceAll('/path/to/clone', clone).replace('127.0.0.1:7420', address),
        );
      case 'save':
        return writeFile(join(clone, step.file), step.text);
      case 'paste': {
        // With piped input, Python does not run the start-up file in which `pyspark` creates the session.
        await writeFile(join(clone, 'pasted.py'), `from pyspark.shell import spark\n${step.text}`);
        const shown = Array.from(step.text.matchAll(/^print\(.* # (.*\n)/gm), ([, line]) => line);
        expect(await terminal.run('pyspark < pasted.py')).toMatch(outputPattern(`…\n${shown.join('')}`));
        return;
      }
      case 'run': {
        const stdout = await terminal.run(step.text.replace(uuid, listedToken));
        listedToken = uuid.exec(stdout)?.[0] ?? listedToken;
        if (step.output !== '') expect(stdout, step.text).toMatch(outputPattern(step.output));
      }
    }
  };
}

/** What each build of the guide produces, by its path in the clone. */
const builds: Record<string, Record<string, string>> = {
  [`pip install pyspark==${defaultSpark.spark}\nnpm run build:plugin\n`]: {
    'target/commitbridge-plugin.jar': pluginJar,
    dist: join(repoRoot, 'dist'),
  },
  'npm ci\nmvn -f java-shim package -DskipTests\n': {
    'java-shim/bundle/target/commitbridge-hadoop.jar': bundleJar,
  },
};

/** The test runner has built the daemon and the jars. Building them again would disturb the other suites. */
async function linkBuild(clone: string, commands: string): Promise<void> {
  expect(Object.keys(builds)).toContain(commands);
  for (const [path, built] of Object.entries(builds[commands]!)) {
    await mkdir(dirname(join(clone, path)), { recursive: true });
    await symlink(built, join(clone, path));
  }
}
