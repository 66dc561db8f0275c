import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { patienceMs } from '../patience.js';
import { ManagedChild } from './child-process.js';
import { freePort, listens } from './s3-server.js';

/** A real proxy in a separate process, on 127.0.0.1. */
export interface ProxyServer {
  /** The `host:port` that clients use as their endpoint. */
  readonly address: string;
  /** Returns the lines of the access log, one for each call that has ended. */
  calls(): Promise<string[]>;
  /** Returns the tail of the proxy's error log. */
  output(): string;
  stop(): Promise<void>;
}

interface Launch {
  readonly command: string;
  readonly args: string[];
  /** The configuration files by name. They must send the access log to `access.log` in the same directory. */
  readonly files: Readonly<Record<string, string>>;
}

/** Starts a proxy in a temporary directory, and waits until it listens. */
export async function startProxyServer(
  name: string,
  launchOf: (port: number, dir: string) => Launch,
): Promise<ProxyServer> {
  const dir = await mkdtemp(join(tmpdir(), `commitbridge-${name}-`));
  const port = await freePort();
  const { command, args, files } = launchOf(port, dir);
  for (const [file, text] of Object.entries(files)) await writeFile(join(dir, file), text);
  const child = await ManagedChild.start(command, args, { cwd: dir });
  const stop = async (): Promise<void> => {
    child.kill();
    await child.exited;
    await rm(dir, { recursive: true, force: true });
  };
  const deadline = Date.now() + patienceMs;
  while (!(await listens(port))) {
    if (!child.running || Date.now() > deadline) {
      await stop();
      throw new Error(`${name} did not start:\n${child.output}`);
    }
    await sleep(20);
  }
  return {
    address: `127.0.0.1:${port}`,
    calls: async () => (await readFile(join(dir, 'access.log'), 'utf8')).split('\n').slice(0, -1),
    output: () => child.output,
    stop,
  };
}
