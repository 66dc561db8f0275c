import { once } from 'node:events';
import { request, type IncomingMessage } from 'node:http';
import { expect, onTestFinished } from 'vitest';
import { fakeResolver } from '../../support/fake-resolver.js';
import type { SendPart } from '../../support/memory-daemon/test-job.js';
import { StoreNode, tlsFile, type NodeFault } from '../../support/servers/store-node.js';
import { S3Scene, startDouble, written } from '../s3-scene.js';

export interface BadNode {
  readonly client: 'fast' | 'sdk';
  readonly scheme: 'http' | 'https';
  /** The daemon connects to the first address, unless that one fails. */
  readonly node: 'first' | 'second';
  readonly fault: NodeFault;
  readonly moment: 'before' | 'during';
  /** The name has only one address at a time. It moves to the second node when the fault begins. */
  readonly moves?: boolean;
}

export const title = 'the $client client commits over $scheme if the $node node $fault $moment the commit';

const concurrency = 8;
const files = Object.fromEntries(
  Array.from({ length: 3 * concurrency }, (_, n) => [`part-${n}`, `row ${n}`]),
);

/** A single call must publish all files. It may wait for three timeouts in a row, but not for a Complete's. */
export async function commitPastBadNode(bad: BadNode): Promise<void> {
  const { client, scheme, fault } = bad;
  const double = await startDouble();
  const certificate = scheme === 'https' ? 'server' : undefined;
  const first = await new StoreNode('127.0.0.1', double.endpoint, certificate).listen();
  const second = await new StoreNode('127.0.0.2', double.endpoint, certificate).listen(first.port);
  onTestFinished(() => first.stop().then(() => second.stop()));
  let listed = bad.moves === true ? [first] : [first, second];
  fakeResolver(() => listed.map(({ address }) => address));
  const newJob = await new S3Scene(
    double,
    {},
    {
      COMMITBRIDGE_STORES_MAIN_ENDPOINT: `${scheme}://localhost:${first.port}`,
      COMMITBRIDGE_STORES_MAIN_CLIENT: client,
      COMMITBRIDGE_STORES_MAIN_CA_FILE: tlsFile('ca.pem'),
      // Otherwise the handshakes of the store's probe would outlast the short timeouts on a busy machine.
      COMMITBRIDGE_STORES_MAIN_MAX_CONNECTIONS: String(concurrency),
      COMMITBRIDGE_LIMITS_COMPLETE_CONCURRENCY: String(concurrency),
      COMMITBRIDGE_TIMEOUTS_CONNECT: '1s',
      COMMITBRIDGE_TIMEOUTS_REQUEST: '2s',
      COMMITBRIDGE_TIMEOUTS_COMPLETE: '1h',
      COMMITBRIDGE_RETRY_PATIENCE: '0s',
      COMMITBRIDGE_RETRY_ATTEMPTS: fault === 'hangs' || fault === 'drops' ? '4' : '20',
      COMMITBRIDGE_RETRY_MAX_DELAY: '1s',
    },
  ).serve();
  const job = await written(newJob({ sendPart: sendPartTo(double.endpoint) }), files);

  let failing: Promise<void> | undefined;
  const fail = (): Promise<void> => {
    if (bad.moves === true) listed = [second];
    return (failing ??= (bad.node === 'first' ? first : second).fail(fault));
  };
  let completes = 0;
  double.options.after = ({ kind }) => kind === 'complete' && ++completes === concurrency + 1 && fail();
  if (bad.moment === 'before') await fail();
  await job.commit();

  expect(job.visible()).toEqual(files);
  expect(failing).toBeDefined();
  if (bad.node === 'first') expect(second.served).toBeGreaterThan(0);
}

/** Sends the parts past the nodes, because an executor has its own HTTP client. */
export function sendPartTo(endpoint: string): SendPart {
  return async ({ url, headers }, body) => {
    const { host, pathname, search } = new URL(url);
    const options = { method: 'PUT', path: pathname + search, headers: { ...headers, host } };
    const [response] = (await once(request(endpoint, options).end(body), 'response')) as [IncomingMessage];
    return { etag: response.resume().headers.etag! };
  };
}
