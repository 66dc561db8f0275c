import { setTimeout as sleep } from 'node:timers/promises';
import { Daemon } from '../../support/daemon/daemon.js';
import { DaemonClient } from '../../support/memory-daemon/client.js';
import { RpcError } from '../../support/memory-daemon/rpc-error.js';

interface Member {
  readonly daemon: Daemon;
  readonly client: DaemonClient;
}

/** Daemon processes on one store. A killed daemon is replaced by a new one. */
export class Fleet {
  kills = 0;
  readonly #members: Promise<Member>[];
  readonly #started: Member[] = [];
  readonly #restarting = new Set<number>();

  constructor(
    private readonly keys: object,
    readonly size: number,
  ) {
    this.#members = Array.from({ length: size }, () => this.#start());
  }

  /** Sends a call without retrying, like a driver that dies together with its daemon. */
  async once<T>(index: number, send: (client: DaemonClient) => Promise<T>): Promise<T> {
    return send((await this.#members[index % this.size]!).client);
  }

  /** Sends a call and retries it on the next daemon, as the jar does. */
  async call<T>(index: number, send: (client: DaemonClient) => Promise<T>): Promise<T> {
    for (let tries = 0; ; tries++) {
      try {
        return await this.once(index + tries, send);
      } catch (error) {
        if (!isConnectionLoss(error) || tries > 100) throw error;
        await sleep(100);
      }
    }
  }

  /** Kills a daemon with SIGKILL and starts a replacement. */
  async kill(index: number): Promise<void> {
    if (this.#restarting.has(index)) return;
    this.#restarting.add(index);
    process.kill((await this.#members[index]!).daemon.pid, 'SIGKILL');
    this.kills++;
    await (this.#members[index] = this.#start());
    this.#restarting.delete(index);
  }

  async stop(): Promise<void> {
    await Promise.allSettled(this.#members);
    for (const { client } of this.#started) client.close();
    await Promise.all(this.#started.map(({ daemon }) => daemon.stop()));
  }

  async #start(): Promise<Member> {
    const daemon = await Daemon.serve(this.keys);
    const member = { daemon, client: new DaemonClient(daemon.endpoint) };
    this.#started.push(member);
    return member;
  }
}

export function isConnectionLoss(error: unknown): boolean {
  return error instanceof RpcError && ['UNAVAILABLE', 'CANCELLED', 'UNKNOWN'].includes(error.code);
}
