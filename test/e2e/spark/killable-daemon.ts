import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { stringify } from 'yaml';
import { patienceMs } from '../../support/patience.js';
import { freePort, ManagedChild, repoRoot, type S3Access } from '../../support/servers/index.js';

const main = join(repoRoot, 'dist/main.js');
const env = { AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED: 'true' };

export interface DaemonOptions {
  /** The store's address and credentials, for the daemon and the executors. */
  store: S3Access;
  /** The root that jobs may write to. */
  root: string;
  moreRoots?: string[];
  /** The `main.js` of an earlier release to run until the first restart. */
  main?: string | undefined;
  /** `host:port`. The default is a free loopback port. */
  endpoint?: string;
}

export interface CommandResult {
  code: number | null;
  output: string;
}

/** A process of the built `commitbridge serve` that a test can kill and restart on the same port. */
export class KillableDaemon {
  /** The number of times that `kill` was called. */
  kills = 0;
  private readonly pastLogs: string[] = [];

  private constructor(
    private readonly home: string,
    private readonly configFile: string,
    /** `host:port`, for `commitbridge.endpoints`. */
    readonly endpoint: string,
    private child: ManagedChild,
  ) {}

  static async start(options: DaemonOptions): Promise<KillableDaemon> {
    const home = await mkdtemp(join(tmpdir(), 'commitbridge-daemon-'));
    try {
      const { endpoint = `127.0.0.1:${await freePort()}` } = options;
      const configFile = join(home, 'commitbridge.yaml');
      // the file contains the secret key
      await writeFile(configFile, stringify(config(options, endpoint)), { mode: 0o600 });
      return new KillableDaemon(home, configFile, endpoint, await serve(configFile, options.main));
    } catch (error) {
      await rm(home, { recursive: true, force: true });
      throw error;
    }
  }

  /** Sends SIGKILL and waits for the process to exit. */
  async kill(): Promise<void> {
    this.child.kill();
    await this.child.exited;
    this.kills += 1;
    this.pastLogs.push(this.child.output);
  }

  /** Sends SIGTERM, as an upgrade does, and waits for the process to exit. */
  async end(mayCutCalls = false): Promise<void> {
    this.child.signal('SIGTERM');
    const { code } = await this.child.exited;
    this.pastLogs.push(this.child.output);
    if (code !== 0 && !mayCutCalls) throw new Error(`The daemon ended with ${code}:\n${this.child.output}`);
  }

  /** Starts the daemon again after `kill` or `end`. */
  async restart(): Promise<void> {
    this.child = await serve(this.configFile);
  }

  /** Runs a command of the CLI, such as `jobs abort TOKEN`, with the daemon's configuration. */
  async command(...args: string[]): Promise<CommandResult> {
    const child = await ManagedChild.start(process.execPath, [main, ...args, '--config', this.configFile], {
      env,
    });
    const { code } = await child.exited;
    await sleep(20); // the last output can arrive after the exit event
    return { code, output: child.output };
  }

  /** The tail of the log of each process that has run so far. */
  get log(): string {
    return [...this.pastLogs, this.child.output].join('\n--- restart ---\n');
  }

  async stop(): Promise<void> {
    await this.child.stop(5_000);
    await rm(this.home, { recursive: true, force: true });
  }
}

function config({ store, root, moreRoots = [] }: DaemonOptions, endpoint: string): object {
  return {
    listen: [endpoint],
    stores: {
      main: {
        type: 's3',
        endpoint: store.endpoint,
        region: store.region,
        pathStyle: true,
        credentials: { accessKeyId: store.accessKey, secretAccessKey: store.secretKey },
      },
    },
    roots: [root, ...moreRoots].map((uri) => ({ uri, store: 'main' })),
    upload: { partSize: '5MiB' },
    drain: { notice: '0s', grace: '3s' },
  };
}

async function serve(configFile: string, program = main): Promise<ManagedChild> {
  const args = [program, 'serve', '--config', configFile];
  const child = await ManagedChild.start(process.execPath, args, { env });
  const deadline = Date.now() + patienceMs;
  while (Date.now() < deadline) {
    await sleep(20);
    if (child.output.includes('"message":"listening"')) return child;
    if (!child.running) throw new Error(`The daemon exited during startup:\n${child.output}`);
  }
  child.kill();
  throw new Error(`The daemon did not listen within ${patienceMs / 1000} s:\n${child.output}`);
}
