import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { expect, it, onTestFinished, vi } from 'vitest';
import { TimeoutStore } from '../../../src/adapters/decorators/timeout-store.js';
import { Cancellation } from '../../../src/adapters/http/cancellation.js';
import { LeanTransport } from '../../../src/adapters/http/lean-transport.js';
import type { CallOptions, ObjectStore, StoreError } from '../../../src/ports/object-store.js';
import { VirtualClock } from './virtual-clock.js';

const upload = { bucket: 'b', key: 'k', uploadId: 'u' };
const body = Buffer.alloc(500_000);

/** Transfers in simulated time. Each pauses for the given seconds, and reports progress after each pause. */
function link() {
  const clock = new VirtualClock();
  let next: readonly number[] = [];
  const transfer = async (...args: unknown[]): Promise<void> => {
    for (const seconds of next) {
      await clock.sleep(seconds * 1_000);
      (args.at(-1) as CallOptions).signal?.progressed?.();
    }
  };
  const inner = { uploadPart: transfer, get: transfer, put: transfer } as unknown as ObjectStore;
  const store = new TimeoutStore(inner, { requestMs: 30_000, completeMs: 300_000 }, clock);
  const calls = {
    part: () => store.uploadPart(upload, 1, body),
    get: () => store.get(upload),
    put: () => store.put(upload, body, {}),
  };
  const start = (kind: keyof typeof calls, pauses: readonly number[]): Promise<string> => {
    next = pauses;
    return calls[kind]().then(
      () => 'done',
      (error: unknown) => (error as StoreError).kind,
    );
  };
  return { clock, start };
}

const steady = Array<number>(30).fill(20);

it.each([
  ['a slow part finishes', 'part', steady, 'done'],
  ['a slow read finishes', 'get', steady, 'done'],
  ['a part that stops moving times out', 'part', [20, 20, 45], 'timeout'],
  ['a read that stops moving times out', 'get', [20, 20, 31], 'timeout'],
  ['a slow PUT times out, because the protocol bounds how late it may land', 'put', steady, 'timeout'],
] as const)('%s', async (_name, kind, pauses, expected) => {
  const { clock, start } = link();
  const result = start(kind, pauses);
  await clock.advance(1_000_000);
  expect(await result).toBe(expected);
});

it.each([
  [52, 'done'],
  [400, 'timeout'],
])('64 parts that stay in socket buffers for %i s end with "%s"', async (seconds, expected) => {
  const { clock, start } = link();
  const results = Array.from({ length: 64 }, () => start('part', [0, seconds]));
  await clock.advance(1_000_000);
  expect(new Set(await Promise.all(results))).toEqual(new Set([expected]));
});

it('a hung part gets no time for a busy link if later parts finish', async () => {
  const { clock, start } = link();
  const hung = start('part', [40]);
  await clock.advance(1_000);
  for (let count = 0; count < 63; count++) void start('part', [1]);
  await clock.advance(1_000_000);
  expect(await hung).toBe('timeout');
});

it('the HTTP client reports progress while it sends and while it receives', async () => {
  const progressed = vi.fn();
  let whileSending = 0;
  const server = createServer((request, response) => {
    void buffer(request).then((received) => {
      whileSending = progressed.mock.calls.length;
      response.end(received);
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const http = new LeanTransport({}, new VirtualClock());
  onTestFinished(() => {
    http.close();
    server.close();
  });
  const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const sent = Buffer.alloc(2_000_000, 'abcdefg');
  const answer = await http.send(
    { origin, path: '/', method: 'PUT', headers: {}, body: sent },
    new Cancellation(progressed),
  );
  expect(sent.equals(answer.body)).toBe(true);
  expect(whileSending).toBeGreaterThan(4);
  expect(progressed.mock.calls.length - whileSending).toBeGreaterThan(4);
});
