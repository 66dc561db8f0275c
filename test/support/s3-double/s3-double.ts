import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { MemoryObjectStore } from '../../../src/adapters/memory/memory-object-store.js';
import {
  authorize,
  authorizeMiss,
  awsRefusal,
  callOf,
  checkRequest,
  History,
  isOn,
  isVersioned,
  ownBehaviour,
  permissionsFor,
  signatureField,
  textOf,
  type AwsSettings,
  type KnownCall,
  type S3Answer,
} from '../aws-rules/index.js';
import type { S3Access } from '../servers/index.js';
import { AwsObjects } from './aws-objects.js';
import { answer } from './calls.js';
import { checkChecksum, checkMd5 } from './checksums.js';
import { oddities, type Oddity } from './oddities.js';
import { quirks, type Quirk, type Respond } from './quirks.js';
import { verifySignature, type KnownKey } from './signature.js';

export interface S3DoubleOptions extends AwsSettings {
  readonly buckets: readonly string[];
  readonly oddities?: readonly Oddity[];
  readonly quirks?: readonly Quirk[];
  /** Awaited before a request has its effect. It may hold the request, or throw a `Refusal`. */
  before?: ((call: KnownCall) => unknown) | undefined;
  /** Like `before`, but awaited between the effect and the response. */
  after?: ((call: KnownCall) => unknown) | undefined;
}

export interface LoggedCall extends Omit<KnownCall, 'body'> {
  readonly isPresigned: boolean;
  readonly signedHeaders: readonly string[];
  readonly status: number;
  /** The error code. For a batch delete, it is that of the first entry that failed. */
  readonly code: string | undefined;
}

/**
 * A fake S3 server on 127.0.0.1, backed by the in-memory store. It is as strict as AWS, and it can imitate the
 * differences of other stores.
 */
export class S3Double implements S3Access {
  readonly region = 'us-east-1';
  readonly accessKey = 'commitbridge-test';
  readonly secretKey = randomBytes(15).toString('hex');
  readonly endpoint: string;
  readonly memory: MemoryObjectStore;
  readonly objects: AwsObjects;
  /** The credentials that the server accepts, by access key. */
  readonly keys = new Map<string, KnownKey>([[this.accessKey, { secretKey: this.secretKey }]]);
  /** The requests that were answered, in that order. */
  readonly log: LoggedCall[] = [];
  private readonly lifecycles = new Map<string, Buffer>();
  private respond: Respond;
  private heeds: readonly ((call: KnownCall) => KnownCall)[] = [];

  private constructor(
    private readonly server: Server,
    /** A test may change the options that are not read-only while the server runs. */
    readonly options: S3DoubleOptions,
  ) {
    this.endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const own = options.oddities ?? [];
    this.become(own);
    const equalParts = own.includes('equal-parts');
    const startOrder = isVersioned(options) ? 'versioned' : 'unversioned';
    this.memory = new MemoryObjectStore({
      buckets: options.buckets,
      capabilities: { equalParts },
      datesUploadsBy: 'initiate',
      // The history does not see what a test writes directly to the memory store.
      startOrder: isOn(options, 'start-order') ? startOrder : undefined,
    });
    this.objects = new AwsObjects(this.memory, options);
    const history = new History(options, {
      exists: (object) => Promise.resolve(this.memory.peek(object) !== undefined),
      abort: (upload) => this.memory.abort(upload),
    });
    this.respond = (call) =>
      history.apply(call, () => this.perform(call).catch(awsRefusal)).catch(awsRefusal);
    this.adopt(options.quirks ?? []);
    server.on('request', (request, response) => void this.serve(request, response));
  }

  static async start(options: S3DoubleOptions): Promise<S3Double> {
    const server = createServer({ keepAliveTimeout: 60_000 });
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    return new S3Double(server, { ...options });
  }

  /** Replaces the oddities, as a policy or key change does while jobs run. `equal-parts` can be set only at startup. */
  become(names: readonly Oddity[]): void {
    this.heeds = names.map((name) => oddities[name](this.options.buckets));
  }

  /** Adds quirks, as a server upgrade could while a daemon is running. */
  adopt(names: readonly Quirk[]): void {
    if (names.length > 0) this.options.off = [...(this.options.off ?? []), ...ownBehaviour.off];
    for (const name of names) this.respond = quirks[name](this.respond);
  }

  setLifecycle(bucket: string, xml: string): void {
    this.lifecycles.set(bucket, Buffer.from(xml));
  }

  async stop(): Promise<void> {
    this.server.close();
    this.server.closeAllConnections();
    await once(this.server, 'close');
  }

  private async serve(incoming: IncomingMessage, response: ServerResponse): Promise<void> {
    const sent = await buffer(incoming).catch(() => undefined);
    if (sent === undefined) return;
    const call = callOf(incoming, sent);
    const reply = await this.reply(call, pathOf(incoming)).catch(awsRefusal);
    this.log.push(logged(call, reply));
    const { status = 200, headers: given = {}, body = '' } = reply;
    response.writeHead(status, {
      'x-amz-request-id': randomBytes(8).toString('hex').toUpperCase(),
      ...(status === 204 ? {} : { 'content-length': Buffer.byteLength(body) }),
      ...given,
    });
    response.end(incoming.method === 'HEAD' || status === 204 ? undefined : body);
  }

  private async reply(call: KnownCall, path: string): Promise<S3Answer> {
    const { options } = this;
    verifySignature(call, path, this.keys);
    checkRequest(call, options);
    await options.before?.(call);
    // The entries of a batch are authorized one by one.
    if (call.kind !== 'delete_many') authorize(options.policy, permissionsFor(call));
    checkMd5(call);
    const checksum = isOn(options, 'verified-crc') && call.kind !== 'complete' ? checkChecksum(call) : {};
    const reply = await this.respond(this.heeds.reduce((heeded, heed) => heed(heeded), call));
    if (reply.status === 404) authorizeMiss(options.policy, call);
    await options.after?.(call);
    return { ...reply, headers: { ...checksum, ...reply.headers } };
  }

  private async perform(call: KnownCall): Promise<S3Answer> {
    const { kind, query } = call;
    const versioned = isVersioned(this.options);
    if (query.has('lifecycle')) {
      const body = this.lifecycles.get(call.bucket);
      if (call.method === 'PUT') this.lifecycles.set(call.bucket, call.body);
      else if (body !== undefined) return { body };
    }
    // A PUT takes a moment, so that simultaneous conditional PUTs can conflict.
    if (kind === 'put') await nextTurn();
    const reply = await answer(this.memory, call, this.objects);
    const hasVersion = versioned && ['put', 'complete', 'get', 'head', 'delete'].includes(kind);
    const headers = {
      ...reply.headers,
      ...(hasVersion && { 'x-amz-version-id': randomBytes(24).toString('base64url') }),
    };
    const isRewritten = typeof reply.body === 'string' && isOn(this.options, 'response-forms');
    return { ...reply, headers, ...(isRewritten && { body: inAwsForm(call, textOf(reply)) }) };
  }
}

/** A client that uses the server as its proxy sends the whole URL. */
function pathOf({ url = '' }: IncomingMessage): string {
  return url.replace(/^http:\/\/[^/]*|\?.*/g, '');
}

function inAwsForm({ kind, query }: KnownCall, xml: string): string {
  // A blank line after the declaration, and plain quotes: understudy R12, step 7.
  if (kind === 'complete') return xml.replace('\n', '\n\n').replaceAll('&quot;', '"');
  // Listings have whole seconds, and encode a space as a plus sign.
  const dated = xml.replace(/\.\d{3}(?=Z<\/(LastModified|Initiated)>)/g, '.000');
  if (!query.has('encoding-type')) return dated;
  return dated.replace(/<(Key|Prefix|NextKeyMarker)>[^<]*/g, (name) =>
    name.replaceAll('%2F', '/').replaceAll('%20', '+'),
  );
}

function logged(call: KnownCall, reply: S3Answer): LoggedCall {
  const { body: _body, ...head } = call;
  return {
    ...head,
    isPresigned: call.query.has('X-Amz-Signature'),
    signedHeaders: signatureField(call, 'SignedHeaders').split(';'),
    status: reply.status ?? 200,
    code: typeof reply.body === 'string' ? /<Code>(.*?)</.exec(reply.body)?.[1] : undefined,
  };
}
