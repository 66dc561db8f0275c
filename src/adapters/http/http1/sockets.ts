import { connect as connectTcp, isIP, type LookupFunction, type TcpNetConnectOpts } from 'node:net';
import { connect as connectTls, createSecureContext, type SecureContext, type TLSSocket } from 'node:tls';
import type { Clock } from '../../../ports/clock.js';
import { contextOfBundles, contextOfCaFile } from './authorities.js';
import { HostAddresses } from './host-addresses.js';
import { NodeWatch, type Link } from './node-watch.js';
import { ProxyTunnel, type Proxy } from './proxy-tunnel.js';

export const defaultConnectTimeoutMs = 10_000;
const defaultRequestTimeoutMs = 30_000;
/**
 * How long an address gets to accept a connection before the next one is tried. Node's default of 250 ms is
 * less than the round trip to a distant store. This also allows for a lost SYN, which is resent after 1 s.
 */
const maxAttemptMs = 1_250;

export interface SocketOptions {
  /** Replaces the DNS lookup. Tests use it to resolve host names to their servers on loopback. */
  readonly lookup?: LookupFunction | undefined;
  /** A PEM file of certificate authorities to trust in addition to the public ones. */
  readonly caFile?: string | undefined;
  /** The PEM files that the environment names. They are ignored if `caFile` is set. */
  readonly caBundles?: readonly string[] | undefined;
  readonly proxy?: Proxy | undefined;
  /** The timeout for opening a connection, including the TLS handshake. */
  readonly connectTimeoutMs?: number | undefined;
  /** How long a request may stay silent on a node that has timed out. TimeoutStore sets other deadlines. */
  readonly requestTimeoutMs?: number | undefined;
}

/** Opens sockets to one origin. */
export class Sockets {
  readonly isTls: boolean;
  /** The owner of a socket reports each of its requests here. */
  readonly watch: NodeWatch;
  private readonly target: URL;
  /** The addresses of the proxy if there is one, because the proxy then looks up the origin. */
  private readonly addresses: HostAddresses;
  private defaultContext: SecureContext | undefined;
  private session: Buffer | undefined;

  constructor(
    origin: string,
    private readonly options: SocketOptions,
    clock: Pick<Clock, 'after' | 'monotonicMs'>,
  ) {
    this.addresses = new HostAddresses(clock, options.lookup);
    this.watch = new NodeWatch(this.addresses, clock, options.requestTimeoutMs ?? defaultRequestTimeoutMs);
    this.target = new URL(origin);
    this.isTls = this.target.protocol === 'https:';
  }

  /**
   * Opens a socket. It emits `secureConnect` (or `connect` without TLS) when it is ready, and buffers writes
   * until then.
   */
  open(): Link {
    const { proxy } = this.options;
    // Read the certificates first, so that a failure leaves no socket open.
    const secureContext = this.isTls ? this.secureContext() : undefined;
    if (proxy === undefined) {
      const route = this.routeTo(this.target);
      const socket = secureContext === undefined ? connectTcp(route) : this.secure(route, secureContext);
      return this.watch.add(socket, socket);
    }
    const tcp = connectTcp(this.routeTo(new URL(proxy.origin)));
    // Plain HTTP needs no tunnel, because the proxy reads and forwards each request.
    if (secureContext === undefined) return this.watch.add(tcp, tcp);
    const target = `${this.target.hostname}:${addressOf(this.target).port}`;
    const socket = new ProxyTunnel(tcp, target, proxy.authorization);
    return this.watch.add(this.secure({ socket }, secureContext), tcp);
  }

  private routeTo(url: URL): TcpNetConnectOpts {
    const { connectTimeoutMs = defaultConnectTimeoutMs } = this.options;
    const autoSelectFamilyAttemptTimeout = Math.min(maxAttemptMs, Math.ceil(connectTimeoutMs / 2));
    return { ...addressOf(url), lookup: this.addresses.lookup, autoSelectFamilyAttemptTimeout };
  }

  private secure(
    route: TcpNetConnectOpts | { socket: ProxyTunnel },
    secureContext: SecureContext,
  ): TLSSocket {
    const { host } = addressOf(this.target);
    const socket = connectTls({
      ...route,
      ALPNProtocols: ['http/1.1'],
      servername: isIP(host) === 0 ? host : '',
      // If the host is an IP address, there is no server name, and Node checks the certificate against
      // `host`.
      host,
      ...(this.session === undefined ? {} : { session: this.session }),
      secureContext,
    });
    let isSecure = false;
    socket.once('secureConnect', () => (isSecure = true));
    socket.on('session', (session) => (this.session = session));
    // If the handshake failed, forget the cached TLS session, because the server may have rejected that
    // session.
    socket.once('close', () => {
      if (!isSecure) this.session = undefined;
    });
    return socket;
  }

  private secureContext(): SecureContext {
    const { caFile, caBundles = [] } = this.options;
    const own = caFile === undefined ? contextOfBundles(caBundles) : contextOfCaFile(caFile);
    // Without a context, Node would create one for each connection.
    return own ?? (this.defaultContext ??= createSecureContext());
  }
}

function addressOf({ protocol, hostname, port }: URL): { readonly host: string; readonly port: number } {
  const usual = protocol === 'https:' ? 443 : 80;
  return { host: hostname.replace(/^\[|\]$/g, ''), port: port === '' ? usual : Number(port) };
}
