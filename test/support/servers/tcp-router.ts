import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { Transform } from 'node:stream';

export interface TcpRouter {
  readonly address: string;
  stop(): Promise<void>;
}

/**
 * Imitates a Kubernetes Service. It chooses a backend for each new connection, and never moves an open one.
 * @param bytesPerSecond a rate that all connections share on the way to their backends
 */
export async function startTcpRouter(choose: () => string, bytesPerSecond?: number): Promise<TcpRouter> {
  const slowed = bytesPerSecond === undefined ? undefined : sharedLink(bytesPerSecond);
  const sockets = new Set<Socket>();
  const server = createServer({ noDelay: true }, (client) => {
    const { hostname: host, port } = new URL(`http://${choose()}`);
    const backend = connect({ host, port: Number(port), noDelay: true });
    for (const [from, to] of [
      [client, backend],
      [backend, client],
    ] as const) {
      sockets.add(from);
      (slowed !== undefined && from === client ? from.pipe(slowed()) : from).pipe(to);
      from.on('error', () => to.destroy());
      from.on('close', () => sockets.delete(from));
    }
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    address: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    async stop() {
      for (const socket of sockets) socket.destroy();
      await once(server.close(), 'close');
    },
  };
}

/** Returns a factory of streams, whose chunks cross one link in turn. */
function sharedLink(bytesPerSecond: number): () => Transform {
  let freeAt = 0;
  return () =>
    new Transform({
      transform(chunk: Buffer, _encoding, done) {
        freeAt = Math.max(freeAt, performance.now()) + (1_000 * chunk.length) / bytesPerSecond;
        setTimeout(() => done(null, chunk), freeAt - performance.now());
      },
    });
}
