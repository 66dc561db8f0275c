import { spawn, type ChildProcess } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll } from 'vitest';
import { filesIn, readIfPresent } from '../support/files-in.js';
import { Observer, StoreReader } from '../support/observer/index.js';
import { repoRoot, startVersityGw, type S3Server } from '../support/servers/index.js';

export type Files = Readonly<Record<string, string | Uint8Array>>;
export type Variables = Readonly<Record<string, string>>;

/** A place for tables, and a reader that shares no code with Commitbridge. */
export interface Lake {
  readonly env: Variables;
  newTable(): string;
  /** Returns the {@link digests} of a table's files. */
  read(table: string): Promise<Record<string, string>>;
  openUploads(table: string): Promise<number>;
}

/** Short texts stay readable in a failed assertion. */
export function digests(files: Files): Record<string, string> {
  const entries = Object.entries(files).map(([path, data]): [string, string] => [
    path,
    data.length < 20 ? Buffer.from(data).toString() : createHash('sha256').update(data).digest('hex'),
  ]);
  return Object.fromEntries(entries);
}

/** A temporary directory for the tests of one file. It also holds the state directory, and so the staging root. */
export class Disk implements Lake {
  readonly home = realpathSync(mkdtempSync(join(tmpdir(), 'commitbridge-node-')));
  readonly env = { XDG_STATE_HOME: join(this.home, 'state') };
  #count = 0;

  constructor() {
    afterAll(() => rmSync(this.home, { recursive: true, force: true }));
  }

  newTable(): string {
    return join(this.home, 'lake', `table-${this.#count++}`);
  }

  directoryWith(files: Files, directory = join(this.home, `source-${this.#count++}`)): string {
    mkdirSync(directory, { recursive: true });
    for (const [path, data] of Object.entries(files)) {
      mkdirSync(dirname(join(directory, path)), { recursive: true });
      writeFileSync(join(directory, path), data);
    }
    return directory;
  }

  async read(table: string): Promise<Record<string, string>> {
    const files: Record<string, Buffer> = {};
    for (const file of filesIn(table)) {
      const data = readIfPresent(file);
      if (data !== undefined) files[relative(table, file)] = data;
    }
    return digests(files);
  }

  async openUploads(table: string): Promise<number> {
    const descriptions = filesIn(this.env.XDG_STATE_HOME).filter((file) => file.endsWith('/upload.json'));
    return descriptions.filter((file) => readIfPresent(file)?.includes(`${table.slice(1)}/`)).length;
  }
}

/** A bucket on a real S3 server for the tests of one file. Commitbridge reaches it through the observer. */
export class Bucket implements Lake {
  observer!: Observer;
  #server!: S3Server;
  #reader!: StoreReader;
  #count = 0;

  constructor() {
    beforeAll(async () => {
      this.#server = await startVersityGw();
      this.observer = await Observer.start({ endpoint: this.#server.endpoint });
      this.#reader = new StoreReader(this.#server, 'lake');
      await this.#reader.createBucket();
    });
    afterAll(async () => {
      this.#reader.close();
      await this.observer.stop();
      await this.#server.stop();
    });
  }

  get env(): Variables {
    return {
      AWS_ENDPOINT_URL: this.observer.endpoint,
      AWS_REGION: this.#server.region,
      AWS_ACCESS_KEY_ID: this.#server.accessKey,
      AWS_SECRET_ACCESS_KEY: this.#server.secretKey,
      AWS_EC2_METADATA_DISABLED: 'true',
    };
  }

  /** The same settings as the library's option `store`. */
  get store() {
    const { region, accessKey: accessKeyId, secretKey: secretAccessKey } = this.#server;
    return { endpoint: this.observer.endpoint, region, credentials: { accessKeyId, secretAccessKey } };
  }

  newTable(): string {
    return `s3://lake/table-${this.#count++}`;
  }

  async read(table: string): Promise<Record<string, string>> {
    const prefix = prefixOf(table);
    const files: Record<string, Buffer> = {};
    for (const { key } of await this.#reader.listObjects(prefix))
      files[key.slice(prefix.length)] = (await this.#reader.getObject(key))!;
    return digests(files);
  }

  async openUploads(table: string): Promise<number> {
    return (await this.#reader.listUploads(prefixOf(table))).length;
  }
}

function prefixOf(table: string): string {
  return `${table.slice('s3://lake/'.length)}/`;
}

export interface Result {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

export const mainFile = join(repoRoot, 'dist/main.js');

/** Starts a program that sees only the given variables. */
export function start(
  program: string,
  args: readonly string[],
  env: Variables,
): { child: ChildProcess; result: Promise<Result> } {
  const child = spawn(program, args, {
    env: { PATH: process.env['PATH'], ...env },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const result = Promise.all([text(child.stdout), text(child.stderr), once(child, 'exit')]).then(
    ([stdout, stderr]) => ({ code: child.exitCode, stdout, stderr }),
  );
  return { child, result };
}

export function startCommand(args: readonly string[], env: Variables): ReturnType<typeof start> {
  return start(process.execPath, [mainFile, ...args], env);
}

/** Runs `commitbridge serve ROOT` on a free port. */
export async function serve(
  root: string,
  env: Variables,
): Promise<{ address: string; stop: () => Promise<Result> }> {
  const { child, result } = startCommand(
    ['serve', root, '--listen', '127.0.0.1:0', '--drain-notice', '0s'],
    env,
  );
  const address = await new Promise<string>((resolve, reject) => {
    let log = '';
    child.stderr?.on('data', (chunk: Buffer) => {
      log += chunk.toString();
      const found = /"addresses":\["([^"]+)"/.exec(log)?.[1];
      if (found !== undefined) resolve(found);
    });
    void result.then(({ stderr }) => reject(new Error(stderr)));
  });
  const stop = (): Promise<Result> => {
    child.kill();
    return result;
  };
  return { address, stop };
}
