import type { Driver } from '../driver.js';
import { Readers } from '../readers.js';
import type { Scenario, Stage } from '../stage.js';
import { bucket } from '../world.js';
import { sharedTable, type SharedTable, type TableJob } from './shared-table.js';

const minuteMs = 60_000;
const old = ['out/p=1/old', 'out/p=2/old'];

function job(token: string, mode: TableJob['mode'], more: Partial<TableJob> = {}): TableJob {
  return { token, mode, files: [`p=1/${token}`, `p=2/${token}`], ...more };
}

/** The writers get a fault at each request, and the readers run at random moments. */
function withFaults(table: SharedTable): Scenario {
  const scenario = sharedTable({ old, ...table });
  const readersOf = new WeakMap<Stage, Readers>();
  return {
    ...scenario,
    run(stage) {
      const readers = new Readers(stage, table.jobs, old);
      readersOf.set(stage, readers);
      readers.startAtRandom();
      return scenario.run(stage);
    },
    verify(stage) {
      scenario.verify?.(stage);
      readersOf.get(stage)?.expectAnswer();
    },
  };
}

/** An event happens at each request of a reader. The script sets the order of the steps, so they do not race. */
function scripted(
  table: SharedTable,
  script: (readers: Readers, stage: Stage, ...drivers: Driver[]) => Promise<unknown>,
): Scenario {
  const { check: _, ...scenario } = sharedTable({ old, ...table });
  return {
    ...scenario,
    isRace: false,
    async run(stage) {
      await script(new Readers(stage, table.jobs, old), stage, ...stage.drivers);
    },
  };
}

/** The driver may die before the script awaits its commit. That must not count as an unhandled rejection. */
function startCommit(driver: Driver): Promise<unknown> {
  const committed = driver.commit();
  committed.catch(() => undefined);
  return committed;
}

function gc(stage: Stage): Promise<void> {
  return stage.collect(undefined, 86_400_000);
}

/** Lets the change record of job `a` expire, and returns a function that writes it again, as a stalled daemon would. */
async function expireRecord(stage: Stage): Promise<() => Promise<unknown>> {
  const { world } = stage;
  const record = [...world.raw.entries(bucket)].find(([each]) => /\.changes\/.*\/a\./.test(each));
  // A fault can delay the job so long that it is aborted before it writes its record.
  if (record === undefined && world.injector.triggered.length > 0) return () => Promise.resolve();
  const [key, { body }] = record!;
  await world.pass(16 * minuteMs);
  await gc(stage);
  return () => world.raw.put({ bucket, key }, body, { ifNoneMatch: '*' });
}

export const readScenarios: readonly Scenario[] = [
  withFaults({
    name: 'reads, an overwrite and an append',
    about: 'readers see whole jobs while the writers crash and are repaired',
    jobs: [job('a', 'append', { destination: 'out/p=1', files: ['a', 'z'] }), job('b', 'replace')],
  }),
  {
    ...withFaults({
      name: 'reads, two appends',
      about: 'readers see the jobs in the order of their publication, also if gc ends them',
      jobs: [job('a', 'append', { isInline: true }), job('b', 'append')],
    }),
    repairs: false,
  },
  withFaults({
    name: 'reads, an overwrite of the same names',
    about: 'readers wait for the job, and never mix old and new files',
    jobs: [job('a', 'replace', { files: ['p=1/old', 'p=2/old'] })],
  }),
  ...(['append', 'replace'] as const).map((mode) =>
    scripted(
      {
        name: `reads, two whole commits between two requests, the second in mode ${mode}`,
        about: 'a paged listing of the change records shows only the second job',
        jobs: [job('m', 'append'), job('n', 'append'), job('a', 'append'), job('z', mode)],
      },
      async (readers, _, m, n, a, z) => {
        await m.commit();
        await n.commit();
        await readers.atEachRequest(() => a.commit().then(() => z.commit()));
      },
    ),
  ),
  scripted(
    {
      name: 'reads, an overwrite outside its destination',
      about: 'readers of the directory that it empties notice the job',
      jobs: [
        job('a', 'replace', {
          destination: 'elsewhere',
          files: [],
          directories: ['out'],
          options: {
            conflictScope: 'paths',
            conflictPaths: [`s3a://${bucket}/out`],
            allowOtherLocations: true,
          },
        }),
      ],
    },
    (readers, _, a) => readers.atEachRequest(() => a.commit()),
  ),
  scripted(
    {
      name: 'reads, a slow record',
      about: 'no file appears before the change record',
      completeMs: 700,
      jobs: [job('a', 'append', { files: Array.from('1234') })],
    },
    async (readers, { world }, a) => {
      const put = world.raw.put.bind(world.raw);
      world.raw.put = async (...request) => {
        if (request[0].key.includes('/.changes/')) await world.pass(3_000);
        return put(...request);
      };
      const committed = startCommit(a);
      await world.pass(1_000);
      await readers.atEachRequest(() => committed);
    },
  ),
  ...[9, 16].map((minutes) =>
    scripted(
      {
        name: `reads, gc during a stall of ${minutes} minutes`,
        about: 'the reader finds the record of the commit that it missed, or it fails',
        jobs: [job('a', 'replace')],
      },
      (readers, stage, a) =>
        readers.atEachRequest(async () => {
          await a.commit();
          await stage.world.pass(minutes * minuteMs);
          await gc(stage);
        }),
    ),
  ),
  scripted(
    {
      name: 'reads, gc during a long commit',
      about: 'an old record stays until its job has ended, and a reader that knows the job can do without it',
      completeMs: 2_000,
      jobs: [job('a', 'replace', { files: Array.from('1234567') })],
    },
    async (readers, stage, a) => {
      const committed = startCommit(a);
      await stage.world.pass(1_000);
      stage.world.jump(16 * minuteMs);
      await stage.world.pass(1_000);
      await gc(stage);
      await readers.atEachRequest(() => committed.then(() => gc(stage)));
    },
  ),
  scripted(
    {
      name: 'reads, a late record of a replaced job',
      about: 'the files of that job do not return',
      jobs: [job('a', 'append'), job('b', 'replace')],
    },
    async (readers, stage, a, b) => {
      await a.commit();
      await b.commit();
      await readers.atEachRequest(await expireRecord(stage));
    },
  ),
  scripted(
    {
      name: 'reads, a late record of a job that was rolled back',
      about: 'it does not hide the files of its rerun',
      completeMs: 2_000,
      jobs: [job('a', 'append', { files: ['x'] }), job('b', 'append', { files: ['x'] })],
    },
    async (readers, stage, a, b) => {
      await Promise.all([a.commit(), stage.world.pass(1_000).then(() => stage.operate('a', 'abort'))]);
      await b.commit();
      await readers.atEachRequest(await expireRecord(stage));
    },
  ),
];
