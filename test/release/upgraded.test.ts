// Installs the output of `npm run release` over earlier versions, without any option that forces a reinstall or clears a cache.
import { join } from 'node:path';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { version } from '../../src/wiring/version.js';
import { installMs, purpose } from '../install/packages.js';
import { digests, Disk } from '../node/lakes.js';
import { Daemon } from '../support/daemon/daemon.js';
import {
  lastRelease,
  releaseWithoutKeyEvidence,
  releaseWithoutReadChecks,
} from '../support/daemon/releases.js';
import { StoreReader } from '../support/observer/index.js';
import { repoRoot, runTool, startS3Proxy } from '../support/servers/index.js';
import { runSpark } from '../support/spark/index.js';
import { earlierPackages } from './earlier-packages.js';

const release = join(repoRoot, 'release');
const disk = new Disk();

describe.each([
  ['0.1.0', releaseWithoutReadChecks],
  ['0.2.0', releaseWithoutKeyEvidence],
  ['0.3.0', lastRelease],
])('over %s', (old, commit) => {
  let earlier: Awaited<ReturnType<typeof earlierPackages>>;

  beforeAll(async () => {
    earlier = await earlierPackages(old, commit);
  }, installMs);

  it('npm replaces it, and the new command appends to the table of the old one', async () => {
    const cwd = disk.directoryWith({});
    const table = disk.newTable();
    const run = (...args: string[]) =>
      runTool(join(cwd, 'bin/commitbridge'), args, { purpose, cwd, env: disk.env });
    const tarballs = { [old]: earlier.tarball, [version]: join(release, `commitbridge-${version}.tgz`) };
    for (const [installed, tarball] of Object.entries(tarballs)) {
      await runTool('npm', ['install', '-g', '--prefix', cwd, '--no-audit', tarball], { purpose, cwd });
      expect(JSON.parse(await run('version', '--json'))).toMatchObject({ version: installed });
      await run('publish', disk.directoryWith({ [`${installed}.csv`]: 'a' }), table);
    }
    expect(await disk.read(table)).toEqual(
      digests({ [`${old}.csv`]: 'a', [`${version}.csv`]: 'a', _SUCCESS: '' }),
    );
  });

  it(
    'pip replaces it and its daemon, and the new package appends to the table of the old one',
    { timeout: installMs },
    async () => {
      const cwd = disk.directoryWith({});
      const options = { purpose, cwd, env: { ...disk.env, PYTHONPATH: '', COMMITBRIDGE_ENDPOINTS: '' } };
      const program = `
import commitbridge, importlib.metadata, json, pathlib
version = importlib.metadata.version("commitbridge")
with commitbridge.job("events") as job, job.open(version + ".csv", "w") as file:
    file.write("a")
daemon = json.loads((pathlib.Path(commitbridge.__path__[0]) / "bundle/package.json").read_text())
print(version, daemon["version"])`;
      await runTool('python3', ['-m', 'venv', 'venv'], options);
      const wheel = join(release, `python/commitbridge-${version}-py3-none-any.whl`);
      for (const [installed, file] of Object.entries({ [old]: earlier.wheel, [version]: wheel })) {
        await runTool(join(cwd, 'venv/bin/pip'), ['install', '--no-compile', file], options);
        expect(await runTool(join(cwd, 'venv/bin/python'), ['-c', program], options)).toBe(
          `${installed} ${installed}\n`,
        );
      }
      expect(await disk.read(join(cwd, 'events'))).toEqual(
        digests({ [`${old}.csv`]: 'a', [`${version}.csv`]: 'a', _SUCCESS: '' }),
      );
    },
  );

  it(
    'Spark’s --packages loads the new jar although Ivy has cached the old one',
    { timeout: installMs },
    async () => {
      const server = await startS3Proxy();
      onTestFinished(() => server.stop());
      const reader = new StoreReader(server, 'lake');
      onTestFinished(() => reader.close());
      await reader.createBucket();
      const daemon = await Daemon.start({ store: server, bucket: 'lake' });
      onTestFinished(() => daemon.stop());
      expect(JSON.parse(daemon.log.split('\n')[0]!)).toMatchObject({
        version,
        commit: expect.stringMatching(/^[\da-f]{8}/),
      });

      const ivyCache = disk.directoryWith({});
      const table = { path: 's3a://lake/events', format: 'parquet' } as const;
      async function append(installed: string, repository: string, rowsAfter: number): Promise<string> {
        const coordinates = `io.commitbridge:commitbridge-hadoop:${installed}`;
        const { exitCode, steps, log } = await runSpark({
          s3: server,
          master: 'local[2]',
          packages: { coordinates, repository: `file://${repository}`, ivyCache },
          conf: {
            'spark.log.level': 'INFO',
            'spark.sql.sources.commitProtocolClass': 'io.commitbridge.spark.BridgeCommitProtocol',
            'spark.hadoop.commitbridge.endpoints': daemon.endpoint,
          },
          steps: [
            { do: 'write', ...table, mode: 'append', rows: 100, tasks: 2 },
            { do: 'read', ...table },
          ],
        });
        expect(exitCode, log).toBe(0);
        expect(steps[1], log).toMatchObject({ ok: true, rows: rowsAfter, wrong_values: 0 });
        expect(log).toContain('Job committed');
        return log;
      }

      const loggedVersion = /Commitbridge jar: version=(\S+)/.exec(
        await append(old, earlier.maven, 100),
      )?.[1];
      expect(loggedVersion).toBe(old === '0.1.0' ? undefined : old);
      expect(await append(version, join(release, 'maven'), 200)).toContain(
        `Commitbridge jar: version=${version} commit=`,
      );
    },
  );
});
