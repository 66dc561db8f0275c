import type { Socket } from 'node:net';
import type { CallSignal } from '../../../ports/call-signal.js';
import type { Clock } from '../../../ports/clock.js';
import { isStoreError } from '../../../ports/object-store.js';
import type { HostAddresses } from './host-addresses.js';

/** The statuses of a node or gateway that is out of order. Others, such as 501, are about the request. */
const nodeErrors: ReadonlySet<number> = new Set([500, 502, 503, 504]);
const minErrors = 3;
/**
 * A store that throttles also responds with 503, but it serves some requests in each second. So errors count
 * against a node only if they last longer than that.
 */
const firstPatienceMs = 1_200;
/** If all nodes fail, new connections do not help. The patience then doubles, which limits the handshakes. */
const maxPatienceMs = 10_000;
/** Errors that are older than this are forgotten. */
const memoryMs = 60_000;
/** A caller's deadline includes its time in the queue, so it may end a request that has just been sent. */
const minTimeoutMs = 500;

/** A connection, and what is known about the node at its other end. */
export class Link {
  /** The address of the latest attempt to connect. Behind a proxy, it is the proxy's. */
  address: string | undefined;
  /** A retired connection is closed as soon as it carries no request. */
  isRetired = false;
  hasSucceeded = false;
  /** The node did not accept the connection, or finish its handshake, in time. */
  hasTimedOut = false;
  isBusy = false;
  busySinceMs = 0;

  constructor(readonly socket: Socket) {}

  get bytes(): number {
    return this.socket.bytesRead + this.socket.bytesWritten;
  }
}

class SilentNode extends Error {
  readonly code = 'NODE_SILENT';
}

interface Errors {
  count: number;
  /** A node with a full disk still serves reads, so only a successful write clears a failed one. */
  includeWrite: boolean;
  readonly sinceMs: number;
}

/**
 * Watches the requests to the nodes of one origin, so that a retry leaves a bad node. After a timeout, or
 * after errors that persist, the node's connections are retired and the host is looked up again.
 */
export class NodeWatch {
  private readonly links = new Set<Link>();
  /** The errors of each address since its last success. */
  private readonly errors = new Map<string, Errors>();
  /** The addresses that have timed out, and whose remaining connections are being watched. */
  private readonly suspects = new Set<string>();
  /** The addresses whose last new connection has failed. */
  private readonly failedOnce = new Set<string>();
  private patience = { ms: firstPatienceMs, untilMs: -Infinity };

  constructor(
    private readonly addresses: HostAddresses,
    private readonly clock: Pick<Clock, 'after' | 'monotonicMs'>,
    private readonly requestTimeoutMs: number,
  ) {}

  /** @param tcp the socket that makes the connection. Behind a proxy, it carries `socket` in a tunnel. */
  add(socket: Socket, tcp: Socket): Link {
    const link = new Link(socket);
    this.links.add(link);
    socket.once('close', () => this.links.delete(link));
    tcp.on('connectionAttempt', (address: string) => (link.address = address));
    tcp.on('connectionAttemptFailed', (address: string) => this.addresses.failed(address));
    tcp.on('connectionAttemptTimeout', (address: string) => this.suspect(address));
    return link;
  }

  began(link: Link): void {
    link.isBusy = true;
    link.busySinceMs = this.clock.monotonicMs();
  }

  /** Reports a complete response. This may close the connection. */
  responded(link: Link, method: string | undefined, status: number): void {
    const { address } = link;
    const isWrite = method !== 'GET' && method !== 'HEAD';
    link.isBusy = false;
    if (address === undefined) return;
    if (link.isRetired) this.retire(link);
    else if (nodeErrors.has(status)) this.countError(address, isWrite);
    else {
      if (isWrite || this.errors.get(address)?.includeWrite !== true) this.errors.delete(address);
      // Only a new connection shows that the node accepts more. A node that drains still serves its old ones.
      if (!link.hasSucceeded) {
        this.addresses.served(address);
        this.failedOnce.delete(address);
      }
      link.hasSucceeded = true;
    }
  }

  /** Reports a request that has ended without a complete response. */
  failed(link: Link, signal?: CallSignal): void {
    const { address } = link;
    link.isBusy = false;
    if (address === undefined || link.isRetired) return;
    if (signal?.aborted !== true) {
      if (link.hasTimedOut) this.suspect(address);
      else if (!link.hasSucceeded) this.countFailedConnection(address);
      this.countError(address);
      return;
    }
    const waitedMs = this.clock.monotonicMs() - link.busySinceMs;
    if (!isStoreError(signal.reason, 'timeout') || waitedMs < minTimeoutMs) return;
    // A new connection may time out because this machine has too many handshakes. Closing the connections
    // that work would add more.
    this.suspect(address);
    if (link.hasSucceeded) this.leave(address);
    else this.addresses.expire();
  }

  /** A healthy node also resets a connection now and then. */
  private countFailedConnection(address: string): void {
    if (this.failedOnce.delete(address)) this.addresses.failed(address);
    else this.failedOnce.add(address);
  }

  private countError(address: string, isWrite = false): void {
    const nowMs = this.clock.monotonicMs();
    for (const [each, { sinceMs }] of this.errors) if (nowMs - sinceMs > memoryMs) this.errors.delete(each);
    const errors = this.errors.get(address) ?? { count: 0, includeWrite: false, sinceMs: nowMs };
    errors.includeWrite ||= isWrite;
    this.errors.set(address, errors);
    const patienceMs = nowMs < this.patience.untilMs ? this.patience.ms : firstPatienceMs;
    if (++errors.count < minErrors || nowMs - errors.sinceMs < patienceMs) return;
    this.patience = { ms: Math.min(2 * patienceMs, maxPatienceMs), untilMs: nowMs + memoryMs };
    this.leave(address);
  }

  /** The connections stay if the lookup fails, because nothing could replace them. */
  private leave(address: string): void {
    this.errors.delete(address);
    this.addresses.failed(address);
    const links = this.linksTo(address);
    this.addresses.renew(() => {
      for (const link of links) this.retire(link);
    });
  }

  private retire(link: Link): void {
    link.isRetired = true;
    if (!link.isBusy) link.socket.destroy();
  }

  /** Only silence casts doubt on a silent request. A node that resets or sends errors is still running. */
  private suspect(address: string): void {
    this.addresses.failed(address);
    if (!this.suspects.has(address)) this.endSilentRequests(address);
  }

  /**
   * A Complete may wait for minutes, while half of its job is visible. So the requests to a node that has
   * timed out get only the ordinary timeout, provided that another node has taken over.
   */
  private endSilentRequests(address: string): void {
    const before = this.linksTo(address).map((link) => ({ link, bytes: link.bytes }));
    if (before.length === 0) return;
    const check = (): void => {
      this.suspects.delete(address);
      if (!this.addresses.hasFailed(address)) return;
      for (const { link, bytes } of this.addresses.isServed ? before : []) {
        if (link.address !== address || link.bytes !== bytes) continue;
        link.isRetired = true;
        link.socket.destroy(link.isBusy ? new SilentNode() : undefined);
      }
      this.endSilentRequests(address);
    };
    this.suspects.add(address);
    this.clock.after(this.requestTimeoutMs, check, 'unref');
  }

  private linksTo(address: string): Link[] {
    return [...this.links].filter((link) => link.address === address);
  }
}
