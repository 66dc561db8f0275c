import { commitJob } from '../../../src/app/job/commit-job.js';
import { minCommitsToShare } from '../../../src/app/turn/list-queue.js';
import { principal } from '../driver.js';
import type { Scenario } from '../stage.js';
import { bucket, type World } from '../world.js';
import { sharedTable, type TableJob } from './shared-table.js';
import { slowPuts } from './slow-puts.js';

function job(token: string, mode: TableJob['mode'], more: Partial<TableJob> = {}): TableJob {
  return { token, mode, files: [`${token}-0`, `${token}-1`], ...more };
}

function partition(token: string, day: number, options: TableJob['options'] = {}): TableJob {
  return job(token, 'replace', {
    files: [`day=${day}/${token}`],
    directories: [`out/day=${day}`],
    options: { conflictScope: 'partitions', ...options },
  });
}

/** Makes the first daemon share its listings, by counting commits that send no requests. */
function makeBusy(world: World): Promise<void> {
  return world.daemon(0).run(({ context: { roots, queueListings } }) => {
    for (const root of roots.all)
      for (let count = 0; count < minCommitsToShare; count++)
        void queueListings.during(root, () => new Promise(() => undefined));
    return Promise.resolve();
  });
}

export const queueScenarios: readonly Scenario[] = [
  sharedTable({
    name: 'queue, two overwrites',
    about: 'the files of exactly one job remain',
    old: ['out/old'],
    jobs: [job('a', 'replace'), job('b', 'replace')],
  }),
  sharedTable({
    name: 'queue, an overwrite between two appends',
    about: 'each append is kept whole or replaced whole, although listings of the queue are not snapshots',
    pageSize: 3,
    jobs: [job('a', 'append'), job('b', 'replace', { files: ['b'] }), job('c', 'append')],
  }),
  sharedTable({
    name: 'queue, a third overwrite comes late',
    about: 'it arrives while the second job publishes, and would win a tie by its name',
    completeMs: 3_000,
    jobs: ['x', 'z', 'b'].map((token) => job(token, 'replace', { files: [token] })),
    commit: ({ world }, x, z, b) =>
      Promise.all([
        x.commit(),
        world.pass(2_800).then(() => z.commit()),
        world.pass(5_000).then(() => b.commit()),
      ]),
  }),
  sharedTable({
    name: 'queue, a tie and a slow decision',
    about: 'a third overwrite draws the same number as the second, which then stays undecided for long',
    completeMs: 3_000,
    jobs: ['x', 'z', 'b'].map((token) => job(token, 'replace', { files: [token] })),
    commit({ world }, x, z, b) {
      slowPuts(world, (key) => key.endsWith('/z/0/decision.json'));
      return Promise.all([
        x.commit(),
        world.pass(2_800).then(() => z.commit()),
        world.pass(5_000).then(() => b.commit()),
      ]);
    },
  }),
  sharedTable({
    name: 'queue, two jobs in mode fail',
    about: 'one job is refused, and the marker of the other job stays',
    jobs: [job('a', 'fail'), job('b', 'fail')],
  }),
  sharedTable({
    name: 'queue, two appends',
    about: 'no marker exists while either job is partly published, and one of them writes the marker',
    jobs: [job('a', 'append'), job('b', 'append')],
  }),
  sharedTable({
    name: 'queue, an append follows the end of an append',
    about: 'the second job begins while the first job writes the marker, and removes that marker',
    // The second job publishes in three waves, so a marker that is delayed by 20 s arrives while that job is partly
    // published.
    completeMs: 10_000,
    jobs: [job('a', 'append', { files: ['a'] }), job('b', 'append', { files: Array.from('1234567') })],
    commit: ({ world }, a, b) => Promise.all([a.commit(), world.pass(11_000).then(() => b.commit())]),
  }),
  {
    ...sharedTable({
      name: 'queue, an append next to a refused job',
      about: 'the append writes the marker, because the other job never will',
      old: ['out/day=1/old'],
      jobs: [job('a', 'append', { files: ['day=2/a'] }), { ...partition('b', 1), mode: 'fail' }],
    }),
    check({ checks, drivers: [a] }) {
      if (a?.told === 'committed' && checks.markerAt('out') !== 'a') checks.violate('there is no marker');
    },
  },
  sharedTable({
    name: 'queue, a slow marker',
    about:
      'an append decides while the marker of a job that began later is in flight, and waits for that marker',
    completeMs: 1_000,
    jobs: [job('a', 'append', { files: ['a'] }), job('b', 'append', { files: Array.from('1234') })],
    commit({ world }, a, b) {
      slowPuts(world, (key) => /\/(?:_SUCCESS|b\/0\/decision\.json)$/.test(key));
      return Promise.all([b.commit(), world.pass(500).then(() => a.commit())]);
    },
  }),
  sharedTable({
    name: 'queue, slow announcements',
    about: 'two overwrites see each other, although both intents are in flight at the same time',
    completeMs: 1_000,
    jobs: ['a', 'b'].map((token) => job(token, 'replace', { files: [token] })),
    commit({ world }, a, b) {
      let intents = 0;
      slowPuts(world, (key) => key.includes('.intent.') && ++intents <= 2);
      return Promise.all([a.commit(), b.commit()]);
    },
  }),
  sharedTable({
    name: 'queue, shared listings',
    about: 'an append and an overwrite share their listings, next to a daemon that shares none',
    jobs: [
      job('a', 'append', { files: ['a'] }),
      job('b', 'replace', { files: ['b'], daemon: 0 }),
      job('c', 'append'),
    ],
    async commit({ world }, a, b, c) {
      await makeBusy(world);
      await Promise.all([a.commit(), b.commit(), world.pass(30).then(() => c.commit())]);
    },
  }),
  sharedTable({
    name: 'queue, a slow shared listing',
    about: 'a job that is about to write the marker sees a sibling that a listing in flight has missed',
    completeMs: 2_000,
    jobs: [
      job('a', 'append', { files: ['a'] }),
      job('b', 'append', { destination: 'elsewhere', files: ['b'], daemon: 0 }),
      job('c', 'append', { files: Array.from('1234') }),
    ],
    async commit({ world }, a, b, c) {
      await makeBusy(world);
      const list = world.raw.list.bind(world.raw);
      let listingsWithB = 0;
      world.raw.list = async (...request) => {
        const page = await list(...request);
        if (page.objects.some(({ key }) => key.includes('.queue/b/')) && ++listingsWithB === 1)
          await world.pass(3_000);
        return page;
      };
      await Promise.all([a, b, c].map((each, index) => world.pass(500 * index).then(() => each.commit())));
    },
  }),
  sharedTable({
    name: 'queue, nested destinations',
    about: 'an overwrite of a table, and one whose destination is a partition of that table',
    old: ['out/day=1/old'],
    jobs: [
      job('a', 'replace', { files: ['day=1/a', 'day=2/a'] }),
      job('b', 'replace', { destination: 'out/day=1' }),
    ],
  }),
  sharedTable({
    name: 'queue, an overwrite outside its destination',
    about: 'it waits for an append to the directory that it empties',
    completeMs: 700,
    commit: ({ world }, a, b) => Promise.all([a.commit(), world.pass(1_000).then(() => b.commit())]),
    jobs: [
      job('a', 'append', { destination: 'out/day=1', files: Array.from('1234') }),
      job('b', 'replace', {
        destination: 'elsewhere',
        files: [],
        directories: ['out/day=1'],
        options: {
          conflictScope: 'paths',
          conflictPaths: [`s3a://${bucket}/out/day=1`],
          allowOtherLocations: true,
        },
      }),
    ],
  }),
  sharedTable({
    name: 'queue, two partitions',
    about: 'overwrites of different partitions run at the same time and share the marker',
    old: ['out/day=1/old', 'out/day=2/old'],
    jobs: [partition('a', 1), partition('b', 2, { taskRecords: 'driver' })],
  }),
  sharedTable({
    name: 'queue, manifests of two partitions',
    about: 'the manifests match the table on a store that cannot replace them conditionally',
    capabilities: { conditionalOverwrite: false },
    old: ['out/day=1/old', 'out/day=2/old'],
    jobs: [partition('a', 1, { publishManifest: true }), partition('b', 2, { publishManifest: true })],
  }),
  sharedTable({
    name: 'queue, one job on two daemons',
    about: 'both daemons use the same ticket',
    jobs: [job('z', 'replace'), job('b', 'replace')],
    commit: (stage, z, b) =>
      Promise.all([
        z.commit(),
        stage.moments(60).then(() => b.commit()),
        stage
          .moments(120)
          .then(() => z.call((ctx) => commitJob(ctx, { job: z.ref, exactWinners: undefined }, principal), 2))
          // The first call reports the result.
          .catch(() => undefined),
      ]),
  }),
  sharedTable({
    name: 'queue, an overwrite after inline PUTs',
    about: 'a PUT of a dead daemon cannot bring back a file that the next job has deleted',
    jobs: [job('a', 'append', { isInline: true, files: ['a-0', 'a-1', 'a-2', 'a-3'] }), job('b', 'replace')],
    async commit(_, a, b) {
      await a.commit();
      await b.commit();
    },
  }),
];
