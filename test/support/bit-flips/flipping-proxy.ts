import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { pipeline, Transform } from 'node:stream';

type Damaged = 'requests' | 'responses';

/**
 * A TCP proxy that flips one bit in the first occurrence of each of some words in requests or in responses.
 * It knows no protocol, so it serves both HTTP and gRPC without TLS.
 *
 * A word that is split between two reads is missed, so a long payload should repeat its word.
 */
export class FlippingProxy {
  /** The words in which a bit was flipped. */
  readonly flipped: string[] = [];
  readonly #sockets = new Set<Socket>();
  readonly #server: Server;

  private constructor(
    target: URL,
    private readonly words: readonly string[],
    damages: Damaged,
  ) {
    this.#server = createServer({ allowHalfOpen: true, noDelay: true }, (client) => {
      const port = Number(target.port);
      const server = connect({ host: target.hostname, port, allowHalfOpen: true, noDelay: true });
      const flipping = new Transform({
        transform: (chunk: Buffer, _, done) => done(null, this.#flip(chunk)),
      });
      this.#sockets.add(client);
      client.once('close', () => this.#sockets.delete(client));
      // On an error, pipeline closes both sockets, which is all that the peers need to learn.
      const between = damages === 'requests' ? [flipping, server] : [server, flipping];
      pipeline([client, ...between, client], () => undefined);
    });
  }

  /** @param endpoint the server behind the proxy, such as `http://127.0.0.1:9000`. */
  static async start(
    endpoint: string,
    words: readonly string[],
    damages: Damaged = 'requests',
  ): Promise<FlippingProxy> {
    const proxy = new FlippingProxy(new URL(endpoint), words, damages);
    await once(proxy.#server.listen(0, '127.0.0.1'), 'listening');
    return proxy;
  }

  /** `host:port`. */
  get address(): string {
    return `127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  get endpoint(): string {
    return `http://${this.address}`;
  }

  stop(): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #flip(chunk: Buffer): Buffer {
    for (const word of this.words) {
      const at = this.flipped.includes(word) ? -1 : chunk.indexOf(word);
      if (at === -1) continue;
      chunk[at]! ^= 1;
      this.flipped.push(word);
    }
    return chunk;
  }
}
