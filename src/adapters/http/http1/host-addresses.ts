import dns, { type LookupAddress, type LookupOptions } from 'node:dns';
import type { LookupFunction } from 'node:net';
import type { Clock } from '../../../ports/clock.js';

/**
 * A connection starts a new lookup if the last one began this long ago, even if that one is still in flight.
 */
const refreshMs = 1_000;
/** The system's resolver does not report a record's TTL. A short limit follows a store that moves. */
const maxAgeMs = 5_000;
/** How long a failed address is tried last. Finding the next bad one can take as long as any timeout. */
const avoidMs = 3_600_000;

type Found = readonly LookupAddress[];
type Waiter = (error: NodeJS.ErrnoException | null, found: Found) => void;

/**
 * Shares the lookups of one host among its connections. Node would look the host up for each connection, and
 * only two at a time. The system's resolver still does the work, so /etc/hosts and search domains apply.
 */
export class HostAddresses {
  private known: { readonly found: Found; readonly atMs: number } | undefined;
  private startedMs = -Infinity;
  private inFlight = 0;
  private readonly waiters: Waiter[] = [];
  /** When each address failed. A Map iterates in insertion order, so the oldest failure comes first. */
  private readonly failedMs = new Map<string, number>();
  /** The address that last served a new connection, unless it has failed since. */
  private current: string | undefined;
  private lastAsked: readonly [host: string, options: LookupOptions] | undefined;

  constructor(
    private readonly clock: Pick<Clock, 'monotonicMs'>,
    // The property is read at each call, because a program that embeds the engine may replace it.
    private readonly resolve: LookupFunction = (...args) => dns.lookup(...args),
  ) {}

  /** The `lookup` option of a socket. */
  readonly lookup: LookupFunction = (host, options, callback) => {
    const answer: Waiter = (error, found) => {
      const ordered = this.inOrder(found);
      if (options.all === true) callback(error, ordered);
      else callback(error, ordered[0]?.address ?? '', ordered[0]?.family);
    };
    this.lastAsked = [host, options];
    const { known } = this;
    const nowMs = this.clock.monotonicMs();
    const isUsable = known !== undefined && nowMs - known.atMs < maxAgeMs;
    // Answer later, as Node's lookup does. A TLS socket is not set up until `connect` has returned.
    if (isUsable) process.nextTick(answer, null, known.found);
    else this.waiters.push(answer);
    if (nowMs - this.startedMs >= refreshMs || (!isUsable && this.inFlight === 0)) this.start(host, options);
  };

  /** Reports that an address has failed. If no other one is left, the host may have moved. */
  failed(address: string): void {
    this.failedMs.delete(address);
    this.failedMs.set(address, this.clock.monotonicMs());
    if (this.current === address) this.current = undefined;
    if (this.known?.found.every((each) => this.failedMs.has(each.address)) === true) this.expire();
  }

  /** Reports that an address has responded on a new connection. */
  served(address: string): void {
    this.failedMs.delete(address);
    this.current = address;
  }

  hasFailed(address: string): boolean {
    return this.failedMs.has(address);
  }

  /** Whether some address has served a new connection, and has not failed since. */
  get isServed(): boolean {
    return this.current !== undefined;
  }

  /** Makes the next connection wait for a new lookup. */
  expire(): void {
    this.known = undefined;
  }

  /** Looks the host up again, and calls back unless that fails. A host that is an address needs no lookup. */
  renew(onFound: () => void): void {
    this.expire();
    if (this.lastAsked === undefined) onFound();
    else this.lookup(...this.lastAsked, (error) => error === null && onFound());
  }

  private start(host: string, options: LookupOptions): void {
    const startedMs = this.clock.monotonicMs();
    const end = (error: NodeJS.ErrnoException | null, result: string | Found, family = 0): void => {
      this.inFlight--;
      // A slow lookup must not replace the result of a later one, or fail the connections that wait for it.
      const isLatest = startedMs === this.startedMs;
      if (!isLatest && (error === null ? this.waiters.length === 0 : this.inFlight > 0)) return;
      const found = error !== null ? [] : typeof result === 'string' ? [{ address: result, family }] : result;
      if (error === null) this.known = { found, atMs: this.clock.monotonicMs() };
      for (const waiter of this.waiters.splice(0)) waiter(error, found);
    };
    this.startedMs = startedMs;
    this.inFlight++;
    this.resolve(host, { ...options, all: true }, end);
  }

  /**
   * Node tries the addresses in this order. Connections stay with a node that works, because a commit that
   * was spread over all nodes would stall if any of them hung.
   */
  private inOrder(found: Found): LookupAddress[] {
    for (const [address, atMs] of this.failedMs)
      if (this.clock.monotonicMs() - atMs >= avoidMs) this.failedMs.delete(address);
    const failed = [...this.failedMs.keys()];
    // The index of an address that has not failed is -1.
    const rank = ({ address }: LookupAddress): number =>
      address === this.current ? -2 : failed.indexOf(address);
    return found.toSorted((a, b) => rank(a) - rank(b));
  }
}
