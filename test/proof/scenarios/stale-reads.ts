import { readThenWrite, type ReadingUser } from '../rerunning-users.js';
import type { Scenario, Stage } from '../stage.js';
import { dieWhen, names, readyJob } from './dead-job-support.js';

const load: ReadingUser = { rows: names, conflictMode: 'append', staleReads: 1 };
const compaction: ReadingUser = { rows: ['a'], conflictMode: 'replace', staleReads: 1 };

async function halfAnAppend(stage: Stage, files = names): Promise<void> {
  await dieWhen(stage, await readyJob(stage, { token: 'dead' }, files), 'a file is visible');
}

async function halfACompaction(stage: Stage): Promise<void> {
  await stage.checks.addForeignObject('out/a-old', true);
  const dead = await readyJob(stage, { token: 'dead', options: { conflictMode: 'replace' } }, ['a']);
  await dieWhen(stage, dead, 'it is published');
  await stage.world.pass(200_000);
}

export const staleReadScenarios: readonly Scenario[] = [
  {
    name: 'read first, during an abort',
    about: 'an incremental load reads the files of a job that AbortJob is slowly rolling back',
    async prepare(stage) {
      const { world } = stage;
      await halfAnAppend(stage);
      const head = world.raw.head.bind(world.raw);
      world.raw.head = async (...request) => {
        if (/^out\/[a-c]$/.test(request[0].key)) await world.pass(7_000);
        return head(...request);
      };
    },
    async run(stage) {
      const loaded = stage.world.pass(6_500).then(() => readThenWrite(stage, load));
      await Promise.allSettled([stage.drivers[0]!.abort(), loaded]);
      await loaded;
    },
  },
  {
    name: 'read first, above the destination',
    about: 'an incremental load reads half a dead job in another partition, and waits for its repair',
    async prepare(stage) {
      await dieWhen(
        stage,
        await readyJob(stage, { token: 'dead', destination: 'out/run=1' }),
        'a file is visible',
      );
      // The job is not stale yet, but the load needs only a few polls until it is.
      await stage.world.pass(147_000);
    },
    run: (stage) => readThenWrite(stage, { ...load, partition: 'run=2' }),
  },
  {
    name: 'read first, a compaction',
    about: 'a compaction reads the old and the new files of its dead first run',
    prepare: halfACompaction,
    run: (stage) => readThenWrite(stage, compaction),
  },
  {
    name: 'read first, a consistent compaction',
    about: 'a repair does not outdate a consistent listing of a job that was already published',
    prepare: halfACompaction,
    run: (stage) => readThenWrite(stage, { ...compaction, consistent: true, staleReads: 0 }),
  },
  {
    name: 'read first, a consistent load',
    about: 'a consistent listing omits a dead job that a repair then publishes',
    async prepare(stage) {
      await halfAnAppend(stage, ['a']);
      await stage.world.pass(200_000);
    },
    run: (stage) => readThenWrite(stage, { ...load, rows: ['a'], consistent: true }),
  },
];
