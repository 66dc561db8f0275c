import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { GCS_CAPABILITIES } from '../../../src/adapters/gcs/gcs-options.js';
import { MemoryObjectStore } from '../../../src/adapters/memory/memory-object-store.js';
import { isStoreError } from '../../../src/ports/object-store.js';
import type { S3Answer, S3Call } from '../s3-double/calls.js';
import { refusal } from '../aws-rules/index.js';
import { checkMd5 } from '../s3-double/checksums.js';
import { GoogleIdentity, refused } from './google-identity.js';
import { answerJson, jsonPath } from './json-api.js';
import { inGoogleForm } from './response-forms.js';
import { answerSparsely, answerXml } from './xml-api.js';

/** A fake Google Cloud Storage server with the bucket `lake`. It serves HTTP on 127.0.0.1. */
export class GcsDouble {
  readonly identity = new GoogleIdentity();
  memory = new MemoryObjectStore({ buckets: ['lake'], capabilities: GCS_CAPABILITIES });
  nowMs = () => Date.now();
  /** The bucket's lifecycle rules, as XML. */
  lifecycle = '';
  /**
   * Whether to enforce Google's documented limit of one write per second per object. The real service allows bursts.
   */
  limitsRewrites = false;
  /** Each listing of objects starts with a page that has no entries and is not the last. */
  sparseListings = false;
  lastCall: S3Call | undefined;
  private queue: Promise<unknown> = Promise.resolve();
  private readonly server = createServer({ keepAliveTimeout: 60_000 }, (request, response) => {
    void this.reply(request)
      .catch((error: unknown) => (isStoreError(error) ? inGoogleForm(refusal(error)) : refusal(error)))
      .then(({ status = 200, headers, body = '' }) => {
        const length = status === 204 ? {} : { 'content-length': Buffer.byteLength(body) };
        const date = new Date(this.nowMs()).toUTCString();
        response
          .writeHead(status, {
            'X-GUploader-UploadID': randomUUID(),
            Server: 'UploadServer',
            Date: date,
            ...length,
            ...headers,
          })
          .end(body);
      });
  });

  static async start(): Promise<GcsDouble> {
    const double = new GcsDouble();
    await once(double.server.listen(0, '127.0.0.1'), 'listening');
    return double;
  }

  get endpoint(): string {
    return `http://127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }

  /** The options with which the GCS adapter connects to this server. */
  get options() {
    return { endpoint: this.endpoint, credentials: { kind: 'static', ...this.identity.hmac } } as const;
  }

  async stop(): Promise<void> {
    this.server.close().closeAllConnections();
    await once(this.server, 'close');
  }

  private async reply(incoming: IncomingMessage): Promise<S3Answer> {
    const { method = '', url = '' } = incoming;
    const headers = incoming.headers as Record<string, string>;
    const body = await buffer(incoming);
    const [path = '', search] = url.split('?');
    if (method === 'GET' && jsonPath.test(path))
      return answerJson(this.memory, new URL(url, this.endpoint), headers['range']);
    this.identity.authenticate({ method, url, headers }, this.nowMs());
    const [, bucket = '', ...key] = decodeURIComponent(path).split('/');
    const call = { method, bucket, key: key.join('/'), query: new URLSearchParams(search), headers, body };
    checkMd5(call);
    this.lastCall = call;
    const respond = (asked: S3Call): Promise<S3Answer> => answerXml(this.memory, asked, this.lifecycle);
    const isSparse = this.sparseListings && call.query.has('list-type');
    const act = (): Promise<S3Answer> => (isSparse ? answerSparsely(call, respond) : respond(call));
    if (call.query.has('partNumber')) return act();
    const writtenMs =
      this.limitsRewrites && method === 'PUT' ? this.memory.peek(call)?.lastModifiedMs : undefined;
    if (writtenMs !== undefined && this.nowMs() < writtenMs + 1_000) throw refused(429, 'SlowDown');
    const answered = this.queue.then(act);
    this.queue = answered.catch(() => undefined);
    return answered;
  }
}
