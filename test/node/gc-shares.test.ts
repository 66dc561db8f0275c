import { beforeEach, expect, it } from 'vitest';
import { day } from '../support/gc-scene.js';
import { bucket, failNth, type StoreCall } from '../support/memory-daemon/index.js';
import { countRounds } from '../support/memory-daemon/rounds.js';
import { Lake, Program } from '../support/short-programs.js';

let lake: Lake;
beforeEach(() => {
  lake = new Lake();
});

const beforeCommit = ({ key }: StoreCall): boolean => key.includes('.intent.');
const inPublication = ({ op, key }: StoreCall): boolean => op === 'complete' && key.endsWith('part-1');
const beforeMarker = ({ op, key }: StoreCall): boolean => /put/i.test(op) && key.endsWith('_SUCCESS');

async function leaveOldJobs(count: number): Promise<void> {
  for (let n = 0; n < count; n++) await new Program(lake).run(`old-${n}`);
  lake.nowMs += 8 * day;
}

it('after a year of daily runs with kills, the staging root is no larger than in the second month', async () => {
  const sizes: number[] = [];
  const kills = new Map([
    [3, beforeCommit],
    [7, inPublication],
    [11, beforeMarker],
  ]);
  const retention = { automaticGc: true, ttlMs: 7 * day };
  let shares = 0;
  for (let today = 0; today < 365; today++, lake.nowMs += day) {
    const program = new Program(lake, { retention });
    const kill = kills.get(today % 15);
    // Each day has its own destination. A run that dies before its commit is never repeated, so only a share ends it.
    if (kill === undefined) await program.run(`day=${today}`, { idempotencyKey: 'load' });
    else await program.die(`day=${today}`, kill, { idempotencyKey: 'load' });
    if (program.gcFaults.calls.length > 0) shares++;
    // No share ends a commit. The scheduler reruns it on the next day, which does.
    if ([inPublication, beforeMarker].includes(kills.get((today - 1) % 15)!))
      await new Program(lake, { retention }).run(`day=${today - 1}`, { idempotencyKey: 'load' });
    sizes.push(lake.staged.length);
    const ages = lake.memory.uploads(bucket).map(({ key }) => today - Number(/\d+/.exec(key)));
    // Seven days of silence, the time between two shares, and one share that was killed.
    expect(Math.max(...ages)).toBeLessThanOrEqual(7 + 3 + 3);
  }
  expect(Math.max(...sizes.slice(60))).toBeLessThanOrEqual(Math.max(...sizes.slice(0, 60)));
  expect(shares).toBe(122);
  const keys = new Set(lake.memory.objects(bucket).map(({ key }) => key));
  for (let past = 0; past < 335; past++) {
    const isPublished = kills.get(past % 15) !== beforeCommit;
    for (const name of ['part-0', 'part-1', '_SUCCESS'])
      expect(keys.has(`day=${past}/${name}`)).toBe(isPublished);
  }
});

it('the first run in a staging root sends two requests for gc, and the runs of the next two days none', async () => {
  const requests: string[][] = [];
  for (let n = 0; n < 3; n++, lake.nowMs += day) {
    const program = new Program(lake);
    await program.run('table');
    requests.push(program.gcFaults.calls.map(({ op }) => op));
  }
  expect(requests).toEqual([['put', 'list'], [], []]);
});

it('a share adds only a few round trips to a small job', async () => {
  await leaveOldJobs(10);
  const roundsOf = async (table: string): Promise<number> => {
    const program = new Program(lake);
    return (await countRounds(program.faults, () => program.run(table))).rounds;
  };
  const [withShare, without] = [await roundsOf('a'), await roundsOf('b')];
  expect(lake.jobCount).toBe(2);
  expect(withShare - without).toBeLessThanOrEqual(5);
});

it('a share removes at most 64 jobs, and the next runs continue', async () => {
  await leaveOldJobs(100);
  await new Program(lake).run('table');
  expect(lake.jobCount).toBeGreaterThan(100 - 64);
  for (let n = 0; n < 3; n++) await new Program(lake).run('table');
  expect(lake.jobCount).toBe(4);
});

it.each([
  ['has been silent for six days', 6, {}],
  ['has turned automatic gc off', 30, { retention: { automaticGc: false, ttlMs: day } }],
])('a share whose clock is a year ahead does not end a job that %s', async (_name, days, options) => {
  await leaveOldJobs(1);
  const slow = await new Program(lake, options).run('slow', {}, async (job) => {
    await job.writeFile('file', 'rows');
    lake.nowMs += days * day;
    const other = new Program(lake, {}, 365 * day);
    await other.run('other');
    expect(other.gcFaults.calls.map(({ op }) => op)).toContain('listUploads');
  });
  expect(slow.files).toBe(1);
});

it.each(['before', 'after'] as const)(
  'a request of a share that fails %s its effect harms no job',
  async (when) => {
    let nth = 0;
    for (let sent = Infinity; ++nth <= sent;) {
      lake = new Lake();
      await new Program(lake).die('dead', beforeCommit);
      await leaveOldJobs(1);
      const program = new Program(lake);
      program.gcFaults.watch(failNth(nth, when));
      expect(await program.run('table')).toMatchObject({ files: 2 });
      expect(warningsOf(program)).toEqual([]);
      if (program.gcFaults.calls.length < nth) sent = 0;
      lake.nowMs += 8 * day;
      await new Program(lake).run('table');
      expect(lake.memory.uploads(bucket)).toEqual([]);
    }
    expect(nth).toBeGreaterThan(20);
  },
);

it('a program ends although its share hangs, and the share sends nothing afterwards', async () => {
  await leaveOldJobs(1);
  const program = new Program(lake);
  let respond = (): void => undefined;
  const until = new Promise<void>((resolve) => (respond = resolve));
  program.gcFaults.watch(() => ({ hold: 'after', until }));
  const ran = program.run('table');
  await program.faults.reached(({ op }) => op === 'deleteMany');
  await program.clock.advance(5_000);
  expect(await ran).toMatchObject({ files: 2 });
  respond();
  await program.clock.advance(60_000);
  expect(program.gcFaults.calls).toHaveLength(1);
});

it('a share that is cancelled after some progress lets the next run continue', async () => {
  await new Program(lake).die('dead', beforeCommit);
  await leaveOldJobs(1);
  const program = new Program(lake);
  program.gcFaults.watch(({ op, key }) =>
    op === 'abort' && key.startsWith('dead/') ? { kill: 'before' } : undefined,
  );
  const ran = program.run('table');
  await expect
    .poll(() => program.logger.shown)
    .toEqual(expect.arrayContaining(['info gc', 'info job committed']));
  await program.clock.advance(5_000);
  await ran;
  expect(warningsOf(program)).toEqual([]);
  expect(lake.staged.filter((key) => key.includes('.gc-'))).toEqual([]);
});

function warningsOf({ logger }: Program): unknown[] {
  return logger.lines.filter(({ level }) => level === 'warn' || level === 'error');
}
