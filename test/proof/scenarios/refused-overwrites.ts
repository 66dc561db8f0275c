import { commitJob } from '../../../src/app/job/commit-job.js';
import { StoreError } from '../../../src/ports/object-store.js';
import { principal } from '../driver.js';
import type { Asked } from '../faults.js';
import type { Scenario } from '../stage.js';
import { bucket } from '../world.js';

interface Refused extends Pick<Scenario, 'name' | 'about' | 'isRace'> {
  readonly isInline?: boolean;
  readonly refuses: (asked: Asked) => boolean;
}

const isWriteTo =
  (name: string) =>
  ({ kind, key }: Asked): boolean =>
    (kind === 'put' || kind === 'complete') && key === `out/${name}`;

/** A job writes two new names and reuses a third. Every recovery must leave the old table undamaged. */
function refused({ isInline = false, refuses, ...rest }: Refused): Scenario {
  return {
    ...rest,
    repairs: true,
    async prepare(stage) {
      stage.daemons(2);
      for (const name of ['same', 'kept']) await stage.checks.addForeignObject(`out/${name}`, true);
      await stage.world.pass(2_000);
      const job = stage.driver({ token: 'job', options: { conflictMode: 'replace' } });
      await job.setup();
      const attempt = job.attempt(0);
      for (const name of ['a', 'b', 'same']) {
        if (isInline) attempt.writeInline(name);
        else await attempt.write(name);
      }
      await attempt.commit();
      stage.world.injector.authorize = (asked) => {
        if (refuses(asked)) throw new StoreError('access-denied', 'denied', { status: 403 });
      };
    },
    async run(stage) {
      const job = stage.drivers[0]!;
      const again = async (): Promise<void> => {
        await stage.moments(120);
        await job.call((ctx) => commitJob(ctx, { job: job.ref, exactWinners: undefined }, principal), 1);
      };
      await Promise.all([job.commit(), rest.isRace === true && again().catch(() => undefined)]);
      await job.abort();
    },
    verify({ checks, world }) {
      const keys = [...world.raw.entries(bucket)].map(([key]) => key);
      const table = keys.filter((key) => key.startsWith('out/')).join();
      if (table !== 'out/kept,out/same') checks.violate(`the table has changed to ${table}`);
    },
  };
}

const name = 'a refused overwrite';
const about = 'a policy forbids the first overwrite of a job whose new files are already visible';
const refuses = isWriteTo('same');

export const refusedOverwriteScenarios: readonly Scenario[] = [
  refused({ name, about, refuses }),
  refused({ name: `${name}, inline`, about, refuses, isInline: true }),
  refused({ name: `${name}, on two daemons`, about, refuses, isRace: true }),
];
