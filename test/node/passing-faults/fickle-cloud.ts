import { once } from 'node:events';
import { createServer, request, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { decodeProbeResult } from '../../../src/core/records/probe-result.js';
import { S3Double } from '../../support/s3-double/index.js';

/** A number is the status of a proxy's error page. */
export const faultsOf = {
  fetch: ['InvalidIdentityToken', 'AccessDenied', 'reset'],
  request: ['reset', 'lost response', 'SlowDown', 'InvalidAccessKeyId', 403, 404, 405],
} as const;
export type Target = keyof typeof faultsOf;

export interface Fault {
  readonly target: Target;
  /** Counts from 0 in each run. A function selects every request for which it returns true. */
  readonly at: number | ((request: IncomingMessage) => boolean);
  readonly how: (typeof faultsOf)[Target][number];
}

const statuses = { InvalidIdentityToken: 400, AccessDenied: 403, InvalidAccessKeyId: 403, SlowDown: 503 };

/**
 * A fake S3 and a fake STS behind one port on loopback. One fetch of credentials or one request can fail. A writer
 * with rights on `team/` has left its staging root in the bucket.
 */
export class FickleCloud {
  counts = { fetch: 0, request: 0 };
  #fault: Fault | undefined;
  readonly #server = createServer((incoming, response) => void this.#serve(incoming, response));

  private constructor(readonly s3: S3Double) {}

  static async start(): Promise<FickleCloud> {
    const cloud = new FickleCloud(await S3Double.start({ buckets: ['lake'] }));
    const { keys, memory } = cloud.s3;
    keys.set('ROLE', { secretKey: 'secret', sessionToken: 'token' });
    await memory.put({ bucket: 'lake', key: 'team/.commitbridge/jobs/.staging-root' }, new Uint8Array(), {});
    await once(cloud.#server.listen(0, '127.0.0.1'), 'listening');
    return cloud;
  }

  get endpoint(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  beginRun(fault?: Fault): void {
    this.#fault = fault;
    this.counts = { fetch: 0, request: 0 };
  }

  /** What must not depend on a passing fault. */
  async state() {
    const keys = this.s3.memory.objects('lake').map(({ key }) => key);
    const findings = keys.filter((key) => key.includes('/.commitbridge-result-'));
    const featuresIn = async (key: string) => {
      const { features } = decodeProbeResult((await this.s3.memory.get({ bucket: 'lake', key }))!.body, key);
      return Object.fromEntries(Object.entries(features).map(([name, { value }]) => [name, value]));
    };
    return {
      stagings: [...new Set(keys.flatMap((key) => /^.*\.commitbridge\/jobs/.exec(key) ?? []))],
      findings: await Promise.all(findings.map(featuresIn)),
      rows: keys.flatMap((key) => /^team\/t\/p\/([a-z]+)-/.exec(key)?.[1] ?? []),
    };
  }

  async stop(): Promise<void> {
    this.#server.close().closeAllConnections();
    await this.s3.stop();
  }

  async #serve(incoming: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method, headers, url: path } = incoming;
    const body = await buffer(incoming).catch(() => undefined);
    if (body === undefined) return;
    const target = path === '/' ? 'fetch' : 'request';
    const at = this.counts[target]++;
    const fault = this.#fault?.target === target ? this.#fault : undefined;
    const isDue = typeof fault?.at === 'function' ? fault.at(incoming) : fault?.at === at;
    const how = isDue ? fault?.how : undefined;
    if (how === 'reset') incoming.socket.resetAndDestroy();
    else if (typeof how === 'number') response.writeHead(how).end('<html>default backend</html>');
    else if (how !== undefined && how !== 'lost response') {
      const error = `<Error><Code>${how}</Code><Message>a passing fault</Message></Error>`;
      response
        .writeHead(statuses[how], { 'x-amz-request-id': 'fickle' })
        .end(target === 'fetch' ? `<ErrorResponse>${error}</ErrorResponse>` : error);
    } else if (target === 'fetch') response.end(credentials());
    else {
      request(this.s3.endpoint, { method, headers, path }, (answer) => {
        if (how === undefined) answer.pipe(response.writeHead(answer.statusCode!, answer.headers));
        else answer.resume().on('end', () => incoming.socket.destroy());
      })
        .on('error', () => incoming.socket.destroy())
        .end(body);
    }
  }
}

function credentials(): string {
  const expiration = new Date(Date.now() + 3_600_000).toISOString();
  const keys = `<AccessKeyId>ROLE</AccessKeyId><SecretAccessKey>secret</SecretAccessKey><SessionToken>token</SessionToken><Expiration>${expiration}</Expiration>`;
  const action = 'AssumeRoleWithWebIdentity';
  return `<${action}Response><${action}Result><Credentials>${keys}</Credentials></${action}Result></${action}Response>`;
}
