import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Daemon } from '../support/daemon/daemon.js';
import { errorBody, Observer, StoreReader, type Hold } from '../support/observer/index.js';
import { throttleParts, watchParts, type Peak } from '../support/observer/parts-in-flight.js';
import { patienceMs } from '../support/patience.js';
import { freePort, repoRoot, startVersityGw } from '../support/servers/index.js';

/**
 * `lake.ts COMMAND ARGS…` runs the tests of a Go or Rust client against a daemon and a real S3 server with the bucket
 * `lake`. The last line of its output gives the number of tests that passed. The tests get these variables:
 * - COMMITBRIDGE_ENDPOINTS: a dead endpoint, followed by the daemon's address, which requires TLS and a token.
 * - TEST_SOCKET: the daemon's unix socket, which requires neither.
 * - TEST_LAKE: an HTTP server through which the tests inspect the bucket and inject faults.
 */
const bucket = 'lake';
const [command, ...args] = process.argv.slice(2);
if (command === undefined) throw new Error('Usage: lake.ts COMMAND ARGS…');

const store = await startVersityGw();
const reader = new StoreReader(store, bucket);
await reader.createBucket();
const observer = await Observer.start({ endpoint: store.endpoint });
const dir = await mkdtemp(join(tmpdir(), 'commitbridge-lake-'));
const tls = join(repoRoot, 'test/e2e/daemon/tls');
const token = 'a-token-of-the-tests';
await writeFile(join(dir, 'tokens'), `etl ${token}\n`, { mode: 0o600 });
// A client must ignore the byte order mark and the line break.
await writeFile(join(dir, 'token'), `\ufeff${token}\n`, { mode: 0o600 });
const address = `127.0.0.1:${await freePort()}`;
const socket = `unix://${join(dir, 'daemon.sock')}`;
const daemon = await Daemon.startOnTables({
  store: { ...store, endpoint: observer.endpoint },
  bucket,
  config: {
    listen: [address, socket],
    tls: { cert: join(tls, 'server.pem'), key: join(tls, 'server.key') },
    auth: { tokensFile: join(dir, 'tokens') },
    roots: [
      { uri: `s3://${bucket}/`, store: 'main' },
      { uri: `s3://${bucket}/streamed/`, store: 'main', dataPlane: 'stream' },
    ],
  },
});

const holds = new Map<string, Hold>();
const peaks = new Map<string, Peak>();
const answers: Record<string, (key: string, query: URLSearchParams) => Promise<string | Buffer | undefined>> =
  {
    /** Lists the keys below a prefix, one per line. */
    objects: async (prefix) => (await reader.listObjects(prefix)).map(({ key }) => `${key}\n`).join(''),
    /**
     * Lists the uploads that stay open. It waits first, because the daemon aborts abandoned uploads in the background.
     */
    uploads: async (prefix) => {
      const deadline = Date.now() + patienceMs;
      let open = await reader.listUploads(prefix);
      while (open.length > 0 && Date.now() < deadline) {
        await sleep(100);
        open = await reader.listUploads(prefix);
      }
      return open.map(({ key }) => `${key}\n`).join('');
    },
    object: (key) => reader.getObject(key),
    /** Returns an object's three headers, its tags and its user metadata as a JSON array. */
    attributes: async (key) => JSON.stringify(Object.values(await reader.attributesOf(key))),
    /** Rejects each part of an object with `status` and `code` until the client sends it with a newer signature. */
    refuse: async (key, query) => {
      const first = new Map<number | undefined, string | null>();
      observer.on({ kind: 'part', key }, ({ partNumber, target }) => {
        const signedAt = new URL(target, observer.endpoint).searchParams.get('X-Amz-Date');
        if (!first.has(partNumber)) first.set(partNumber, signedAt);
        if (first.get(partNumber) !== signedAt) return undefined;
        const code = query.get('code') ?? '';
        return { do: 'respond', status: Number(query.get('status')), body: errorBody(code, 'by a test') };
      });
    },
    /** Rejects an object's parts `times` times with `status` and `code`. */
    fail: async (key, query) => {
      let left = Number(query.get('times'));
      const body = errorBody(query.get('code') ?? '', 'by a test');
      observer.on({ kind: 'part', key }, () =>
        left-- > 0 ? { do: 'respond', status: Number(query.get('status')), body } : undefined,
      );
    },
    /** Rejects the first `parts` parts of an object together, `times` times each. */
    throttle: async (key, query) => {
      for (let round = 0; round < Number(query.get('times')); round++)
        throttleParts(observer, key, Number(query.get('parts')));
    },
    /** Holds an object's parts until `parts` are in flight. `peak` returns the most that were, and their size. */
    watch: async (key, query) => void peaks.set(key, watchParts(observer, key, Number(query.get('parts')))),
    peak: async (key) => `parts: ${peaks.get(key)!.parts}, MiB: ${peaks.get(key)!.mebibytes}`,
    /** Withholds the response to the next PUT of an object. `held` waits for that PUT, and `release` lets it go on. */
    hold: async (key) => void holds.set(key, observer.holdAfter({ kind: 'put', key })),
    held: async (key) => (await holds.get(key)!.held).key,
    release: async (key) => {
      holds.get(key)!.release();
    },
    /** Kills the daemon with SIGKILL, and responds when a new daemon is listening. */
    restart: async () => {
      await daemon.kill();
      await daemon.restart();
    },
  };

const control = createServer((request, response) => {
  const { pathname, searchParams } = new URL(request.url ?? '', 'http://lake');
  const [, name = '', key = ''] = /^\/(\w+)\/?(.*)$/.exec(decodeURIComponent(pathname)) ?? [];
  void Promise.resolve(answers[name]?.(key, searchParams)).then(
    (answer) => response.end(answer),
    (error: unknown) => response.writeHead(500).end(String(error)),
  );
}).listen(0, '127.0.0.1');
await once(control, 'listening');

const tests = spawn(command, args, {
  stdio: ['ignore', 'pipe', 'inherit'],
  env: {
    ...process.env,
    COMMITBRIDGE_ENDPOINTS: `unix://${join(dir, 'nobody.sock')}, ${address}`,
    COMMITBRIDGE_AUTH_TOKEN_FILE: join(dir, 'token'),
    COMMITBRIDGE_TLS_ENABLED: 'true',
    COMMITBRIDGE_TLS_CA_FILE: join(tls, 'ca.pem'),
    TEST_SOCKET: socket,
    TEST_LAKE: `127.0.0.1:${(control.address() as AddressInfo).port}`,
  },
});
let said = '';
tests.stdout.setEncoding('utf8').on('data', (text: string) => {
  process.stdout.write(text);
  said += text;
});
const [code] = (await once(tests, 'close')) as [number | null];
control.close();
control.closeAllConnections();
await daemon.stop();
await observer.stop();
reader.close();
await store.stop();
await rm(dir, { recursive: true });
/** Counts results in the output of `go test -v` or `cargo test`. */
const count = (pattern: RegExp): number => said.match(pattern)?.length ?? 0;
const passed = count(/^(--- PASS: |test .* \.\.\. ok$)/gm);
const failed = count(/^(--- FAIL: |test .* \.\.\. FAILED$)/gm);
process.stdout.write(`${passed} passed, ${failed} failed\n`);
process.exitCode = code ?? 1;
