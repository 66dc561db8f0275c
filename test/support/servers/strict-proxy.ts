import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { finished } from 'node:stream/promises';
import { AbortMultipartUploadCommand, HeadObjectCommand, NotFound, type S3Client } from '@aws-sdk/client-s3';
import {
  authorize,
  authorizeMiss,
  awsRefusal,
  callOf,
  checkRequest,
  History,
  permissionsFor,
  Refusal,
  type AwsSettings,
  type KnownCall,
  type S3Answer,
} from '../aws-rules/index.js';
import { endToEndHeaders, handOver, readSmallBody, Upstream } from '../observer/forwarding.js';

/** Larger uploads are streamed. Smaller ones are cheaper to forward in one piece. */
const wholeBodyLimitBytes = 64 * 1024;

/**
 * Applies the rules of AWS in front of a real S3 server. Signatures and the values of checksums are left to the server.
 * The proxy cannot change a signed request, so it denies a whole batch delete if the policy denies one key.
 *
 * It runs in the test's process. A test must therefore not wait synchronously for a program that uses the server.
 */
export class StrictProxy {
  readonly #server = createServer({ requestTimeout: 0, headersTimeout: 0, keepAliveTimeout: 60_000 });
  readonly #upstream: Upstream;
  readonly #history: History;

  /** @param client sends the proxy's own requests directly to the server at `endpoint`. */
  constructor(
    readonly port: number,
    endpoint: string,
    private readonly client: S3Client,
    private readonly settings: AwsSettings,
  ) {
    this.#upstream = new Upstream(endpoint);
    this.#history = new History(settings, {
      async exists({ bucket: Bucket, key: Key }) {
        try {
          await client.send(new HeadObjectCommand({ Bucket, Key }));
          return true;
        } catch (error) {
          if (error instanceof NotFound) return false;
          throw error;
        }
      },
      abort: ({ bucket: Bucket, key: Key, uploadId: UploadId }) =>
        client.send(new AbortMultipartUploadCommand({ Bucket, Key, UploadId })),
    });
    this.#server.on('request', (request, response) => {
      this.#serve(request, response).catch(() => response.destroy());
    });
  }

  async listen(): Promise<void> {
    await once(this.#server.listen({ port: this.port, host: '127.0.0.1', backlog: 2_048 }), 'listening');
  }

  /** Drops all connections and refuses new ones, like a server that was killed. */
  close(): void {
    this.#server.close().closeAllConnections();
    this.#upstream.close();
    this.client.destroy();
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const body = await (request.method === 'POST'
      ? buffer(request)
      : readSmallBody(request, wholeBodyLimitBytes));
    const call = callOf(request, body ?? Buffer.alloc(0));
    try {
      checkRequest(call, this.settings);
      authorize(this.settings.policy, permissionsFor(call));
      const forward = (): Promise<IncomingMessage> => this.#forward(call, request, body);
      if (call.kind === 'get') {
        const answer = await forward();
        await handOver(answer, answer, response);
      } else send(await this.#history.apply(call, () => forward().then(readWhole)), response);
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      // A client that is still sending would see a reset in place of the error.
      await finished(request.resume());
      send(awsRefusal(error), response);
    }
  }

  async #forward(
    call: KnownCall,
    request: IncomingMessage,
    body: Buffer | undefined,
  ): Promise<IncomingMessage> {
    const answer = await this.#upstream.forward(request, body);
    if (answer === 'sender_gone') throw new Error('the client closed its connection');
    if (answer.statusCode === 404) authorizeMiss(this.settings.policy, call);
    return answer;
  }
}

interface RawAnswer extends S3Answer {
  /** The server's headers in their own case, because some clients look up only `ETag`. */
  readonly rawHeaders?: string[];
}

async function readWhole(answer: IncomingMessage): Promise<RawAnswer> {
  const body = Buffer.concat((await answer.toArray()) as Buffer[]);
  return { status: answer.statusCode ?? 502, rawHeaders: endToEndHeaders(answer), body };
}

function send({ status = 200, headers, rawHeaders, body }: RawAnswer, response: ServerResponse): void {
  response.writeHead(status, rawHeaders ?? { 'x-amz-request-id': 'strict-proxy', ...headers }).end(body);
}
