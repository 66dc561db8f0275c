import { join } from 'node:path';
import { afterAll, beforeAll, describe, it } from 'vitest';
import { rustEnv } from '../../../scripts/lib/clients.mjs';
import { start } from '../../node/lakes.js';
import { bundleJar } from '../../support/java/bundle-jar.js';
import { cacheDir, repoRoot, runTool } from '../../support/servers/index.js';
import { startNginx } from '../../support/servers/nginx.js';
import { startTraefik } from '../../support/servers/traefik.js';
import { SparkRun } from '../../support/spark/index.js';
import { recommended } from '../spark-matrix/bindings.js';
import { nodeWriter } from './node-writer.js';
import { TwoDaemons, type Writer } from './two-daemons.js';

const daemons = new TwoDaemons();
const purpose = 'The suite `proxies`';

/** A program that takes the destination as its last argument. */
function program(files: number, command: string, args: string[] = [], env = {}): Writer {
  return {
    files,
    async write(endpoint, table) {
      const variables = { ...env, COMMITBRIDGE_ENDPOINTS: endpoint };
      const { code, stderr } = await start(command, [...args, `s3://lake/${table}`], variables).result;
      return code === 0 ? '' : `exit code ${code}: ${stderr}`;
    },
  };
}

const pythonJob = `
import sys, commitbridge
with commitbridge.job(sys.argv[1]) as job, job.open("data") as file:
    file.write(bytes(2_000_000))
`;

let spark: SparkRun | undefined;
afterAll(async () => {
  spark?.kill();
  await spark?.result;
});

const writers: Record<string, () => Writer | Promise<Writer>> = {
  Node: () => nodeWriter,
  Python: () =>
    program(1, join(cacheDir, 'python-package-venv/bin/python'), ['-B', '-c', pythonJob], {
      PYTHONPATH: join(repoRoot, 'clients/python/src'),
    }),
  async Go() {
    const built = join(cacheDir, 'go-processes');
    const cwd = join(repoRoot, 'clients/go');
    await runTool('go', ['build', '-o', built, './examples/processes'], { purpose, cwd });
    return program(100, built);
  },
  async Rust() {
    const cwd = join(repoRoot, 'clients/rust');
    await runTool('cargo', ['build', '--locked', '--example', 'processes'], { purpose, cwd, env: rustEnv });
    return program(100, join(rustEnv.CARGO_TARGET_DIR, 'debug/examples/processes'));
  },
  async Spark() {
    const options = { steps: [], follow: true, master: 'local[2]', s3: daemons.server };
    const run = (spark = await SparkRun.start({ ...options, bundleJar, conf: recommended }));
    const rows = { do: 'write', format: 'csv', rows: 40_000, value_bytes: 100, tasks: 2 } as const;
    return {
      files: 2,
      async write(endpoint, table) {
        const conf = { 'commitbridge.endpoints': endpoint };
        return (await run.step({ ...rows, path: `s3a://lake/${table}`, conf })).error ?? '';
      },
    };
  },
};

describe.each(Object.entries(writers))('%s', (_name, prepare) => {
  let writer: Writer;
  beforeAll(async () => {
    writer = await prepare();
  }, 1_200_000); // Cargo may have to compile all dependencies.

  it('repeats a commit that nginx cuts', () => daemons.expectCommitToSurviveCuts(writer));

  it('finishes a commit whose daemon is killed behind nginx', () =>
    daemons.expectCommitToSurviveKill(writer, (addresses) => startNginx({ daemons: addresses })));

  it('finishes a commit whose daemon is killed behind Traefik', () =>
    daemons.expectCommitToSurviveKill(writer, startTraefik));

  it("names nginx's setting if a streamed part is over its limit", () =>
    daemons.expectSizeLimitToBeNamed(writer));
});
