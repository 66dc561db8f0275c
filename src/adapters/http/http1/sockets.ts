import { connect as connectTcp, isIP, type LookupFunction, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { Authorities } from './authorities.js';
import { contextOfBundles } from './ca-bundles.js';
import { ProxyTunnel, type Proxy } from './proxy-tunnel.js';

export interface SocketOptions {
  /** Replaces the DNS lookup. Tests use it to resolve host names to their servers on loopback. */
  readonly lookup?: LookupFunction | undefined;
  /** A PEM file of certificate authorities to trust in addition to the public ones. */
  readonly caFile?: string | undefined;
  /** The PEM files that the environment names. They are ignored if `caFile` is set. */
  readonly caBundles?: readonly string[] | undefined;
  readonly proxy?: Proxy | undefined;
}

/** Opens sockets to one origin. */
export class Sockets {
  readonly isTls: boolean;
  private readonly target: URL;
  private readonly authorities: Authorities | undefined;
  private session: Buffer | undefined;

  constructor(
    origin: string,
    private readonly options: SocketOptions,
  ) {
    this.target = new URL(origin);
    this.isTls = this.target.protocol === 'https:';
    this.authorities = options.caFile === undefined ? undefined : new Authorities(options.caFile);
  }

  /**
   * Opens a socket. It emits `secureConnect` (or `connect` without TLS) when it is ready, and buffers writes until
   * then.
   */
  open(): Socket {
    const { proxy } = this.options;
    // Plain HTTP needs no tunnel, because the proxy reads and forwards each request.
    if (!this.isTls) return this.connect(proxy === undefined ? this.target : new URL(proxy.origin));
    const { host, port } = addressOf(this.target);
    const secureContext = this.authorities?.context() ?? contextOfBundles(this.options.caBundles ?? []);
    const socket = connectTls({
      ...(proxy === undefined ? { host, port, ...this.lookup() } : { socket: this.tunnel(proxy) }),
      ALPNProtocols: ['http/1.1'],
      servername: isIP(host) === 0 ? host : '',
      // If the host is an IP address, there is no server name, and Node checks the certificate against `host`.
      host,
      ...(this.session === undefined ? {} : { session: this.session }),
      ...(secureContext === undefined ? {} : { secureContext }),
    });
    let isSecure = false;
    socket.once('secureConnect', () => (isSecure = true));
    socket.on('session', (session) => (this.session = session));
    // If the handshake failed, forget the cached TLS session, because the server may have rejected that session.
    socket.once('close', () => {
      if (!isSecure) this.session = undefined;
    });
    return socket;
  }

  private tunnel({ origin, authorization }: Proxy): ProxyTunnel {
    const { hostname } = this.target;
    const { port } = addressOf(this.target);
    return new ProxyTunnel(this.connect(new URL(origin)), `${hostname}:${port}`, authorization);
  }

  private connect(to: URL): Socket {
    return connectTcp({ ...addressOf(to), ...this.lookup() });
  }

  private lookup(): { lookup?: LookupFunction } {
    const { lookup } = this.options;
    return lookup === undefined ? {} : { lookup };
  }
}

function addressOf({ protocol, hostname, port }: URL): { readonly host: string; readonly port: number } {
  const usual = protocol === 'https:' ? 443 : 80;
  return { host: hostname.replace(/^\[|\]$/g, ''), port: port === '' ? usual : Number(port) };
}
