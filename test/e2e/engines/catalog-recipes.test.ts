import { execFile } from 'node:child_process';
import { mkdir, mkdtemp, readdir, readFile, realpath, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { startServed } from '../../support/daemon/served-daemon.js';
import { stepsOf } from '../../support/manual/steps.js';
import {
  freePort,
  installVenv,
  listens,
  ManagedChild,
  repoRoot,
  smallJvm,
} from '../../support/servers/index.js';
import { installSparkJars } from '../../support/spark/spark-jars.js';

const helpers = join(repoRoot, 'test/e2e/engines/catalogs');

it(
  "the manual's recipes register a crashed run's partitions in moto's Glue and in Hive's metastore",
  { timeout: 900_000 },
  async () => {
    const python = await installVenv(
      'catalogs',
      join(helpers, 'requirements.txt'),
      'the clients of catalogs',
    );
    const jars = await installSparkJars({ spark: '3.5.8', scala: '2.12', hadoop: '3.3.4', hive: '3.5.7' });
    const home = await realpath(await mkdtemp(join(tmpdir(), 'commitbridge-catalogs-')));
    onTestFinished(() => rm(home, { recursive: true, force: true, maxRetries: 5 }));
    for (const step of stepsOf(await readFile(join(repoRoot, 'docs/tasks/catalogs.md'), 'utf8')))
      if (step.do === 'save') await writeFile(join(home, step.file), step.text);

    const port = await freePort();
    const launcher = [join(helpers, 'LoopbackMetastore.java'), String(port), join(home, 'warehouse')];
    const server = await ManagedChild.start('java', [...smallJvm, '-cp', `${jars}/*`, ...launcher], {
      cwd: home,
    });
    onTestFinished(() => server.kill());
    await mkdir(join(home, 'lake'));
    const daemon = await startServed({
      COMMITBRIDGE_STORES_MAIN_TYPE: 'file',
      COMMITBRIDGE_ROOTS: JSON.stringify([{ uri: `file://${home}/lake`, store: 'main' }]),
    });
    onTestFinished(() => daemon.stop());
    const env = {
      PYTHONPATH: `${home}:${join(repoRoot, 'clients/python/src')}`,
      PYTHONDONTWRITEBYTECODE: '1',
      COMMITBRIDGE_ENDPOINTS: daemon.address,
      AWS_DEFAULT_REGION: 'us-east-1',
      AWS_EC2_METADATA_DISABLED: 'true',
    };
    const run = (...args: string[]) => promisify(execFile)(python, args, { cwd: home, env });
    const table = `file://${home}/lake/events`;

    const crash = `import os, load; load.load('${table}'); os.kill(os.getpid(), 9)`;
    await expect(run('-c', crash)).rejects.toMatchObject({ signal: 'SIGKILL' });
    await expect.poll(async () => (await listens(port)) || server.output).toBe(true);
    const { stdout } = await run(join(helpers, 'run_recipes.py'), table, String(port));
    const directory = `${home}/lake/events/day=2026-03-01/city=K%C3%B6ln`;
    const values = ['2026-03-01', 'Köln'];
    expect(JSON.parse(stdout)).toEqual({
      glue: { [directory]: values },
      metastore: { [`file:${directory}`]: values },
    });
    expect(await readdir(directory)).toEqual(['part-0.csv']);
  },
);
