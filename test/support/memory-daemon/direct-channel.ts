import { PassThrough, Writable } from 'node:stream';
import { Metadata, type Client, type ServiceError } from '@grpc/grpc-js';
import { attachContext } from '../../../src/rpc/server/call-context.js';
import type { GrpcService } from '../../../src/rpc/server/server.js';

type Callback = (error: ServiceError | null, response?: unknown) => void;
type Serialize = (request: unknown) => Buffer;
type Deserialize = (bytes: Buffer) => unknown;

/**
 * Passes encoded messages straight to the daemon's handlers. It is for loops that start a daemon per store request,
 * which otherwise spend most of their time in HTTP/2. It has no interceptor, cancellation or server streams.
 */
export function directChannel(services: readonly GrpcService[]): Client {
  const methods = services.flatMap(({ definition, implementation }) =>
    Object.entries(definition).map(([name, method]) => ({
      method,
      handle: implementation[name] as (call: object, callback: Callback) => void,
    })),
  );
  const start = (path: string, deserialize: Deserialize, callback: Callback, request?: Buffer): Writable => {
    const { method, handle } = methods.find((each) => each.method.path === path)!;
    const metadata = new Metadata();
    attachContext(metadata, { principal: 'local', requestId: 'direct', over: () => undefined });
    const call = Object.assign(new PassThrough({ objectMode: true }), {
      metadata,
      cancelled: false,
      getDeadline: () => Infinity,
      request: request && (method.requestDeserialize(request) as unknown),
    });
    // As on a connection, other work can run before the request arrives, and again before the response does.
    setImmediate(handle, call, (error: ServiceError | null, response?: unknown) => {
      setImmediate(
        callback,
        error,
        error === null ? deserialize(method.responseSerialize(response)) : undefined,
      );
    });
    return new Writable({
      objectMode: true,
      write: (bytes: Buffer, _, done) => void call.write(method.requestDeserialize(bytes), done),
      final: (done) => void call.end(done),
    });
  };
  return {
    makeUnaryRequest: (
      ...[path, serialize, deserialize, request, , callback]: [
        string,
        Serialize,
        Deserialize,
        unknown,
        Metadata,
        Callback,
      ]
    ) => start(path, deserialize, callback, serialize(request)),
    makeClientStreamRequest: (
      ...[path, , deserialize, , callback]: [string, Serialize, Deserialize, Metadata, Callback]
    ) => start(path, deserialize, callback),
    close: () => undefined,
  } as unknown as Client;
}
