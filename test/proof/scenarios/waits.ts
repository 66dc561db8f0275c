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
