import { createHash, hash } from 'node:crypto';
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { isLazy, piecesOf, type PartBody } from '../../ports/part-body.js';

type Algorithm = 'md5' | 'sha256';

/** A smaller body is hashed in about the time that a busy main thread needs to notice a thread's reply. */
const leastBytes = 1024 * 1024;
const windowBytes = 4 * 1024 * 1024;
/** Two threads compute MD5 faster than the main thread can send, and each takes memory. */
const maxThreads = 2;
const idleMs = 10_000;

/** The program is a string, because a bundle or a single executable has no file that a thread could load. */
const program = `
const { createHash } = require('node:crypto');
const { parentPort, workerData: window } = require('node:worker_threads');
let state;
parentPort.on('message', ({ algorithm, bytes, isFirst }) => {
  if (isFirst) state = createHash(algorithm);
  parentPort.postMessage(state.update(window.subarray(0, bytes)).copy().digest());
});`;

const idle: HashThread[] = [];
const waiting: (() => void)[] = [];
/** The calls that use a thread or wait for one. */
let calls = 0;

/** Hashes a part without blocking the main thread. Node's own asynchronous hashing has no MD5. */
export async function hashPart(algorithm: Algorithm, body: PartBody): Promise<Buffer> {
  if (body.byteLength < leastBytes) return hashHere(algorithm, body);
  if (calls++ >= maxThreads) await new Promise<void>((proceed) => waiting.push(proceed));
  try {
    return await hashInThread(algorithm, body);
  } catch {
    // Node's permission model or a limit on processes can forbid threads. That must cost only time. If the
    // body could not be read, this reports that error.
    return await hashHere(algorithm, body);
  } finally {
    calls--;
    waiting.shift()?.();
  }
}

async function hashInThread(algorithm: Algorithm, body: PartBody): Promise<Buffer> {
  const thread = idle.pop() ?? new HashThread();
  const digest = await thread.hash(algorithm, body).catch((error: unknown) => {
    thread.stop();
    throw error;
  });
  idle.push(thread);
  thread.stopIfUnused(() => idle.splice(idle.indexOf(thread), 1));
  return digest;
}

async function hashHere(algorithm: Algorithm, body: PartBody): Promise<Buffer> {
  if (!isLazy(body)) return hash(algorithm, body, 'buffer');
  const state = createHash(algorithm);
  for await (const piece of piecesOf(body, leastBytes)) state.update(piece);
  return state.digest();
}

/**
 * A body is copied through one shared window. If the bodies themselves were shared, each would stay allocated
 * until the thread collects garbage, which it rarely does.
 */
class HashThread {
  readonly #window = new Uint8Array(new SharedArrayBuffer(windowBytes));
  readonly #worker = new Worker(program, {
    eval: true,
    workerData: this.#window,
    // The thread must not inherit the program's options, such as preloaded modules.
    execArgv: [],
    env: {},
    // V8 would reserve 512 MiB of addresses for code, and abort the process if `ulimit -v` forbids that.
    resourceLimits: { codeRangeSizeMb: 8 },
  });
  #idleTimer: NodeJS.Timeout | undefined;

  async hash(algorithm: Algorithm, body: PartBody): Promise<Buffer> {
    clearTimeout(this.#idleTimer);
    this.#worker.ref();
    for (let start = 0; ; start += windowBytes) {
      const piece = this.#window.subarray(0, body.byteLength - start);
      if (isLazy(body)) await body.read(piece, start);
      else piece.set(body.subarray(start, start + windowBytes));
      this.#worker.postMessage({ algorithm, bytes: piece.length, isFirst: start === 0 });
      const [digestSoFar] = (await once(this.#worker, 'message')) as [Uint8Array];
      if (start + piece.length === body.byteLength) return Buffer.from(digestSoFar);
    }
  }

  /** An idle thread does not keep the process alive, and gives its memory back after a while. */
  stopIfUnused(onStop: () => void): void {
    this.#worker.unref();
    this.#idleTimer = setTimeout(() => {
      onStop();
      this.stop();
    }, idleMs).unref();
  }

  stop(): void {
    void this.#worker.terminate();
  }
}
