import { readFileSync } from 'node:fs';
import { Readable, type Writable } from 'node:stream';
import { Client, credentials, Metadata, type ServiceError } from '@grpc/grpc-js';
import type { MethodDefinition } from '@grpc/proto-loader';
import { readCertificates, readPrivateKey } from '../../adapters/system/pem-files.js';
import type { Wording } from '../../core/text/message.js';
import type { Daemon } from '../api.js';
import { failure, messageOf } from '../errors.js';
import { withDaemon } from '../wording.js';
import { callFailure } from './call-failure.js';
import { addressesOf } from './daemon-options.js';
import { WatchedClient } from './watched-client.js';

type Method<Request, Response> = Pick<
  MethodDefinition<Request, never, never, Response>,
  'path' | 'requestSerialize' | 'responseDeserialize'
>;

const defaultTimeoutMs = 60_000;
/**
 * For calls that take as long as their work does. The daemon ends work that stalls, and a watchdog detects a
 * frozen daemon.
 */
export const longTimeoutMs = 3_600_000;

const channelOptions = {
  // The library retries by itself, because it knows the error reasons and the other addresses.
  'grpc.enable_retries': 0,
  // The response of CommitJob lists the published paths.
  'grpc.max_receive_message_length': 32 * 1024 * 1024,
  'grpc.initial_reconnect_backoff_ms': 100,
  'grpc.max_reconnect_backoff_ms': 2_000,
  'grpc.enable_http_proxy': 0,
  // Otherwise a new client could get the connection that a frozen daemon has left open.
  'grpc.use_local_subchannel_pool': 1,
  'grpc-node.max_session_memory': 128,
};

/** The gRPC channels to a group of daemons. After a daemon fails, the next call goes to the next address. */
export class Channels {
  readonly #addresses: readonly string[];
  readonly #clients = new Map<string, WatchedClient>();
  #turn = 0;

  constructor(
    private readonly daemon: Daemon,
    private readonly wording: Wording = withDaemon,
  ) {
    this.#addresses = addressesOf(daemon);
  }

  /** Makes one try of a call. A unary method takes one message. */
  call<Request, Response>(
    method: Method<Request, Response>,
    messages: Iterable<NoInfer<Request>>,
    timeoutMs = defaultTimeoutMs,
    signal?: AbortSignal,
  ): Promise<Response> {
    return this.#try(
      method.path,
      signal,
      (client, metadata) =>
        new Promise<Response>((resolve, reject) => {
          // On the wire, a unary call is a stream of one message.
          const stream: Writable & { cancel(): void } = client.grpc.makeClientStreamRequest(
            method.path,
            method.requestSerialize,
            method.responseDeserialize,
            metadata,
            { deadline: Date.now() + timeoutMs },
            (error, response) => (error === null ? resolve(response as Response) : reject(error)),
          );
          client.watch(stream);
          const cancel = (): void => stream.cancel();
          signal?.addEventListener('abort', cancel);
          stream.once('status', () => signal?.removeEventListener('abort', cancel));
          Readable.from(messages, { highWaterMark: 1 }).pipe(stream);
        }),
    );
  }

  /** Makes one try of a call with a streamed response, and returns all its messages. */
  readAll<Request, Response>(
    method: Method<Request, Response>,
    request: NoInfer<Request>,
    onMessage: (message: Response) => void,
  ): Promise<void> {
    const { path, requestSerialize, responseDeserialize } = method;
    const options = { deadline: Date.now() + longTimeoutMs };
    return this.#try(path, undefined, async (client, metadata) => {
      const stream = client.grpc.makeServerStreamRequest(
        path,
        requestSerialize,
        responseDeserialize,
        request,
        metadata,
        options,
      );
      client.watch(stream);
      for await (const message of stream) onMessage(message as Response);
    });
  }

  async #try<T>(
    path: string,
    signal: AbortSignal | undefined,
    send: (client: WatchedClient, metadata: Metadata) => Promise<T>,
  ): Promise<T> {
    const turn = this.#turn;
    const address = this.#addresses[turn % this.#addresses.length] ?? '';
    const [client, metadata] = [this.#clientOf(address), this.#identity()];
    const startMs = performance.now();
    try {
      return await send(client, metadata);
    } catch (thrown) {
      signal?.throwIfAborted();
      const tried = { call: path.split('/').at(-1) ?? '', address, durationMs: performance.now() - startMs };
      const error = callFailure(client.explain(thrown as ServiceError), tried, this.wording);
      // Concurrent calls that fail on one daemon must move on by only one address.
      if (['DAEMON_UNREACHABLE', 'DRAINING', 'USER_LOOKUP_FAILED'].includes(error.reason))
        this.#turn = Math.max(this.#turn, turn + 1);
      throw error;
    }
  }

  close(): void {
    for (const client of this.#clients.values()) client.close();
  }

  #clientOf(address: string): WatchedClient {
    const { tls = false, caFile, keyFile, certFile } = this.daemon;
    let client = this.#clients.get(address);
    if (client === undefined || client.isFrozen) {
      const security =
        tls && !address.startsWith('unix:')
          ? credentials.createSsl(
              read(caFile, readCertificates),
              read(keyFile, readPrivateKey),
              read(certFile, readCertificates),
            )
          : credentials.createInsecure();
      client = new WatchedClient(new Client(address, security, channelOptions));
      this.#clients.set(address, client);
    }
    return client;
  }

  #identity(): Metadata {
    const metadata = new Metadata();
    const file = read(this.daemon.tokenFile);
    if (file === null) return metadata;
    const token = new TextDecoder().decode(file).trim();
    // gRPC's own error would quote the token.
    if (!/^[\x21-\x7e]+$/.test(token))
      throw failure(
        'INVALID_FIELD',
        `${this.daemon.tokenFile ?? ''} must hold one bearer token and nothing else, saved as UTF-8`,
      );
    metadata.set('authorization', `Bearer ${token}`);
    return metadata;
  }
}

function read(
  path: string | undefined,
  reader: (path: string) => Buffer | string = readFileSync,
): Buffer | null {
  try {
    return path === undefined ? null : Buffer.from(reader(path));
  } catch (error) {
    throw failure(
      'INVALID_FIELD',
      `cannot read a file for the connection to the daemon: ${messageOf(error)}`,
      error,
    );
  }
}
