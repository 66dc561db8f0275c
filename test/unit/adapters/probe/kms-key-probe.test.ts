import { expect, it } from 'vitest';
import { KmsKeyProbe } from '../../../../src/adapters/probe/kms-key-probe.js';
import { StoreError, type ObjectRef, type ObjectStore } from '../../../../src/ports/object-store.js';

/** Probes a store with one key. The request with the given number fails, before or after its effect. */
function probeWithFault(failing: number, hasEffect: boolean, kind: 'timeout' | 'access-denied') {
  const objects = new Set<string>();
  let requests = 0;
  const request =
    (effect: (key: string) => unknown) =>
    ({ key }: ObjectRef): Promise<unknown> => {
      if (++requests !== failing) return Promise.resolve(effect(key));
      if (hasEffect) effect(key);
      return Promise.reject(new StoreError(kind, 'injected', { code: 'Injected' }));
    };
  const store = {
    put: request((key) => objects.add(key)),
    head: request(() => ({ kmsKeyId: 'arn' })),
    delete: request((key) => objects.delete(key)),
  } as unknown as ObjectStore;
  const probe = new KmsKeyProbe({ bytes: (length) => new Uint8Array(length).fill(requests) });
  const ask = () =>
    probe.isOwnKey('root', store, { bucket: 'b', key: '' }, { mode: 'aws:kms', kmsKeyId: 'alias' });
  return { ask, objects, requests: () => requests };
}

it.each([1, 2, 4, 5])(
  'a failure of PUT or HEAD (request %i) leaves no object and no verdict',
  async (failing) => {
    for (const hasEffect of [false, true]) {
      const { ask, objects } = probeWithFault(failing, hasEffect, 'timeout');
      await expect(ask()).rejects.toThrow('injected');
      expect([objects.size, await ask()]).toEqual([0, true]);
    }
    const { ask } = probeWithFault(failing, false, 'access-denied');
    expect([await ask(), await ask()]).toEqual([false, true]);
  },
);

it.each([3, 6])('a match is remembered even if a DELETE (request %i) fails', async (failing) => {
  for (const hasEffect of [false, true]) {
    const { ask, requests } = probeWithFault(failing, hasEffect, 'timeout');
    expect([await ask(), await ask(), requests()]).toEqual([true, true, 6]);
  }
});
