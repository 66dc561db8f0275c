import { mkdtemp, rm } from 'node:fs/promises';
import { createServer, connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { CreateBucketCommand, ListBucketsCommand, PutObjectCommand, S3Client } from '@aws-sdk/client-s3';
import { ownBehaviour, type AwsSettings } from '../aws-rules/index.js';
import type { ManagedChild } from './child-process.js';
import { patienceMs } from '../patience.js';
import { StrictProxy } from './strict-proxy.js';

/** A real S3 server in a separate process, on 127.0.0.1. Its endpoint is that of a {@link StrictProxy}. */
export interface S3Server {
  readonly name: string;
  readonly endpoint: string;
  readonly region: string;
  readonly accessKey: string;
  readonly secretKey: string;
  /** The data directory. Unless the caller supplied it, the launcher creates it and `stop` deletes it. */
  readonly dir: string;
  /** The id of the current process. It changes on a restart. */
  readonly pid: number;
  /** Ends the process and removes `dir`, if the launcher made it. */
  stop(): Promise<void>;
  /** Sends SIGKILL without waiting. `dir` is kept. */
  kill(): void;
  /** Kills the server if it is still running, and starts it again with the same port and data. */
  restart(): Promise<void>;
  /** Returns the tail of the server's log. */
  output(): string;
}

export interface S3ServerOptions {
  /** An existing directory for the data; without it a temporary one is made. */
  dir?: string;
  /** The rules of AWS to apply in front of the server. Benchmarks pass `false`, which leaves the proxy out. */
  aws?: AwsSettings | false;
  /** For a server that accepts only certain forms of keys. */
  keys?: Pick<S3Server, 'accessKey' | 'secretKey'>;
  /** Rejects while the server is starting. By default it lists the buckets. */
  isReady?: (client: S3Client) => Promise<unknown>;
}

export interface S3ServerSettings {
  port: number;
  dir: string;
  region: string;
  accessKey: string;
  secretKey: string;
  isReady: NonNullable<S3ServerOptions['isReady']>;
}

/** A readiness check for servers with several components, whose gateway responds before the others can store data. */
export async function canWrite(client: S3Client): Promise<void> {
  const Bucket = 'started';
  // An earlier try may have created the bucket.
  await client.send(new CreateBucketCommand({ Bucket })).catch(() => undefined);
  await client.send(new PutObjectCommand({ Bucket, Key: 'started', Body: 'started' }));
}

/**
 * Starts a server with `launch` and waits until it answers a signed request. The secret key is random, so another
 * process that took the port in the meantime cannot be mistaken for the server.
 */
export async function startServer(
  name: string,
  options: S3ServerOptions,
  launch: (settings: S3ServerSettings) => Promise<ManagedChild>,
): Promise<S3Server> {
  const ownDir = options.dir === undefined;
  const dir = options.dir ?? (await mkdtemp(join(tmpdir(), `commitbridge-${name}-`)));
  const fixed = {
    dir,
    region: 'us-east-1',
    accessKey: 'commitbridge-test',
    secretKey: randomBytes(15).toString('hex'),
    ...options.keys,
    isReady: options.isReady ?? ((client: S3Client) => client.send(new ListBucketsCommand({}))),
  };
  // Retry, because another process may take a free port before the server binds it.
  const attempts = 3;
  for (let attempt = 1; ; attempt++) {
    const settings = { ...fixed, port: await freePort() };
    try {
      const child = await launchAndWait(name, settings, launch);
      const proxy = await startProxy(settings, options.aws ?? ownBehaviour).catch((error: unknown) => {
        child.kill();
        throw error;
      });
      return new RunningServer(name, settings, child, launch, ownDir, proxy);
    } catch (error) {
      if (attempt < attempts && /in use/i.test(String(error))) continue;
      if (ownDir) await rm(dir, { recursive: true, force: true });
      throw error;
    }
  }
}

async function startProxy(
  settings: S3ServerSettings,
  aws: AwsSettings | false,
): Promise<StrictProxy | undefined> {
  if (aws === false) return undefined;
  const endpoint = `http://127.0.0.1:${settings.port}`;
  const proxy = new StrictProxy(await freePort(), endpoint, s3Client({ ...settings, endpoint }), aws);
  await proxy.listen();
  return proxy;
}

class RunningServer implements S3Server {
  readonly endpoint: string;
  readonly region: string;
  readonly accessKey: string;
  readonly secretKey: string;
  readonly dir: string;

  constructor(
    readonly name: string,
    private readonly settings: S3ServerSettings,
    private child: ManagedChild,
    private readonly launch: (settings: S3ServerSettings) => Promise<ManagedChild>,
    private readonly ownDir: boolean,
    private readonly proxy: StrictProxy | undefined,
  ) {
    this.endpoint = `http://127.0.0.1:${proxy?.port ?? settings.port}`;
    this.region = settings.region;
    this.accessKey = settings.accessKey;
    this.secretKey = settings.secretKey;
    this.dir = settings.dir;
  }

  get pid(): number {
    return this.child.pid;
  }

  output(): string {
    return this.child.output;
  }

  kill(): void {
    this.proxy?.close();
    this.child.kill();
  }

  async restart(): Promise<void> {
    this.kill();
    await this.child.exited;
    this.child = await launchAndWait(this.name, this.settings, this.launch);
    await this.proxy?.listen();
  }

  async stop(): Promise<void> {
    this.proxy?.close();
    if (!this.ownDir) return this.child.stop();
    this.child.kill(); // no clean shutdown is needed, because the data is deleted next
    await this.child.exited;
    await rm(this.dir, { recursive: true, force: true });
  }
}

async function launchAndWait(
  name: string,
  settings: S3ServerSettings,
  launch: (settings: S3ServerSettings) => Promise<ManagedChild>,
): Promise<ManagedChild> {
  const child = await launch(settings);
  try {
    await untilAnswers(name, settings, child);
    return child;
  } catch (error) {
    child.kill();
    throw error;
  }
}

async function untilAnswers(name: string, settings: S3ServerSettings, child: ManagedChild): Promise<void> {
  const deadline = Date.now() + patienceMs;
  const client = s3Client({ ...settings, endpoint: `http://127.0.0.1:${settings.port}` }, { maxAttempts: 1 });
  let last = 'it never listened';
  try {
    for (;;) {
      if (!child.running) throw new Error(`${name} exited during startup:\n${child.output}`);
      if (Date.now() > deadline) {
        throw new Error(`${name} did not answer in ${patienceMs / 1000} s (${last}):\n${child.output}`);
      }
      if (await listens(settings.port)) {
        try {
          await settings.isReady(client);
          return;
        } catch (error) {
          last = String(error);
        }
      }
      await sleep(50);
    }
  } finally {
    client.destroy();
  }
}

/** Whether any process listens on a port of 127.0.0.1. */
export async function listens(port: number): Promise<boolean> {
  const socket = connect(port, '127.0.0.1');
  try {
    await once(socket, 'connect');
    return true;
  } catch {
    return false;
  } finally {
    socket.destroy();
  }
}

/**
 * Returns a TCP port on 127.0.0.1 that is free now. The port is below the ephemeral range, so that an outgoing
 * connection cannot take it before the server binds it.
 */
export async function freePort(): Promise<number> {
  for (;;) {
    const probe = createServer();
    probe.listen(10_000 + Math.floor(Math.random() * 22_000), '127.0.0.1');
    try {
      await once(probe, 'listening');
    } catch {
      continue;
    }
    const address = probe.address();
    if (address === null || typeof address === 'string') throw new Error('no port');
    probe.close();
    await once(probe, 'close');
    return address.port;
  }
}

/** A different free port for each name. */
export async function freePorts(names: readonly string[]): Promise<Record<string, string>> {
  const ports = new Set<number>();
  while (ports.size < names.length) ports.add(await freePort());
  const numbers = [...ports];
  return Object.fromEntries(names.map((name, index) => [name, String(numbers[index])]));
}

/** The address and credentials that a client needs for a server. */
export type S3Access = Pick<S3Server, 'endpoint' | 'region' | 'accessKey' | 'secretKey'>;

/** Creates a path-style SDK client for a server. It uses checksums only if an operation requires them. */
export function s3Client(access: S3Access, options: { maxAttempts?: number } = {}): S3Client {
  return new S3Client({
    endpoint: access.endpoint,
    region: access.region,
    credentials: { accessKeyId: access.accessKey, secretAccessKey: access.secretKey },
    forcePathStyle: true,
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED',
    ...options,
  });
}
