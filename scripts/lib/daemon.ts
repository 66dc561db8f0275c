import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { stringify } from 'yaml';
import { ManagedChild, repoRoot, type S3Access } from '../../test/support/servers/index.js';
import { patienceMs } from '../../test/support/patience.js';

export interface DaemonOptions {
  /** The endpoint and credentials that the daemon and the executors use for the store. */
  store: S3Access;
  /** `s3` by default. */
  type?: 's3' | 'oss';
  bucket: string;
  /** Overrides this launcher's configuration. The keys in `store` are merged into `stores.main`. */
  config?: { store?: Readonly<Record<string, unknown>> } & Readonly<Record<string, unknown>>;
  /** Runs this installed `commitbridge` command with this PATH, instead of the build in dist. */
  installed?: { command: string; path: string };
  /** Options for Node, such as `--cpu-prof`. */
  nodeArgs?: readonly string[];
}

/** Runs the built `commitbridge serve` as a child process on a free loopback port. */
export class Daemon {
  private constructor(
    private readonly child: ManagedChild,
    private readonly home: string,
    readonly configFile: string,
    /** `host:port`, for `commitbridge.endpoints`. */
    readonly endpoint: string,
  ) {}

  static start(options: DaemonOptions): Promise<Daemon> {
    return Daemon.serve(config(options), options);
  }

  /** @param keys the daemon's configuration, including its stores and roots. */
  static async serve(
    keys: object,
    options: Pick<DaemonOptions, 'installed' | 'nodeArgs'> = {},
  ): Promise<Daemon> {
    const whole = { listen: ['127.0.0.1:0'], drain: { notice: '0s', grace: '3s' }, ...keys };
    const home = await mkdtemp(join(tmpdir(), 'commitbridge-daemon-'));
    try {
      const configFile = join(home, 'commitbridge.yaml');
      await writeFile(configFile, stringify(whole), { mode: 0o600 }); // the file contains the secret key
      const { installed, nodeArgs = [] } = options;
      const serve = ['serve', '--config', configFile];
      const child = await (installed === undefined
        ? ManagedChild.start(process.execPath, [...nodeArgs, join(repoRoot, 'dist/main.js'), ...serve], {
            env: { AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED: 'true' },
          })
        : ManagedChild.start(installed.command, serve, { cwd: home, env: { PATH: installed.path } }));
      return new Daemon(child, home, configFile, await listeningAddress(child));
    } catch (error) {
      await rm(home, { recursive: true, force: true });
      throw error;
    }
  }

  get pid(): number {
    return this.child.pid;
  }

  /** The last lines of the daemon's log. */
  get log(): string {
    return this.child.output;
  }

  async stop(): Promise<void> {
    await this.child.stop(5_000);
    await rm(this.home, { recursive: true, force: true });
  }
}

function config({
  store,
  bucket,
  type = 's3',
  config: { store: storeKeys, ...keys } = {},
}: DaemonOptions): object {
  return {
    stores: {
      main: {
        type,
        endpoint: store.endpoint,
        region: store.region,
        pathStyle: true,
        credentials: { accessKeyId: store.accessKey, secretAccessKey: store.secretKey },
        ...storeKeys,
      },
    },
    roots: [{ uri: `${type === 's3' ? 's3a' : type}://${bucket}/`, store: 'main' }],
    ...keys,
  };
}

async function listeningAddress(child: ManagedChild): Promise<string> {
  const deadline = Date.now() + patienceMs;
  while (Date.now() < deadline) {
    const address = /"message":"listening","addresses":\["([^"]+)"/.exec(child.output)?.[1];
    if (address !== undefined) return address;
    if (!child.running) throw new Error(`The daemon exited during startup:\n${child.output}`);
    await sleep(5);
  }
  child.kill();
  throw new Error(`The daemon did not listen within ${patienceMs / 1000} s:\n${child.output}`);
}
