import { S3Client, type S3ClientConfig } from '@aws-sdk/client-s3';
import { getSignedUrl } from '@aws-sdk/s3-request-presigner';
import { buildQueryString, type HttpRequest as AwsRequest } from '@smithy/core/protocols';
import type { Clock } from '../../ports/clock.js';
import type { PreparedRequest } from '../../ports/object-store.js';
import type { HttpRequest } from '../http/lean-transport.js';
import { RestConnection, type RestRequest } from '../rest/rest-connection.js';
import type { AwsCredentials } from '../s3/file-credentials.js';
import { toStoreError } from '../s3/s3-errors.js';
import { S3ObjectStore } from '../s3/s3-object-store.js';
import type { S3StoreOptions } from '../s3/s3-options.js';
import { S3Signer } from '../s3/s3-signer.js';
import { commandOf, type AwsCommand } from './aws-commands.js';

/** Returns an S3 adapter in which the AWS SDK builds and signs every request. */
export function awsSdkStore(options: S3StoreOptions, clock: Clock): S3ObjectStore {
  const connection = new RestConnection(new AwsSdkSigner(options, clock), options, clock);
  return new S3ObjectStore(options, clock, connection);
}

/** Headers that describe the sender or the transfer. The user of a presigned URL sets its own. */
const ofSender = /^(host|content-length|expect|(x-amz-)?user-agent|amz-sdk-.*|x-amzn-trace-id)$/;

class AwsSdkSigner extends S3Signer {
  readonly needsBodyInMemory = true;
  private readonly clients = new WeakMap<S3ClientConfig, { client: S3Client; credentials: AwsCredentials }>();

  /**
   * Stops the SDK just before its HTTP handler, so that RestConnection sees the response and decides about
   * retries.
   */
  override async sign(request: RestRequest, credentials: AwsCredentials, atMs: number): Promise<HttpRequest> {
    const client = this.clientFor(request.bucket, credentials);
    client.config.systemClockOffset = atMs - this.clock.nowMs();
    const command = commandOf(request);
    const signed = await new Promise<AwsRequest>((resolve, reject) => {
      const intercept = (args: { request: unknown }): Promise<never> => {
        resolve(args.request as AwsRequest);
        return Promise.reject(new Error('the request is sent separately'));
      };
      command.middlewareStack.add(() => intercept, { step: 'deserialize', priority: 'low' });
      client.send(command).catch(reject);
    }).catch(rethrow);
    const { protocol, hostname, port, headers } = signed;
    const query = buildQueryString(signed.query);
    const origin = `${protocol}//${hostname}${port === undefined ? '' : `:${port}`}`;
    const path = query === '' ? signed.path : `${signed.path}?${query}`;
    return { method: request.method, origin, path, headers, body: bodyOf(signed) };
  }

  /**
   * Headers are not moved into the query, because many servers read metadata and checksums only from headers.
   */
  override async presign(
    request: RestRequest,
    credentials: AwsCredentials,
    atMs: number,
    seconds: number,
  ): Promise<PreparedRequest> {
    const command = commandOf(request);
    const unhoistableHeaders = new Set<string>();
    let content: Omit<PreparedRequest, 'url'> = { headers: {} };
    beforeSigning(command, (built) => {
      const entries = Object.entries(built.headers).filter(([name]) => !ofSender.test(name.toLowerCase()));
      for (const [name] of entries) unhoistableHeaders.add(name);
      const body = bodyOf(built);
      content = { headers: Object.fromEntries(entries), ...(body !== undefined && { body }) };
    });
    const options = { expiresIn: seconds, signingDate: new Date(atMs), unhoistableHeaders };
    const client = this.clientFor(request.bucket, credentials);
    const url = await getSignedUrl(client, command, options).catch(rethrow);
    return { url, ...content };
  }

  private clientFor(bucket: string, credentials: AwsCredentials): S3Client {
    const config = this.configOf(bucket);
    const cached = this.clients.get(config);
    if (cached?.credentials === credentials) return cached.client;
    const client = new S3Client({
      ...config,
      // The SDK adds a field to the credentials that it is given.
      credentials: { ...credentials },
      maxAttempts: 1,
      responseChecksumValidation: 'WHEN_REQUIRED',
      // The transport sends the body at once.
      expectContinueHeader: false,
    });
    this.clients.set(config, { client, credentials });
    return client;
  }
}

function beforeSigning(command: AwsCommand, inspect: (request: AwsRequest) => void): void {
  command.middlewareStack.add(
    (next) => (args) => {
      inspect(args.request as AwsRequest);
      return next(args);
    },
    { step: 'build', priority: 'low' },
  );
}

function bodyOf({ body }: AwsRequest): Uint8Array | undefined {
  return typeof body === 'string' ? Buffer.from(body) : (body as Uint8Array | undefined);
}

function rethrow(error: unknown): never {
  throw toStoreError(error);
}
