import { afterEach, describe, expect, it } from 'vitest';
import { closeAllDaemons, failNth, killAt, type Faults } from '../../support/memory-daemon/index.js';
import { overwrite, Scene } from './scene.js';

afterEach(closeAllDaemons);

const first = { 'day=1/a': 'one', 'day=2/b': 'two' };
const second = { 'day=2/b': 'new', 'day=3/c': 'three' };

/** @returns false if the undo has fewer requests. */
async function tryFault(isRedo: boolean, at: number, faults: Faults): Promise<boolean> {
  const scene = await Scene.start();
  await scene.write('load', first);
  await scene.write('oops', second, { ...overwrite, idempotencyKey: 'monday' });
  const token = isRedo ? (await scene.undo('oops')).token : 'oops';
  const operator = await scene.newDaemon();
  let onKill = (): void => undefined;
  const killed = new Promise<void>((resolve) => (onKill = resolve));
  operator.faults.watch((call) => {
    const fault = faults(call);
    if (fault !== undefined && 'kill' in fault) onKill();
    return fault;
  });
  await Promise.race([scene.undo(token, {}, operator).catch(() => undefined), killed]);
  await operator.faults.quiet();
  operator.kill();
  await operator.close();
  scene.clock.aheadMs += 600_000;

  const { admin } = scene.daemon.app;
  for (const open of await admin.list({ open: true })) await admin.repair(open.token, 'its command died');
  await scene.daemon.idle();
  const isKeyUsed = (): boolean => scene.keys('.used-keys').length > 0;
  const where = `after a fault at request ${at}`;
  expect([first, second], where).toContainEqual(scene.files());
  if ('day=3/c' in scene.files()) expect(isKeyUsed(), where).toBe(true);

  await scene.undo(token);
  expect(scene.files(), where).toEqual(isRedo ? second : first);
  expect(isKeyUsed(), where).toBe(isRedo);
  const committed = (await scene.history()).filter(({ result }) => result === 'committed');
  expect(committed, where).toHaveLength(isRedo ? 4 : 3);
  await closeAllDaemons();
  return operator.faults.calls.length >= at;
}

describe.each([
  ['an undo', false],
  ['the undo of an undo', true],
])('%s leaves one of the two tables, and a second run finishes it,', (_name, isRedo) => {
  it.each([
    ['it dies', 'before', killAt],
    ['it dies', 'after', killAt],
    ['the store fails', 'before', failNth],
    ['the store fails', 'after', failNth],
  ] as const)('if %s %s any request', { timeout: 600_000 }, async (_how, when, faultAt) => {
    let at = 1;
    while (await tryFault(isRedo, at, faultAt(at, when))) at++;
    expect(at).toBeGreaterThan(40);
  });
});
