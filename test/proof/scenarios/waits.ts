import type { Host } from '../../../src/ports/host.js';
import { StoreError, type ObjectStore } from '../../../src/ports/object-store.js';
import { unfenced } from '../../../src/ports/signed-writes.js';
import type { Scenario, Stage } from '../stage.js';
import { bucket } from '../world.js';
import { sharedTable } from './shared-table.js';

const slowMs = 20_000;

/** Lets the daemons see each other's death. They are private daemons in the runs in which drivers die with them. */
function shareHost({ world }: Stage): void {
  for (const [index, { context }] of world.daemons.entries()) {
    const host: Host = {
      daemon: String(index),
      driver: world.driversDieToo ? String(index) : undefined,
      hasEnded: (id) => world.daemons[Number(id)]?.isDead === true,
      isLocalDisk: () => false,
    };
    Object.assign(context, { host });
  }
}

/** Aborts a job on a second daemon while the first daemon's PUT of an inline file takes {@link slowMs} to arrive. */
function abortDuringSlowPut(
  scenario: Pick<Scenario, 'name' | 'about' | 'completeMs'>,
  impair: (store: ObjectStore) => void,
): Scenario {
  return {
    ...scenario,
    async prepare(stage) {
      stage.daemons(2);
      const job = stage.driver({ token: 'job' });
      await job.setup();
      const attempt = job.attempt(0);
      await attempt.write('upload');
      attempt.writeInline('inline');
      await attempt.commit();
    },
    async run({ world, checks, drivers }) {
      const [job, store] = [drivers[0]!, unfenced(world.daemon().context.roots.all[0]!.store)];
      const send = store.sendPut.bind(store);
      let isAborted = false;
      store.sendPut = async (prepared, ...rest) => {
        await world.pass(slowMs);
        const result = await send(prepared, ...rest);
        if (isAborted && world.raw.peek({ bucket, key: 'out/inline' }) !== undefined)
          checks.violate('a file appeared after the rollback had ended');
        return result;
      };
      impair(store);
      const abort = async (): Promise<void> => {
        await world.pass((scenario.completeMs ?? 0) + 50);
        await job.abort('this-and-earlier', 1);
        isAborted = checks.factsOfSync('job')[0]?.outcome === 'rolled-back';
      };
      await Promise.all([job.commit(), abort()]);
      await world.pass(slowMs);
    },
  };
}

const timeout = (): Promise<never> => Promise.reject(new StoreError('timeout', 'no response'));

/** Each DELETE of the first daemon times out and is retried. Its first try arrives {@link slowMs} later. */
function repeatDeletes({ world }: Stage): void {
  const daemon = world.daemon();
  const store = unfenced(daemon.context.roots.all[0]!.store);
  const send = store.sendDelete.bind(store);
  store.sendDelete = (prepared, call) => {
    if (daemon.isDead) return send(prepared, call);
    world
      .pass(slowMs)
      .then(() => world.raw.sendDelete(prepared))
      .catch(() => undefined);
    call?.onRepeat?.(new StoreError('timeout', 'no response'));
    return send(prepared, call);
  };
}

export const waitScenarios: readonly Scenario[] = [
  abortDuringSlowPut(
    { name: 'waits, a PUT outlives its call', about: 'a rollback waits for a PUT that was never answered' },
    (store) => {
      const send = store.sendPut.bind(store);
      store.sendPut = (...request) => {
        store.sendPut = send;
        send(...request).catch(() => undefined);
        return timeout();
      };
    },
  ),
  abortDuringSlowPut(
    {
      name: 'waits, a daemon has missed its renewals',
      about: 'it renews its lease before it sends a PUT, so a rollback waits for that PUT',
      completeMs: 44_000,
    },
    (store) => {
      const put = store.put.bind(store);
      store.put = (object, body, options, call) =>
        call?.isUrgent === true && call.withinMs !== undefined ? timeout() : put(object, body, options, call);
    },
  ),
  sharedTable({
    name: 'waits, an overwrite retries a DELETE',
    about: 'the next job publishes the same name only after the first try has arrived',
    capabilities: { conditionalDelete: false },
    old: ['out/same'],
    jobs: [
      { token: 'a', mode: 'replace', files: ['a'] },
      { token: 'b', mode: 'replace', isInline: true, files: ['same'] },
    ],
    async commit(stage, a, b) {
      repeatDeletes(stage);
      await a.commit();
      // The next job polls while it waits, and each poll is a crash point. So it begins as late as the race allows.
      await stage.world.pass(slowMs - 1_000);
      await b.commit();
      await stage.world.pass(slowMs);
    },
  }),
  sharedTable({
    name: 'waits, a rollback retries a DELETE',
    about: 'a rerun publishes the same name only after the first try has arrived',
    capabilities: { conditionalDelete: false },
    completeMs: 1_000,
    jobs: [
      { token: 'a', mode: 'fail', files: ['same', 'x', 'y', 'z'] },
      { token: 'b', mode: 'replace', isInline: true, files: ['same'] },
    ],
    async commit(stage, a, b) {
      repeatDeletes(stage);
      await Promise.all([a.commit(), stage.world.pass(1_500).then(() => a.abort())]);
      await b.commit();
      await stage.world.pass(slowMs);
    },
  }),
  sharedTable({
    name: 'waits, two jobs on one host',
    about:
      'a job is repaired at once only if its driver died too, and the requests of a dead process are still awaited',
    jobs: [
      { token: 'a', mode: 'append', isInline: true, files: ['a-0', 'a-1', 'a-2', 'a-3'] },
      { token: 'b', mode: 'replace', files: ['b'] },
    ],
    commit(stage, a, b) {
      shareHost(stage);
      return Promise.all([a.commit(), stage.untilWritten('.ticket').then(() => b.commit())]);
    },
  }),
];
